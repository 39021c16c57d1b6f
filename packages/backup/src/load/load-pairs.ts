/**
 * Bulk-loads key-value pairs by SST ingestion, at a fraction of the cost of puts. The pairs are sorted and encoded as
 * SST files once, uploaded to every replica of a region, and ingested. A load of transactional keys holds a range fence
 * around them, so it is ordered with transactions like one large write.
 */

import {
  compareBytes,
  type KeyRange,
  latin1,
  PieceMemory,
  partitionPoint,
  runConcurrently,
  successor,
  widened,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, portsOf, type RangeFence, randomBytes } from '@tessera/client/extension';
import { physicalMsOf, type RawApi } from '@tessera/codec';
import type { ClientStream, GrpcClient } from '@tessera/grpc';
import { ImportSST, type SSTMetaInit } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, Retry } from '../common/bulk-cluster.ts';
import { isVersionedKey } from '../common/inventory.ts';
import { readRawApi } from '../common/raw-api.ts';
import { type FinishedTable, type Pair, type PairForm, PIECE_BYTES_MAX, tablesOf } from './pair-ssts.ts';
import { metaOf, SstLoader } from './sst-loader.ts';

export type { Pair };

/** A message of this size fits in one HTTP/2 frame with its header. The store would have to reassemble a longer one. */
const MESSAGE_BYTES = 16 * 1024 - 64;
/** A store validates this many files in memory. */
const UPLOADS_AT_ONCE = 4;
/** Each range becomes a fence in the metadata of its regions. */
const FENCED_RANGES_MAX = 16; // DRAWN: 1, 2
/** The keys are divided into this many parts, each of which is cut at its widest gap. */
const GAP_SAMPLES = 1024;
const API_VERSIONS: Readonly<Record<RawApi, number>> = { V1: 0, V1ttl: 1, V2: 2 };

export interface LoadOptions {
  readonly raw?: boolean | undefined;
  readonly ttlSeconds?: number | undefined;
  /**
   * How long to wait for a lock, or for an unavailable replica, because every replica needs the files. The default is
   * three minutes.
   */
  readonly waitLimitMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Use one loader for a whole import, because it reuses its connections. */
export class PairLoader {
  readonly #cluster: BulkCluster;
  readonly #options: LoadOptions;
  readonly #loader: SstLoader;
  readonly #memory = new PieceMemory(PIECE_BYTES_MAX);
  #api: RawApi | undefined;

  constructor(client: Client, options: LoadOptions = {}) {
    this.#cluster = new BulkCluster(client, options.waitLimitMs);
    this.#options = options;
    this.#loader = new SstLoader(this.#cluster, options.raw === true);
  }

  /** Loads pairs in any order. The last pair of a key wins. Concurrent calls must have different keys. */
  async load(all: readonly Pair[]): Promise<void> {
    const pairs = this.#options.raw === true ? await this.#putAmbiguous(all) : all;
    if (pairs.length === 0) return;
    const sorted = this.#stored(pairs);
    const { raw = false, signal } = this.#options;
    if (raw) return await this.#ingest(sorted, await this.#cluster.client.pd.getTimestamp());
    await this.#cluster.fenced('import', clustersOf(sorted), signal, async (fence) =>
      this.#ingest(sorted, await fence.seal(), fence),
    );
  }

  /** Loads at least one pair with the timestamp `ts`. Like BR and TiDB Lightning, it ignores transactions. */
  loadAt(pairs: readonly Pair[], ts: bigint): Promise<void> {
    return this.#ingest(this.#stored(pairs), ts);
  }

