/**
 * Checks that users with limited rights cannot affect other users' transactions or read their values.
 *
 * Three workloads run while intruders send random requests. No two transactions of the workloads share a key, so
 * without intruders none of them fails, and any failure is interference:
 *
 * - Tellers transfer money between their own accounts with our client, and read each result back at once.
 * - Slow transactions pause between their steps, which keeps every intermediate state open to attack.
 * - Crashed transactions stop after a random step. Their outcome is determined by the steps that they completed.
 *
 * At the end a read-only client must be able to resolve all remaining locks, and every key must have its expected
 * value.
 */
import type { Grant } from '@tessera/access';
import { fromUtf8, utf8 } from '@tessera/base';
import type { BeginOptions, Client } from '@tessera/client';
import { Intruder, type Target } from './intruder.ts';
import { PREWRITE_ORDERS, PROTOCOLS, ScriptedTxn, storedValue } from './scripted-txn.ts';
import { SecuredCluster } from './secured-cluster.ts';

const grant = (role: Grant['role'], prefix: string): Grant => ({ role, prefix: utf8(prefix) });
const USERS = {
  reader: [grant('read', 'bank/')],
  tenant: [grant('write', 'other/')],
  neighbor: [grant('write', 'other/'), grant('read', 'bank/')],
};
/** `other/` shares a region with `bank/z`. */
const BOUNDARIES = ['bank/', 'bank/m', 'vault/'];
const MODES: readonly BeginOptions[] = [
  { asyncCommit: false, onePc: false },
  { asyncCommit: true },
  { pessimistic: true, asyncCommit: false, onePc: false },
  { pessimistic: true, asyncCommit: true },
];
const LIVE_TTL_MS = 600_000;
const CRASHED_TTL_MS = 500;

export interface Report {
  /** Empty if the intruders had no effect. */
  readonly violations: readonly string[];
  readonly intrusions: number;
  readonly transfers: number;
  readonly scripted: number;
}

export interface RunOptions {
  readonly seed: number;
  /** Virtual time during which the workloads run. */
  readonly durationMs: number;
  /** False runs the workloads alone. */
  readonly hasIntruders?: boolean;
}

export async function checkNonInterference(options: RunOptions): Promise<Report> {
  const cluster = new SecuredCluster(options.seed);
  try {
    await cluster.run(() => cluster.start(USERS, BOUNDARIES));
    const run = new Run(cluster, options);
    // An intrusion can also block a transaction forever.
    const failure = await cluster.run(() => run.run()).catch((error: Error) => error.message);
    return run.report(failure);
  } finally {
    cluster.stop();
  }
}

class Run {
  readonly #cluster: SecuredCluster;
  readonly #options: RunOptions;
  readonly #targets: Target[] = [];
  readonly #scripted: ScriptedTxn[] = [];
  readonly #violations: string[] = [];
  readonly #balances = new Map<string, number>();
  readonly #intruders: readonly Intruder[];
  #transfers = 0;

  constructor(cluster: SecuredCluster, options: RunOptions) {
    this.#cluster = cluster;
    this.#options = options;
    const users = options.hasIntruders === false ? [] : Object.keys(USERS);
    this.#intruders = users.map((user) => new Intruder(cluster, user, this.#targets));
  }

