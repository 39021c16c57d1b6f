/**
 * Garbage collection under load. The safe point trails all transactions and advances as far as held snapshots allow. A
 * read at or after the safe point must see all acknowledged writes. Superseded versions before it must disappear, and
 * the newest version must never disappear. A snapshot that is no longer held must stay the same or be rejected.
 */

import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import { CLIENT_HOLD_TTL_SECONDS } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { Tikv } from '@tessera/proto/tikvpb';
import { CheckFailure } from '../checks/check-failure.ts';
import { findMvccFlaw } from './mvcc-check.ts';
import type { MvccDump } from './mvcc-dump.ts';
import { TxnAborted } from './region-calls.ts';
import { drawStyle, ended } from './styles.ts';
import type { TxnRecord } from './txn-history.ts';
import { AUDITOR, type LoadOptions, TxnLoad } from './txn-load.ts';

const KEYS = ['ga', 'gb', 'gc', 'gd', 'ge', 'gf'];
/**
 * The lag of the safe point. It exceeds the duration of a {@link Collector} transaction, which could otherwise miss
 * versions.
 */
const BEHIND_MS = 8000;
const HOLDS_MAX = 3;
const HOLD_SECONDS = 1000n;
/** Stores ask PD for the safe point every 10 s. */
const LEARNED_MS = 11_000;
/** A client renews its hold every 20 s. */
const ABANDONED_AFTER_SECONDS = 45n;
const AGAIN_SECONDS = 25;
const VALUE_BYTES = [10, 300, 2000] as const;

interface Hold {
  readonly name: string;
  readonly ts: bigint;
  values: ReadonlyMap<string, string | undefined>;
  busy: boolean;
}

export class Collector extends TxnLoad {
  override readonly keys = KEYS;
  protected override readonly allowances: { readonly valuesWithoutRecord: boolean };
  readonly #walks: boolean;
  readonly #holds: Hold[] = [];
  readonly #released: Hold[] = [];
  readonly #longestTtls = new Map<string, bigint>();
  #values = 0;
  #names = 0;
  /** The highest safe point that may have been published. */
  #safePoint = 0n;
  #collected = 0n;
  #checked = 0;
  #waitedSeconds = 0;

  /** `walks` is true if stores collect garbage by scanning their regions instead of in compactions. */
  constructor(options: LoadOptions, walks: boolean) {
    super(options);
    this.#walks = walks;
    this.allowances = { valuesWithoutRecord: !walks };
  }

  protected override async work(prng: Prng, client: number): Promise<void> {
    const action = prng.float();
    if (action < 0.7) await this.#write(prng, client);
    else if (action < 0.8) await this.#hold(prng, client);
    else if (action < 0.9) await this.#readAgain(prng, client);
    else if (action < 0.92) await this.#readReleased(prng, client);
    else await this.#collect(prng, client);
  }

