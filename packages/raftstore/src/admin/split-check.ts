/**
 * Finds oversized regions and their split keys. A leader is measured after `splitCheckDiffBytes` have been written
 * since its last check. If it exceeds the limits, evenly spaced split keys are passed to the observer, which gets ids
 * from PD.
 *
 * Split keys come from SST metadata. If that yields none, because most of the region is still in memtables, the region
 * is scanned in pages that yield to the event loop.
 */

import { compareBytes, copyBytes, ignoreFault, type KeyRange } from '@tessera/base';
import { DATA_PREFIX, dataEndKey, dataKey, findEncodedEnd, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, type EngineSnapshot, isCorruption, type RangeStats, runRead } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { AdminCmdType, AdminRequest, BatchSplitRequest, SplitRequest } from '@tessera/proto/raft_cmdpb';
import { DATA_FAMILIES, keyInRegion } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import type { StoreCore } from '../store/store-core.ts';

/** The number of keys to scan before yielding. This takes about a millisecond. */
const PAGE_ROWS = 4096; // DRAWN: 4
/** A page also ends at this size, because its snapshot pins the values that it has loaded. */
const PAGE_BYTES = 1024 * 1024; // DRAWN: 512

export class SplitCheck {
  readonly #store: StoreCore;
  #ticks = 0;
  /** The regions to check. */
  readonly #queue = new Set<number>();
  readonly #unmeasured = new Set<Peer>();
  #running = false;

  constructor(store: StoreCore) {
    this.#store = store;
  }

  tick(): void {
    const { config, peers } = this.#store;
    if (++this.#ticks % config.splitCheckTicks !== 0) return;
    for (const { isLeader, stats, region } of peers.values()) {
      // A restart or a snapshot loses the count of written bytes, but the leader's heartbeats measure the region.
      if (isLeader && (stats.bytesSinceCheck >= config.splitCheckDiffBytes || this.#isOversized(stats)))
        this.#queue.add(region.id);
    }
    this.#run();
  }

  #isOversized({ sizeBytes = 0, keys = 0 }: Peer['stats']): boolean {
    const { regionMaxBytes, regionMaxKeys } = this.#store.config;
    return sizeBytes >= regionMaxBytes || keys >= regionMaxKeys;
  }

  /** Refreshes the peer's size in the background. A peer that has none gets a rough estimate at once. */
  measure(peer: Peer): void {
    const { engine, env } = this.#store;
    if (peer.stats.sizeBytes === undefined || engine.measureRange === undefined) this.#record(peer, []);
    peer.stats.measuredMs = env.clock.monotonicMs();
    if (engine.measureRange === undefined) return;
    const isMeasuring = this.#unmeasured.size > 0;
    this.#unmeasured.add(peer);
    if (!isMeasuring) this.#measureQueued().catch((error) => this.#store.fail(error));
  }

  async #measureQueued(): Promise<void> {
    for (const peer of this.#unmeasured) {
      await this.#store.env.tasks.background.yield();
      await this.#measureAccurately(peer);
      this.#unmeasured.delete(peer);
    }
  }

  async #measureAccurately(peer: Peer): Promise<void> {
    const { region } = peer;
    const [start, end] = [dataKey(region.startKey), dataEndKey(region.endKey)];
    const measured: (RangeStats | undefined)[] = [];
    // The engine reports a corrupt file, and the rough estimate needs no file.
    for (const cf of DATA_FAMILIES)
      measured[cf] = await this.#store.engine.measureRange?.(cf, start, end).catch(ignoreFault);
    if (this.#store.stopped || peer.destroyed) return;
    if (peer.region === region) this.#record(peer, measured);
    else await this.#measureAccurately(peer);
  }

  /** `measured` is indexed by column family. What it lacks is estimated. */
  #record({ stats, region }: Peer, measured: readonly (RangeStats | undefined)[]): void {
    const { engine, env } = this.#store;
    stats.sizeBytes = 0;
    stats.measuredMs = env.clock.monotonicMs();
    for (const cf of DATA_FAMILIES) {
      const part = measured[cf] ?? engine.approximateStats(cf, dataKey(region.startKey), dataEndKey(region.endKey));
      stats.sizeBytes += part.rawBytes;
      // Like TiKV, count only commit records. RawKV data may consist of many small keys and is split by size alone.
      if (cf === CF.write) stats.keys = part.keys;
    }
  }

