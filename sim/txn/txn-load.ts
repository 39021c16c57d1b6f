/**
 * The base class of the transactional workloads. Clients may crash during an operation. All
 * reads, writes and results are recorded, and at the end they are checked against the stores' data.
 */

import { fromUtf8, type Prng } from '@tessera/base';
import type { Snapshot } from '@tessera/client';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Load } from '../runner/load.ts';
import { CLIENTS } from '../runner/planned-run.ts';
import { sendEarlyRequest } from './early-request.ts';
import { ClientDied, type Fleet, type Session } from './fleet.ts';
import { type Allowances, findMvccFlaw, lockedKeys } from './mvcc-check.ts';
import { type MvccDump, versionsOf } from './mvcc-dump.ts';
import { TxnAborted, TxnUnknown } from './region-calls.ts';
import { beginTxn, ended, isSerializable, type SimTxn, type Style, textOf } from './styles.ts';
import { TxnHistory, type TxnRecord } from './txn-history.ts';

export interface LoadOptions {
  readonly fleet: Fleet;
  /** The fraction of commits during which the client crashes. */
  readonly deaths: number;
  /** If true, leader transfers are the only disturbance, so no lock may be lost. */
  readonly calm: boolean;
}

/** This client makes only the final calls and never crashes. */
export const AUDITOR = CLIENTS;
/** Measured in events of the client's process. A commit takes about this many. */
const DEATH_EVENTS_MAX = 60;

/** The number of recent transactions and reads whose timestamps may be read again. */
const RECENT_RECORDS = 6;
const READ_MS = 3000;
/** How far the early requests of a run are ahead of PD. Half of the runs send none, since they disable one-phase commits. */
const AHEAD_MS_MAX = [0, 0, 0, 60, 1500, 40_000];

/** Reads with point reads, a batch or a scan. */
async function readKeys(snapshot: Snapshot, keys: readonly string[], prng: Prng): Promise<(Uint8Array | undefined)[]> {
  const options = { timeoutMs: READ_MS };
  const sorted = keys.toSorted();
  if (prng.chance(0.3) || sorted.length === 0) return await snapshot.batchGet(keys, options);
  if (prng.chance(0.6)) return await Promise.all(keys.map((key) => snapshot.get(key, options)));
  const found = new Map<string, Uint8Array>();
  const range = { start: `${sorted[0]}`, end: `${sorted.at(-1)}\0`, reverse: prng.chance(0.5) };
  for await (const { key, value } of snapshot.scan({ ...range, ...options })) found.set(fromUtf8(key), value);
  return keys.map((key) => found.get(key));
}

/** A transaction whose reads and writes are recorded. */
export class NotedTxn {
  readonly record: TxnRecord;
  readonly #txn: SimTxn;
  readonly #locking: boolean;

  constructor(txn: SimTxn, record: TxnRecord) {
    this.#txn = txn;
    this.record = record;
    this.#locking = record.pessimistic;
  }

  get startTs(): bigint {
    return this.#txn.startTs;
  }

  async get(key: string): Promise<string | undefined> {
    const value = await this.#txn.get(key);
    if (!this.record.writes.has(key)) this.record.reads.push({ key, ts: this.startTs, value });
    return value;
  }

  async getForUpdate(key: string): Promise<string | undefined> {
    const value = await this.#txn.getForUpdate(key);
    const ts = this.#locking ? undefined : this.startTs;
    if (!this.record.writes.has(key)) this.record.reads.push({ key, ts, value });
    return value;
  }

