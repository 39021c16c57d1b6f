/**
 * The state transitions of the jobs of one queue. Each method is a step of a transaction.
 *
 *   enqueue -> waiting --claim--> leased --complete--> (gone), or completed until it expires
 *                 ^                 |
 *                 +-- fail, or the lease expires --+--> dead, after maxAttempts or a permanent failure
 *                 +------------------ revive -----------+
 *
 * Invariants:
 * 1. A job has a body, and either a dead record or a state record. Every transition writes one of the two, so
 *    concurrent transitions of one job conflict.
 * 2. A job with a state record has one key in the schedule, at the time when it can next be claimed. A claim moves that
 *    key to the end of the lease, so the job of a crashed consumer becomes due without any recovery.
 * 3. A job with a priority also has a key in the ranking. Older consumers do not maintain that key, so it is a hint that
 *    is checked against the state record.
 * 4. A job keeps its ID and its `JobIdentity` in every state. At most one job holds a given deduplication key.
 * 5. A repeating job has one pending occurrence, which is an ordinary job. The transaction that ends it enqueues the next
 *    one, so there is no scheduler, and occurrences do not pile up.
 * 6. At most one occurrence of a repeating job is leased. There can be several, because a dead one can be revived, and a
 *    running one outlives the deletion of its repeating job.
 * 7. A job that a rate limit has parked (`throttle.ts`) has its key in the schedule at `PARKED_MS`, and one in its group's line
 *    instead of the ranking. That key is a hint too.
 * 8. A rerun is a delayed job that waits for its deduplication key. The transaction that ends the holder hands the key over.
 */

import { isDeepStrictEqual } from 'node:util';
import { assert, compareBytes, equalBytes, must, successor } from '@tessera/base';
import type { Transaction } from '@tessera/client';
import { contendFor, type ReadKeys } from '@tessera/client/extension';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { physicalMsOf } from '@tessera/codec';
import { backoffMs } from '@tessera/env';
import {
  type Candidate,
  type CompletedRecord,
  type DeadRecord,
  type JobFailure,
  type JobIdentity,
  type JobRecord,
  type JobSettings,
  type JobTransaction,
  LEASED_VALUE,
  NO_VALUE,
  PARKED_MS,
  type QueueRecords,
  type Reader,
  type RepeatRecord,
} from './queue-records.ts';
import { putRecord } from './record-writes.ts';
import { type Instant, nextOccurrence, type Recurrence } from './recurrence.ts';
import { Throttle } from './throttle.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue, encodeValue } from './value-codec.ts';

export interface Claimed {
  readonly id: string;
  readonly value: unknown;
  /** The stored form of the value, which a handler cannot change. */
  readonly body: Uint8Array;
  readonly state: JobRecord;
  /** The time at which the job was due before the claim. */
  readonly wasDueMs: number;
}

export interface Claims {
  readonly claimed: readonly Claimed[];
  /** The due time at which the next claim can continue without missing a job that this one has seen. */
  readonly resumeMs: number;
  /** The time until a rate limit allows another job. It is 0 if the claim has left work to the next one. */
  readonly waitMs: number;
}

/** A candidate with the records of its job. */
interface Found {
  readonly candidate: Candidate;
  readonly state: JobRecord | undefined;
  readonly body: Uint8Array | undefined;
}

/** The lease of a consumer, and its settings for the jobs that have none of their own. */
export interface QueuePolicy extends Required<JobSettings> {
  readonly leaseMs: number;
}

/** How a failed job continues. By default, it uses an attempt and waits for its backoff. */
export interface Retry {
  readonly isPermanent?: boolean;
  readonly delayMs?: number | undefined;
  readonly usesAttempt?: boolean;
}

export const JOB_ID_LENGTH = 22;
const BACKOFF_MS_MAX = 3_600_000;
const ERROR_LENGTH_MAX = 2000;
const STACK_LENGTH_MAX = 8000;
const PAGE_KEYS_MAX = 256; // DRAWN: 4
/** A claim overtakes at most the jobs of this many pages of the maximum size, because it must scan their keys. */
const SKIPPED_PAGES_MAX = 4; // DRAWN: 1
/** Up to this many scans that find only delayed jobs, the ranking is cheaper than the records of the due jobs. */
const EMPTY_PAGES_MAX = 3; // DRAWN: 1

