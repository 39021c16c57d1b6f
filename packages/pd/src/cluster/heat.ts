/**
 * Tracks the load of peers and stores over several reports. Stores report reads every 10 s, and leaders report writes
 * every minute. Rates are smoothed so that a short burst triggers no scheduling, and each peer has a hot degree that
 * counts its hot reports. The state is only in memory, because heartbeats rebuild it soon after a restart.
 */
import { WORK } from '@tessera/codec';
import type * as pdpb from '@tessera/proto/pdpb';
import type { StoreLoad } from '@tessera/proto/tesseraload';
import { exceeds, type Flow, type HotKind, READ_MIN, WRITE_MIN } from './flow.ts';
import { Loads } from './loads.ts';
import { type RegionInfo, readQueries, writeQueries } from './region-info.ts';
import type { RegionTree } from './region-tree.ts';

export interface HeatEntry {
  readonly storeId: number;
  readonly regionId: number;
  /** Rates per second. */
  readonly flow: Flow;
  /** The number of reports in which the peer was hot, minus those in which it was not. */
  readonly degree: number;
}

export const NO_FLOW: Flow = { bytes: 0, keys: 0, queries: 0 };
/** The weight of the newest report. After three reports, the average reflects 90 % of a change. */
const NEWEST = 0.6;
/** Caps the degree, which bounds how long a peer takes to cool down. */
const MAX_DEGREE = 30;
/** Reports that cover a shorter interval are ignored, because clock granularity would distort their rates. */
const MIN_SECONDS = 3;
/** Maximum number of tracked peers per store and kind. Further peers are ignored until others cool down. */
const MAX_PEERS = 10_000;

function mix(old: Flow | undefined, now: Flow): Flow {
  if (old === undefined) return now;
  const part = (a: number, b: number): number => a + (b - a) * NEWEST;
  return {
    bytes: part(old.bytes, now.bytes),
    keys: part(old.keys, now.keys),
    queries: part(old.queries, now.queries),
  };
}

function scaled({ bytes, keys, queries }: Flow, seconds: number): Flow {
  return { bytes: bytes / seconds, keys: keys / seconds, queries: queries / seconds };
}

function readWork({ bytes, keys, queries }: Flow): number {
  return queries * (WORK.request + WORK.lookup) + keys * WORK.keyRead + bytes * WORK.byteRead;
}

function writeWork({ bytes, keys, queries }: Flow): number {
  return queries * (WORK.request + WORK.proposal) + keys * WORK.keyWritten + bytes * WORK.byteWritten;
}

