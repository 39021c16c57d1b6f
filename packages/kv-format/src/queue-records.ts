/** The keys and records of one queue. */
import type { KeySpan } from '@tessera/base';
import type { Client, Snapshot, Transaction } from '@tessera/client';
import { sharedServicesOf } from '@tessera/client/extension';
import type { KeyPart } from './key-codec.ts';
import type { Layout, Section } from './layout.ts';
import type { Instant, Recurrence } from './recurrence.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue } from './value-codec.ts';

/** A snapshot or transaction, and the database's steady time at its timestamp. */
export interface Reader {
  readonly source: Pick<Snapshot, 'get' | 'batchGet' | 'scan'>;
  readonly nowMs: number;
}

/** The due time of a job that waits in the line of its group. It sorts before all times at which claims search. */
export const PARKED_MS = -1;

/** What a producer has chosen for a job. For a setting that is absent, that of the consumer applies. */
export interface JobSettings {
  readonly maxAttempts?: number;
  readonly backoffMs?: number;
  readonly keepCompletedMs?: number;
}

/** What a job keeps through all its transitions. */
export interface JobIdentity extends JobSettings {
  readonly dedupeKey?: string;
  /** The name of the repeating job of which this is an occurrence. */
  readonly repeat?: string;
  /** The calendar time for which the occurrence was scheduled. Its first claim records it. */
  readonly scheduledMs?: number;
  /** It is absent for the default, 0. */
  readonly priority?: number;
  readonly group?: string;
  /** The trace context of the producer, as the headers of a propagator. */
  readonly trace?: Readonly<Record<string, string>>;
}

export interface JobRecord extends JobIdentity {
  readonly dueMs: number;
  /** The number of deliveries so far. */
  readonly attempts: number;
  /** The start timestamp of the claiming transaction, or null while the job is waiting. */
  readonly token: bigint | null;
  /** The reason why the last attempt failed. */
  readonly error?: string;
  /** The time at which the job became due. It has a meaning only while `dueMs` is {@link PARKED_MS}. */
  readonly sinceMs?: number;
  /** The ID of the job that waits for this one's deduplication key. It is void if that job has no state record. */
  readonly rerunId?: string;
  /** Present while the job waits for its deduplication key. It is the earliest time at which the job may then run. */
  readonly rerunMs?: number;
}

export interface CompletedRecord extends JobIdentity {
  readonly attempts: number;
  /** The calendar time of the acknowledgment. */
  readonly completedAtMs: number;
  readonly result?: unknown;
}

/** At most `max` jobs start within any period of `perMs`. */
export interface RateLimit {
  readonly max: number;
  readonly perMs: number;
}

/** The rate limits of a queue, which hold across all processes. */
export interface RateLimits {
  /** The limit for all jobs of the queue together. */
  readonly queue?: RateLimit | undefined;
  /** The limit for the jobs of each `group`. It does not apply to jobs without a group. */
  readonly group?: RateLimit | undefined;
}

export interface LimitsRecord extends RateLimits {
  /** It grows with each change, which opens the gates of earlier versions. */
  readonly version: number;
}

/** Why an attempt failed. */
export interface JobFailure {
  readonly error: string;
  readonly stack?: string;
  /** The chain of causes, each with its stack. */
  readonly cause?: string;
}

export interface DeadRecord extends JobIdentity, JobFailure {
  readonly attempts: number;
  /** The calendar time of the last failure. */
  readonly failedAtMs?: number;
}

export interface RepeatRecord extends JobSettings {
  readonly recurrence: Recurrence;
  /** The job of the pending occurrence, and the time for which it was scheduled. */
  readonly jobId: string;
  readonly at: Instant;
  readonly priority?: number;
}

/** The value of each kind of key. */
interface Records {
  readonly body: unknown;
  readonly completed: CompletedRecord;
  readonly dead: DeadRecord;
  readonly due: never;
  readonly gate: never;
  readonly job: JobRecord;
  readonly limits: never;
  readonly line: never;
  readonly paused: never;
  readonly rank: never;
  readonly repeat: RepeatRecord;
  readonly running: string;
  readonly starts: never;
  readonly template: unknown;
  readonly unique: string;
}