/**
 * A claim parks about this many jobs, which keeps its transaction short. It then passes further jobs of those groups by the marks of their keys,
 * which is a hundred times cheaper. Every claim does that again until they are parked, so their number has a limit too.
 */
const PARKED_MAX = 512; // DRAWN: 1, 3
const PASSED_MAX = 65_536; // DRAWN: 2
/** A rerun checks this often whether its key is free, because an older consumer ends the holder without handing it over. */
const RERUN_CHECK_MS = 60_000; // DRAWN: 1

/** The number of jobs that each transaction has created. */
const SEQUENCES = new WeakMap<Transaction, number>();

export class JobStore {
  readonly name: string;
  readonly records: QueueRecords;
  readonly policy: QueuePolicy;

  constructor(records: QueueRecords, policy: { readonly [K in keyof QueuePolicy]?: number | undefined } = {}) {
    const { leaseMs = 30_000, maxAttempts = 10, backoffMs: baseMs = 1000, keepCompletedMs = 0 } = policy;
    this.name = records.name;
    this.records = records;
    this.policy = { leaseMs: Math.ceil(leaseMs), maxAttempts, backoffMs: Math.ceil(baseMs), keepCompletedMs };
  }

  /** What the claims of this queue contend for, although each writes other keys. */
  get advisoryKey(): Uint8Array {
    return this.records.key('due');
  }

  /**
   * Returns the ID of the new job, or of the pending job that holds its deduplication key. With `reruns`, it is the ID of a job that
   * has this body and has not started yet.
   */
  async enqueue(
    txn: JobTransaction,
    body: Uint8Array,
    delayMs: number,
    identity: JobIdentity = {},
    reruns = false,
  ): Promise<string> {
    const holder = identity.dedupeKey === undefined ? undefined : await this.#holderOfDedupeKey(txn, identity);
    if (holder !== undefined) return reruns ? await this.#rerun(txn, holder, body, delayMs, identity) : holder;
    const id = this.#create(txn, body, txn.nowMs + delayMs, identity);
    this.#holdDedupeKey(txn, id, identity);
    return id;
  }