export class Heat {
  readonly loads: Loads;
  /** By store, then by region. */
  readonly #peers: Readonly<Record<HotKind, Map<number, Map<number, HeatEntry>>>> = {
    read: new Map(),
    write: new Map(),
  };
  readonly #stores: Readonly<Record<HotKind, Map<number, Flow>>> = { read: new Map(), write: new Map() };
  /** The flows of the write-hot regions, by the store of their leader and then by region. */
  readonly #led = new Map<number, Map<number, Flow>>();

  constructor(tree: RegionTree) {
    this.loads = new Loads(tree);
  }

  /** Returns the total write load of the hot regions that a store leads. */
  ledWrites(storeId: number): Flow {
    const sum = { ...NO_FLOW };
    for (const { bytes, keys, queries } of this.#led.get(storeId)?.values() ?? []) {
      sum.bytes += bytes;
      sum.keys += keys;
      sum.queries += queries;
    }
    return sum;
  }

  /** Returns the total load of a store. */
  storeFlow(kind: HotKind, storeId: number): Flow {
    return this.#stores[kind].get(storeId) ?? NO_FLOW;
  }

  peerCount(kind: HotKind, storeId: number): number {
    return this.#peers[kind].get(storeId)?.size ?? 0;
  }

  peersOf(kind: HotKind, storeId: number): Iterable<HeatEntry> {
    return this.#peers[kind].get(storeId)?.values() ?? [];
  }

  peer(kind: HotKind, storeId: number, regionId: number): HeatEntry | undefined {
    return this.#peers[kind].get(storeId)?.get(regionId);
  }

  /** Returns the flow of the region's busiest peer. After a leader transfer, that is still the previous leader. */
  regionFlow(kind: HotKind, { meta }: RegionInfo): Flow {
    let most = NO_FLOW;
    for (const { storeId } of meta.peers) {
      const flow = this.peer(kind, storeId, meta.id)?.flow;
      if (flow !== undefined && flow.queries >= most.queries) most = flow;
    }
    return most;
  }

  /**
   * Records a store heartbeat, which has the store's total reads and writes and its read-hot regions. TiKV and older
   * stores send no `load`, so it is estimated from that traffic.
   */
  storeReported(stats: pdpb.StoreStats, load?: StoreLoad): void {
    const { storeId, interval, queryStats } = stats;
    if (load !== undefined && load.seconds > 0) this.loads.storeReported(storeId, load);
    const seconds = (interval?.endTimestamp ?? 0) - (interval?.startTimestamp ?? 0);
    if (seconds < MIN_SECONDS) return;
    const read = { bytes: stats.bytesRead, keys: stats.keysRead, queries: readQueries(queryStats) };
    const written = { bytes: stats.bytesWritten, keys: stats.keysWritten, queries: writeQueries(queryStats) };
    this.#stores.read.set(storeId, mix(this.#stores.read.get(storeId), scaled(read, seconds)));
    this.#stores.write.set(storeId, mix(this.#stores.write.get(storeId), scaled(written, seconds)));
    const reported = new Map<number, number>();
    for (const { regionId, readBytes, readKeys, queryStats: queries } of stats.peerStats) {
      const flow = scaled({ bytes: readBytes, keys: readKeys, queries: readQueries(queries) }, seconds);
      reported.set(regionId, readWork(flow));
      this.#note('read', storeId, regionId, flow);
    }
    // Stores report only hot peers, so a peer that is missing from the report has cooled down.
    for (const { regionId } of this.peersOf('read', storeId))
      if (!reported.has(regionId)) this.#note('read', storeId, regionId, NO_FLOW);
    if (load === undefined) this.#estimate(storeId, reported, (readWork(read) + writeWork(written)) / seconds);
  }

  /** `works` has the work of the store's read-hot regions, and receives that of the write-hot ones. */
  #estimate(storeId: number, works: Map<number, number>, allWork: number): void {
    for (const { regionId, flow } of this.peersOf('write', storeId)) {
      const queries = this.#led.get(storeId)?.has(regionId) === true ? flow.queries : 0;
      works.set(regionId, (works.get(regionId) ?? 0) + writeWork({ ...flow, queries }));
    }
    const peers = Array.from(works, ([regionId, work]) => ({ regionId, work }));
    this.loads.storeReported(storeId, { peers, otherWork: peers.reduce((rest, { work }) => rest - work, allWork) });
  }

  /** Records a region heartbeat. Every peer has the same write load as the leader. */
  regionReported(previous: RegionInfo | undefined, region: RegionInfo): void {
    const { meta, stats, leader } = region;
    if (previous !== undefined && previous !== region) {
      this.#forgetFormerPeers(previous, region);
      this.loads.regionChanged(previous, region);
    }
    const { writtenBytes, writtenKeys, writeQueries: queries, seconds } = stats;
    if (seconds >= MIN_SECONDS) {
      const flow = scaled({ bytes: writtenBytes, keys: writtenKeys, queries }, seconds);
      for (const { storeId } of meta.peers) this.#note('write', storeId, meta.id, flow);
    }
    if (leader === undefined) return;
    const entry = this.peer('write', leader.storeId, meta.id);
    const led = this.#led.get(leader.storeId);
    if (entry === undefined) led?.delete(meta.id);
    else this.#led.set(leader.storeId, (led ?? new Map()).set(meta.id, entry.flow));
  }

  /** A store that has lost its peer of a region receives no further write reports, so the peer would never cool down. */
  #forgetFormerPeers(previous: RegionInfo, { meta }: RegionInfo): void {
    for (const { storeId } of previous.meta.peers) {
      this.#led.get(storeId)?.delete(meta.id);
      if (!meta.peers.some((peer) => peer.storeId === storeId)) this.#peers.write.get(storeId)?.delete(meta.id);
    }
  }

  /** Removes a region that no longer exists. */
  forget(region: RegionInfo): void {
    const { id: regionId, peers } = region.meta;
    this.loads.forget(region);
    for (const { storeId } of peers) {
      this.#peers.read.get(storeId)?.delete(regionId);
      this.#peers.write.get(storeId)?.delete(regionId);
      this.#led.get(storeId)?.delete(regionId);
    }
  }

  #note(kind: HotKind, storeId: number, regionId: number, flow: Flow): void {
    let peers = this.#peers[kind].get(storeId);
    const known = peers?.get(regionId);
    const isHot = exceeds(flow, 1, kind === 'read' ? READ_MIN : WRITE_MIN);
    const degree = Math.min(MAX_DEGREE, (known?.degree ?? 0) + (isHot ? 1 : -1));
    if (degree <= 0) {
      peers?.delete(regionId);
      return;
    }
    if (peers === undefined) {
      peers = new Map();
      this.#peers[kind].set(storeId, peers);
    }
    if (known === undefined && peers.size >= MAX_PEERS) return;
    peers.set(regionId, { storeId, regionId, flow: mix(known?.flow, flow), degree });
  }
}