  async #write(prng: Prng, client: number): Promise<void> {
    const style = { ...drawStyle(prng, 0.2), driver: 'client' } as const;
    const keys = style.pessimistic ? [prng.pick(KEYS)] : KEYS.filter(() => prng.chance(0.3));
    await this.transact(prng, client, style, async (txn) => {
      for (const key of keys) {
        const value = `${++this.#values}`.padEnd(prng.pick(VALUE_BYTES), '.');
        await txn.put(key, prng.chance(0.2) ? undefined : value);
      }
    });
  }

  async #hold(prng: Prng, client: number): Promise<void> {
    if (this.#holds.length >= HOLDS_MAX) {
      await this.#release(client, prng.int(0, this.#holds.length));
      return;
    }
    const name = `hold-${++this.#names}`;
    const ts = await this.fleet.as(client, async ({ client: own, protocol }) => {
      const wanted = await protocol.timestamp();
      const answer = await own.pd.updateServiceGcSafePoint(utf8(name), HOLD_SECONDS, wanted).catch(refused);
      if (answer.minSafePoint > wanted) throw new TxnAborted('the safe point is past it already');
      return wanted;
    });
    const hold = { name, ts, values: new Map(), busy: true };
    // The hold is in effect from now on, even if this first read fails.
    hold.values = new Map((await this.readAt(prng, client, KEYS, ts)).values);
    hold.busy = false;
    this.#holds.push(hold);
  }

  async #readAgain(prng: Prng, client: number): Promise<void> {
    const free = this.#holds.filter(({ busy }) => !busy);
    if (free.length > 0) await this.#check(prng, client, prng.pick(free));
  }

  async #check(prng: Prng, client: number, hold: Hold): Promise<void> {
    const { ts, values: before, name } = hold;
    hold.busy = true;
    try {
      const { values } = await this.readAt(prng, client, KEYS, ts);
      for (const [key, value] of values) {
        const old = before.get(key);
        if (value !== old) this.flaw(`${name} holds ${ts}, where ${key} was "${brief(old)}" and is "${brief(value)}"`);
      }
    } catch (error) {
      // A store rejects a read below its safe point, which must never pass a hold.
      if (error instanceof TxnAborted && /safe point/.test(error.message))
        this.flaw(`${name} holds ${ts}, but: ${error.message}`);
      throw error;
    } finally {
      hold.busy = false;
    }
  }

  /** Uses the bare protocol, because Tessera's client would reject the read before any store does. */
  async #readReleased(prng: Prng, client: number): Promise<void> {
    if (this.#released.length === 0) return;
    const { name, ts, values } = prng.pick(this.#released);
    await this.fleet.as(client, async ({ protocol }) => {
      for (const [key, old] of values) {
        const request = { key: utf8(key), version: ts };
        const { error, notFound, value: bytes } = await protocol.calls.call(Tikv.KvGet, request.key, request);
        const value = notFound ? undefined : fromUtf8(bytes);
        if (error === undefined && value !== old)
          this.flaw(`${name} held ${ts}, where ${key} was "${brief(old)}" and is "${brief(value)}"`);
      }
    });
  }

  /** Forgets the hold immediately. If PD keeps its entry, the safe point is only held back longer. */
  async #release(client: number, at: number): Promise<void> {
    const hold = this.#holds[at];
    if (hold === undefined || hold.busy) return;
    this.#released.push(...this.#holds.splice(at, 1));
    await this.fleet.as(client, async ({ client: own }) => {
      await own.pd.updateServiceGcSafePoint(utf8(hold.name), 0n, 0n).catch(refused);
    });
  }

  async #collect(prng: Prng, client: number): Promise<void> {
    await this.#advance(client, prng.int(BEHIND_MS, BEHIND_MS + 4000));
  }

  async #advance(client: number, behindMs: number): Promise<bigint> {
    return await this.fleet.as(client, async ({ client: own, protocol }) => {
      const wanted = (await protocol.timestamp()) - (BigInt(behindMs) << 18n);
      if (wanted > this.#safePoint) this.#safePoint = wanted;
      const held = [...this.#holds];
      this.fleet.causes.add('gc');
      const { safePoint } = await ended(own.gc({ safePoint: wanted, timeoutMs: 5000 }));
      // Some holds may have been released in the meantime.
      for (const hold of held.filter((one) => this.#holds.includes(one))) {
        if (safePoint > hold.ts) this.flaw(`the safe point ${safePoint} is past the held ${hold.ts}`);
      }
      return safePoint;
    });
  }

  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    return [...super.lastCalls(prng), ...this.lastWork(() => this.#end(prng)).slice(0, 1)];
  }

  /** Checks that the holds were honoured to the end, and then that the versions they protected are collected. */
  async #end(prng: Prng): Promise<void> {
    this.#checkReads();
    await this.#advance(AUDITOR, 0);
    await this.fleet.as(AUDITOR, ({ env }) => sleep(env.clock, LEARNED_MS));
    for (const hold of this.#holds) await this.#check(prng, AUDITOR, hold);
    await this.#readReleased(prng, AUDITOR);
    await this.fleet.as(AUDITOR, async ({ client: own }) => {
      for (let name = 1; name <= this.#names; name++) {
        await own.pd.updateServiceGcSafePoint(utf8(`hold-${name}`), 0n, 0n).catch(refused);
      }
    });
    this.#holds.length = 0;
    const { ts } = await this.readAt(prng, AUDITOR, KEYS);
    this.#collected = await this.#advance(AUDITOR, 0);
    if (this.#collected >= ts) return;
    // The hold of a killed client would outlast the run. One that is still being renewed is a leak, and stays.
    await this.fleet.as(AUDITOR, async ({ client: { pd } }) => {
      for (const { barrierId, ttlSeconds } of (await pd.getGcState().catch(refused)).gcBarriers) {
        // A hold has a longer TTL if it was set under a PD leader whose clock was ahead.
        const longest = this.#longestTtls.get(barrierId) ?? CLIENT_HOLD_TTL_SECONDS;
        if (ttlSeconds > longest) this.#longestTtls.set(barrierId, ttlSeconds);
        if (ttlSeconds < longest - ABANDONED_AFTER_SECONDS)
          await pd.updateServiceGcSafePoint(utf8(barrierId), 0n, 0n).catch(refused);
      }
    });
    throw new TxnAborted('another transaction blocks the safe point');
  }

  /** A region that moved during garbage collection is scanned again only when the safe point advances. */
  override meetLocks(prng: Prng, dump: MvccDump): void {
    super.meetLocks(prng, dump);
    if (++this.#waitedSeconds % AGAIN_SECONDS !== 0) return;
    const [again] = this.lastWork(async () => {
      this.#collected = await this.#advance(AUDITOR, 0);
    });
    void again?.();
  }

  /** Reports remaining locks, and remaining garbage if the stores scan for it. */
  override unsettled(dump: MvccDump): string | undefined {
    return super.unsettled(dump) ?? (this.#walks ? findGarbage(dump, this.#collected) : undefined);
  }

  /** Collected versions cannot be inspected, so every read is checked against the acknowledged writes instead. */
  override inspect(dump: MvccDump): void {
    const broken = findMvccFlaw(dump, { ...this.allowances, filterSafePoint: this.#walks ? 0n : this.#safePoint });
    if (broken !== undefined) throw new CheckFailure('mvcc structure', broken);
    this.#checkReads();
    this.checkHistory();
  }

  /** Checks the reads that have not been checked yet. Later reads before the safe point may miss collected versions. */
  #checkReads(): void {
    const { records } = this.history;
    const flaw = findReadFlaw(records, KEYS, records.slice(this.#checked), this.#safePoint);
    if (flaw !== undefined) this.flaw(flaw);
    this.#checked = records.length;
  }
}

function refused(error: unknown): never {
  throw new TxnAborted(String(error));
}

function brief(text: string | undefined): string {
  return text?.replace(/\.+$/, '') ?? 'nothing';
}

export function findGarbage(dump: MvccDump, safePoint: bigint): string | undefined {
  for (const [key, { writes }] of dump) {
    const old = writes.filter(({ commitTs }) => commitTs <= safePoint);
    if (old.length > 1 || (old[0] !== undefined && old[0].write.kind === 'delete')) {
      return `key ${key} has ${old.length} versions below the safe point ${safePoint}`;
    }
  }
  return undefined;
}

/**
 * Finds a read by `readers`, at or after `from`, that misses an earlier acknowledged write or returns an impossible
 * value.
 */
export function findReadFlaw(
  records: readonly TxnRecord[],
  keys: readonly string[],
  readers: readonly TxnRecord[],
  from: bigint,
): string | undefined {
  for (const key of keys) {
    const writers = records.filter(({ writes }) => writes.has(key));
    for (const { name, reads } of readers) {
      for (const read of reads) {
        if (read.key !== key || read.ts === undefined || read.ts < from) continue;
        const flaw = flawOfRead(writers, key, read.ts, read.value);
        if (flaw !== undefined) return `${name} read ${key} at ${read.ts} as "${brief(read.value)}": ${flaw}`;
      }
    }
  }
  return undefined;
}

function flawOfRead(
  writers: readonly TxnRecord[],
  key: string,
  ts: bigint,
  value: string | undefined,
): string | undefined {
  const committed = writers.filter(({ fate, commitTs }) => fate === 'committed' && commitTs <= ts);
  const last = committed.reduce<TxnRecord | undefined>(
    (a, b) => (a === undefined || b.commitTs > a.commitTs ? b : a),
    undefined,
  );
  const candidates = writers.filter(
    (writer) =>
      writer.writes.get(key) === value &&
      (writer === last ||
        // The outcome is unknown, so the transaction may have committed at any time since its start.
        (writer.fate === 'unknown' && writer.startTs < ts)),
  );
  if (candidates.length > 0 || (last === undefined && value === undefined)) return undefined;
  return last === undefined
    ? 'nobody wrote that'
    : `${last.name} committed "${brief(last.writes.get(key))}" at ${last.commitTs}`;
}
