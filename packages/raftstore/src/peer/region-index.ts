/**
 * Maps keys to the peers of this store. It holds the initialized peers by start key, and the ranges of accepted
 * snapshots.
 *
 * Invariant: the ranges of the peers are disjoint. Only the peer with the greatest start key at or before a key can
 * contain that key.
 */
import { assert, compareBytes, rangesOverlap } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import { keyInRegion } from '@tessera/storage';
import type { Peer } from './peer.ts';

export class RegionIndex {
  /** Both arrays are sorted by start key. */
  readonly #starts: Uint8Array[] = [];
  readonly #peers: Peer[] = [];
  /** The number of regions that each other store shares with this one. */
  readonly stores = new Map<number, number>();
  /** The regions of accepted snapshots, by region id. */
  readonly #expected = new Map<number, Region>();

  /** The peers in key order. */
  get peers(): readonly Peer[] {
    return this.#peers;
  }

  /** Returns the peer whose region contains `key`, which has no data prefix. */
  find(key: Uint8Array): Peer | undefined {
    const peer = this.#peers[this.#after(key) - 1];
    return peer !== undefined && keyInRegion(key, peer.region) ? peer : undefined;
  }

  add(peer: Peer): void {
    const at = this.#after(peer.region.startKey);
    for (const neighbor of [this.#peers[at - 1], this.#peers[at]]) {
      assert(neighbor === undefined || !rangesOverlap(neighbor.region, peer.region), 'two regions overlap');
    }
    this.#starts.splice(at, 0, peer.region.startKey);
    this.#peers.splice(at, 0, peer);
    this.#count(peer, peer.region, 1);
  }

  /** `region` must be the peer's region at the time that it was added. */
  remove(peer: Peer, region: Region): void {
    const at = this.#after(region.startKey) - 1;
    assert(this.#peers[at] === peer, 'the index lost a region');
    this.#starts.splice(at, 1);
    this.#peers.splice(at, 1);
    this.#count(peer, region, -1);
  }

  #count({ peerId }: Peer, { peers }: Region, by: number): void {
    for (const { id, storeId } of peers) {
      if (id === peerId) continue;
      const count = (this.stores.get(storeId) ?? 0) + by;
      if (count === 0) this.stores.delete(storeId);
      else this.stores.set(storeId, count);
    }
  }

  expect(region: Region): void {
    this.#expected.set(region.id, region);
  }

  unexpect(regionId: number): void {
    this.#expected.delete(regionId);
  }

  /** Returns the other regions and accepted snapshots that overlap `region`. */
  obstacles(region: Region): Region[] {
    const found: Region[] = [];
    for (let at = Math.max(0, this.#after(region.startKey) - 1); at < this.#peers.length; at++) {
      const other = (this.#peers[at] as Peer).region;
      if (rangesOverlap(other, region)) {
        if (other.id !== region.id) found.push(other);
      } else if (compareBytes(other.startKey, region.startKey) > 0) break;
    }
    for (const other of this.#expected.values())
      if (other.id !== region.id && rangesOverlap(other, region)) found.push(other);
    return found;
  }

  /** Returns the number of regions that start at or before `key`. */
  #after(key: Uint8Array): number {
    let low = 0;
    let high = this.#starts.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.#starts[middle] as Uint8Array, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
