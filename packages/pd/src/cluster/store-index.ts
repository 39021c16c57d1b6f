/**
 * Indexes regions by store and role, with counts and sizes. The region tree updates it on every change, so schedulers
 * can pick random regions and read store loads without scanning all regions.
 */
import * as metapb from '@tessera/proto/metapb';
import { IdSet } from './id-set.ts';
import type { RegionInfo } from './region-info.ts';

/**
 * The category of a peer on its store. A pending peer counts as `pending` regardless of its role, unless it is the
 * leader.
 */
export type Standing = 'leader' | 'follower' | 'learner' | 'pending';

export interface StoreLoad {
  readonly leaders: number;
  readonly leaderSizeMib: number;
  /** The number of peers of all roles, including leaders and learners. */
  readonly regions: number;
  readonly regionSizeMib: number;
  readonly learners: number;
  readonly witnesses: number;
  readonly pending: number;
}

class Entry {
  readonly sets: Readonly<Record<Standing, IdSet>> = {
    leader: new IdSet(),
    follower: new IdSet(),
    learner: new IdSet(),
    pending: new IdSet(),
  };
  leaderSizeMib = 0;
  regionSizeMib = 0;
  learners = 0;
  witnesses = 0;
  regions = 0;
}

const NO_LOAD: StoreLoad = {
  leaders: 0,
  leaderSizeMib: 0,
  regions: 0,
  regionSizeMib: 0,
  learners: 0,
  witnesses: 0,
  pending: 0,
};
const NOTHING: readonly number[] = [];

export class StoreIndex {
  readonly #entries = new Map<number, Entry>();

  loadOf(storeId: number): StoreLoad {
    const entry = this.#entries.get(storeId);
    if (entry === undefined) return NO_LOAD;
    const { leaderSizeMib, regions, regionSizeMib, learners, witnesses, sets } = entry;
    const pending = sets.pending.size;
    return { leaders: sets.leader.size, leaderSizeMib, regions, regionSizeMib, learners, witnesses, pending };
  }

  /** Returns region IDs in no particular order. The array is valid until the tree changes. */
  regionsOf(storeId: number, standing: Standing): readonly number[] {
    return this.#entries.get(storeId)?.sets[standing].ids ?? NOTHING;
  }

  /** Returns a copy of the IDs of all regions with a peer on the store, in no particular order. */
  allRegionsOf(storeId: number): number[] {
    return ([] as number[]).concat(...Object.values(this.#entries.get(storeId)?.sets ?? {}).map(({ ids }) => ids));
  }

  /** HOT: runs once per heartbeat. Most heartbeats change only the size. */
  replace(old: RegionInfo | undefined, next: RegionInfo): void {
    if (old !== undefined && sameStanding(old, next)) {
      const growthMib = next.stats.approximateSizeMib - old.stats.approximateSizeMib;
      if (growthMib !== 0) this.grow(next, growthMib);
      return;
    }
    if (old !== undefined) this.#count(old, -1);
    this.#count(next, 1);
  }

  remove(old: RegionInfo): void {
    this.#count(old, -1);
  }

  /** Applies a change in the region's size alone. */
  grow(region: RegionInfo, growthMib: number): void {
    for (const peer of region.meta.peers) {
      const entry = this.#entry(peer.storeId);
      entry.regionSizeMib += growthMib;
      if (peer.storeId === region.leader?.storeId) entry.leaderSizeMib += growthMib;
    }
  }

  #count(region: RegionInfo, sign: 1 | -1): void {
    const sizeMib = sign * region.stats.approximateSizeMib;
    for (const peer of region.meta.peers) {
      const entry = this.#entry(peer.storeId);
      const standing = standingOf(region, peer);
      if (sign === 1) entry.sets[standing].add(region.meta.id);
      else entry.sets[standing].delete(region.meta.id);
      entry.regions += sign;
      entry.regionSizeMib += sizeMib;
      if (standing === 'leader') entry.leaderSizeMib += sizeMib;
      if (peer.role === metapb.PeerRole.Learner) entry.learners += sign;
      if (peer.isWitness) entry.witnesses += sign;
    }
  }

  #entry(storeId: number): Entry {
    let entry = this.#entries.get(storeId);
    if (entry === undefined) {
      entry = new Entry();
      this.#entries.set(storeId, entry);
    }
    return entry;
  }
}

function standingOf(region: RegionInfo, peer: metapb.Peer): Standing {
  if (peer.id === region.leader?.id) return 'leader';
  for (const pending of region.pendingPeers) if (pending.id === peer.id) return 'pending';
  return peer.role === metapb.PeerRole.Learner ? 'learner' : 'follower';
}

function sameStanding(a: RegionInfo, b: RegionInfo): boolean {
  if (a.meta !== b.meta || a.leader?.id !== b.leader?.id) return false;
  if (a.pendingPeers.length !== b.pendingPeers.length) return false;
  for (let i = 0; i < a.pendingPeers.length; i++) if (a.pendingPeers[i]?.id !== b.pendingPeers[i]?.id) return false;
  return true;
}
