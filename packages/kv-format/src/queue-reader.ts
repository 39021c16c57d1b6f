// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** Counts and lists the jobs of one queue. A stored counter would make all transactions of the queue conflict, so the stores count. */
import { compareBytes, type KeySpan, successor } from '@tessera/base';
import type { Client, Snapshot } from '@tessera/client';
import { measureRange, type SharedServices, sharedServicesOf } from '@tessera/client/extension';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { cursorOf, parseCursor } from './key-codec.ts';
import {
  type CompletedRecord,
  type DeadRecord,
  type JobIdentity,
  type JobRecord,
  NO_VALUE,
  PARKED_MS,
  type QueueRecords,
  type Reader,
  type RepeatRecord,
} from './queue-records.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue, isLive } from './value-codec.ts';

/**
 * A job is `waiting` if it is due, which includes a job whose lease has expired and one that a rate limit delays. It is `delayed`
 * until a later time, `active` while a consumer holds its lease, and `dead` after its last attempt. An acknowledged job is
 * `completed` for its `keepCompletedMs`.
 */
export type JobState = 'waiting' | 'delayed' | 'active' | 'dead' | 'completed';

/** The states that `counts` returns. */
export const JOB_STATES = ['waiting', 'delayed', 'active', 'dead'] as const satisfies readonly JobState[];

/** The number of jobs in each state, except for the completed ones. */
export type JobCounts = Readonly<Record<Exclude<JobState, 'completed'>, number>>;

/** A job as `queue.get` and `queue.list` return it. */
export interface JobInfo<T> {
  readonly id: string;
  readonly value: T;
  readonly state: JobState;
  /** The number of deliveries so far. */
  readonly attempts: number;
  /** When the job is or was due, or when the lease of an active job expires. It is absent for a dead or completed job. */
  readonly dueAt?: Date;
  /** The reason why the last attempt failed. */
  readonly error?: string;
  /** The stack trace of the error that made the job dead. */
  readonly stack?: string;
  /** The chain of causes of that error, each with its stack trace. */
  readonly cause?: string;
  /** When the job became dead. */
  readonly failedAt?: Date;
  /** The priority, unless it is 0. */
  readonly priority?: number;
  /** The deduplication key. A dead job does not hold it until it is revived. */
  readonly dedupeKey?: string;
  /** The name of the repeating job of which this is an occurrence. */
  readonly repeat?: string;
  /** The time for which the occurrence was scheduled, once it has been delivered. */
  readonly scheduledAt?: Date;
  /** The key by which the group rate limit applies. */
  readonly group?: string;
  /** The maximum number of attempts, if the producer has chosen it. */
  readonly maxAttempts?: number;
  /** The delay after the first failure, if the producer has chosen it. */
  readonly backoffMs?: number;
  /** How long the job is kept after its acknowledgment, if the producer has chosen it. */
  readonly keepCompletedMs?: number;
  /** When a completed job was acknowledged. */
  readonly completedAt?: Date;
  /** The result of a completed job, unless it is undefined. */
  readonly result?: unknown;
}

/** Options of `queue.list`. */
export interface JobListOptions {
  /** Lists only the jobs in this state. Default: all jobs that are not completed. */
  readonly state?: JobState | undefined;
  /** The maximum number of jobs. Default: 100. */
  readonly limit?: number | undefined;
  /** Continues after the page that returned this cursor. */
  readonly cursor?: string | null | undefined;
}

/** The result of `queue.list`. */
export interface JobPage<T> {
  readonly jobs: JobInfo<T>[];
  /** The `cursor` option for the next page, or undefined if this is the last page. */
  readonly cursor: string | undefined;
}

/** A repeating job. It has either `cron` and `timezone`, or `everyMs`. */
export interface RepeatInfo<T> {
  readonly name: string;
  readonly value: T;
  readonly cron?: string;
  readonly timezone?: string;
  readonly everyMs?: number;
  /** The priority of the occurrences, unless it is 0. */
  readonly priority?: number;
  /** The time of the pending occurrence. */
  readonly nextAt: Date;
}

type AnyRecord = JobRecord | DeadRecord | CompletedRecord;
type Summary = Omit<JobInfo<unknown>, 'value'>;

const BATCH = 256; // DRAWN: 2, 5

