/**
 * Enforces the rate limits of a queue during one claim.
 *
 * The queue and each group have a record of their recent starts. A claim writes the records that it has used, so concurrent
 * claims conflict instead of exceeding a limit together. Producers touch none of them.
 *
 * A claim that encounters a job of a limited group *parks* it: the job leaves the part of the schedule that claims search, and
 * joins the *line* of its group. A backlog is thus passed once, however long it lasts. A line has one *gate*, which is a key at the
 * time when the group may start a job again.
 *
 *   schedule   a1 a2 a3 b1 a4      --claim-->   a1 and b1 start   line a: a2 a3 a4   gate: (time, a)
 *
 * Invariants:
 * 1. A group with a parked job has exactly one gate, which its record names. Every change of either writes that record.
 * 2. The record of the limits exists while there is a gate, even if the limits were removed.
 */

import { isDeepStrictEqual } from 'node:util';
import type { KeySpan } from '@tessera/base';
import {
  type Candidate,
  type JobTransaction,
  type LimitsRecord,
  NO_VALUE,
  type QueueRecords,
  type RateLimit,
  type RateLimits,
} from './queue-records.ts';
import { putRecord } from './record-writes.ts';
import { decodeValue, encodeValue } from './value-codec.ts';

/** Starts within this share of the period are recorded as one, at the later time. That costs at most as much throughput. */
const RESOLUTION = 1 / 64; // DRAWN: 0.5

type Gate = readonly [version: number, atMs: number];

interface StartsRecord {
  readonly starts: readonly (readonly [atMs: number, count: number])[];
  readonly gate?: Gate;
}

/** The recent starts of the queue or of one group. */
class Window {
  readonly key: Uint8Array;
  readonly stored: Uint8Array | undefined;
  readonly gate: Gate | undefined;
  readonly #limit: RateLimit | undefined;
  readonly #nowMs: number;
  readonly #starts: (readonly [atMs: number, count: number])[];
  #free: number;
  #hasStarted = false;

  constructor(key: Uint8Array, stored: Uint8Array | undefined, limit: RateLimit | undefined, nowMs: number) {
    const { starts, gate }: StartsRecord = stored === undefined ? { starts: [] } : decodeValue(key, stored);
    this.key = key;
    this.stored = stored;
    this.gate = gate;
    this.#limit = limit;
    this.#nowMs = nowMs;
    this.#starts = limit === undefined ? [] : starts.filter(([atMs]) => atMs + limit.perMs > nowMs);
    this.#free = this.#starts.reduce((free, [, count]) => free - count, limit?.max ?? Infinity);
  }