  /** Returns keys that split the region into at most `pieces` parts of similar size. */
  async keys(peer: Peer, pieces: number): Promise<Uint8Array[]> {
    const { region } = peer;
    const [cf, sizeBytes] = this.#largestFamily(region);
    const pieceBytes = Math.max(1, Math.floor(sizeBytes / pieces));
    const [start, end] = [dataKey(region.startKey), dataEndKey(region.endKey)];
    const sampled = this.#store.engine.approximateSplitKeys(cf, pieceBytes, start, end);
    const keys = fittingSplitKeys(region, sampled.map(rowOf)).slice(0, pieces - 1);
    if (keys.length > 0) return keys;
    return await this.#walk(region, cf, pieces).catch((error) => {
      // The region is split after its repair.
      if (isCorruption(error)) return [];
      throw error;
    });
  }

  /** Returns the middle key of a region of any size, or undefined if it has fewer than two keys. */
  async halve(peer: Peer): Promise<Uint8Array | undefined> {
    return (await this.keys(peer, 2))[0];
  }

  /**
   * Returns the size of a key range and keys that divide it into parts of `pieceBytes`. The keys come from SST
   * metadata, so data in memtables is not divided.
   */
  partOf(part: KeyRange, pieceBytes: number): { readonly sizeBytes: number; readonly keys: readonly Uint8Array[] } {
    const [cf] = this.#largestFamily(part);
    const sizeBytes = DATA_FAMILIES.reduce<number>((sum, one) => sum + this.#statsOf(part, one).sizeBytes, 0);
    if (sizeBytes < 2 * pieceBytes) return { sizeBytes, keys: [] };
    const [start, end] = [dataKey(part.startKey), dataEndKey(part.endKey)];
    const sampled = this.#store.engine.approximateSplitKeys(cf, pieceBytes, start, end);
    const keys = fittingSplitKeys(part, sampled.map(rowOf));
    const last = keys.at(-1);
    if (last === undefined) return { sizeBytes, keys };
    const rest = this.#statsOf({ startKey: last, endKey: part.endKey }, cf);
    return { sizeBytes, keys: rest.sizeBytes < pieceBytes / 2 ? keys.slice(0, -1) : keys };
  }

  #run(): void {
    if (this.#running || this.#queue.size === 0) return;
    this.#running = true;
    this.#store.env.tasks.defer(() => {
      const [regionId = 0] = this.#queue;
      this.#queue.delete(regionId);
      const { clock } = this.#store.env;
      const beganMs = clock.monotonicMs();
      this.#check(regionId).then(
        (isWanted) => {
          this.#running = false;
          this.#store.observer.splitChecked?.(clock.monotonicMs() - beganMs, isWanted);
          if (!this.#store.stopped) this.#run();
        },
        (error) => this.#store.fail(error),
      );
    });
  }

  /** Returns whether the region should be split. */
  async #check(regionId: number): Promise<boolean> {
    const { config, observer } = this.#store;
    const peer = this.#store.peers.get(regionId);
    if (this.#store.stopped || peer?.isLeader !== true || peer.installing || peer.merging) return false;
    const { bytesSinceCheck } = peer.stats;
    await this.#measureAccurately(peer);
    if (this.#store.stopped || peer.destroyed) return false;
    const { sizeBytes = 0, keys: rows = 0 } = peer.stats;
    // An oversized region keeps its count, so it is checked in every round, as are the regions that its split creates.
    if (!this.#isOversized(peer.stats)) {
      peer.stats.bytesSinceCheck -= bytesSinceCheck;
      return false;
    }
    const pieces = Math.max(Math.floor(sizeBytes / config.regionSplitBytes), Math.floor(rows / config.regionSplitKeys));
    const { region } = peer;
    const keys = await this.keys(peer, Math.min(Math.max(2, pieces), config.batchSplitMax + 1));
    if (peer.region !== region || !peer.isLeader || this.#store.stopped) return false;
    if (keys.length > 0) observer.splitWanted?.(region, keys);
    return keys.length > 0;
  }

  /** As in TiKV, a region's size is measured before compression. */
  #statsOf(region: KeyRange, cf: ColumnFamily): { readonly sizeBytes: number; readonly keys: number } {
    const { rawBytes, keys } = this.#store.engine.approximateStats(
      cf,
      dataKey(region.startKey),
      dataEndKey(region.endKey),
    );
    return { sizeBytes: rawBytes, keys };
  }

  #largestFamily(region: KeyRange): readonly [ColumnFamily, number] {
    let found: readonly [ColumnFamily, number] = [DATA_FAMILIES[0] as ColumnFamily, 0];
    for (const cf of DATA_FAMILIES) {
      const { sizeBytes } = this.#statsOf(region, cf);
      if (sizeBytes > found[1]) found = [cf, sizeBytes];
    }
    return found;
  }

  /** Computes exact split keys with two scans: one for the total size and one for the keys. */
  async #walk(region: Region, cf: ColumnFamily, pieces: number): Promise<Uint8Array[]> {
    using snapshot = this.#store.engine.snapshot();
    const total = new Walk(region, Number.POSITIVE_INFINITY);
    await this.#walkRows(snapshot, cf, total);
    const walk = new Walk(region, Math.ceil(total.sizeBytes / pieces));
    await this.#walkRows(snapshot, cf, walk);
    return walk.keys.slice(0, pieces - 1);
  }

  async #walkRows(snapshot: EngineSnapshot, cf: ColumnFamily, walk: Walk): Promise<void> {
    const { engine, env } = this.#store;
    let from: Uint8Array | undefined = dataKey(walk.region.startKey);
    while (from !== undefined && !this.#store.stopped) {
      const lower: Uint8Array = from;
      from = await runRead(engine, snapshot, () => walk.page(snapshot, cf, lower));
      await env.tasks.background.yield();
    }
  }
}