export class QueueReader {
  readonly #records: QueueRecords;
  readonly #reader: Reader;
  readonly #client: Client;
  readonly #clock: SharedServices['clock'];
  readonly #batchSize: number;
  readonly #keysMax: number;

  /** No scan reads more than `keysMax` keys. Counts are then too low, and a page may be short but has a cursor. */
  constructor(records: QueueRecords, reader: Reader, client: Client, keysMax = Infinity) {
    const core = sharedServicesOf(client);
    this.#client = client;
    this.#records = records;
    this.#reader = reader;
    this.#clock = core.clock;
    this.#batchSize = core.batchSize(BATCH);
    this.#keysMax = keysMax;
  }

  async counts(): Promise<JobCounts> {
    const counts = { waiting: 0, delayed: 0, active: 0, dead: 0 };
    const count = async (state: 'waiting' | 'dead' | 'delayed'): Promise<void> => {
      const range = this.#rangeOf(state);
      const add = async (keys: readonly Uint8Array[]): Promise<void> => {
        if (state !== 'delayed') counts[state] += keys.length;
        else for (const one of await this.#summaries(keys)) counts[one?.state as typeof state]++;
      };
      // One scan counts a small queue. It also finds the leases of older consumers, which have no mark but end soon.
      const limit = this.#keysMax < Infinity ? this.#keysMax : this.#batchSize;
      let [last, scanned] = [range.start, 0];
      for await (const keys of this.#batches(range, limit)) {
        await add(keys);
        [last, scanned] = [keys.at(-1) as Uint8Array, scanned + keys.length];
      }
      if (scanned < limit || this.#keysMax < Infinity) return;
      const { keys, bytes } = await measureRange(this.#client, this.#reader.source as Snapshot, {
        start: successor(last),
        end: range.end,
      });
      // All keys of the schedule have the same length.
      const leased = state === 'delayed' ? bytes - keys * (last.length + NO_VALUE.length) : 0;
      counts.active += leased;
      counts[state] += keys - leased;
    };
    await Promise.all([count('waiting'), count('dead'), count('delayed')]);
    return counts;
  }

  async get<T>(id: string): Promise<JobInfo<T> | undefined> {
    const keys = this.#records.keysOfJob(id);
    const found = await this.#reader.source.batchGet(keys);
    const at = found.findIndex((record, i) => i < 3 && isLive(record, this.#reader.nowMs));
    if (at < 0) return undefined;
    const [bodyKey, body] = [keys[3], found[3]];
    if (body === undefined) throw new UnreadableEntryError(bodyKey);
    const record = decodeValue<AnyRecord>(keys[at] as Uint8Array, found[at] as Uint8Array);
    return { ...this.#summaryOf(id, record), value: decodeValue<T>(bodyKey, body) };
  }

  /** Lists the dead jobs by age, and then the others by their due time. Completed jobs are listed by age. */
  async list<T>({ state, limit = 100, cursor }: JobListOptions): Promise<JobPage<T>> {
    const found: Summary[] = [];
    let last: Uint8Array | undefined;
    let scanned = 0;
    const page = async (hasMore: boolean): Promise<JobPage<T>> => ({
      jobs: await this.#withValues<T>(found),
      cursor: hasMore && last !== undefined ? cursorOf(this.#records.parts(last)) : undefined,
    });
    for await (const keys of this.#batches(this.#resume(this.#rangeOf(state), cursor))) {
      for (const [i, summary] of (await this.#summaries(keys)).entries()) {
        if (summary !== undefined && summary.state === (state ?? summary.state)) {
          if (found.length === limit) return await page(true);
          found.push(summary);
        }
        last = keys[i];
      }
      scanned += keys.length;
    }
    return await page(scanned >= this.#keysMax);
  }

  async repeats<T>(): Promise<RepeatInfo<T>[]> {
    const [records, reader] = [this.#records, this.#reader];
    const found: RepeatInfo<T>[] = [];
    for await (const keys of this.#batches(records.range('repeat'))) {
      const names = keys.map((key) => records.idOf(key));
      const [repeats, values] = await Promise.all([
        records.getAll(reader, 'repeat', names),
        records.getAll(reader, 'template', names),
      ]);
      for (const [i, name] of names.entries()) {
        const { recurrence, at, priority = 0 } = repeats[i] as RepeatRecord;
        found.push({
          name,
          value: values[i] as T,
          ...recurrence,
          ...(priority > 0 && { priority }),
          nextAt: this.#dateOf(at.timestampMs),
        });
      }
    }
    return found;
  }

  /** Delayed and active jobs share a range. No other kind of key sorts between `dead` and `due`. */
  #rangeOf(state: JobState | undefined): KeySpan {
    const [dead, due] = [this.#records.range('dead'), this.#records.range('due')];
    if (state === undefined) return { start: dead.start, end: due.end };
    if (state === 'dead' || state === 'completed') return this.#records.range(state);
    const now = this.#records.range('due', this.#reader.nowMs).end;
    return state === 'waiting' ? { start: due.start, end: now } : { start: now, end: due.end };
  }

  #resume(range: KeySpan, cursor: JobListOptions['cursor']): KeySpan {
    if (cursor === undefined || cursor === null || cursor === '') return range;
    const [kind, ...parts] = parseCursor(cursor);
    if (kind !== 'dead' && kind !== 'due' && kind !== 'completed')
      throw new InvalidArgumentError(`list: ${show(cursor)} is not a cursor of a queue`);
    const start = successor(this.#records.key(kind, ...parts));
    return compareBytes(start, range.start) > 0 ? { start, end: range.end } : range;
  }

  async *#batches(range: KeySpan, limit = this.#keysMax): AsyncGenerator<Uint8Array[], void> {
    if (compareBytes(range.start, range.end) >= 0) return;
    const keys: Uint8Array[] = [];
    for await (const { key } of this.#reader.source.scan({ ...range, keyOnly: true, limit })) {
      if (keys.push(key) === this.#batchSize) yield keys.splice(0);
    }
    if (keys.length > 0) yield keys;
  }

  /** `keys` are sorted, so the result has the same order. It has undefined for a completed job that has expired. */
  async #summaries(keys: readonly Uint8Array[]): Promise<(Summary | undefined)[]> {
    const [records, { source, nowMs }] = [this.#records, this.#reader];
    const summaries: (Summary | undefined)[] = [];
    for (const [kind, group] of Map.groupBy(keys, (key) => records.parts(key)[0])) {
      const recordKeys = kind === 'due' ? group.map((key) => records.key('job', records.idOf(key))) : group;
      for (const [i, record] of (await source.batchGet(recordKeys)).entries()) {
        const key = recordKeys[i] as Uint8Array;
        if (record === undefined) throw new UnreadableEntryError(key);
        summaries.push(
          isLive(record, nowMs) ? this.#summaryOf(records.idOf(key), decodeValue(key, record)) : undefined,
        );
      }
    }
    return summaries;
  }

  #summaryOf(id: string, record: AnyRecord): Summary {
    const { scheduledMs, trace: _, ...stored } = record satisfies JobIdentity;
    const common = { id, ...(scheduledMs !== undefined && { scheduledAt: new Date(scheduledMs) }) };
    if ('completedAtMs' in stored) {
      const { completedAtMs, ...rest } = stored;
      return { ...common, state: 'completed', ...rest, completedAt: new Date(completedAtMs) };
    }
    if (!('dueMs' in stored)) {
      const { failedAtMs, ...rest } = stored;
      return { ...common, state: 'dead', ...rest, ...(failedAtMs !== undefined && { failedAt: new Date(failedAtMs) }) };
    }
    const { dueMs, token, sinceMs = 0, rerunId: _rerunId, rerunMs, ...rest } = stored;
    const state = dueMs <= this.#reader.nowMs ? 'waiting' : token === null ? 'delayed' : 'active';
    return { ...common, state, ...rest, dueAt: this.#dateOf(dueMs === PARKED_MS ? sinceMs : (rerunMs ?? dueMs)) };
  }

  #dateOf(steadyMs: number): Date {
    return new Date(this.#clock.toCalendarMs(steadyMs));
  }

  async #withValues<T>(summaries: readonly Summary[]): Promise<JobInfo<T>[]> {
    const values = await this.#records.getAll(
      this.#reader,
      'body',
      summaries.map(({ id }) => id),
    );
    return summaries.map((summary, i) => ({ ...summary, value: values[i] as T }));
  }
}
