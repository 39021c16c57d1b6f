/**
 * Compares the replicas of a region by checksum while clients keep writing. It uses only replica reads of the public
 * protocol, because the consistency checks of TiKV and Tessera hash different things.
 *
 * - Transactional data: a coprocessor checksum at one timestamp. It ignores locks, so that it neither waits for
 *   transactions nor aborts them. A transaction that commits below the timestamp between two reads causes a retry.
 * - Raw data has no snapshots. If the checksums of the region differ, the keys are listed and the range is bisected
 *   down to single keys. A key differs only if both replicas keep returning the same two different results.
 *
 * Locks, versions that are no longer visible, and the expiry times of raw keys are not compared.
 */

import { allRawKeys, type BulkCluster, isVersionedKey, Retry } from '@tessera/backup/cluster';
import { compareBytes, copyBytes, equalBytes, type KeyRange, plural, successor, toHex } from '@tessera/base';
import { decodeBytes, findEncodedEnd, keyAtBoundary, type RawApi } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type { GrpcClient } from '@tessera/grpc';
import type * as errorpb from '@tessera/proto/errorpb';
import { CommandPri, type ContextInit, IsolationLevel } from '@tessera/proto/kvrpcpb';
import type { Peer, Region } from '@tessera/proto/metapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { ChecksumRequest, ChecksumResponse } from '@tessera/proto/tipb';

const COPROCESSOR_CHECKSUM = 105;
/** Both stores stop a coprocessor request after a minute. */
const CALL = { timeoutMs: 70_000 };
const PAGE_KEYS = 256;
/** The pauses between repeated reads. Their sum allows for store clocks that disagree on when a key expires. */
const PAUSES_MS = [0, 100, 200, 400, 800, 1600];
/** TiKV's coprocessor has no unbounded ranges. This key follows all keys of the default maximum size. */
const AFTER_ALL_KEYS = new Uint8Array(8193).fill(0xff);
const V2_RAW_KEYS: KeyRange = allRawKeys(2);

interface Sums {
  readonly crc: bigint;
  readonly keys: number;
  readonly bytes: number;
}

const NO_SUMS: Sums = { crc: 0n, keys: 0, bytes: 0 };

export interface Comparison {
  /** The number of keys on the reference replica. */
  keys: number;
  /** Raw keys that clients overwrote during every attempt to compare them. */
  busyKeys: number;
  /** Describes the first difference that was found. */
  difference?: string;
}

/** Throws {@link Retry} if a replica is unavailable or the region has changed. */
export async function compareReplicas(
  cluster: BulkCluster,
  api: RawApi,
  region: Region,
  reference: Peer,
  others: readonly Peer[],
): Promise<Comparison> {
  const comparer = new RegionComparer(cluster, api, region, reference, others);
  await comparer.run();
  return comparer.result;
}

class RegionComparer {
  readonly result: Comparison = { keys: 0, busyKeys: 0 };
  readonly #cluster: BulkCluster;
  readonly #api: RawApi;
  readonly #region: Region;
  /** The first one is the reference. */
  readonly #peers: readonly [Peer, ...Peer[]];

  constructor(cluster: BulkCluster, api: RawApi, region: Region, reference: Peer, others: readonly Peer[]) {
    this.#cluster = cluster;
    this.#api = api;
    this.#region = region;
    this.#peers = [reference, ...others];
  }

  async run(): Promise<void> {
    const txnRange = await this.#txnRange();
    if (txnRange !== undefined) await this.#compareTransactional(txnRange);
    const rawRange = this.#rawRange();
    if (rawRange === undefined || this.result.difference !== undefined) return;
    // In API V1, long transactional values share the default CF with raw keys. Each store collects their old versions
    // on its own schedule.
    await this.#compareRaw(rawRange, this.#api === 'V1' && txnRange !== undefined);
  }

