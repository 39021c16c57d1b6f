/** The keys and records of one queue. */
import type { KeySpan } from '@tessera/base';
import type { Snapshot } from '@tessera/client';
import type { KeyPart } from './key-codec.ts';
import type { Section } from './layout.ts';
import type { Instant, Recurrence } from './recurrence.ts';
import { UnreadableEntryError } from './unreadable-entry.ts';
import { decodeValue } from './value-codec.ts';

/** A snapshot or transaction, and the database's steady time at its timestamp. */
export interface Reader {
  readonly source: Pick<Snapshot, 'get' | 'batchGet' | 'scan'>;
  readonly nowMs: number;
}

export interface JobRecord {
  readonly dueMs: number;
  /** The number of deliveries so far. */
  readonly attempts: number;
  /** The start timestamp of the claiming transaction, or null while the job is waiting. */
  readonly token: bigint | null;
  /** The reason why the last attempt failed. */
  readonly error?: string;
  readonly dedupeKey?: string;
  /** The name of the repeating job of which this is an occurrence. */
  readonly repeat?: string;
  /** It is absent for the default, 0. */
  readonly priority?: number;
}

/** What a job keeps through all its transitions. */
export type JobIdentity = Pick<JobRecord, 'dedupeKey' | 'repeat' | 'priority'>;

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

export interface RepeatRecord {
  readonly recurrence: Recurrence;
  /** The job of the pending occurrence, and the time for which it was scheduled. */
  readonly jobId: string;
  readonly at: Instant;
  readonly priority?: number;
}

/** The value of each kind of key. */
interface Records {
  readonly body: unknown;
  readonly dead: DeadRecord;
  readonly due: never;
  readonly job: JobRecord;
  readonly paused: never;
  readonly rank: never;
  readonly repeat: RepeatRecord;
  readonly running: string;
  readonly template: unknown;
  readonly unique: string;
}

export class QueueRecords {
  readonly name: string;
  readonly #section: Section;

  constructor(section: Section, name: string) {
    this.#section = section;
    this.name = name;
  }

  key(kind: keyof Records, ...parts: KeyPart[]): Uint8Array {
    return this.#section.key([this.name, kind, ...parts]);
  }

  /** Returns the keys of the state record, the dead record and the body of a job. */
  keysOfJob(id: string): [Uint8Array, Uint8Array, Uint8Array] {
    return [this.key('job', id), this.key('dead', id), this.key('body', id)];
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

  /** Returns the time until a job can be claimed, if nothing is written. */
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
