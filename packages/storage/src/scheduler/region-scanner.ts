/**
 * Iterates a command over a whole region: it reads without latches, then writes under the latches of the keys it found.
 */

import { compareBytes, EMPTY_BYTES, prefixEnd } from '@tessera/base';
import { txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import { type BlockMiss, type DataRange, runRead } from '@tessera/engine';
import type { WorkClass } from '@tessera/env';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionRejection, RegionSnapshot } from '../common/raft-kv.ts';
import { deadlineExceeded, schedulerIsBusy, unavailableReplica } from '../common/region-errors.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { isLate } from '../read-pool/driver.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import { StepJob } from './command-job.ts';
import type { TxnCommandKind } from './txn-command.ts';
import { rangeOfRegion } from './txn-range.ts';
import type { StepOutcome, TxnScheduler } from './txn-scheduler.ts';

export class RegionScanner {
  readonly #scheduler: TxnScheduler;
  readonly #context: kvrpcpb.Context;
  readonly #receivedMs: number;
  readonly #kind: TxnCommandKind;
  readonly #prefix: Uint8Array;

  /** `prefix` restricts the command to user keys with that prefix. An empty prefix matches all keys. */
  constructor(
    scheduler: TxnScheduler,
    kind: TxnCommandKind,
    context: kvrpcpb.Context | undefined,
    receivedMs: number,
    prefix = EMPTY_BYTES,
  ) {
    this.#prefix = prefix;
    this.#scheduler = scheduler;
    this.#kind = kind;
    this.#context = context ?? EMPTY_CONTEXT;
    this.#receivedMs = receivedMs;
  }

  /** Transactions wait for the commands that end locks, so those run as long requests and the others in the background. */
  get #work(): WorkClass {
    const { pool, options } = this.#scheduler;
    if (this.#kind !== 'resolve_lock' && this.#kind !== 'pessimistic_rollback') return options.tasks.background;
    return pool.stepsOf(() => {}, this.#context, 0n, true).work;
  }

  /** Reads without latches, in a time slice. Returns `failure` if the region rejects the read or the read fails. */
  async read<T>(
    operation: (reader: MvccReader, range: DataRange) => T,
  ): Promise<{ readonly found: T } | { readonly failure: StepOutcome }> {
    const { clock, kv } = this.#scheduler.options;
    if (isLate(this.#context, this.#receivedMs, clock)) return { failure: { regionError: deadlineExceeded() } };
    const granted = kv.read(this.#context);
    const region =
      granted.kind === 'wait'
        ? await new Promise<RegionSnapshot | RegionRejection>((resolve) => {
            granted.onReady((ready) => {
              // Retain the snapshot now, because it may expire before the promise's continuation runs.
              if (ready.kind === 'snapshot') ready.retain();
              resolve(ready);
            });
          })
        : granted;
    if (region.kind === 'refused') return { failure: { regionError: region.error } };
    if (granted.kind !== 'wait') region.retain();
    try {
      const range = within(rangeOfRegion(region.region), this.#prefix);
      // All commands that have waited for one snapshot or one block continue at the same time, so each yields afterwards.
      const work = this.#work;
      const load = (miss: BlockMiss): Promise<void> => region.engine.load(miss).then(() => work.yield());
      await work.yield();
      const found = await runRead({ load }, region.data, () => {
        using reader = this.#scheduler.readerOf(region);
        const result = operation(reader, range);
        this.#scheduler.count(reader, region);
        return result;
      });
      return { found };
    } catch (thrown) {
      const regionError = unavailableReplica(thrown, region.region.id);
      return { failure: regionError === undefined ? { error: this.#scheduler.fault(thrown) } : { regionError } };
    } finally {
      region.release();
    }
  }

  write(
    dataKeys: readonly Uint8Array[],
    startTs: bigint,
    action: (reader: MvccReader, txn: MvccTxn) => void,
  ): Promise<StepOutcome> {
    const keys = dataKeys.map((key) => userKeyOfDataKey(key));
    return new Promise((resolve) => {
      const from = { kind: this.#kind, context: this.#context, receivedMs: this.#receivedMs };
      const job = new StepJob(this.#scheduler, from, keys, startTs, action, resolve);
      if (!this.#scheduler.submit(job, false)) resolve({ regionError: schedulerIsBusy() });
    });
  }
}

/** Returns the part of the range whose keys start with `prefix`. */
function within({ lower, upper }: DataRange, prefix: Uint8Array): DataRange {
  if (prefix.length === 0) return { lower, upper };
  const first = txnDataKey(prefix);
  const end = prefixEnd(prefix);
  const last = end.length === 0 ? upper : txnDataKey(end);
  const start = compareBytes(lower, first) < 0 ? first : lower;
  const stop = compareBytes(upper, last) < 0 ? upper : last;
  return { lower: start, upper: compareBytes(start, stop) < 0 ? stop : start };
}