  /** Returns undefined if the region has no transactional data. */
  async #txnRange(): Promise<KeyRange | undefined> {
    if (this.#api === 'V1ttl') return undefined;
    const region = this.#region;
    const isEncoded = findEncodedEnd(region.endKey) === region.endKey.length;
    const startKey = keyAtBoundary(region.startKey);
    let endKey: Uint8Array = isEncoded ? decodeBytes(region.endKey) : AFTER_ALL_KEYS;
    if (this.#api === 'V1') {
      const endsAtRawKey = !isEncoded && region.endKey.length > 0;
      const records = await this.#onAll((peer) => this.#scanKeys(peer, region, 1, 'write', endsAtRawKey));
      const record = records.flat().sort(compareBytes).at(-1);
      if (record === undefined || !isVersionedKey(record)) return undefined;
      // No transactional key corresponds to a raw boundary, and TiKV rejects a range that exceeds the region.
      if (endsAtRawKey) endKey = successor(decodeBytes(record));
    } else if (!isEncoded && region.endKey.length > 0) endKey = keyAtBoundary(region.endKey);
    return compareBytes(startKey, endKey) < 0 ? { startKey, endKey } : undefined;
  }

  #rawRange(): KeyRange | undefined {
    const region = this.#region;
    if (this.#api !== 'V2') return region;
    const first = keyAtBoundary(region.startKey);
    const last = region.endKey.length === 0 ? AFTER_ALL_KEYS : keyAtBoundary(region.endKey);
    const startKey = compareBytes(first, V2_RAW_KEYS.startKey) > 0 ? first : V2_RAW_KEYS.startKey;
    const endKey = compareBytes(last, V2_RAW_KEYS.endKey) < 0 ? last : V2_RAW_KEYS.endKey;
    return compareBytes(startKey, endKey) < 0 ? { startKey, endKey } : undefined;
  }

