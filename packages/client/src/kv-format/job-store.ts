/**
 * The state transitions of the jobs of one queue. Each method is a step of a transaction.
 *
 *   enqueue -> waiting --claim--> leased --remove--> (gone)
 *                 ^                 |
 *                 +-- fail, or the lease expires --+--> dead, after maxAttempts --revive--> waiting
 *
 * A waiting or leased job has a state record and one key in the schedule, at the time when it can next be claimed. A
 * claim moves that key to the end of the lease, so the job of a crashed consumer becomes due without any recovery.
 * Every transition writes the state record, so concurrent transitions of one job conflict.
 *
 * A repeating job always has one pending occurrence, which is an ordinary job. The transaction that ends it enqueues
 * the next one, so there is no scheduler, and occurrences neither overlap nor pile up.
 */
import { isDeepStrictEqual } from 'node:util';
import { physicalMsOf } from '@tessera/codec';
import { InvalidArgumentError } from '../common/errors.ts';
import { show } from '../common/option-check.ts';
import type { Transaction } from '../txn/transaction.ts';
import type { JobRecord, QueueRecords, Reader, RepeatRecord } from './queue-records.ts';
import { type Instant, nextOccurrence, type Recurrence } from './recurrence.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue, encodeValue } from './value-codec.ts';

/** The transaction in which a transition runs. */
export interface JobTransaction extends Reader {
  readonly source: Transaction;
  /** The database's calendar time at `nowMs`. */
  readonly calendarMs: number;
  /** Called for each job that can be claimed as soon as the transaction commits. */
  onJobDue?(queue: string, dueMs: number): void;
}

export interface Claimed {
  readonly id: string;
  readonly value: unknown;
  readonly state: JobRecord;
  /** The time at which the job was due before the claim. */
  readonly wasDueMs: number;
}

export interface QueuePolicy {
  readonly leaseMs: number;
  readonly maxAttempts: number;
  readonly backoffMs: number;
}

const NO_VALUE = Uint8Array.of(0);
const BACKOFF_MS_MAX = 3_600_000;
const ERROR_LENGTH_MAX = 2000;

/** The number of jobs that each transaction has created. */
const SEQUENCES = new WeakMap<Transaction, number>();

export class JobStore {
  readonly name: string;
  readonly records: QueueRecords;
  readonly policy: QueuePolicy;

  constructor(records: QueueRecords, policy: { readonly [K in keyof QueuePolicy]?: number | undefined } = {}) {
    const { leaseMs = 30_000, maxAttempts = 10, backoffMs = 1000 } = policy;
    this.name = records.name;
    this.records = records;
    this.policy = { leaseMs: Math.ceil(leaseMs), maxAttempts, backoffMs: Math.ceil(backoffMs) };
  }

  /** Returns the ID of the new job, or of the pending job that holds `dedupeKey`. */
  async enqueue(txn: JobTransaction, body: Uint8Array, delayMs: number, dedupeKey?: string): Promise<string> {
    const dueMs = txn.nowMs + delayMs;
    if (dedupeKey === undefined) return await this.#create(txn, body, { dueMs });
    const holder = await this.records.get(txn, 'unique', dedupeKey);
    // A consumer of version 0.3.0 ends a job without releasing its key.
    if (holder !== undefined && (await this.records.get(txn, 'job', holder)) !== undefined) return holder;
    const id = await this.#create(txn, body, { dueMs, dedupeKey });
    await txn.source.put(this.records.key('unique', dedupeKey), encodeValue(id));
    return id;
  }

  /** Leases up to `limit` jobs that became due at or after `fromMs`. It returns none only if there are none. */
  async claim(txn: JobTransaction, limit: number, fromMs: number): Promise<Claimed[]> {
    const { source, nowMs } = txn;
    const { records, policy } = this;
    const start = records.key('due', Math.min(fromMs, nowMs));
    const { end } = records.range('due', nowMs);
    const claimed: Claimed[] = [];
    for await (const { key } of source.scan({ start, end, keyOnly: true, pageSize: Math.min(limit + 1, 256) })) {
      const id = records.idOf(key);
      const keys = [records.key('job', id), records.key('body', id)] as const;
      const [stateRecord, body] = await source.batchGet(keys);
      if (stateRecord === undefined || body === undefined) throw new UnreadableEntryError(key);
      const old = decodeValue<JobRecord>(keys[0], stateRecord);
      if (old.token !== null && old.attempts >= policy.maxAttempts) {
        await this.#bury(txn, id, old, 'the lease expired before the job was acknowledged');
        continue;
      }
      const state = {
        ...old,
        dueMs: leaseEndMs(txn, policy.leaseMs),
        attempts: old.attempts + 1,
        token: source.startTs,
      };
      await this.#schedule(txn, id, old, state);
      if (claimed.push({ id, value: decodeValue(keys[1], body), state, wasDueMs: old.dueMs }) >= limit) break;
    }
    return claimed;
  }