/** Sums the sizes of a region's entries and records a split key whenever a part is full. */
class Walk {
  readonly region: Region;
  readonly #pieceBytes: number;
  readonly keys: Uint8Array[] = [];
  sizeBytes = 0;
  #piece = 0;

  constructor(region: Region, pieceBytes: number) {
    this.region = region;
    this.#pieceBytes = pieceBytes;
  }

  /**
   * Scans one page and returns the start of the next. It is safe to retry, because state changes only after the whole
   * page is read.
   */
  page(snapshot: EngineSnapshot, cf: ColumnFamily, lower: Uint8Array): Uint8Array | undefined {
    using iterator = snapshot.iterator(cf, { lower, upper: dataEndKey(this.region.endKey) });
    const keys: Uint8Array[] = [];
    let { sizeBytes } = this;
    let piece = this.#piece;
    let rows = 0;
    iterator.seekToFirst();
    for (; iterator.valid && rows < PAGE_ROWS && sizeBytes - this.sizeBytes < PAGE_BYTES; iterator.next()) {
      if (piece >= this.#pieceBytes) {
        const [key] = fittingSplitKeys(this.region, [rowOf(iterator.key())]);
        const last = keys.at(-1) ?? this.keys.at(-1);
        if (key !== undefined && (last === undefined || compareBytes(key, last) > 0)) {
          keys.push(key);
          piece = 0;
        }
      }
      const bytes = iterator.key().length + iterator.value().length;
      sizeBytes += bytes;
      piece += bytes;
      rows++;
    }
    const next = iterator.valid ? copyBytes(iterator.key()) : undefined;
    this.sizeBytes = sizeBytes;
    this.#piece = piece;
    this.keys.push(...keys);
    return next;
  }
}

/** Strips the data prefix and any MVCC timestamp from an engine key. */
function rowOf(key: Uint8Array): Uint8Array {
  const row = key[0] === DATA_PREFIX ? key.subarray(1) : key;
  return copyBytes(withoutVersion(row));
}

/**
 * All versions of a key must stay in one region. A raw key that looks versioned is shortened, which is still a valid
 * split key.
 */
function withoutVersion(key: Uint8Array): Uint8Array {
  const end = findEncodedEnd(key);
  return end >= 0 && key.length === end + TIMESTAMP_BYTES ? key.subarray(0, end) : key;
}

/** Returns the valid split keys among `keys`, without timestamps and in ascending order. */
export function fittingSplitKeys(region: KeyRange, keys: readonly Uint8Array[]): Uint8Array[] {
  const rows = keys.map(withoutVersion).filter((key) => key.length > 0 && keyInRegion(key, region));
  rows.sort(compareBytes);
  let previous = region.startKey;
  return rows.filter((key) => {
    const fits = compareBytes(key, previous) > 0;
    if (fits) previous = key;
    return fits;
  });
}

export interface SplitIds {
  readonly newRegionId: number;
  readonly newPeerIds: readonly number[];
}

/** Builds the command that splits a region at the ascending `keys`. `ids` has one allocation from PD for each key. */
export function batchSplit(keys: readonly Uint8Array[], ids: readonly SplitIds[], rightDerive: boolean): AdminRequest {
  const splits = new BatchSplitRequest();
  splits.rightDerive = rightDerive;
  splits.requests = keys.map((splitKey, i) => {
    const one = new SplitRequest();
    one.splitKey = splitKey;
    one.newRegionId = ids[i]?.newRegionId ?? 0;
    one.newPeerIds = ids[i]?.newPeerIds ?? [];
    return one;
  });
  const request = new AdminRequest();
  request.cmdType = AdminCmdType.BatchSplit;
  request.splits = splits;
  return request;
}
