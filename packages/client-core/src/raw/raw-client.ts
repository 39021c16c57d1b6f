/**
 * The raw key-value API: single keys, batches, ranges and scans, without transactions.
 *
 * Keys and values are UTF-8 strings or bytes, and results are bytes. Arguments are copied, so the caller may reuse its
 * buffers as soon as a method returns. The caller owns the results, but small ones share an ArrayBuffer, as Node's
 * Buffers do. Copy a value before you transfer `value.buffer`.
 *
 * Every method rejects with a {@link ClientError} only. Writes are retried until they are acknowledged or time out, so
 * a write that races with another client may take effect more than once before its promise settles. A compare-and-swap
 * is never applied twice.
 */

import { isLargeRequest } from '@tessera/base';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { InvalidArgumentError, UndeterminedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { checkArgument, checkCall, LIST } from '../common/option-check.ts';
import { PageEntries } from '../common/page-entries.ts';
import { ValueSlab } from '../common/value-slab.ts';
import { reserveArguments } from '../common/write-memory.ts';
import type { CallLimits, Command, ContextExtra, RegionRequest, RegionResponse } from '../routing/call.ts';
import {
  fanOutGets,
  fanOutRange,
  fanOutWrite,
  KEY,
  PAIR,
  type Route,
  type StorePair,
  type StoreRange,
} from '../routing/fan-out.ts';
import {
  type Bytes,
  type KeySelector,
  MAX_PAGE_SIZE,
  ownRange,
  pagingOf,
  rangeOf,
  rangeToDelete,
  toBytes,
} from '../routing/key-arguments.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import type { CallOptions, Router } from '../routing/router.ts';
import { PAGE_BYTES } from '../routing/scan.ts';
import type { RawChange } from '../watch/change.ts';
import { type WatchContext, watchRaw } from '../watch/open-watch.ts';
import type { Watch, WatchOptions } from '../watch/watch.ts';
import { AtomicBatch } from './raw-atomic.ts';
import { type Checksum, type CompareAndSwapResult, type RawCommands, rawCommands } from './raw-commands.ts';
import {
  type PutOptions,
  RAW_OPTIONS,
  RAW_PUT_OPTIONS,
  RAW_RANGE_OPTIONS,
  RAW_SCAN_OPTIONS,
  RAW_WRITE_OPTIONS,
  type RangeOptions,
  type RawOptions,
  type ScanOptions,
  ttlOf,
  type WriteOptions,
} from './raw-options.ts';
import { type PointRequest, RawOrder } from './raw-order.ts';
import { scanPages } from './raw-scan.ts';

/** The number of requests that fit in one BatchCommands frame. */
const SCANS_AT_A_TIME = 128; // DRAWN: 1, 2

/** The raw key-value API. The calls of one client on one key take effect in the order in which they were made. */
export class RawClient {
  readonly #router: Router;
  readonly #keys: KeySpace;
  readonly #route: Route;
  readonly #commands: RawCommands;
  readonly #order: RawOrder;
  readonly #watching: WatchContext;

  constructor(router: Router, keys: KeySpace, watching: WatchContext) {
    this.#watching = watching;
    this.#router = router;
    this.#keys = keys;
    this.#route = { router, keys };
    this.#commands = rawCommands(keys, new ValueSlab());
    this.#order = new RawOrder(watching.env.clock, this.#route, this.#commands, watching.txn.core.guard);
  }

  /** @internal The number of calls that wait for earlier ones. */
  get waiting(): number {
    return this.#order.waiting;
  }

  // Single keys

  /** Returns the value of `key`, or undefined if it does not exist. */
  get(key: Bytes, options: RawOptions = {}): Promise<Uint8Array | undefined> {
    RAW_OPTIONS.check('raw.get', options);
    const storeKey = this.#storeKey(key);
    return this.#single(this.#commands.get, { key: storeKey, cf: options.cf ?? '' }, storeKey, options);
  }

  /**
   * Writes a value, and resolves when a majority of replicas has stored it durably. It is retried until the deadline.
   */
  put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<void> {
    RAW_PUT_OPTIONS.check('raw.put', options);
    const storeKey = this.#storeKey(key);
    const request = {
      key: storeKey,
      value: toBytes(value),
      cf: options.cf ?? '',
      ttl: ttlOf(options),
      forCas: options.atomic ?? false,
    };
    return this.#write(this.#commands.put, request, storeKey, options, request.value.length);
  }

  /** Deletes a key. Deleting a key that does not exist succeeds. */
  delete(key: Bytes, options: WriteOptions = {}): Promise<void> {
    checkCall('raw.delete', arguments, 1);
    RAW_WRITE_OPTIONS.check('raw.delete', options);
    const storeKey = this.#storeKey(key);
    const request = { key: storeKey, cf: options.cf ?? '', forCas: options.atomic ?? false };
    return this.#single(this.#commands.delete, request, storeKey, options);
  }

  /** Returns the remaining TTL in seconds, 0 if the key does not expire, or undefined if it does not exist. */
  getTtl(key: Bytes, options: RawOptions = {}): Promise<number | undefined> {
    RAW_OPTIONS.check('raw.getTtl', options);
    const storeKey = this.#storeKey(key);
    return this.#single(this.#commands.getTtl, { key: storeKey, cf: options.cf ?? '' }, storeKey, options);
  }

  /**
   * Writes `value` if the current value equals `previous`. Pass undefined as `previous` to require that the key does
   * not exist. Rejects with {@link UndeterminedError} if the response was lost.
   */
  compareAndSwap(
    key: Bytes,
    previous: Bytes | undefined,
    value: Bytes,
    options: Omit<PutOptions, 'atomic'> = {},
  ): Promise<CompareAndSwapResult> {
    RAW_PUT_OPTIONS.check('raw.compareAndSwap', options);
    return this.#swap(key, previous, { value: toBytes(value), ttl: ttlOf(options) }, options);
  }

  /** Deletes the key if its value equals `previous`. The rules of {@link RawClient.compareAndSwap} apply. */
  compareAndDelete(key: Bytes, previous: Bytes, options: RawOptions = {}): Promise<CompareAndSwapResult> {
    RAW_WRITE_OPTIONS.check('raw.compareAndDelete', options);
    return this.#swap(key, previous, { delete: true }, options);
  }

  /**
   * Starts a batch of writes that is applied atomically if all its comparisons succeed. All keys must be in one region.
   *
   *   await raw.atomic().compare('stock', '3').put('stock', '2').put('order/17', 'book').commit();
   */
  atomic(): AtomicBatch {
    return new AtomicBatch(this.#router, this.#keys, this.#order);
  }

  // Batches. They are split by region and by size and sent concurrently, so they are not atomic.

  /** Returns the values in the order of `keys`, with undefined for each key that does not exist. */
  async batchGet(keys: Iterable<Bytes>, options: RawOptions = {}): Promise<(Uint8Array | undefined)[]> {
    checkArgument('raw.batchGet', 'the keys', keys, LIST);
    RAW_OPTIONS.check('raw.batchGet', options);
    const storeKeys = Array.from(keys, (key) => this.#storeKey(key));
    const { cf = '' } = options;
    const request = (piece: readonly Uint8Array[]) => ({ keys: piece, cf, pageBytes: PAGE_BYTES });
    const pages = await this.#order.run(
      'read',
      () => storeKeys,
      options,
      (limits) => fanOutGets(this.#route, this.#commands.batchGet, request, storeKeys, limits),
    );
    const found = new Map<string, Uint8Array>();
    for (const { pairs } of pages) {
      for (const { key, value } of pairs) found.set(this.#keys.regionKey(key), value);
    }
    return storeKeys.map((key) => found.get(this.#keys.regionKey(key)));
  }

  /**
   * Writes many keys. It is not atomic, so some may be written after a failure. For a repeated key, the last value
   * wins.
   */
  async batchPut(pairs: Iterable<readonly [Bytes, Bytes]>, options: PutOptions = {}): Promise<void> {
    checkArgument('raw.batchPut', 'the pairs', pairs, LIST);
    RAW_PUT_OPTIONS.check('raw.batchPut', options);
    const latest = new Map<string, StorePair>();
    for (const pair of pairs) {
      // Scans return objects, which a JavaScript caller can pass here by mistake.
      if (!Array.isArray(pair)) throw new InvalidArgumentError('batchPut: each entry must be an array [key, value]');
      const [userKey, value] = pair as readonly [Bytes, Bytes];
      const key = this.#storeKey(userKey);
      latest.set(this.#keys.regionKey(key), { key, value: toBytes(value) });
    }
    const { cf = '', atomic: forCas = false } = options;
    const ttl = ttlOf(options);
    // TiKV before 6.0 reads `ttl`. A `ttls` list with one element applies to all keys.
    const ttls = ttl === 0 ? [] : [ttl];
    const request = (piece: readonly StorePair[]) => ({ pairs: piece, cf, ttl, ttls, forCas });
    const sizeBytes = [...latest.values()].reduce((sum, item) => sum + PAIR.sizeBytes(item), 0);
    using _ = reserveArguments(this.#router.directStore, sizeBytes);
    // A key that many batches share is combined with its other writes, so that the batches do not run one at a time.
    const puts = this.#order.hotPairs([...latest.values()]).map(({ key, value }) => {
      latest.delete(this.#keys.regionKey(key));
      return this.#single(this.#commands.put, { key, value, cf, ttl, forCas }, key, options, key.length + value.length);
    });
    const items = [...latest.values()];
    const others = this.#order.run(
      'write',
      () => items.map(PAIR.key),
      options,
      (limits) => fanOutWrite(this.#route, this.#commands.batchPut, PAIR, request, items, limits),
    );
    await allWrites([others, ...puts]);
  }

  /** Deletes many keys. It is not atomic, so some may be deleted after a failure. */
  async batchDelete(keys: Iterable<Bytes>, options: WriteOptions = {}): Promise<void> {
    checkCall('raw.batchDelete', arguments, 1);
    checkArgument('raw.batchDelete', 'the keys', keys, LIST);
    RAW_WRITE_OPTIONS.check('raw.batchDelete', options);
    const storeKeys = Array.from(keys, (key) => this.#storeKey(key));
    const { cf = '', atomic: forCas = false } = options;
    const request = (piece: readonly Uint8Array[]) => ({ keys: piece, cf, forCas });
    await this.#order.run(
      'write',
      () => storeKeys,
      options,
      (limits) => fanOutWrite(this.#route, this.#commands.batchDelete, KEY, request, storeKeys, limits),
    );
  }

  // Ranges

  /** Deletes the raw keys in `[start, end)`. It is not atomic. `end` must not be empty, which prevents accidents. */
  async deleteRange(start: Bytes, end: Bytes, options: RawOptions = {}): Promise<void> {
    checkCall('raw.deleteRange', arguments, 2);
    RAW_OPTIONS.check('raw.deleteRange', options);
    const range = rangeToDelete(this.#keys, start, end);
    const { cf = '' } = options;
    const request = (part: StoreRange) => ({ startKey: part.start, endKey: part.end, cf });
    await this.#order.run(
      'write',
      () => [range],
      options,
      async (limits) => {
        const mixed = await fanOutRange(this.#route, this.#commands.deleteRange, request, range, limits);
        for (const part of mixed) if (part !== undefined) await this.#deleteEach(part, options);
      },
    );
  }

  /** Only API V1 needs this, whose user keys are its store keys. `timeoutMs` applies to each page. */
  async #deleteEach(range: StoreRange, options: RawOptions): Promise<void> {
    const request = (keys: readonly Uint8Array[]) => ({ keys, cf: options.cf ?? '' });
    for await (const page of this.#pagesOf(range, { ...options, keyOnly: true, pageSize: MAX_PAGE_SIZE })) {
      const keys = page.map(({ key }) => key);
      await fanOutWrite(this.#route, this.#commands.batchDelete, KEY, request, keys, this.#router.limits(options));
    }
  }

  /** Computes a checksum of the keys and values in a range. Each region is read at a different time. */
  async checksum(options: RangeOptions = {}): Promise<Checksum> {
    RAW_RANGE_OPTIONS.check('raw.checksum', options);
    const request = (part: StoreRange) => ({ ranges: [{ startKey: part.start, endKey: part.end }] });
    const sum = { checksum: 0n, totalKvs: 0, totalBytes: 0 };
    const range = rangeOf(this.#keys, options);
    const parts = await this.#order.run(
      'read',
      () => [range],
      options,
      (limits) => fanOutRange(this.#route, this.#commands.checksum, request, range, limits),
    );
    for (const part of parts) {
      sum.checksum ^= part.checksum;
      sum.totalKvs += part.totalKvs;
      sum.totalBytes += part.totalBytes;
    }
    return sum;
  }

  /** Iterates over a range in key order, and returns each key once. Leaving the loop stops the scan. */
  scan(options: ScanOptions = {}): AsyncGenerator<KvPair, void, undefined> {
    RAW_SCAN_OPTIONS.check('raw.scan', options);
    const own = ownRange(options);
    return new PageEntries(
      () => this.#scanPages(own),
      (page) => page,
    );
  }

  /** Like {@link RawClient.scan}, but yields non-empty pages, which saves one promise per key. */
  scanPages(options: ScanOptions = {}): AsyncGenerator<readonly KvPair[], void, undefined> {
    RAW_SCAN_OPTIONS.check('raw.scanPages', options);
    return this.#scanPages({ ...options });
  }

  /** @internal Like `scanPages`, but in API V1 it includes the rows of transactions, as for TiKV's clients. */
  scanStoredRows(options: ScanOptions): AsyncGenerator<readonly KvPair[], void, undefined> {
    const anonymous: kvrpcpb.ContextInit = { requestOrigin: kvrpcpb.RequestOrigin.RequestOriginUnknown };
    return this.#pagesOf(rangeOf(this.#keys, options), options, anonymous);
  }

  #scanPages(options: ScanOptions): AsyncGenerator<readonly KvPair[], void, undefined> {
    const range = rangeOf(this.#keys, options);
    return this.#firstPageInOrder(range, options, this.#pagesOf(range, options));
  }

  /** Later writes wait only for the first page, because the application may write while it iterates. */
  async *#firstPageInOrder<Page>(
    range: StoreRange,
    options: CallOptions,
    pages: AsyncGenerator<Page, void, undefined>,
  ): AsyncGenerator<Page, void, undefined> {
    try {
      const first = await this.#order.run(
        'read',
        () => [range],
        options,
        () => pages.next(),
      );
      if (first.done === true) return;
      yield first.value;
      yield* pages;
    } finally {
      await pages.return();
    }
  }

  #pagesOf(
    range: StoreRange,
    options: ScanOptions,
    extra?: ContextExtra,
  ): AsyncGenerator<readonly KvPair[], void, undefined> {
    return scanPages(this.#router, this.#commands, this.#keys, {
      range,
      reverse: options.reverse ?? false,
      keyOnly: options.keyOnly ?? false,
      cf: options.cf ?? '',
      extra,
      ...pagingOf(options),
      limits: () => this.#router.limits(options),
    });
  }

  /** Returns the first `eachLimit` entries of each range, in the order of `ranges`. The requests are batched. */
  async batchScan(
    ranges: Iterable<KeySelector>,
    eachLimit: number,
    options: Omit<ScanOptions, keyof KeySelector | 'limit'> = {},
  ): Promise<KvPair[][]> {
    checkArgument('raw.batchScan', 'the ranges', ranges, LIST);
    RAW_SCAN_OPTIONS.check('raw.batchScan', options);
    const pageSize = options.pageSize ?? Math.max(1, Math.min(Number(eachLimit), MAX_PAGE_SIZE));
    const all = Array.from(ranges, (range) => {
      RAW_SCAN_OPTIONS.check('raw.batchScan', range);
      const scan = { ...options, ...ownRange(range), limit: eachLimit, pageSize };
      RAW_SCAN_OPTIONS.check('raw.batchScan', scan);
      return { scan, range: rangeOf(this.#keys, scan) };
    });
    return await this.#order.run(
      'read',
      () => all.map(({ range }) => range),
      options,
      () => this.#scanAll(all),
    );
  }

  async #scanAll(all: readonly { scan: ScanOptions; range: StoreRange }[]): Promise<KvPair[][]> {
    const found: KvPair[][] = [];
    for (let i = 0; i < all.length; i += SCANS_AT_A_TIME) {
      const scans = all.slice(i, i + SCANS_AT_A_TIME).map(async ({ scan, range }) => {
        const pairs: KvPair[] = [];
        for await (const page of this.#pagesOf(range, scan)) {
          for (const pair of page) pairs.push(pair);
        }
        return pairs;
      });
      found.push(...(await Promise.all(scans)));
    }
    return found;
  }

  /**
   * Streams changes to raw keys across all regions. In API V2 it works like {@link Client.watch}. API V1 has no
   * versions, so the watch starts at the current time, is ordered only per key and has no timestamps. A `gap` marks a
   * range in which changes may have been missed.
   */
  watch(options: WatchOptions = {}): Watch<RawChange> {
    return watchRaw(this.#watching, this.#keys, options);
  }

  // Sending

  #storeKey(key: Bytes): Uint8Array {
    return this.#keys.storeKey(toBytes(key));
  }

  // HOT
  #single<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output>,
    request: Request & PointRequest,
    storeKey: Uint8Array,
    options: CallOptions,
    sizeBytes = storeKey.length,
  ): Promise<Output> {
    const place = { key: this.#keys.regionKey(storeKey), sizeBytes };
    // Only pinned calls settle with MOVED.
    const send = (limits: CallLimits) => this.#router.run(command, request, place, limits) as Promise<Output>;
    const { kind, effect } = command;
    const isPlain = kind === 'rawGet' || kind === 'rawPut' || kind === 'rawDelete';
    return this.#order.run(
      effect === 'read' ? 'read' : 'write',
      storeKey,
      options,
      send,
      isPlain ? request : undefined,
    );
  }

  /** Like `#single`, for a request with values. */
  #write<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output>,
    request: Request & PointRequest,
    storeKey: Uint8Array,
    options: CallOptions,
    valueBytes: number,
  ): Promise<Output> {
    const sizeBytes = storeKey.length + valueBytes;
    if (!isLargeRequest(sizeBytes)) return this.#single(command, request, storeKey, options, sizeBytes);
    const send = async (): Promise<Output> => {
      using _ = reserveArguments(this.#router.directStore, sizeBytes);
      return await this.#single(command, request, storeKey, options, sizeBytes);
    };
    return send();
  }

  #swap(
    key: Bytes,
    previous: Bytes | undefined,
    then: Pick<kvrpcpb.RawCASRequestInit, 'value' | 'ttl' | 'delete'>,
    options: RawOptions,
  ): Promise<CompareAndSwapResult> {
    const storeKey = this.#storeKey(key);
    const request = {
      key: storeKey,
      cf: options.cf ?? '',
      previousNotExist: previous === undefined,
      previousValue: previous === undefined ? undefined : toBytes(previous),
      ...then,
    };
    const valueBytes = (request.previousValue?.length ?? 0) + (then.value?.length ?? 0);
    return this.#write(this.#commands.compareAndSwap, request, storeKey, options, valueBytes);
  }
}

/** Waits for all parts of a write. An unknown outcome of one part takes precedence over the errors of the others. */
async function allWrites(parts: readonly Promise<unknown>[]): Promise<void> {
  const errors = (await Promise.allSettled(parts)).flatMap((part) => (part.status === 'rejected' ? [part.reason] : []));
  if (errors.length > 0) throw errors.find((error) => error instanceof UndeterminedError) ?? errors[0];
}