  /** It writes the state records even if they do not change, so that it conflicts with a claim that reads the old body. */
  async #rerun(
    txn: JobTransaction,
    holderId: string,
    body: Uint8Array,
    delayMs: number,
    identity: JobIdentity,
  ): Promise<string> {
    const { records } = this;
    const holder = must(await records.get(txn, 'job', holderId), 'the holder of a key has a state record');
    const rerun = holder.rerunId === undefined ? undefined : await records.get(txn, 'job', holder.rerunId);
    const [id, state] = rerun === undefined ? [holderId, holder] : [holder.rerunId as string, rerun];
    if (!wasDelivered(state)) {
      txn.source.putAllOwned([
        [records.key('body', id), body],
        [records.key('job', id), encodeValue(state)],
      ]);
      return id;
    }
    const dueMs = txn.nowMs + Math.max(delayMs, RERUN_CHECK_MS);
    const rerunId = this.#create(txn, body, dueMs, identity, { rerunMs: txn.nowMs + delayMs });
    txn.source.putOwned(records.key('job', holderId), encodeValue({ ...holder, rerunId }), false);
    return rerunId;
  }

  /**
   * Leases up to `limit` due jobs: first those with a priority, and then those that became due at or after `fromMs`. It
   * returns none only if the queue is paused, `waitMs` is 0, or no job that became due at or after `fromMs` can run.
   *
   * While another consumer holds the advisory lock and takes the oldest jobs, this one begins further back among those of the same
   * priority.
   */
  async claim(txn: JobTransaction, limit: number, fromMs: number): Promise<Claims> {
    const { source } = txn;
    const { records } = this;
    const spreader = contendFor(source, this.advisoryKey);
    const pageSize = Math.min(limit, PAGE_KEYS_MAX);
    let slot = spreader?.draw(Math.floor((SKIPPED_PAGES_MAX * PAGE_KEYS_MAX) / pageSize)) ?? 0;
    const firstSize = (slot + 1) * pageSize;
    const [ranked, scheduled] = [this.#ranked(txn, firstSize), this.#scheduled(txn, firstSize, fromMs)];
    const [{ isPaused, limits }, ...firstPages] = await Promise.all([
      records.switches(txn),
      ranked.next(),
      scheduled.next(),
    ]);
    const claimed: Claimed[] = [];
    // The schedule has every job (invariant 2), so an idle queue is not searched for jobs with a priority. Due keys at
    // the head of the ranking are still examined, which deletes those that older consumers have left.
    if (isPaused || (limits === undefined && firstPages.every(({ value = [] }) => value.length === 0)))
      return { claimed, resumeMs: fromMs, waitMs: Infinity };
    const throttle = limits && (await Throttle.open(txn, records, limits, pageSize));
    const wanted = Math.min(limit, throttle?.free ?? limit);
    const heads = new Map((await this.#withRecords(txn, throttle?.heads ?? [])).map((one) => [one.candidate, one]));
    let [resumeMs, hasSkipped, parked, passed] = [fromMs, false, 0, 0];
    const parkedMarks = new Set<number>();
    const passes = ({ mark = 0, priority }: Candidate): boolean => {
      if (parked < PARKED_MAX || mark === 0 || !parkedMarks.has(mark)) return false;
      hasSkipped ||= priority === 0;
      passed++;
      return true;
    };
    const end = (): Claims => {
      const waitMs = throttle?.finish() ?? Infinity;
      return { claimed, resumeMs, waitMs: parked >= PARKED_MAX ? 0 : waitMs };
    };
    const claimHeads = (rival?: Candidate): void => {
      while (claimed.length < wanted) {
        const head = throttle?.nextHead(rival);
        if (head === undefined) return;
        const outcome = this.#claimParked(txn, heads.get(head) as Found);
        if (outcome === undefined) continue;
        throttle?.noteStart(outcome.state.group);
        claimed.push(outcome);
      }
    };
    if (wanted === 0) return end();
    for (const [i, pages] of [ranked, scheduled].entries()) {
      for (let page = firstPages[i]?.value; page !== undefined; page = (await pages.next()).value) {
        const [head] = page;
        if (spreader !== undefined && slot > 0 && head !== undefined) {
          const equals = page.filter(({ priority }) => priority === head.priority).length;
          const skipped = spreader.fit(slot, Math.floor(equals / pageSize)) * pageSize;
          page = [...page.slice(skipped, equals), ...page.slice(0, skipped), ...page.slice(equals)];
          slot = 0;
          if (head.priority === 0) [resumeMs, hasSkipped] = [head.dueMs, true];
        }
        // The batches grow, because usually the first candidates can be claimed.
        for (
          let start = 0, size = pageSize;
          start < page.length;
          start += size, size = Math.min(8 * size, PAGE_KEYS_MAX)
        ) {
          const batch = await this.#withRecords(
            txn,
            page.slice(start, start + size).filter((one) => !passes(one)),
          );
          if (throttle !== undefined) await throttle.load(batch.map(({ state }) => state?.group));
          for (const found of batch) {
            const { candidate } = found;
            if (passes(candidate)) continue;
            claimHeads(candidate);
            if (claimed.length === wanted) return end();
            const outcome = await this.#tryClaim(txn, found, throttle);
            if (candidate.priority === 0 && !hasSkipped) resumeMs = candidate.dueMs;
            if (outcome === 'blocked') hasSkipped ||= candidate.priority === 0;
            else if (outcome === 'parked') {
              parkedMarks.add(candidate.mark ?? 0);
              parked++;
            } else if (outcome !== 'gone') claimed.push(outcome);
            if (claimed.length === wanted || parked === 2 * PARKED_MAX) return end();
          }
          if (passed >= PASSED_MAX) return end();
        }
      }
    }
    claimHeads();
    return end();
  }

  async #withRecords({ source }: JobTransaction, candidates: readonly Candidate[]): Promise<Found[]> {
    if (candidates.length === 0) return [];
    const { records } = this;
    const found = await source.batchGet(
      candidates.flatMap(({ id }) => [records.key('job', id), records.key('body', id)]),
    );
    return candidates.map((candidate, i) => {
      const record = found[2 * i];
      return { candidate, state: record && decodeValue<JobRecord>(candidate.key, record), body: found[2 * i + 1] };
    });
  }

  /** Yields the due keys of the schedule in pages. */
  async *#scheduled(txn: JobTransaction, limit: number, fromMs: number): AsyncGenerator<Candidate[], undefined> {
    const { records } = this;
    const { end } = records.range('due', txn.nowMs);
    for (let start = records.key('due', Math.min(fromMs, txn.nowMs)); ; limit = Math.min(2 * limit, PAGE_KEYS_MAX)) {
      const page: Candidate[] = [];
      for await (const { key, value } of txn.source.scan({ start, end, limit, pageSize: limit })) {
        const [, dueMs, id] = records.parts(key) as [string, number, string];
        page.push({ key, id, dueMs, priority: 0, mark: value[0] });
        start = successor(key);
      }
      if (page.length > 0) yield page;
      if (page.length < limit) return;
    }
  }

  /**
   * Yields the due keys of the ranking in pages, with the highest priority first. A page is one scan, and may be empty.
   * Each priority that has only delayed jobs costs a key, so a few due jobs are ranked by their records instead.
   */
  async *#ranked(txn: JobTransaction, firstLimit: number): AsyncGenerator<Candidate[], undefined> {
    const { records } = this;
    let { start, end } = records.range('rank');
    for (let limit = firstLimit, emptyPages = 0; ; limit = Math.min(2 * limit, PAGE_KEYS_MAX)) {
      const page: Candidate[] = [];
      let scanned = 0;
      for await (const { key, value } of txn.source.scan({ start, end, limit, pageSize: limit })) {
        const [, rank, dueMs, id] = records.parts(key) as [string, number, number, string];
        if (dueMs <= txn.nowMs) page.push({ key, id, dueMs, priority: -rank, mark: value[0] });
        start = dueMs <= txn.nowMs ? successor(key) : records.range('rank', rank).end;
        scanned++;
      }
      yield page;
      if (scanned < limit) return;
      const few = page.length === 0 && ++emptyPages === EMPTY_PAGES_MAX ? await this.#rankFew(txn) : undefined;
      if (few === undefined) continue;
      yield few;
      return;
    }
  }

  /** Returns the due keys of the ranking without reading it, or undefined if too many jobs are due. */
  async #rankFew(txn: JobTransaction): Promise<Candidate[] | undefined> {
    const { records } = this;
    const { value: due = [] } = await this.#scheduled(txn, PAGE_KEYS_MAX, 0).next();
    if (due.length === PAGE_KEYS_MAX) return undefined;
    const states = await records.getAll(
      txn,
      'job',
      due.map(({ id }) => id),
    );
    const ranked = due.flatMap(({ id, dueMs }, i) => {
      const { priority } = states[i] as JobRecord;
      return priority === undefined ? [] : { key: records.key('rank', -priority, dueMs, id), id, dueMs, priority };
    });
    return ranked.sort((a, b) => compareBytes(a.key, b.key));
  }

  /** Leases one job, unless it is no longer at this key, or must wait for another job or for a rate limit. */
  async #tryClaim(
    txn: JobTransaction,
    { candidate: { key, id, dueMs, priority }, state, body }: Found,
    throttle: Throttle | undefined,
  ): Promise<Claimed | 'gone' | 'blocked' | 'parked'> {
    // This claim may have buried the job for which a rerun was waiting.
    let old = state?.rerunMs === undefined ? state : await this.records.get(txn, 'job', id);
    if (old?.dueMs !== dueMs || (priority > 0 && old.priority !== priority) || body === undefined) {
      await this.#dropStalePosition(txn, key, priority);
      return 'gone';
    }
    if (old.token !== null && old.attempts >= this.#setting(old, 'maxAttempts')) {
      await this.#bury(txn, id, old, { error: 'the lease expired before the job was acknowledged' });
      return 'gone';
    }
    if (old.rerunMs !== undefined) {
      if ((await this.#holderOfDedupeKey(txn, old)) !== undefined) {
        this.#schedule(txn, id, old, { ...old, dueMs: txn.nowMs + RERUN_CHECK_MS, token: null });
        return 'gone';
      }
      old = this.#promote(txn, id, old);
    }
    if (old.group !== undefined && throttle?.parks(old.group, old.priority ?? 0)) {
      this.#schedule(txn, id, old, { ...old, dueMs: PARKED_MS, sinceMs: dueMs, token: null });
      return 'parked';
    }
    if (old.repeat !== undefined) {
      const occurrence = await this.#startOccurrence(txn, old.repeat, id);
      if (occurrence === undefined) return 'blocked';
      old = { ...occurrence, ...old };
    }
    throttle?.noteStart(old.group);
    return this.#lease(txn, id, old, body, dueMs);
  }

  /** Leases the job at a key of a line, or deletes the key if an older consumer has left it. */
  #claimParked(txn: JobTransaction, { candidate: { key, id }, state, body }: Found): Claimed | undefined {
    const isParked = state !== undefined && this.#positions(id, state).some((one) => equalBytes(one, key));
    if (isParked && body !== undefined) return this.#lease(txn, id, state, body, state.sinceMs ?? 0);
    txn.source.deleteOwned(key);
    return undefined;
  }

  #setting(job: JobSettings, name: keyof JobSettings): number {
    return job[name] ?? this.policy[name];
  }

  /** Deletes a key of the ranking that no longer matches its job. For a key of the schedule, invariant 2 forbids that. */
  async #dropStalePosition({ source }: JobTransaction, key: Uint8Array, priority: number): Promise<void> {
    // The first page of the schedule was read before this transaction moved the jobs that have a priority.
    if (priority === 0 && (await source.get(key)) !== undefined) throw new UnreadableEntryError(key);
    await source.delete(key);
  }

  /** Begins a delivery. The start timestamp of the transaction identifies it. */
  #lease(txn: JobTransaction, id: string, old: JobRecord, body: Uint8Array, wasDueMs: number): Claimed {
    assert(old.dueMs <= txn.nowMs, 'a job is leased only when it is due, or when its last lease has expired');
    const dueMs = leaseEndMs(txn, this.policy.leaseMs);
    const state = { ...old, dueMs, attempts: old.attempts + 1, token: txn.source.startTs };
    this.#schedule(txn, id, old, state);
    return { id, value: decodeValue(this.records.key('body', id), body), body, state, wasDueMs };
  }

  /** Marks an occurrence as the running one, so that concurrent claims conflict. Returns undefined if another is leased. */
  async #startOccurrence(
    txn: JobTransaction,
    name: string,
    id: string,
  ): Promise<Pick<JobRecord, 'scheduledMs'> | undefined> {
    const { records } = this;
    // An older consumer leases the pending occurrence without marking it.
    const [marked, repeat] = await Promise.all([records.get(txn, 'running', name), records.get(txn, 'repeat', name)]);
    for (const otherId of new Set([marked ?? id, repeat?.jobId ?? id])) {
      const other = otherId === id ? undefined : await records.get(txn, 'job', otherId);
      if (other !== undefined && isLeased(other, txn)) return undefined;
    }
    await txn.source.put(records.key('running', name), encodeValue(id));
    return repeat?.jobId === id ? { scheduledMs: Math.round(repeat.at.calendarMs) } : {};
  }

  renew(txn: JobTransaction, id: string, old: JobRecord): void {
    assert(old.token !== null, 'only a delivery has a lease to renew');
    this.#schedule(txn, id, old, { ...old, dueMs: leaseEndMs(txn, this.policy.leaseMs) });
  }

  /** Undoes a claim, including its attempt and the job's position in the queue. */
  release(txn: JobTransaction, { id, wasDueMs }: Claimed, old: JobRecord): void {
    assert(old.token !== null, 'only a delivery can be undone');
    this.#schedule(txn, id, old, { ...old, dueMs: wasDueMs, attempts: old.attempts - 1, token: null });
  }

  /** Whether a job is kept, with its result, after it has been acknowledged. */
  keepsResult(job: JobSettings): boolean {
    return this.#setting(job, 'keepCompletedMs') > 0;
  }

  /** Deletes an acknowledged job, or keeps it until the sweeper of expired entries deletes it. */
  async complete(txn: JobTransaction, { id, body }: Claimed, old: JobRecord, result: unknown): Promise<void> {
    if (!this.keepsResult(old)) return await this.#remove(txn, id, old);
    const { records } = this;
    const completed = encodeValue({
      ...identityOf(old),
      attempts: old.attempts,
      completedAtMs: txn.calendarMs,
      ...(result !== undefined && { result }),
    } satisfies CompletedRecord);
    await this.#retire(txn, id, old);
    const expiresMs = txn.nowMs + Math.ceil(this.#setting(old, 'keepCompletedMs'));
    putRecord(txn.source, records.layout, records.key('completed', id), completed, expiresMs, undefined);
    putRecord(txn.source, records.layout, records.key('body', id), body, expiresMs, undefined);
  }

  async #remove(txn: JobTransaction, id: string, old: JobRecord): Promise<void> {
    await this.#retire(txn, id, old);
    txn.source.deleteOwned(this.records.key('body', id));
  }

  /** Schedules the next attempt, or buries the job if there is none. */
  async fail(txn: JobTransaction, id: string, old: JobRecord, failure: JobFailure, retry: Retry): Promise<void> {
    assert(old.token !== null, 'only a delivery can fail');
    const { isPermanent = false, usesAttempt = true } = retry;
    const [maxAttempts, baseMs] = [this.#setting(old, 'maxAttempts'), this.#setting(old, 'backoffMs')];
    if (isPermanent || (usesAttempt && old.attempts >= maxAttempts)) return await this.#bury(txn, id, old, failure);
    const error = failure.error.slice(0, ERROR_LENGTH_MAX);
    const delayMs = retry.delayMs ?? backoffMs({ baseMs, capMs: Math.max(baseMs, BACKOFF_MS_MAX) }, old.attempts - 1);
    const attempts = usesAttempt ? old.attempts : old.attempts - 1;
    this.#schedule(txn, id, old, { ...old, dueMs: txn.nowMs + delayMs, token: null, attempts, error });
  }

  /** Stops claims from returning jobs. Returns false if the queue was already paused. */
  async pause(txn: JobTransaction): Promise<boolean> {
    if (await this.records.isPaused(txn)) return false;
    await txn.source.put(this.records.key('paused'), NO_VALUE);
    return true;
  }

  /** Returns false if the queue was not paused. */
  async resume(txn: JobTransaction): Promise<boolean> {
    if (!(await this.records.isPaused(txn))) return false;
    await txn.source.delete(this.records.key('paused'));
    txn.onJobDue?.(this.name, 0);
    return true;
  }

  /** Deletes a job that is not dead. Returns false if there is none with this ID. */
  async cancel(txn: JobTransaction, id: string): Promise<boolean> {
    const old = await this.records.get(txn, 'job', id);
    if (old !== undefined) await this.#remove(txn, id, old);
    return old !== undefined;
  }

  /** Schedules a dead job again. Returns false if there is none with this ID, or another job holds its deduplication key. */
  async revive(txn: JobTransaction, id: string): Promise<boolean> {
    const dead = await this.records.get(txn, 'dead', id);
    if (dead === undefined || (await this.#holderOfDedupeKey(txn, dead)) !== undefined) return false;
    await txn.source.delete(this.records.key('dead', id));
    this.#schedule(txn, id, undefined, { ...identityOf(dead), dueMs: txn.nowMs, attempts: 0, token: null });
    this.#holdDedupeKey(txn, id, dead);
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
  async repeat(
    txn: JobTransaction,
    name: string,
    body: Uint8Array,
    recurrence: Recurrence,
    settings: JobSettings & Pick<JobIdentity, 'priority'>,
  ): Promise<void> {
    const { records } = this;
    const at = await nextOccurrence(recurrence, nowOf(txn));
    if (at === undefined) throw new InvalidArgumentError(`repeat: ${show(recurrence)} matches no time in the future`);
    const old = await records.get(txn, 'repeat', name);
    const pending = old && (await records.get(txn, 'job', old.jobId));
    await txn.source.put(records.key('template', name), body);
    if (old === undefined || pending === undefined)
      return await this.#enqueueOccurrence(txn, name, body, { ...settings, recurrence, at });
    let kept: RepeatRecord = { ...settings, recurrence, jobId: old.jobId, at: old.at };
    // An occurrence that has been delivered is left as it is.
    if (!wasDelivered(pending)) {
      if (!isDeepStrictEqual({ ...old.recurrence }, recurrence)) kept = { ...kept, at };
      await txn.source.put(records.key('body', old.jobId), body);
      const state = {
        ...identityOf({ ...settings, repeat: name }),
        dueMs: kept.at.timestampMs,
        attempts: 0,
        token: null,
      };
      this.#schedule(txn, old.jobId, pending, state);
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
    if (pending !== undefined && !isLeased(pending, txn)) await this.#remove(txn, old.jobId, pending);
    return true;
  }

  async #enqueueOccurrence(
    txn: JobTransaction,
    name: string,
    body: Uint8Array,
    repeat: Omit<RepeatRecord, 'jobId'>,
  ): Promise<void> {
    const jobId = this.#create(txn, body, repeat.at.timestampMs, { ...repeat, repeat: name });
    await txn.source.put(this.records.key('repeat', name), encodeValue({ ...repeat, jobId } satisfies RepeatRecord));
  }

  /** The ID is unique in the cluster, and sorts after the IDs of all earlier transactions. */
  #create(
    txn: JobTransaction,
    body: Uint8Array,
    dueMs: number,
    identity: JobIdentity,
    rerun?: Pick<JobRecord, 'rerunMs'>,
  ): string {
    const { source } = txn;
    const sequence = SEQUENCES.get(source) ?? 0;
    SEQUENCES.set(source, sequence + 1);
    const id = `${source.startTs.toString(16).padStart(16, '0')}${sequence.toString(16).padStart(6, '0')}`;
    source.putOwned(this.records.key('body', id), body, false);
    this.#schedule(txn, id, undefined, { ...identityOf(identity), ...rerun, dueMs, attempts: 0, token: null });
    return id;
  }

  #holderOfDedupeKey({ source }: JobTransaction, { dedupeKey }: JobIdentity): Promise<string | undefined> {
    return this.holderOf((keys) => Promise.all(keys.map((key) => source.get(key))), dedupeKey);
  }

  /** Returns the ID of the pending job that has this deduplication key. */
  async holderOf(read: ReadKeys, dedupeKey: string | undefined): Promise<string | undefined> {
    if (dedupeKey === undefined) return undefined;
    const key = this.records.key('unique', dedupeKey);
    const [record] = await read([key]);
    if (record === undefined) return undefined;
    const holder = decodeValue<string>(key, record);
    // An older consumer may end a job without releasing its key.
    const [state] = await read([this.records.key('job', holder)]);
    return state && holder;
  }

  #holdDedupeKey({ source }: JobTransaction, id: string, { dedupeKey }: JobIdentity): void {
    if (dedupeKey !== undefined) source.putOwned(this.records.key('unique', dedupeKey), encodeValue(id), false);
  }

  /** Gives a rerun its deduplication key, which makes it an ordinary job. */
  #promote(txn: JobTransaction, id: string, old: JobRecord): JobRecord {
    const { rerunMs = 0, ...rest } = old;
    const state = old.token === null ? { ...rest, dueMs: Math.max(rerunMs, txn.nowMs) } : rest;
    this.#schedule(txn, id, old, state);
    this.#holdDedupeKey(txn, id, old);
    return state;
  }

  async #bury(txn: JobTransaction, id: string, old: JobRecord, { error, stack, cause }: JobFailure): Promise<void> {
    assert(old.token !== null, 'only a delivery can make a job dead');
    await this.#retire(txn, id, old);
    const dead: DeadRecord = {
      ...identityOf(old),
      attempts: old.attempts,
      error: error.slice(0, ERROR_LENGTH_MAX),
      ...(stack !== undefined && { stack: stack.slice(0, STACK_LENGTH_MAX) }),
      ...(cause !== undefined && { cause: cause.slice(0, STACK_LENGTH_MAX) }),
      failedAtMs: txn.calendarMs,
    };
    await txn.source.put(this.records.key('dead', id), encodeValue(dead));
  }

  /** Deletes the state of a job, releases its deduplication key or hands it to its rerun, and continues its repeating job. */
  async #retire(txn: JobTransaction, id: string, old: JobRecord): Promise<void> {
    const { records } = this;
    this.#unschedule(txn, id, old);
    txn.source.deleteOwned(records.key('job', id));
    if (old.dedupeKey !== undefined && old.rerunMs === undefined)
      txn.source.deleteOwned(records.key('unique', old.dedupeKey));
    const rerun = old.rerunId === undefined ? undefined : await records.get(txn, 'job', old.rerunId);
    if (rerun !== undefined) this.#promote(txn, old.rerunId as string, rerun);
    if (old.repeat !== undefined) await this.#endOccurrence(txn, old.repeat, id);
  }

  /** Enqueues the next occurrence if `id` was the pending one. */
  async #endOccurrence(txn: JobTransaction, name: string, id: string): Promise<void> {
    const { records } = this;
    if ((await records.get(txn, 'running', name)) === id) await txn.source.delete(records.key('running', name));
    const repeat = await records.get(txn, 'repeat', name);
    if (repeat?.jobId !== id) return;
    const at = await nextOccurrence(repeat.recurrence, nowOf(txn), repeat.at);
    const body = await txn.source.get(records.key('template', name));
    if (body === undefined) throw new UnreadableEntryError(records.key('template', name));
    if (at === undefined) await this.cancelRepeat(txn, name);
    else await this.#enqueueOccurrence(txn, name, body, { ...repeat, at });
  }

  /** Writes the state of a job, and moves its keys in the schedule and the ranking. */
  #schedule(txn: JobTransaction, id: string, old: JobRecord | undefined, state: JobRecord): void {
    assert(state.attempts >= (state.token === null ? 0 : 1), 'a lease counts as an attempt');
    assert(
      old === undefined || (old.dedupeKey === state.dedupeKey && old.repeat === state.repeat),
      'a job keeps its identity',
    );
    if (old !== undefined) this.#unschedule(txn, id, old);
    const mark = state.token === null ? markOf(state.group) : LEASED_VALUE;
    txn.source.putAllOwned([
      ...this.#positions(id, state).map((key) => [key, mark] as const),
      [this.records.key('job', id), encodeValue(state)],
    ]);
    const isDue = state.token === null && state.dueMs !== PARKED_MS && state.dueMs <= txn.nowMs;
    if (isDue) txn.onJobDue?.(this.name, state.dueMs);
  }

  #unschedule(txn: JobTransaction, id: string, old: JobRecord): void {
    for (const key of this.#positions(id, old)) txn.source.deleteOwned(key);
  }

  #positions(id: string, { dueMs, priority = 0, group = '', sinceMs = 0 }: JobRecord): Uint8Array[] {
    const due = this.records.key('due', dueMs, id);
    if (dueMs === PARKED_MS) return [due, this.records.key('line', group, -priority, sinceMs, id)];
    return priority === 0 ? [due] : [due, this.records.key('rank', -priority, dueMs, id)];
  }
}

