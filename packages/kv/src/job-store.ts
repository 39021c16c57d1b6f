/**
 * The stored form of one queue, and the state transitions of its jobs. Each method is a step of a transaction.
 *
 *   enqueue -> waiting --claim--> leased --remove--> (gone)
 *                 ^                 |
 *                 +-- fail, or the lease expires --+--> dead, after maxAttempts --revive--> waiting
 *
 * A waiting or leased job has a state record and one key in the schedule, at the time when it can next be claimed. A
 * claim moves that key to the end of the lease, so the job of a crashed consumer becomes due without any recovery.
 * Every transition writes the state record, so concurrent transitions of one job conflict.
 */
import { UnreadableEntryError } from './errors.ts';
import type { KeyPart } from './key-codec.ts';
import type { Section } from './layout.ts';
import type { Attempt, Reader } from './scope.ts';
import { decodeValue, encodeValue } from './value-codec.ts';

export interface JobState {
  readonly dueMs: number;
  /** The number of deliveries so far. */
  readonly attempts: number;
  /** The start timestamp of the claiming transaction, or null while the job is waiting. */
  readonly token: bigint | null;
}

export interface Claimed {
  readonly id: string;
  readonly value: unknown;
  readonly state: JobState;
  /** The time at which the job was due before the claim. */
  readonly wasDueMs: number;
}

/** A job that was delivered `maxAttempts` times without being acknowledged. */
export interface DeadJob<T> {
  readonly id: string;
  readonly value: T;
  readonly attempts: number;
  /** The reason why the last attempt failed. */
  readonly error: string;
}

export interface QueuePolicy {
  readonly leaseMs: number;
  readonly maxAttempts: number;
  readonly backoffMs: number;
}

const NO_VALUE = Uint8Array.of(0);
const BACKOFF_MS_MAX = 3_600_000;
const ERROR_LENGTH_MAX = 2000;

export class JobStore {
  readonly name: string;
  readonly policy: QueuePolicy;
  readonly #section: Section;

  constructor(section: Section, name: string, policy: QueuePolicy) {
    this.#section = section;
    this.name = name;
    this.policy = policy;
  }