  /** The number of jobs that may start now. */
  get free(): number {
    return Math.max(0, this.#free);
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /** The earliest time at which a job may start. */
  get freeMs(): number {
    let [free, freeMs] = [this.#free, this.#nowMs];
    for (const [atMs, count] of this.#starts) {
      if (free > 0) break;
      [free, freeMs] = [free + count, atMs + (this.#limit?.perMs ?? 0)];
    }
    return freeMs;
  }

  noteStart(): void {
    if (this.#limit === undefined) return;
    const stepMs = this.#limit.perMs * RESOLUTION;
    const [lastMs, count] = this.#starts.at(-1) ?? [-Infinity, 0];
    if (Math.floor(lastMs / stepMs) < Math.floor(this.#nowMs / stepMs)) this.#starts.push([this.#nowMs, 1]);
    else this.#starts.splice(-1, 1, [Math.max(lastMs, this.#nowMs), count + 1]);
    this.#free--;
    this.#hasStarted = true;
  }

  /** Without a gate, the record expires with its last start, so a group that has no jobs takes no space. */
  save({ source }: JobTransaction, { layout }: QueueRecords, gate?: Gate): void {
    const record = encodeValue({ starts: this.#starts, ...(gate && { gate }) } satisfies StartsRecord);
    const expiresMs = gate === undefined ? this.#nowMs + (this.#limit?.perMs ?? 0) : undefined;
    putRecord(source, layout, this.key, record, expiresMs, this.stored);
  }
}

interface Group {
  readonly window: Window;
  /** The number of keys in the line. It is `Infinity` unless this claim has seen the end of the line. */
  parked: number;
  /** Whether the gate must move, because the line or the limits have changed. */
  isChanged: boolean;
}

export class Throttle {
  readonly #txn: JobTransaction;
  readonly #records: QueueRecords;
  readonly #limits: LimitsRecord;
  readonly #queue: Window;
  readonly #groups = new Map<string, Group>();
  /** The first jobs of the open lines, in the order of delivery. */
  #heads: (Candidate & { readonly group: Group; readonly sinceMs: number })[] = [];
  #hasGates = false;
  #nextGateMs = Infinity;

  private constructor(txn: JobTransaction, records: QueueRecords, limits: LimitsRecord, queue: Window) {
    this.#txn = txn;
    this.#records = records;
    this.#limits = limits;
    this.#queue = queue;
  }

  /** Reads what a claim of up to `wanted` jobs needs. */
  static async open(
    txn: JobTransaction,
    records: QueueRecords,
    limits: LimitsRecord,
    wanted: number,
  ): Promise<Throttle> {
    const key = records.key('starts');
    const [stored, gates] = await Promise.all([txn.source.get(key), firstKeys(txn, records.range('gate'), wanted)]);
    const throttle = new Throttle(txn, records, limits, new Window(key, stored, limits.queue, txn.nowMs));
    throttle.#hasGates = gates.length > 0;
    if (throttle.free > 0) await throttle.#openGates(gates, Math.min(wanted, throttle.free));
    return throttle;
  }

  /** The number of jobs that the queue's own limit still allows. */
  get free(): number {
    return this.#queue.free;
  }

  async #openGates(keys: readonly Uint8Array[], wanted: number): Promise<void> {
    const open = new Map<string, number>();
    for (const key of keys) {
      const [, version, atMs, name] = this.#records.parts(key) as [string, number, number, string];
      if (version < this.#limits.version) open.set(name, Math.min(atMs, this.#txn.nowMs));
      else if (atMs <= this.#txn.nowMs) open.set(name, atMs);
      else this.#nextGateMs = Math.min(this.#nextGateMs, atMs);
    }
    await this.load([...open.keys()]);
    const readLine = async ([name, dueMs]: [string, number]) => {
      const group = this.#group(name);
      const share = Math.min(group.window.free, Math.ceil(wanted / open.size));
      const line = await firstKeys(this.#txn, this.#records.range('line', name), share + 1);
      if (line.length <= share) group.parked = line.length;
      group.isChanged = share === 0 || line.length === 0;
      return line.slice(0, share).map((key) => {
        const [, , rank, sinceMs, id] = this.#records.parts(key) as [string, string, number, number, string];
        return { key, id, dueMs, priority: 0 - rank, group, sinceMs };
      });
    };
    const heads = (await Promise.all(Array.from(open, readLine))).flat();
    this.#heads = heads.sort((a, b) => b.priority - a.priority || a.dueMs - b.dueMs);
  }

  /** The jobs that {@link nextHead} may return. */
  get heads(): readonly Candidate[] {
    return this.#heads;
  }

  /**
   * Removes and returns the next parked job that may start, unless `rival` was due before it. Lines are served in the order of their
   * gates, which move whenever a line is served, so they alternate.
   */
  nextHead(rival: Candidate | undefined): Candidate | undefined {
    this.#heads = this.#heads.filter(({ group }) => group.window.free > 0);
    const [head] = this.#heads;
    if (head === undefined || (rival && (rival.priority - head.priority || head.sinceMs - rival.dueMs) > 0))
      return undefined;
    this.#heads.shift();
    head.group.parked--;
    head.group.isChanged = true;
    return head;
  }

  /** Reads the records of groups, which the other methods need. */
  async load(names: readonly (string | undefined)[]): Promise<void> {
    const missing = [...new Set(names)].filter((name): name is string => name !== undefined && !this.#groups.has(name));
    if (missing.length === 0) return;
    const keys = missing.map((name) => this.#records.key('starts', name));
    const found = await this.#txn.source.batchGet(keys);
    for (const [i, name] of missing.entries()) {
      const window = new Window(keys[i] as Uint8Array, found[i], this.#limits.group, this.#txn.nowMs);
      this.#groups.set(name, { window, parked: window.gate === undefined ? 0 : Infinity, isChanged: false });
    }
  }

  #group(name: string): Group {
    return this.#groups.get(name) as Group;
  }

  /** Decides about a job of the schedule or the ranking. If it returns true, the caller must park the job. */
  parks(name: string, priority: number): boolean {
    const group = this.#group(name);
    // Only a priority lets a job overtake the line.
    if (group.window.free > 0 && (group.parked === 0 || priority > 0)) return false;
    group.parked++;
    group.isChanged = true;
    return true;
  }

  noteStart(name: string | undefined): void {
    this.#queue.noteStart();
    if (name !== undefined) this.#group(name).window.noteStart();
  }

  /** Writes the starts and the gates. Returns the time until a limit allows a job that it has delayed, which may be 0. */
  finish(): number {
    const [txn, records, limits] = [this.#txn, this.#records, this.#limits];
    if (this.#queue.hasStarted) this.#queue.save(txn, records);
    let nextMs = this.#nextGateMs;
    for (const [name, { window, parked, isChanged }] of this.#groups) {
      if (!isChanged && !window.hasStarted) continue;
      if (window.gate !== undefined) txn.source.deleteOwned(records.key('gate', ...window.gate, name));
      const gate = parked > 0 ? ([limits.version, window.freeMs] as const) : undefined;
      window.save(txn, records, gate);
      // Gates that this claim has not read may be open too.
      if (window.gate !== undefined) nextMs = txn.nowMs;
      if (gate === undefined) continue;
      txn.source.putOwned(records.key('gate', ...gate, name), NO_VALUE, false);
      // This makes the claim conflict with a deletion of the record (invariant 2).
      if (window.gate === undefined) txn.source.putOwned(records.key('limits'), encodeValue(limits), false);
      nextMs = Math.min(nextMs, gate[1]);
    }
    if (!this.#hasGates && (limits.queue ?? limits.group) === undefined) txn.source.deleteOwned(records.key('limits'));
    return (this.free === 0 ? this.#queue.freeMs : nextMs) - txn.nowMs;
  }
}

/** Replaces the rate limits of a queue. It writes nothing if they are the same, so that every process can set them at startup. */
export async function setRateLimits(txn: JobTransaction, records: QueueRecords, limits: RateLimits): Promise<void> {
  const [{ limits: stored }, gates] = await Promise.all([
    records.switches(txn),
    firstKeys(txn, records.range('gate'), 1),
  ]);
  const { version = 0, ...old } = stored ?? {};
  if (isDeepStrictEqual(old, limits)) return;
  const key = records.key('limits');
  if ((limits.queue ?? limits.group) === undefined && gates.length === 0) txn.source.deleteOwned(key);
  else txn.source.putOwned(key, encodeValue({ ...limits, version: version + 1 } satisfies LimitsRecord), false);
  txn.onJobDue?.(records.name, 0);
}

async function firstKeys({ source }: JobTransaction, range: KeySpan, limit: number): Promise<Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for await (const { key } of source.scan({ ...range, limit, pageSize: limit, keyOnly: true })) keys.push(key);
  return keys;
}
