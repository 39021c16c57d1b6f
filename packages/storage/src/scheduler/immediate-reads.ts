/**
 * Transactional reads for a client in the same process, which either complete immediately or are declined. They need no
 * request, response or reply object, and no place in the read pool.
 *
 * They take the same steps in the same order as `txn-reads.ts`: raise maxTs, check the in-memory locks, take a snapshot
 * under the lease, and read. Everything else is declined: a lock, a region error, a wait for Raft or for the disk, an
 * exception. The client then sends an ordinary request, so waiting and error reporting have only one implementation.
 *
 * HOT
 */

import { reportUnexpected, TesseraError } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { BlockMiss } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { readViewOf } from '../mvcc/lock-info.ts';
import { MvccFailure } from '../mvcc/mvcc-error.ts';
import { MvccRows } from '../mvcc/mvcc-rows.ts';
import { pointGet } from '../mvcc/point-get.ts';
import { RowBlock } from '../mvcc/row-block.ts';
import { prepareGet } from '../txn/reads.ts';
import { IterationReader } from './iteration-reader.ts';
import { checkGetApi, checkRangeApi } from './txn-command.ts';
import { checkKeyInRegion, rangeInRegion } from './txn-range.ts';
import type { TxnReadOptions } from './txn-reads.ts';

/** A scan stops early after this many bytes, which bounds the time for which it blocks the event loop. */
const SCAN_BYTES_MAX = 256 * 1024; // DRAWN: 200

/** A scan of the user keys `[start, end)`, up to the end of the region. An empty end is unbounded. */
export interface ImmediateScan {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly keyOnly: boolean;
  readonly reverse: boolean;
  /** Receives the rows in order. The block is borrowed for the call. */
  add(rows: Pick<RowBlock, 'keyBytes' | 'valueSources' | 'places' | 'count'>): void;
}

export class ImmediateReads {
  readonly #options: TxnReadOptions;
  readonly #iterationReader: IterationReader;
  readonly #block = new RowBlock();
  /** The size of the values that the last read has returned. */
  returnedBytes = 0;

  constructor(options: TxnReadOptions) {
    this.#options = options;
    this.#iterationReader = new IterationReader(options.tasks);
  }

  /** `context` must describe a plain read at the leader. The value is borrowed until the next call of the store. */
  get(context: kvrpcpb.Context, key: Uint8Array, ts: bigint): Uint8Array | undefined | 'declined' {
    const { api, dependencies } = this.#options;
    if (checkGetApi(context, api, key) !== undefined || dependencies.env.concurrency.exceedsLimit(ts, context))
      return 'declined';
    if (prepareGet(key, ts, context, dependencies.env) !== undefined) return 'declined';
    const region = this.#snapshot(context, ts);
    if (region === undefined || checkKeyInRegion(key, region.region) !== undefined) return 'declined';
    const reader = this.#iterationReader.of(region.data);
    try {
      const found = pointGet(reader, txnDataKey(key), readViewOf(context, ts));
      dependencies.count(reader, region);
      if (found instanceof MvccFailure) return 'declined';
      this.returnedBytes = found?.value.length ?? 0;
      return found?.value;
    } catch (thrown) {
      this.#onThrown(thrown);
      this.#iterationReader.drop();
      return 'declined';
    }
  }

  /** Like {@link get} for several keys, which share the snapshot. Returns false if it declines or `take` does. */
  getAll(
    context: kvrpcpb.Context,
    keys: readonly Uint8Array[],
    ts: bigint,
    take: (value: Uint8Array | undefined) => boolean,
  ): boolean {
    const { api, dependencies } = this.#options;
    if (dependencies.env.concurrency.exceedsLimit(ts, context)) return false;
    for (const key of keys) {
      if (checkGetApi(context, api, key) !== undefined) return false;
      if (prepareGet(key, ts, context, dependencies.env) !== undefined) return false;
    }
    const region = this.#snapshot(context, ts);
    if (region === undefined) return false;
    const reader = this.#iterationReader.of(region.data);
    const view = readViewOf(context, ts);
    this.returnedBytes = 0;
    try {
      for (const key of keys) {
        if (checkKeyInRegion(key, region.region) !== undefined) return false;
        const found = pointGet(reader, txnDataKey(key), view);
        if (found instanceof MvccFailure || !take(found?.value)) return false;
        this.returnedBytes += found?.value.length ?? 0;
      }
      return true;
    } catch (thrown) {
      this.#onThrown(thrown);
      this.#iterationReader.drop();
      return false;
    } finally {
      dependencies.count(reader, region);
    }
  }

  /** Returns 'more' if the scan stopped before the end of the range or region. After 'declined', discard the rows. */
  scan(context: kvrpcpb.Context, scan: ImmediateScan, ts: bigint): 'complete' | 'more' | 'declined' {
    const { api, dependencies } = this.#options;
    const { concurrency } = dependencies.env;
    const { start, limit, keyOnly } = scan;
    const end = scan.end.length === 0 ? undefined : scan.end;
    if (checkRangeApi('scan', context, api, start, end) !== undefined || concurrency.exceedsLimit(ts, context))
      return 'declined';
    const view = readViewOf(context, ts);
    concurrency.updateMaxTs(ts);
    const region = this.#snapshot(context, ts);
    if (region === undefined) return 'declined';
    const range = rangeInRegion(start, end, false, region.region);
    // Nothing has run since the snapshot was taken, so the in-memory locks can be checked after it.
    if ('regionError' in range || concurrency.checkRange(range.lower, range.upper, view) !== undefined)
      return 'declined';
    const block = this.#block;
    const rows = new MvccRows(region.data, view, { keyOnly, onBlockedRow: 'report', expectedRows: limit, block });
    try {
      rows.seekData(range.lower, range.upper, scan.reverse);
      for (let left = limit; left > 0 && rows.stats.processedBytes < SCAN_BYTES_MAX; left -= block.count) {
        if (rows.nextRows(left, true) === undefined) return 'complete';
        if (rows.failure !== undefined) return 'declined';
        scan.add(block);
      }
      return 'more';
    } catch (thrown) {
      this.#onThrown(thrown);
      return 'declined';
    } finally {
      this.returnedBytes = rows.stats.processedBytes;
      dependencies.count(rows, region);
      block.clear();
      rows.pause();
    }
  }

  /** The ordinary path waits for missing blocks, and reports engine errors and corrupt records. Anything else is a bug. */
  #onThrown(thrown: unknown): void {
    reportUnexpected(this.#options.log, thrown, BlockMiss, TesseraError);
  }

  #snapshot(context: kvrpcpb.Context, ts: bigint): RegionSnapshot | undefined {
    if (this.#options.missingHistory.concerns(ts) || this.#options.gcThreshold.hasPassed(ts)) return undefined;
    const grant = this.#options.kv.read(context, undefined, ts);
    if (grant.kind === 'wait') grant.onReady(ignore);
    return grant.kind === 'snapshot' && !this.#options.fences.concerns(grant.region, ts, context) ? grant : undefined;
  }
}

function ignore(): void {}