  /** Returns the current state of a job if it is still in the delivery that `claim` describes. */
  async owned(reader: Reader, { id, state }: Claimed): Promise<JobRecord | undefined> {
    const current = await this.records.get(reader, 'job', id);
    return current?.token === state.token && current.attempts === state.attempts ? current : undefined;
  }

  renew(txn: JobTransaction, id: string, old: JobRecord): Promise<void> {
    return this.#schedule(txn, id, old, { ...old, dueMs: leaseEndMs(txn, this.policy.leaseMs) });
  }

  /** Undoes a claim, including its attempt and the job's position in the queue. */
  release(txn: JobTransaction, { id, wasDueMs }: Claimed, old: JobRecord): Promise<void> {
    return this.#schedule(txn, id, old, { ...old, dueMs: wasDueMs, attempts: old.attempts - 1, token: null });
  }

  async remove(txn: JobTransaction, id: string, old: JobRecord): Promise<void> {
    await this.#end(txn, id, old);
    await txn.source.delete(this.records.key('body', id));
  }

  fail(txn: JobTransaction, id: string, old: JobRecord, reason: string): Promise<void> {
    const { maxAttempts, backoffMs } = this.policy;
    const error = reason.slice(0, ERROR_LENGTH_MAX);
    if (old.attempts >= maxAttempts) return this.#bury(txn, id, old, error);
    const delayMs = Math.min(backoffMs * 2 ** Math.min(old.attempts - 1, 32), Math.max(backoffMs, BACKOFF_MS_MAX));
    return this.#schedule(txn, id, old, { ...old, dueMs: txn.nowMs + delayMs, token: null, error });
  }

  /** Deletes a job that is not dead. Returns false if there is none with this ID. */
  async cancel(txn: JobTransaction, id: string): Promise<boolean> {
    const old = await this.records.get(txn, 'job', id);
    if (old !== undefined) await this.remove(txn, id, old);
    return old !== undefined;
  }

  /** Schedules a dead job again. Returns false if there is none with this ID. */
  async revive(txn: JobTransaction, id: string): Promise<boolean> {
    if ((await this.records.get(txn, 'dead', id)) === undefined) return false;
    await txn.source.delete(this.records.key('dead', id));
    await this.#schedule(txn, id, undefined, { dueMs: txn.nowMs, attempts: 0, token: null });
    return true;
  }

  /** Deletes a dead job. Returns false if there is none with this ID. */
  async discard(txn: JobTransaction, id: string): Promise<boolean> {
    if ((await this.records.get(txn, 'dead', id)) === undefined) return false;
    await txn.source.delete(this.records.key('dead', id));
    await txn.source.delete(this.records.key('body', id));
    return true;
  }

  /** Creates or updates a repeating job. The pending occurrence keeps its time unless the recurrence changes. */
  async repeat(txn: JobTransaction, name: string, body: Uint8Array, recurrence: Recurrence): Promise<void> {
    const { records } = this;
    const at = await nextOccurrence(recurrence, nowOf(txn));
    if (at === undefined) throw new InvalidArgumentError(`repeat: ${show(recurrence)} matches no time in the future`);
    const old = await records.get(txn, 'repeat', name);
    const pending = old && (await records.get(txn, 'job', old.jobId));
    await txn.source.put(records.key('template', name), body);
    if (old === undefined || pending === undefined) return await this.#occur(txn, name, body, recurrence, at);
    let kept: RepeatRecord = { ...old, recurrence };
    // An occurrence that has been delivered is left as it is.
    if (pending.attempts === 0) {
      if (!isDeepStrictEqual({ ...old.recurrence }, recurrence)) kept = { ...kept, at };
      await txn.source.put(records.key('body', old.jobId), body);
      await this.#schedule(txn, old.jobId, pending, { ...pending, dueMs: kept.at.timestampMs });
    }
    await txn.source.put(records.key('repeat', name), encodeValue(kept));
  }