export class QueueRecords {
  readonly name: string;
  readonly layout: Layout;
  readonly #section: Section;

  constructor(layout: Layout, name: string) {
    this.layout = layout;
    this.#section = layout.queues;
    this.name = name;
  }

  key(kind: keyof Records, ...parts: KeyPart[]): Uint8Array {
    return this.#section.key([this.name, kind, ...parts]);
  }

  /** Returns the keys of the state record, the dead record, the completed record and the body of a job. */
  keysOfJob(id: string): [Uint8Array, Uint8Array, Uint8Array, Uint8Array] {
    return [this.key('job', id), this.key('dead', id), this.key('completed', id), this.key('body', id)];
  }

  range(kind: keyof Records, ...parts: KeyPart[]): KeySpan {
    return this.#section.range([this.name, kind, ...parts]);
  }

  /** Returns the kind of a key and the parts after it. */
  parts(key: Uint8Array): KeyPart[] {
    return this.#section.parts(key).slice(1);
  }

  /** Returns the job ID or name with which a key ends. */
  idOf(key: Uint8Array): string {
    return this.#section.parts(key).at(-1) as string;
  }

  async get<K extends keyof Records>({ source }: Reader, kind: K, id: string): Promise<Records[K] | undefined> {
    const key = this.key(kind, id);
    const record = await source.get(key);
    return record && decodeValue<Records[K]>(key, record);
  }

  async isPaused({ source }: Reader): Promise<boolean> {
    return (await source.get(this.key('paused'))) !== undefined;
  }

  /** Reads what controls the claims of the queue, in one request. */
  async switches({ source }: Reader): Promise<{ isPaused: boolean; limits: LimitsRecord | undefined }> {
    const key = this.key('limits');
    const [paused, limits] = await source.batchGet([this.key('paused'), key]);
    return { isPaused: paused !== undefined, limits: limits && decodeValue<LimitsRecord>(key, limits) };
  }

  /** Returns the time until a job is due, if nothing is written. A rate limit may delay it further. */
  async untilDueMs(reader: Reader): Promise<number> {
    if (await this.isPaused(reader)) return Infinity;
    for await (const { key } of reader.source.scan({ ...this.range('due'), limit: 1, keyOnly: true }))
      return (this.parts(key)[1] as number) - reader.nowMs;
    return Infinity;
  }

  /** Reads records that must exist. */
  async getAll<K extends keyof Records>({ source }: Reader, kind: K, ids: readonly string[]): Promise<Records[K][]> {
    const keys = ids.map((id) => this.key(kind, id));
    const records = await source.batchGet(keys);
    return keys.map((key, i) => {
      if (records[i] === undefined) throw new UnreadableEntryError(key);
      return decodeValue<Records[K]>(key, records[i]);
    });
  }
}

/** The transaction in which a transition runs. It must be optimistic. */
export interface JobTransaction extends Reader {
  readonly source: Transaction;
  /** The database's calendar time at `nowMs`. */
  readonly calendarMs: number;
  /** Called for each job that can be claimed as soon as the transaction commits. */
  onJobDue?(queue: string, dueMs: number): void;
}

/** Returns the transaction of a client with its times, for the tools that change jobs without the key-value API. */
export function jobTransactionOf(client: Client, source: Transaction): JobTransaction {
  const { clock } = sharedServicesOf(client);
  return { source, nowMs: clock.steadyMs(source.startTs), calendarMs: clock.calendarMs(source.startTs) };
}

/** A key of the schedule, the ranking or a line. */
export interface Candidate {
  readonly key: Uint8Array;
  readonly id: string;
  /** For a key of a line, it is the time at which the line's gate has opened. */
  readonly dueMs: number;
  /** It is 0 for a key of the schedule. */
  readonly priority: number;
  /** The first byte of the key's value. Unless it is 0, all waiting jobs of a group have the same one. */
  readonly mark?: number | undefined;
}

/** The value of a key that only marks a position. */
export const NO_VALUE: Uint8Array = Uint8Array.of(0);
/** The value of a leased job's key in the schedule. It is one byte longer, so the size of a range reveals their number. */
export const LEASED_VALUE: Uint8Array = Uint8Array.of(0, 0);