  #key(kind: 'body' | 'dead' | 'due' | 'job', ...parts: KeyPart[]): Uint8Array {
    return this.#section.key([this.name, kind, ...parts]);
  }

  async enqueue(attempt: Attempt, record: Uint8Array, delayMs: number): Promise<string> {
    const id = attempt.nextId();
    await attempt.source.put(this.#key('body', id), record);
    await this.#schedule(attempt, id, undefined, { dueMs: attempt.nowMs + delayMs, attempts: 0, token: null });
    return id;
  }

  /** Leases up to `limit` jobs that became due at or after `fromMs`. It returns none only if there are none. */
  async claim(attempt: Attempt, limit: number, fromMs: number): Promise<Claimed[]> {
    const { source, nowMs } = attempt;
    const start = this.#key('due', Math.min(fromMs, nowMs));
    const { end } = this.#section.range([this.name, 'due', nowMs]);
    const claimed: Claimed[] = [];
    for await (const { key } of source.scan({ start, end, keyOnly: true, pageSize: Math.min(limit + 1, 256) })) {
      const id = this.#section.parts(key)[3] as string;
      const keys = [this.#key('job', id), this.#key('body', id)] as const;
      const [stateRecord, body] = await source.batchGet(keys);
      if (stateRecord === undefined || body === undefined) throw new UnreadableEntryError(key);
      const old = decodeValue<JobState>(keys[0], stateRecord);
      if (old.token !== null && old.attempts >= this.policy.maxAttempts) {
        await this.#bury(attempt, id, old, 'the lease expired before the job was acknowledged');
        continue;
      }
      const state = { dueMs: nowMs + this.policy.leaseMs, attempts: old.attempts + 1, token: source.startTs };
      await this.#schedule(attempt, id, old, state);
      if (claimed.push({ id, value: decodeValue(keys[1], body), state, wasDueMs: old.dueMs }) >= limit) break;
    }
    return claimed;
  }

  /** Returns the current state of a job if it is still in the delivery that `claim` describes. */
  async owned({ source }: Reader, { id, state }: Claimed): Promise<JobState | undefined> {
    const key = this.#key('job', id);
    const record = await source.get(key);
    const current = record && decodeValue<JobState>(key, record);
    return current?.token === state.token && current.attempts === state.attempts ? current : undefined;
  }

  renew(attempt: Attempt, id: string, old: JobState): Promise<void> {
    return this.#schedule(attempt, id, old, { ...old, dueMs: attempt.nowMs + this.policy.leaseMs });
  }

  async remove(attempt: Attempt, id: string, old: JobState): Promise<void> {
    await this.#unschedule(attempt, id, old);
    await attempt.source.delete(this.#key('body', id));
  }

  fail(attempt: Attempt, id: string, old: JobState, error: string): Promise<void> {
    const { maxAttempts, backoffMs } = this.policy;
    if (old.attempts >= maxAttempts) return this.#bury(attempt, id, old, error);
    const delayMs = Math.min(backoffMs * 2 ** Math.min(old.attempts - 1, 32), Math.max(backoffMs, BACKOFF_MS_MAX));
    return this.#schedule(attempt, id, old, { dueMs: attempt.nowMs + delayMs, attempts: old.attempts, token: null });
  }

  async dead<T>({ source }: Reader, limit: number): Promise<DeadJob<T>[]> {
    const found: Omit<DeadJob<T>, 'value'>[] = [];
    for await (const { key, value } of source.scan(this.#section.range([this.name, 'dead']))) {
      const { attempts, error } = decodeValue<DeadJob<T>>(key, value);
      if (found.push({ id: this.#section.parts(key)[2] as string, attempts, error }) >= limit) break;
    }
    const bodies = await source.batchGet(found.map(({ id }) => this.#key('body', id)));
    return found.map((job, i) => ({ ...job, value: decodeValue(this.#key('body', job.id), bodies[i] ?? NO_VALUE) }));
  }

  /** Schedules a dead job again, or deletes it. Returns false if there is no dead job with this ID. */
  async resolveDead(attempt: Attempt, id: string, action: 'revive' | 'discard'): Promise<boolean> {
    const { source, nowMs } = attempt;
    if ((await source.get(this.#key('dead', id))) === undefined) return false;
    await source.delete(this.#key('dead', id));
    if (action === 'discard') await source.delete(this.#key('body', id));
    else await this.#schedule(attempt, id, undefined, { dueMs: nowMs, attempts: 0, token: null });
    return true;
  }

  async #bury(attempt: Attempt, id: string, old: JobState, error: string): Promise<void> {
    await this.#unschedule(attempt, id, old);
    const record = encodeValue({ attempts: old.attempts, error: error.slice(0, ERROR_LENGTH_MAX) });
    await attempt.source.put(this.#key('dead', id), record);
  }

  async #unschedule({ source }: Attempt, id: string, old: JobState): Promise<void> {
    await source.delete(this.#key('due', old.dueMs, id));
    await source.delete(this.#key('job', id));
  }

  async #schedule(attempt: Attempt, id: string, old: JobState | undefined, state: JobState): Promise<void> {
    if (old !== undefined) await attempt.source.delete(this.#key('due', old.dueMs, id));
    await attempt.source.batchPut([
      [this.#key('due', state.dueMs, id), NO_VALUE],
      [this.#key('job', id), encodeValue(state)],
    ]);
    if (state.token !== null || state.dueMs > attempt.nowMs) return;
    attempt.afterCommit.push(() => {
      for (const consumer of attempt.context.consumers) consumer.notify(this.name, state.dueMs);
    });
  }
}