  /** Deletes a repeating job, and its pending occurrence unless that is running. Returns false if there is none. */
  async cancelRepeat(txn: JobTransaction, name: string): Promise<boolean> {
    const old = await this.records.get(txn, 'repeat', name);
    if (old === undefined) return false;
    await txn.source.delete(this.records.key('repeat', name));
    await txn.source.delete(this.records.key('template', name));
    const pending = await this.records.get(txn, 'job', old.jobId);
    if (pending !== undefined && (pending.token === null || pending.dueMs <= txn.nowMs))
      await this.remove(txn, old.jobId, pending);
    return true;
  }

  async #occur(
    txn: JobTransaction,
    name: string,
    body: Uint8Array,
    recurrence: Recurrence,
    at: Instant,
  ): Promise<void> {
    const jobId = await this.#create(txn, body, { dueMs: at.timestampMs, repeat: name });
    await txn.source.put(
      this.records.key('repeat', name),
      encodeValue({ recurrence, jobId, at } satisfies RepeatRecord),
    );
  }

  /** The ID is unique in the cluster, and sorts after the IDs of all earlier transactions. */
  async #create(txn: JobTransaction, body: Uint8Array, state: Omit<JobRecord, 'attempts' | 'token'>): Promise<string> {
    const { source } = txn;
    const sequence = SEQUENCES.get(source) ?? 0;
    SEQUENCES.set(source, sequence + 1);
    const id = `${source.startTs.toString(16).padStart(16, '0')}${sequence.toString(16).padStart(6, '0')}`;
    await source.put(this.records.key('body', id), body);
    await this.#schedule(txn, id, undefined, { ...state, attempts: 0, token: null });
    return id;
  }

  async #bury(txn: JobTransaction, id: string, old: JobRecord, error: string): Promise<void> {
    await this.#end(txn, id, old);
    await txn.source.put(this.records.key('dead', id), encodeValue({ attempts: old.attempts, error }));
  }

  /** Takes a job out of the schedule, releases its deduplication key, and enqueues its next occurrence. */
  async #end(txn: JobTransaction, id: string, { dueMs, dedupeKey, repeat: name }: JobRecord): Promise<void> {
    const { records } = this;
    await txn.source.delete(records.key('due', dueMs, id));
    await txn.source.delete(records.key('job', id));
    if (dedupeKey !== undefined) await txn.source.delete(records.key('unique', dedupeKey));
    if (name === undefined) return;
    const repeat = await records.get(txn, 'repeat', name);
    if (repeat?.jobId !== id) return;
    const at = await nextOccurrence(repeat.recurrence, nowOf(txn), repeat.at);
    const body = await txn.source.get(records.key('template', name));
    if (body === undefined) throw new UnreadableEntryError(records.key('template', name));
    if (at === undefined) await this.cancelRepeat(txn, name);
    else await this.#occur(txn, name, body, repeat.recurrence, at);
  }

  async #schedule(txn: JobTransaction, id: string, old: JobRecord | undefined, state: JobRecord): Promise<void> {
    if (old !== undefined) await txn.source.delete(this.records.key('due', old.dueMs, id));
    await txn.source.batchPut([
      [this.records.key('due', state.dueMs, id), NO_VALUE],
      [this.records.key('job', id), encodeValue(state)],
    ]);
    if (state.token === null && state.dueMs <= txn.nowMs) txn.onJobDue?.(this.name, state.dueMs);
  }
}

/**
 * Returns the end of a lease that begins in `txn`. It counts from the timestamp, which is ahead of the steady time for
 * a few seconds after a restart, because older clients compare the end with their timestamps.
 */
export function leaseEndMs({ source }: Pick<JobTransaction, 'source'>, leaseMs: number): number {
  return physicalMsOf(source.startTs) + leaseMs;
}

function nowOf({ nowMs, calendarMs }: JobTransaction): Instant {
  return { timestampMs: nowMs, calendarMs };
}