  /**
   * In API V1, an SST file could replace the long value of a transaction. Raw keys of that shape are therefore written
   * with requests, which the stores check. Returns the other pairs.
   */
  async #putAmbiguous(pairs: readonly Pair[]): Promise<readonly Pair[]> {
    const { client } = this.#cluster;
    const ambiguous = keyLayoutOf(client).apiVersion === 2 ? [] : pairs.filter(({ key }) => isVersionedKey(key));
    if (ambiguous.length === 0) return pairs;
    const { ttlSeconds = 0, signal } = this.#options;
    await client.raw.batchPut(
      ambiguous.map(({ key, value }) => [key, value] as const),
      { ttlSeconds, signal },
    );
    return pairs.filter(({ key }) => !isVersionedKey(key));
  }

  /** Returns the sorted pairs with the keys that the stores have. */
  #stored(pairs: readonly Pair[]): readonly Pair[] {
    const keys = keyLayoutOf(this.#cluster.client);
    const isRaw = this.#options.raw === true;
    const own = sortedPairs(pairs);
    if (keys.prefix(isRaw).length === 0) return own;
    return own.map(({ key, value }) => ({ key: keys.withPrefix(key, isRaw), value }));
  }

  async #ingest(sorted: readonly Pair[], ts: bigint, fence?: RangeFence): Promise<void> {
    const bring = async (store: GrpcClient, built: readonly BuiltTable[]): Promise<readonly SSTMetaInit[]> => {
      await runConcurrently(built, UPLOADS_AT_ONCE, (table) => upload(store, table));
      return built.map(({ meta }) => meta);
    };
    const form = await this.#form(ts);
    const prepare = (region: Region, uuid: Uint8Array) => this.#build(region, uuid, sorted, form);
    const release = (built: readonly BuiltTable[]): void => this.#memory.free(built.flatMap(({ pieces }) => pieces));
    await this.#loader.load(rangeOf(sorted), { prepare, bring, release }, { signal: this.#options.signal, fence });
  }

  /** Makes a region start at `key`. */
  async split(key: Uint8Array): Promise<void> {
    const { raw = false, signal } = this.#options;
    await this.#loader.split([keyLayoutOf(this.#cluster.client).withPrefix(key, raw)], signal);
  }

  async #form(ts: bigint): Promise<PairForm> {
    const { raw = false, ttlSeconds = 0 } = this.#options;
    if (!raw) return { kind: 'txn', commitTs: ts };
    this.#api ??= await readRawApi(this.#cluster);
    if (ttlSeconds > 0 && this.#api === 'V1')
      throw new BackupError('Backup:Refused', 'ttl is not enabled: the stores run without storage.enable-ttl');
    // The expiry is based on PD's time, so it does not depend on the clock of any store.
    const expirySeconds = ttlSeconds === 0 ? 0 : Math.floor(physicalMsOf(ts) / 1000) + ttlSeconds;
    return { kind: 'raw', api: this.#api, ts, expirySeconds };
  }

  /** Builds the SST files for the part of `sorted` that belongs to the region. */
  async #build(region: Region, uuid: Uint8Array, sorted: readonly Pair[], form: PairForm): Promise<BuiltTable[]> {
    const isRaw = form.kind === 'raw';
    const keys = keyLayoutOf(this.#cluster.client);
    const from = lowerBound(sorted, keys.keyOfBoundary(region.startKey, isRaw));
    const to =
      region.endKey.length === 0 ? sorted.length : lowerBound(sorted, keys.keyOfBoundary(region.endKey, isRaw));
    if (from >= to) return [];
    const bound = (at: number): Uint8Array => this.#cluster.border((sorted[at] as Pair).key, isRaw);
    const range = { start: bound(from), end: bound(to - 1) };
    const apiVersion = isRaw ? API_VERSIONS[form.api] : keys.apiVersion;
    const tables = await tablesOf(sorted, from, to, form, this.#memory, portsOf(this.#cluster.client).tasks);
    return tables.map(({ pieces, cfName, crc32, sizeBytes, pairs, pairBytes }, i) => {
      const own = i === 0 ? uuid : randomBytes(this.#cluster.client, uuid.length);
      const sums = { cfName, crc32, length: sizeBytes, totalKvs: pairs, totalBytes: pairBytes };
      return { pieces, meta: metaOf(region, own, { range, apiVersion, ...sums }) };
    });
  }

  close(): void {
    this.#cluster.close();
  }
}

interface BuiltTable extends Pick<FinishedTable, 'pieces'> {
  readonly meta: SSTMetaInit;
}

/** Uploads one file, with backpressure. Resolves when the store has synced it. */
async function upload(store: GrpcClient, { meta, pieces }: BuiltTable): Promise<void> {
  const { promise: ended, resolve, reject } = Promise.withResolvers<void>();
  // The upload may fail before `ended` is awaited.
  ended.catch(() => {});
  let wake = (): void => {};
  const stream: ClientStream<object> = store.stream(ImportSST.Upload, {
    message: () => {},
    end: (error: unknown) => {
      if (error === undefined) resolve();
      else reject(new Retry(error));
      wake();
    },
    drained: () => wake(),
  });
  stream.send({ chunk: { kind: 'meta', value: meta } });
  for (const piece of pieces) {
    for (let at = 0; at < piece.length && !stream.closed; at += MESSAGE_BYTES) {
      while (!stream.writable && !stream.closed) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      stream.send({ chunk: { kind: 'data', value: piece.subarray(at, at + MESSAGE_BYTES) } });
    }
  }
  stream.halfClose();
  await ended;
}

/** Sorts the pairs by key, and keeps only the last pair of each key. */
function sortedPairs(pairs: readonly Pair[]): readonly Pair[] {
  if (isAscending(pairs)) return pairs;
  // Latin-1 strings compare several times faster than byte arrays.
  const indexed = pairs.map((pair, index) => ({ pair, index, text: latin1(pair.key) }));
  indexed.sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : a.index - b.index));
  const sorted: Pair[] = [];
  let last: string | undefined;
  for (const { pair, text } of indexed) {
    if (text === last) sorted[sorted.length - 1] = pair;
    else sorted.push(pair);
    last = text;
  }
  return sorted;
}

/** An export is sorted already, so this check usually saves the sort. */
function isAscending(pairs: readonly Pair[]): boolean {
  for (let i = 1; i < pairs.length; i++) {
    if (compareBytes((pairs[i - 1] as Pair).key, (pairs[i] as Pair).key) >= 0) return false;
  }
  return true;
}

function rangeOf(sorted: readonly Pair[]): KeyRange {
  return { startKey: (sorted[0] as Pair).key, endKey: successor((sorted.at(-1) as Pair).key) };
}

/** Covers the keys with a few ranges. It leaves out the widest gaps, whose writers then need not wait. */
function clustersOf(sorted: readonly Pair[]): readonly KeyRange[] {
  const step = Math.ceil(sorted.length / GAP_SAMPLES);
  const parts: KeyRange[] = [];
  for (let from = 0; from < sorted.length; from += step) {
    const part = sorted.slice(from, from + step);
    const commonBytes = part.slice(1).map(({ key }, i) => commonLength((part[i] as Pair).key, key));
    const cut = 1 + commonBytes.reduce((best, bytes, i) => (bytes < (commonBytes[best] as number) ? i : best), 0);
    parts.push(...[part.slice(0, cut), part.slice(cut)].filter(({ length }) => length > 0).map(rangeOf));
  }
  return widened(parts, FENCED_RANGES_MAX);
}

function commonLength(a: Uint8Array, b: Uint8Array): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

function lowerBound(sorted: readonly Pair[], key: Uint8Array): number {
  return partitionPoint(sorted.length, (i) => compareBytes((sorted[i] as Pair).key, key) < 0);
}