  async #compareTransactional(range: KeyRange): Promise<void> {
    const ts = await this.#cluster.client.pd.getTimestamp();
    const outcome = await this.#settle(`transactional data at timestamp ${ts}`, (peer) =>
      this.#txnSums(peer, range, ts),
    );
    if (outcome === 'busy') throw new Retry(`transactions are still committing below timestamp ${ts}`);
    this.result.keys += outcome.keys;
  }

  async #compareRaw(range: KeyRange, skipsVersioned: boolean): Promise<void> {
    if (!skipsVersioned) {
      const sums = await this.#onAll((peer) => this.#rawSums(peer, range));
      this.result.keys += sums[0]?.keys ?? 0;
      if (areEqual(sums)) return;
    }
    for (let { startKey } = range; this.result.difference === undefined;) {
      const pages = await this.#onAll((peer) => this.#scanKeys(peer, { startKey, endKey: range.endKey }, PAGE_KEYS));
      // Only up to this key is every replica's list complete.
      const [last] = pages.flatMap((page) => page.slice(PAGE_KEYS - 1)).sort(compareBytes);
      const keys = pages
        .flat()
        .filter(
          (key) => (last === undefined || compareBytes(key, last) <= 0) && !(skipsVersioned && isVersionedKey(key)),
        )
        .sort(compareBytes)
        .filter((key, i, sorted) => i === 0 || !equalBytes(key, sorted[i - 1] as Uint8Array));
      if (skipsVersioned) this.result.keys += keys.length;
      await this.#bisect(keys);
      if (last === undefined) return;
      startKey = successor(last);
      if (equalBytes(startKey, range.endKey)) return;
    }
  }

  async #bisect(keys: readonly Uint8Array[]): Promise<void> {
    const [first, last] = [keys[0], keys.at(-1)];
    if (first === undefined || last === undefined || this.result.difference !== undefined) return;
    const read = (peer: Peer): Promise<Sums> => this.#rawSums(peer, { startKey: first, endKey: successor(last) });
    if (keys.length === 1) {
      if ((await this.#settle(`raw key ${toHex(first)} (hex)`, read)) === 'busy') this.result.busyKeys++;
    } else if (!areEqual(await this.#onAll(read))) {
      await this.#bisect(keys.slice(0, keys.length >> 1));
      await this.#bisect(keys.slice(keys.length >> 1));
    }
  }

  /**
   * Reads all replicas until they agree. If they never do, and every attempt has the same results, the difference is
   * recorded. Returns the sums of the reference, or 'busy' if concurrent writes prevented a verdict.
   */
  async #settle(subject: string, read: (peer: Peer) => Promise<Sums>): Promise<Sums | 'busy'> {
    const outcomes = new Set<string>();
    let sums: Sums[] = [];
    for (const pauseMs of PAUSES_MS) {
      if (pauseMs > 0) await sleep(this.#cluster.clock, pauseMs);
      sums = await this.#onAll(read);
      if (areEqual(sums)) return sums[0] ?? NO_SUMS;
      outcomes.add(sums.map((one, i) => `store ${this.#peers[i]?.storeId} has ${sumsText(one)}`).join('; '));
    }
    if (outcomes.size > 1) return 'busy';
    this.result.difference = `${subject}: ${[...outcomes].join()}`;
    return sums[0] ?? NO_SUMS;
  }

  #onAll<T>(read: (peer: Peer) => Promise<T>): Promise<T[]> {
    return Promise.all(this.#peers.map(read));
  }

  async #txnSums(peer: Peer, { startKey: start, endKey: end }: KeyRange, startTs: bigint): Promise<Sums> {
    const request = { tp: COPROCESSOR_CHECKSUM, data: ChecksumRequest.encode({}), startTs, ranges: [{ start, end }] };
    const { data, otherError, locked } = await this.#read(peer, (store, context) =>
      store.unary(Tikv.Coprocessor, { ...request, context: { ...context, isolationLevel: IsolationLevel.RC } }, CALL),
    );
    if (otherError !== '' || locked !== undefined) throw new Retry(`store ${peer.storeId}: ${otherError || 'locked'}`);
    const { checksum = 0n, totalKvs = 0, totalBytes = 0 } = ChecksumResponse.decode(data);
    return { crc: checksum, keys: totalKvs, bytes: totalBytes };
  }

  async #rawSums(peer: Peer, { startKey, endKey }: KeyRange): Promise<Sums> {
    const { error, checksum, totalKvs, totalBytes } = await this.#read(peer, (store, context) =>
      store.unary(Tikv.RawChecksum, { context, ranges: [{ startKey, endKey }] }, CALL),
    );
    if (error !== '') throw new Retry(`store ${peer.storeId}: ${error}`);
    return { crc: checksum, keys: totalKvs, bytes: totalBytes };
  }

  async #scanKeys(peer: Peer, range: KeyRange, limit: number, cf = '', reverse = false): Promise<Uint8Array[]> {
    const [startKey, endKey] = reverse ? [range.endKey, range.startKey] : [range.startKey, range.endKey];
    const { kvs } = await this.#read(peer, (store, context) =>
      store.unary(Tikv.RawScan, { context, startKey, endKey, limit, cf, reverse, keyOnly: true }, CALL),
    );
    const failed = kvs.find(({ error }) => error !== undefined);
    if (failed !== undefined) throw new Retry(`store ${peer.storeId}: ${failed.error?.abort || 'a scan failed'}`);
    return kvs.map(({ key }) => copyBytes(key));
  }

  async #read<R extends { readonly regionError: errorpb.Error | undefined }>(
    peer: Peer,
    call: (store: GrpcClient, context: ContextInit) => Promise<R>,
  ): Promise<R> {
    const { id: regionId, regionEpoch } = this.#region;
    const apiVersion = this.#api === 'V2' ? 2 : 0;
    const background = { priority: CommandPri.Low, notFillCache: true };
    const context = { regionId, regionEpoch, peer, apiVersion, replicaRead: true, ...background };
    let response: R;
    try {
      response = await call(await this.#cluster.store(peer.storeId), context);
    } catch (error) {
      this.#cluster.suspect(peer.storeId);
      throw new Retry(error);
    }
    if (response.regionError !== undefined) throw new Retry(`store ${peer.storeId}: ${response.regionError.message}`);
    return response;
  }
}

function sumsText({ crc, keys, bytes }: Sums): string {
  return `${plural(keys, 'key')}, ${bytes} bytes and checksum ${crc}`;
}

function areEqual(sums: readonly Sums[]): boolean {
  return new Set(sums.map(sumsText)).size === 1;
}
