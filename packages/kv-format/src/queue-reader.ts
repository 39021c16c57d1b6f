// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** Counts and lists the jobs of one queue. A stored counter would make all transactions of the queue conflict. */
import { compareBytes, type KeySpan, successor } from '@tessera/base';
import type { SharedServices } from '@tessera/client/extension';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { cursorOf, parseCursor } from './key-codec.ts';
import type { DeadRecord, JobRecord, QueueRecords, Reader, RepeatRecord } from './queue-records.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue } from './value-codec.ts';

/**
 * A job is `waiting` if it can be delivered now, which includes a job whose lease has expired. It is `delayed` until a
 * later time, `active` while a consumer holds its lease, and `dead` after its last attempt.
 */
export type JobState = 'waiting' | 'delayed' | 'active' | 'dead';

export const JOB_STATES: readonly JobState[] = ['waiting', 'delayed', 'active', 'dead'];

/** The number of jobs in each state. Acknowledged and cancelled jobs are not kept. */
export type JobCounts = Readonly<Record<JobState, number>>;

/** A job as `queue.get` and `queue.list` return it. */
export interface JobInfo<T> {
  readonly id: string;
  readonly value: T;
  readonly state: JobState;
  /** The number of deliveries so far. */
  readonly attempts: number;
  /** When the job is or was due, or when the lease of an active job expires. It is absent for a dead job. */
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
}

/** Options of `queue.list`. */
export interface JobListOptions {
  /** Lists only the jobs in this state. Default: all jobs. */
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

type Summary = Omit<JobInfo<unknown>, 'value'>;

const BATCH = 256; // DRAWN: 2, 5

export class QueueReader {
  readonly #records: QueueRecords;
  readonly #reader: Reader;
  readonly #clock: SharedServices['clock'];
  readonly #batchSize: number;
  readonly #keysMax: number;

  /** No scan reads more than `keysMax` keys. Counts are then too low, and a page may be short but has a cursor. */
  constructor(records: QueueRecords, reader: Reader, core: SharedServices, keysMax = Infinity) {
    this.#records = records;
    this.#reader = reader;
    this.#clock = core.clock;
    this.#batchSize = core.batchSize(BATCH);
    this.#keysMax = keysMax;
  }

  async counts(): Promise<JobCounts> {
    const counts = { waiting: 0, delayed: 0, active: 0, dead: 0 };
    const count = async (range: JobState): Promise<void> => {
      for await (const keys of this.#batches(this.#rangeOf(range))) {
        if (range !== 'delayed') counts[range] += keys.length;
        else for (const { state } of await this.#summaries(keys)) counts[state]++;
      }
    };
    await Promise.all([count('waiting'), count('dead'), count('delayed')]);
    return counts;
  }

  async get<T>(id: string): Promise<JobInfo<T> | undefined> {
    const [jobKey, deadKey, bodyKey] = this.#records.keysOfJob(id);
    const [job, dead, body] = await this.#reader.source.batchGet([jobKey, deadKey, bodyKey]);
    const record = job ? decodeValue<JobRecord>(jobKey, job) : dead && decodeValue<DeadRecord>(deadKey, dead);
    if (record === undefined) return undefined;
    if (body === undefined) throw new UnreadableEntryError(bodyKey);
    return { ...this.#summaryOf(id, record), value: decodeValue<T>(bodyKey, body) };
  }

  /** Lists the dead jobs by age, and then the others by their due time. */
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
        if (summary.state === (state ?? summary.state)) {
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
    if (state === 'dead') return dead;
    const now = this.#records.range('due', this.#reader.nowMs).end;
    return state === 'waiting' ? { start: due.start, end: now } : { start: now, end: due.end };
  }

  #resume(range: KeySpan, cursor: JobListOptions['cursor']): KeySpan {
    if (cursor === undefined || cursor === null || cursor === '') return range;
    const [kind, ...parts] = parseCursor(cursor);
    if (kind !== 'dead' && kind !== 'due')
      throw new InvalidArgumentError(`list: ${show(cursor)} is not a cursor of a queue`);
    const start = successor(this.#records.key(kind, ...parts));
    return compareBytes(start, range.start) > 0 ? { start, end: range.end } : range;
  }

  async *#batches(range: KeySpan): AsyncGenerator<Uint8Array[], void> {
    if (compareBytes(range.start, range.end) >= 0) return;
    const keys: Uint8Array[] = [];
    for await (const { key } of this.#reader.source.scan({ ...range, keyOnly: true, limit: this.#keysMax })) {
      if (keys.push(key) === this.#batchSize) yield keys.splice(0);
    }
    if (keys.length > 0) yield keys;
  }

  /** `keys` are sorted, so the result has the same order. */
  async #summaries(keys: readonly Uint8Array[]): Promise<Summary[]> {
    const summaries: Summary[] = [];
    for (const [kind, group] of Map.groupBy(keys, (key) => this.#records.parts(key)[0])) {
      const ids = group.map((key) => this.#records.idOf(key));
      const records = await this.#records.getAll(this.#reader, kind === 'dead' ? 'dead' : 'job', ids);
      summaries.push(...records.map((record, i) => this.#summaryOf(ids[i] as string, record)));
    }
    return summaries;
  }

  #summaryOf(id: string, record: JobRecord | DeadRecord): Summary {
    if (!('dueMs' in record)) {
      const { failedAtMs, ...rest } = record;
      return { id, state: 'dead', ...rest, ...(failedAtMs !== undefined && { failedAt: new Date(failedAtMs) }) };
    }
    const { dueMs, token, ...rest } = record;
    const state = dueMs <= this.#reader.nowMs ? 'waiting' : token === null ? 'delayed' : 'active';
    return { id, state, ...rest, dueAt: this.#dateOf(dueMs) };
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
