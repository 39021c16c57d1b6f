/**
 * The region cache, indexed by start key and by region ID.
 *
 * Invariants: cached regions never overlap. A region that is older than a cached one (by epoch version, then by conf
 * version) replaces it only through `overwrite`. A stale region is removed rather than marked, so every entry is trusted.
 *
 * Keys are latin1 strings of encoded keys (base/bytes.ts), which sort like bytes and compare in 5 ns. The size is
 * bounded by the number of regions in the cluster, at about 300 bytes per region.
 */
import { latin1, lowerBound, upperBound } from '@tessera/base';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as metapb from '@tessera/proto/metapb';
import type { TraceContextInit } from '@tessera/proto/tracepb';

/** The context fields that every request of this client carries in addition to its region. */
export interface ContextBase {
  readonly clusterId: bigint;
  readonly apiVersion: kvrpcpb.APIVersion;
  readonly requestSource: string;
  readonly requestOrigin?: kvrpcpb.RequestOrigin;
  readonly traceContext?: TraceContextInit;
  readonly resourceControlContext?: kvrpcpb.ResourceControlContextInit;
}

export class CachedRegion {
  readonly id: number;
  /** The encoded start key, inclusive. */
  readonly start: string;
  /** The encoded end key, exclusive. An empty key means unbounded. */
  readonly end: string;
  readonly epoch: { readonly confVer: number; readonly version: number };
  /** The replicas that can serve requests. The list is never empty. */
  readonly peers: readonly metapb.Peer[];
  /** How often a store has responded with an older epoch than this one. */
  olderEpochs = 0;
  readonly #base: ContextBase;
  #leader: metapb.Peer;
  #context: kvrpcpb.ContextInit;

  /** `meta` must have peers. If `leader` is not one of them, the first peer is tried. */
  constructor(meta: metapb.Region, leader: metapb.Peer | undefined, base: ContextBase) {
    this.id = meta.id;
    this.start = latin1(meta.startKey);
    this.end = latin1(meta.endKey);
    this.epoch = { confVer: meta.regionEpoch?.confVer ?? 0, version: meta.regionEpoch?.version ?? 0 };
    // Learners never become leaders, and in a TiDB cluster they may be on stores that serve no key-value requests.
    const voters = meta.peers.filter((peer) => peer.role !== metapb.PeerRole.Learner);
    this.peers = voters.length > 0 ? voters : meta.peers;
    this.#base = base;
    this.#leader = this.peers.find((peer) => peer.id === leader?.id) ?? (this.peers[0] as metapb.Peer);
    this.#context = this.#makeContext();
  }

  /** The replica that is assumed to be the leader. */
  get leader(): metapb.Peer {
    return this.#leader;
  }

  /** The request context, shared by all requests to this region until the leader changes. */
  get context(): kvrpcpb.ContextInit {
    return this.#context;
  }

  contains(key: string): boolean {
    return key >= this.start && (this.end === '' || key < this.end);
  }

  /** Returns false if the peer does not belong to this region. */
  switchLeader(peer: metapb.Peer): boolean {
    const own = this.peers.find((candidate) => candidate.id === peer.id && candidate.storeId === peer.storeId);
    if (own === undefined) return false;
    this.#leader = own;
    this.#context = this.#makeContext();
    return true;
  }

  /** Switches to the replica after `failed`, unless another call has already switched. */
  switchFrom(failed: metapb.Peer): void {
    if (this.#leader !== failed) return;
    this.switchLeader(this.peers[(this.peers.indexOf(failed) + 1) % this.peers.length] ?? failed);
  }

  #makeContext(): kvrpcpb.ContextInit {
    return {
      regionId: this.id,
      regionEpoch: this.epoch,
      peer: this.#leader,
      ...this.#base,
    };
  }
}

export class RegionCache {
  readonly #base: ContextBase;
  /** Parallel arrays sorted by start key, so that the binary search touches only the strings. */
  readonly #starts: string[] = [];
  readonly #regions: CachedRegion[] = [];
  readonly #byId = new Map<number, CachedRegion>();

  constructor(base: ContextBase) {
    this.#base = base;
  }

  get size(): number {
    return this.#regions.length;
  }

  byId(id: number): CachedRegion | undefined {
    return this.#byId.get(id);
  }

  /** Returns the region that contains `key`. */
  locate(key: string): CachedRegion | undefined {
    const region = this.#regions[upperBound(this.#starts, key) - 1];
    return region !== undefined && (region.end === '' || key < region.end) ? region : undefined;
  }

  /** Returns the region with the keys just before `key`, for reverse scans. An empty key means after all keys. */
  locateBefore(key: string): CachedRegion | undefined {
    const index = key === '' ? this.#regions.length : lowerBound(this.#starts, key);
    const region = this.#regions[index - 1];
    return region !== undefined && (region.end === '' || (key !== '' && key <= region.end)) ? region : undefined;
  }

  /**
   * Inserts a region reported by PD or a store, and evicts all regions that it overlaps. Returns undefined if the
   * region has no peers or is older than a cached one.
   */
  insert(meta: metapb.Region, leader: metapb.Peer | undefined): CachedRegion | undefined {
    if (meta.id === 0 || meta.peers.length === 0) return undefined;
    const region = new CachedRegion(meta, leader, this.#base);
    const known = this.#byId.get(region.id);
    if (known !== undefined && isOlder(region, known)) return undefined;
    let from = upperBound(this.#starts, region.start) - 1;
    if (from < 0 || !overlaps(this.#regions[from] as CachedRegion, region)) from++;
    let to = from;
    while (to < this.#regions.length && overlaps(this.#regions[to] as CachedRegion, region)) {
      if ((this.#regions[to] as CachedRegion).epoch.version > region.epoch.version) return undefined;
      to++;
    }
    for (let i = from; i < to; i++) this.#byId.delete((this.#regions[i] as CachedRegion).id);
    this.#starts.splice(from, to - from, region.start);
    this.#regions.splice(from, to - from, region);
    // The same ID is cached for another range, so the region has moved by a merge or a split to the left.
    if (known !== undefined && this.#byId.get(known.id) === known) this.invalidate(known);
    this.#byId.set(region.id, region);
    return region;
  }

  /** Inserts a region, and evicts the cached regions that contradict it even if they are newer. */
  overwrite(meta: metapb.Region, leader: metapb.Peer | undefined): void {
    if (meta.peers.length === 0) return;
    const region = new CachedRegion(meta, leader, this.#base);
    for (const other of this.#regions.filter((cached) => cached.id === region.id || overlaps(cached, region)))
      this.invalidate(other);
    this.insert(meta, leader);
  }

  /** Evicts `region` if it is still cached. */
  invalidate(region: CachedRegion): void {
    if (this.#byId.get(region.id) === region) this.#byId.delete(region.id);
    const index = upperBound(this.#starts, region.start) - 1;
    if (this.#regions[index] !== region) return;
    this.#starts.splice(index, 1);
    this.#regions.splice(index, 1);
  }
}

function isOlder({ epoch: a }: CachedRegion, { epoch: b }: CachedRegion): boolean {
  return a.version !== b.version ? a.version < b.version : a.confVer < b.confVer;
}

function overlaps(a: CachedRegion, b: CachedRegion): boolean {
  return (a.end === '' || b.start < a.end) && (b.end === '' || a.start < b.end);
}