const IDENTITY = [
  'dedupeKey',
  'repeat',
  'scheduledMs',
  'group',
  'maxAttempts',
  'backoffMs',
  'keepCompletedMs',
  'trace',
] as const;

function identityOf(job: JobIdentity): JobIdentity {
  const identity: Record<string, unknown> = {};
  for (const name of IDENTITY) if (job[name] !== undefined) identity[name] = job[name];
  return (job.priority ?? 0) > 0 ? { ...identity, priority: job.priority as number } : identity;
}

/** Returns the value of a waiting job's keys: 0 without a group, and otherwise a hash of the group. */
function markOf(group: string | undefined): Uint8Array {
  if (group === undefined) return NO_VALUE;
  let hash = 0;
  for (let i = 0; i < group.length; i++) hash = (31 * hash + group.charCodeAt(i)) % 251;
  return Uint8Array.of(1 + hash);
}

/** Returns the current state of a job if it is still in the delivery that a claim has begun. */
export function ifOwned(current: JobRecord | undefined, { state }: Claimed): JobRecord | undefined {
  return current?.token === state.token && current.attempts === state.attempts ? current : undefined;
}

/** A retry that has used no attempt leaves only its error. */
function wasDelivered({ attempts, error }: JobRecord): boolean {
  return attempts > 0 || error !== undefined;
}

function isLeased({ token, dueMs }: JobRecord, { nowMs }: Reader): boolean {
  return token !== null && dueMs > nowMs;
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