  async getForShare(key: string): Promise<string | undefined> {
    const value = await this.#txn.getForShare(key);
    if (!this.record.writes.has(key))
      this.record.reads.push({ key, ts: this.#locking ? undefined : this.startTs, value });
    return value;
  }

  async put(key: string, value: string | undefined): Promise<void> {
    await this.#txn.put(key, value);
    this.record.writes.set(key, value);
  }
}

export abstract class TxnLoad implements Load {
  /** All keys that the workload may access. They are also used as split keys. */
  abstract readonly keys: readonly string[];
  protected readonly fleet: Fleet;
  protected readonly history = new TxnHistory();
  protected readonly calm: boolean;
  /** The maximum number of operations that a client runs at a time. */
  protected readonly concurrency: number = 1;
  readonly #deaths: number;
  /** The number of operations in progress for each client. */
  readonly #busy = new Map<number, number>();
  #flaw: string | undefined;
  #aheadMsMax: number | undefined;
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0 };

  constructor({ fleet, deaths, calm }: LoadOptions) {
    this.fleet = fleet;
    this.#deaths = deaths;
    this.calm = calm;
  }

  /** Runs one operation of one client. */
  protected abstract work(prng: Prng, client: number): Promise<void>;

  /** Records a violation. The run fails with the first one. */
  protected flaw(text: string): void {
    this.#flaw ??= text;
  }

  act(prng: Prng, client: number): void {
    this.#aheadMsMax ??= prng.pick(AHEAD_MS_MAX);
    if (this.#aheadMsMax > 0 && prng.chance(0.03)) this.#sendEarly(client, prng.pick(this.keys), this.#aheadMsMax);
    void this.#attempt(client, () => this.work(prng, client));
  }

  #sendEarly(client: number, key: string, aheadMsMax: number): void {
    const runningTs = this.history.records.at(-1)?.startTs ?? 1n;
    this.fleet
      .as(client, ({ protocol }) => sendEarlyRequest(protocol.calls, key, aheadMsMax, runningTs))
      .catch((error: unknown) => {
        if (!(error instanceof TxnAborted || error instanceof TxnUnknown || error instanceof ClientDied))
          this.#failed(error);
      });
  }

  /** Returns false if the call failed or the client is busy. */
  async #attempt(client: number, call: () => Promise<void>): Promise<boolean> {
    if ((this.#busy.get(client) ?? 0) >= this.concurrency && client !== AUDITOR) return false;
    this.#busy.set(client, (this.#busy.get(client) ?? 0) + 1);
    this.counts.calls++;
    let ok = false;
    try {
      await call();
      ok = true;
      this.counts.ok++;
    } catch (error) {
      this.#failed(error);
    }
    const left = (this.#busy.get(client) ?? 1) - 1;
    if (left > 0) this.#busy.set(client, left);
    else this.#busy.delete(client);
    return ok;
  }

  #failed(error: unknown): void {
    if (error instanceof TxnAborted) this.counts.refused++;
    else if (error instanceof TxnUnknown || error instanceof ClientDied) this.counts.unknown++;
    else this.flaw(error instanceof Error ? (error.stack ?? String(error)) : String(error));
    if ((error instanceof TxnAborted || error instanceof TxnUnknown) && error.cause !== undefined)
      this.fleet.causes.check(error.cause, ['timeout']);
  }

  /** Runs `body` in a transaction of `client` and commits it. */
  protected async transact(
    prng: Prng,
    client: number,
    style: Style,
    body: (txn: NotedTxn, session: Session) => Promise<void>,
    timeoutMs?: number,
  ): Promise<TxnRecord> {
    const floor = this.history.acknowledgedTs;
    return await this.fleet.as(client, async (session) => {
      const txn = await beginTxn(session, style, prng, timeoutMs);
      const record = this.history.begin(client, txn, style.pessimistic, floor);
      record.isSerializable = isSerializable(style);
      try {
        await body(new NotedTxn(txn, record), session);
      } catch (error) {
        await txn.rollback().catch(() => {});
        // An unknown result of a lock or a read still means an abort, because no commit was sent.
        throw error instanceof TxnUnknown ? new TxnAborted(error.message, { cause: error.cause }) : error;
      }
      record.fate = 'unknown';
      if (client !== AUDITOR && prng.chance(this.#deaths)) {
        this.fleet.dieAfter(client, prng.int(1, DEATH_EVENTS_MAX));
      }
      // These reads race with the prewrite, whose locks may exist only in the leader's memory.
      const reads = prng.chance(0.25)
        ? this.readAt(prng, client, [...record.writes.keys(), ...record.writes.keys()])
        : undefined;
      const hasRead = reads?.catch((error: unknown) => this.#failed(error));
      try {
        this.history.committed(record, await txn.commit());
      } catch (error) {
        if (error instanceof TxnAborted) record.fate = 'aborted';
        throw error;
      } finally {
        await hasRead;
      }
      return record;
    });
  }

  /**
   * Reads `keys` outside a transaction, at `ts` or at the current timestamp. Reads at recent timestamps often accompany it,
   * so that the client and the stores combine requests with different timestamps.
   */
  protected async readAt(
    prng: Prng,
    client: number,
    keys: readonly string[],
    ts?: bigint,
  ): Promise<{ readonly ts: bigint; readonly values: ReadonlyMap<string, string | undefined> }> {
    const floor = ts === undefined ? this.history.acknowledgedTs : 0n;
    const replicaRead = prng.pick(['leader', 'any', 'follower'] as const);
    const staleRead = prng.chance(ts === undefined ? 0.15 : 0.5);
    const recent = this.history.records.slice(-RECENT_RECORDS);
    const otherTimestamps = recent.filter(() => prng.chance(0.25)).map(({ startTs }) => startTs);
    return await this.fleet.as(client, async ({ client: own }) => {
      const open = (at: bigint | undefined): Promise<Snapshot> =>
        ended(own.snapshot(at, { replicaRead, staleRead, timeoutMs: READ_MS }));
      const read = async (snapshot: Snapshot, since: bigint): Promise<Map<string, string | undefined>> => {
        const record = this.history.begin(client, { startTs: snapshot.ts }, false, since);
        const found = await ended(readKeys(snapshot, keys, prng));
        const values = new Map(keys.map((key, i) => [key, textOf(found[i])]));
        for (const [key, value] of values) record.reads.push({ key, ts: snapshot.ts, value });
        return values;
      };
      const ignore = (error: unknown): undefined => void this.#failed(error);
      const others = await Promise.all(otherTimestamps.map((at) => open(at).catch(ignore)));
      const snapshot = await open(ts);
      const readsFirst = prng.chance(0.5);
      const early = readsFirst ? read(snapshot, floor) : undefined;
      const hasReadOthers = Promise.all(others.map((other) => other && read(other, 0n).catch(ignore)));
      return { ts: snapshot.ts, values: await (early ?? read(snapshot, floor)).finally(() => hasReadOthers) };
    });
  }

  /** Reads every key once more and contends for every remaining lock. */
  lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const read = async (): Promise<void> => void (await this.readAt(prng, AUDITOR, this.keys));
    return [...this.keys.map((key) => () => this.#touch(prng, key)), () => this.#attempt(AUDITOR, read)];
  }

  #touch(prng: Prng, key: string): Promise<boolean> {
    const style = { driver: 'client', pessimistic: true, mode: 'two-phase' } as const;
    return this.#attempt(AUDITOR, async () => {
      await this.transact(prng, AUDITOR, style, async (txn) => void (await txn.getForUpdate(key)));
    });
  }

  /** Contends for the locks that were left since {@link lastCalls}. */
  meetLocks(prng: Prng, dump: MvccDump): void {
    if (this.#busy.size > 0) return;
    for (const [key, { locks }] of dump) if (locks.length > 0) void this.#touch(prng, key);
  }

  /** Like {@link lastCalls}, with one concurrent operation per client. */
  protected lastWork(work: (client: number) => Promise<void>): (() => Promise<boolean>)[] {
    return Array.from({ length: CLIENTS }, (_, client) => () => this.#attempt(client, () => work(client)));
  }

  protected readonly allowances: Allowances = { valuesWithoutRecord: false };

  /** Describes an unfinished operation or leftover data that will soon go away. Returns undefined if there is none. */
  unsettled(dump: MvccDump): string | undefined {
    const [client] = this.#busy.keys();
    if (client !== undefined) return `client ${client} is busy`;
    const [locked] = lockedKeys(dump);
    return locked === undefined ? undefined : `key ${locked} is locked`;
  }

  /** Checks the final data of the stores, and throws on a violation. */
  inspect(dump: MvccDump): void {
    const broken = findMvccFlaw(dump, this.allowances);
    if (broken !== undefined) throw new CheckFailure('mvcc structure', broken);
    const flaw = this.#flaw ?? this.history.findFlaw(versionsOf(dump));
    if (flaw !== undefined) throw new CheckFailure('snapshot isolation', flaw);
  }

  checkHistory(): void {
    if (this.#flaw !== undefined) throw new CheckFailure('snapshot isolation', this.#flaw);
  }
}