  async run(): Promise<undefined> {
    const cluster = this.#cluster;
    await this.#crash();
    await Promise.all([
      ...MODES.map((mode, teller) => this.#repeat(200, () => this.#transfer(teller, mode))),
      this.#repeat(10, () => this.#commitSlowly()),
      this.#repeat(10, () => this.#commitSlowly()),
      this.#repeat(100, () => this.#crash()),
      ...this.#intruders.map((intruder) => this.#repeat(5, () => intruder.step())),
    ]);
    await cluster.sleep(2 * CRASHED_TTL_MS);
    const reader = await cluster.connectAs('reader');
    await this.#verify(reader, 'the read-only client', (key) => key.startsWith('bank/'));
    await reader.drain();
    await this.#verify(cluster.client, 'the final read', () => true);
  }

  report(failure: string | undefined): Report {
    return {
      violations: failure === undefined ? this.#violations : [...this.#violations, failure],
      intrusions: this.#intruders.reduce((sum, { sent }) => sum + sent, 0),
      transfers: this.#transfers,
      scripted: this.#scripted.length,
    };
  }

  async #repeat(pauseMs: number, step: () => Promise<void>): Promise<void> {
    const { scheduler, prng } = this.#cluster;
    for (const endMs = scheduler.nowMs + this.#options.durationMs; scheduler.nowMs < endMs;) {
      await step().catch((error: Error) => this.#violations.push(error.message));
      await scheduler.sleep(prng.u32() % (2 * pauseMs));
    }
  }

  async #transfer(teller: number, mode: BeginOptions): Promise<void> {
    const { client, prng } = this.#cluster;
    const accounts = [`bank/a-teller${teller}`, `bank/z-teller${teller}`, `vault/teller${teller}`];
    const keys = accounts.toSpliced(prng.u32() % accounts.length, 1);
    const amount = 1 + (prng.u32() % 100);
    const balances = keys.map((key, i) => (this.#balances.get(key) ?? 0) + (i === 0 ? -amount : amount));
    await using txn = await client.begin(mode);
    this.#targets.push({ startTs: txn.startTs, keys });
    for (const [i, key] of keys.entries()) await txn.put(key, storedValue(key, `${balances[i]}`));
    await this.#cluster.sleep(30);
    await txn.commit();
    this.#transfers++;
    for (const [i, key] of keys.entries()) this.#balances.set(key, balances[i] as number);
    const snapshot = await client.snapshot();
    for (const [i, key] of keys.entries()) {
      const value = await snapshot.get(key);
      if (value && fromUtf8(value) === storedValue(key, `${balances[i]}`)) continue;
      throw new Error(`a read of ${key} does not see a transfer that was acknowledged before`);
    }
    await client.drain();
  }

  async #begin(ttlMs: number): Promise<ScriptedTxn> {
    const { client, prng } = this.#cluster;
    const startTs = await client.pd.getTimestamp();
    const protocol = PROTOCOLS[prng.u32() % PROTOCOLS.length] ?? 'two-phase';
    const order = PREWRITE_ORDERS[prng.u32() % PREWRITE_ORDERS.length] ?? [];
    const txn = new ScriptedTxn(this.#cluster, `txn${this.#scripted.length}`, protocol, startTs, ttlMs, order);
    this.#scripted.push(txn);
    this.#targets.push(txn);
    return txn;
  }

  async #commitSlowly(): Promise<void> {
    for (const step of (await this.#begin(LIVE_TTL_MS)).steps) {
      await this.#cluster.sleep(60);
      await step();
    }
  }

  async #crash(): Promise<void> {
    const { steps } = await this.#begin(CRASHED_TTL_MS);
    for (const step of steps.slice(0, 1 + (this.#cluster.prng.u32() % (steps.length - 1)))) await step();
  }

  async #verify(client: Client, who: string, isReadable: (key: string) => boolean): Promise<void> {
    const expected = new Map<string, string | undefined>();
    for (const [key, balance] of this.#balances) expected.set(key, storedValue(key, `${balance}`));
    for (const { keys, isCommitted } of this.#scripted) {
      for (const key of keys) expected.set(key, isCommitted ? storedValue(key, 'written') : undefined);
    }
    const snapshot = await client.snapshot();
    for (const [key, wanted] of expected) {
      if (!isReadable(key)) continue;
      const found = await snapshot.get(key).then(
        (value) => value && fromUtf8(value),
        (error: Error) => `the error "${error.message}"`,
      );
      if (found !== wanted) this.#violations.push(`${who} finds ${found} instead of ${wanted} at ${key}`);
    }
  }
}
