/**
 * Makes a transaction serializable: it commits only if all that it read is the same at its commit timestamp.
 *
 *   prewrite -> commit timestamp from PD -> repeat the reads at both timestamps and compare -> commit the primary
 *
 * The transaction then behaves as if it had run entirely at its commit timestamp. A snapshot read is final: any writer
 * that could still commit at or before that timestamp has left a lock, and the read raises the store's max timestamp
 * for one-phase and async commits. The other writers therefore need not cooperate.
 *
 * A validator reads while it holds locks, so it must not wait for a transaction that waits for it. Between validators,
 * only the older one waits and the younger one aborts (wait-die). Every wait is also short, because the lock's owner
 * may be blocked by this transaction in its prewrite.
 */

import { compareBytes, EMPTY_BYTES, equalBytes, fromLatin1, isBeforeEnd } from '@tessera/base';
import { SelectResponse } from '@tessera/proto/tipb';
import { PageEntries } from '../common/page-entries.ts';
import type { ContextExtra } from '../routing/call.ts';
import type { StoreRange } from '../routing/fan-out.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import type { CallOptions } from '../routing/router.ts';
import { PAGE_BYTES } from '../routing/scan.ts';
import type { Lock } from './key-errors.ts';
import type { ReadMarks } from './lock-resolver.ts';
import type { Operation } from './operation.ts';
import { WHOLE_REGIONS, walkPlan } from './plan-walk.ts';
import type { PlanRead, ReadSet } from './read-set.ts';
import { Snapshot } from './snapshot.ts';
import type { TxnContext } from './txn-context.ts';
import { ReadConflictError } from './txn-errors.ts';

/** Several times the duration of a commit, and well below the TTL of a lock. */
const LOCK_WAIT_MS = 500;
const CONCURRENCY = 8; // DRAWN: 1
const BATCH_KEYS = 256; // DRAWN: 1, 3

export interface Validation {
  readonly reads: ReadSet;
  readonly startTs: bigint;
  /** The start timestamp in the transaction's own locks. It is earlier in a pessimistic retry (`pessimistic-retry.ts`). */
  readonly lockTs: bigint;
  readonly commitTs: bigint;
  /** The keys that the prewrite has already shown to be unchanged, as latin1 strings. */
  readonly checked: ReadonlySet<string>;
  readonly extra: ContextExtra | undefined;
  readonly options: CallOptions;
}

export class ReadValidator {
  readonly #context: TxnContext;
  readonly #validation: Validation;
  readonly #before: Snapshot;
  readonly #after: Snapshot;
  /** For each blocking transaction, the monotonic time until which this one waits for it. */
  readonly #waitUntilMs = new Map<bigint, number>();

  constructor(context: TxnContext, validation: Validation) {
    const { startTs, lockTs, commitTs, extra } = validation;
    this.#context = context;
    this.#validation = validation;
    this.#before = new Snapshot(context, startTs, extra, undefined, { resolver: this });
    this.#after = new Snapshot(context, commitTs, extra, undefined, { resolver: this });
    this.#before.resolved(lockTs);
    this.#after.resolved(lockTs);
  }

  /** Rejects with ReadConflictError unless every read has the same result at the commit timestamp. */
  async run(): Promise<void> {
    // The workers share the generator, which ends for all of them when one throws.
    const checks = this.#checks();
    const work = async (): Promise<void> => {
      for (const check of checks) await check;
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
  }

  *#checks(): Generator<Promise<void>> {
    const { reads, checked } = this.#validation;
    const keys = [...reads.keys].filter((name) => !checked.has(name)).map((name) => fromLatin1(name));
    const size = Math.min(this.#context.core.batchSize(BATCH_KEYS), Math.ceil(PAGE_BYTES / reads.valueBytesMax));
    for (let i = 0; i < keys.length; i += size) yield this.#checkKeys(keys.slice(i, i + size));
    for (const range of reads.ranges) yield this.#checkRange(range, range.keyOnly);
    for (const plan of reads.plans) yield this.#checkPlan(plan);
  }

  async #checkKeys(keys: readonly Uint8Array[]): Promise<void> {
    const read = (snapshot: Snapshot): Promise<Map<string, Uint8Array>> =>
      snapshot.getStoreKeys(keys, this.#context.operation('commit', this.#validation.options));
    const [before, after] = await Promise.all([read(this.#before), read(this.#after)]);
    for (const key of keys) {
      const name = this.#context.keys.regionKey(key);
      const [a, b] = [before.get(name), after.get(name)];
      if (a === undefined || b === undefined ? a !== b : !equalBytes(a, b)) throw this.#conflict(key);
    }
  }

  async #checkRange(range: StoreRange, keyOnly: boolean): Promise<void> {
    const options = { ...this.#validation.options, keyOnly };
    const scan = (snapshot: Snapshot): AsyncGenerator<KvPair, void> =>
      new PageEntries(
        () => snapshot.steps(range, options, Infinity),
        ({ pairs }) => pairs,
      );
    await using before = scan(this.#before);
    await using after = scan(this.#after);
    for (;;) {
      const pairs = (await Promise.all([before.next(), after.next()])).flatMap(({ value }) => value ?? []);
      const [a, b] = pairs.sort((x, y) => compareBytes(x.key, y.key));
      if (a === undefined) return;
      if (b === undefined || !equalBytes(a.key, b.key) || !equalBytes(a.value, b.value)) {
        throw this.#conflict(this.#context.keys.storeKey(a.key));
      }
    }
  }

  /** Compares results, so that the rows stay in the stores and a change to a row that is filtered out is harmless. */
  async #checkPlan(plan: PlanRead): Promise<void> {
    const [before, after] = await Promise.all([this.#rowsOf(this.#before, plan), this.#rowsOf(this.#after, plan)]);
    if (before !== undefined && after !== undefined && equalBytes(before, after)) return;
    // The results also differ if a region has just split, or if groups come in another order. The data decides.
    for (const range of plan.ranges) await this.#checkRange(range, false);
  }

  /** Returns the encoded rows, or undefined if their evaluation failed. */
  async #rowsOf(snapshot: Snapshot, plan: PlanRead): Promise<Uint8Array | undefined> {
    const rows: Uint8Array[] = [];
    for await (const response of walkPlan(snapshot, this.#context, plan, WHOLE_REGIONS, this.#validation.options)) {
      const { error, chunks } = SelectResponse.decode(response);
      if (error !== undefined) return undefined;
      for (const { rowsData } of chunks) rows.push(rowsData ?? EMPTY_BYTES);
    }
    return Buffer.concat(rows);
  }

  /** Handles the locks that the two snapshots encounter, in place of `LockResolver.makeWay`. */
  async makeWay(locks: readonly Lock[], readTs: bigint, marks: ReadMarks, operation: Operation): Promise<number> {
    const { resolver, env } = this.#context;
    const ownTs = this.#validation.lockTs;
    let waitMs = 0;
    for (const [startTs, group] of Map.groupBy(locks, (lock) => lock.startTs)) {
      if (startTs === ownTs) marks.resolved(ownTs);
      else if ((await resolver.makeWay(group, readTs, marks, operation, false)) > 0) {
        const { key, minCommitTs, useAsyncCommit } = group[0] as Lock;
        const isOlderValidator = startTs < ownTs && minCommitTs === 0n && !useAsyncCommit;
        const untilMs = this.#waitUntilMs.get(startTs) ?? env.clock.monotonicMs() + LOCK_WAIT_MS;
        this.#waitUntilMs.set(startTs, untilMs);
        waitMs = untilMs - env.clock.monotonicMs();
        if (isOlderValidator || waitMs <= 0) throw this.#conflict(key, startTs);
      }
    }
    return waitMs;
  }

  #conflict(key: Uint8Array, otherTs = 0n): ReadConflictError {
    const { reads, startTs } = this.#validation;
    const range = reads.allRanges().find(({ start, end }) => compareBytes(start, key) <= 0 && isBeforeEnd(key, end));
    return new ReadConflictError(this.#context.keys.userKey(key), startTs, otherTs, range?.start ?? key);
  }
}
