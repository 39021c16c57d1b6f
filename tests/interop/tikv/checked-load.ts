/**
 * Clients that keep reading and writing during a migration, and check every result.
 *
 * - Transactions move money between accounts, and add a receipt with a long value. Every snapshot must have the same
 *   total, and every acknowledged receipt must exist.
 * - Raw writers put and delete their own keys. A read must return the last acknowledged write, or a later write whose
 *   outcome is unknown.
 *
 * Half of the transactional reads go to followers. Timeouts are expected while a store is down, and are not failures.
 */
import assert from 'node:assert/strict';
import { fromUtf8 } from '@tessera/base';
import {
  type BeginOptions,
  type Client,
  DeadlineExceededError,
  TransactionError,
  UndeterminedError,
} from '@tessera/client';
import { pause } from '../../support/cluster.ts';

export type DataKind = 'txn' | 'raw';

const ACCOUNTS = 20;
const BALANCE = 100;
const WORKERS = 2;
/** Leaves CPU time for the migration on a small machine. */
const THINK_MS = 1000;
const MODES: readonly BeginOptions[] = [
  {},
  { onePc: false },
  { asyncCommit: false, onePc: false },
  { pessimistic: true },
  { pessimistic: true, asyncCommit: false, onePc: false },
];

/** The keys of the load are interleaved with the imported rows, so that they are spread over the regions. */
const spread = (i: number, name: string): string => `row/${String((i * 379) % 4000).padStart(5, '0')}/${name}`;
const ACCOUNT_KEYS = Array.from({ length: ACCOUNTS }, (_, i) => spread(i, 'account'));
const longValue = (key: string): string => key.padEnd(400, '.');
const textOf = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);

export class CheckedLoad {
  writes = 0;
  timeouts = 0;
  /** The longest time without an acknowledged write since {@link takeLongestPauseMs} was called. */
  #longestPauseMs = 0;
  #lastWriteMs = performance.now();
  #failure: unknown;
  #isRunning = true;
  #workers: Promise<void>[] = [];
  readonly #client: Client;
  readonly #kinds: readonly DataKind[];
  readonly #receipts: string[] = [];
  /** The values that each raw key may have. A write that timed out may take effect later, so its key is not reused. */
  readonly #rawValues = new Map<string, readonly (string | undefined)[]>();

  constructor(client: Client, kinds: readonly DataKind[]) {
    this.#client = client;
    this.#kinds = kinds;
  }

  async start(): Promise<void> {
    if (this.#kinds.includes('txn')) {
      await this.#client.transaction(async (txn) => {
        for (const key of ACCOUNT_KEYS) await txn.put(key, String(BALANCE));
      });
    }
    this.#lastWriteMs = performance.now();
    this.#workers = this.#kinds.flatMap((kind) =>
      Array.from({ length: WORKERS }, (_, first) => this.#work(kind, first)),
    );
  }

  async #work(kind: DataKind, first: number): Promise<void> {
    for (let i = first; this.#isRunning; i += WORKERS) {
      try {
        await (kind === 'txn' ? this.#transfer(i) : this.#overwrite(i));
      } catch (error) {
        if (!isTransient(error)) {
          this.#failure ??= error;
          return;
        }
        this.timeouts++;
      }
      await pause(THINK_MS);
    }
  }

  async #transfer(i: number): Promise<void> {
    const keys = [i, i + 1 + (i % 7)].map((at) => ACCOUNT_KEYS[at % ACCOUNTS] as string);
    const receipt = spread(i, `receipt${i}`);
    const options = MODES[i % MODES.length] as BeginOptions;
    await this.#client.transaction(async (txn) => {
      const balances = options.pessimistic ? await txn.batchGetForUpdate(keys) : await txn.batchGet(keys);
      for (const [at, key] of keys.entries()) await txn.put(key, String(Number(textOf(balances[at])) + 2 * at - 1));
      await txn.put(receipt, longValue(receipt));
    }, options);
    this.#receipts.push(receipt);
    this.#acknowledged();
    const snapshot = await this.#client.snapshot(undefined, i % 4 < 2 ? { replicaRead: 'follower' } : {});
    const [written, ...balances] = await snapshot.batchGet([receipt, ...ACCOUNT_KEYS]);
    assert.equal(textOf(written), longValue(receipt), `the receipt ${receipt} after its commit`);
    const total = balances.reduce((sum, balance) => sum + Number(textOf(balance)), 0);
    assert.equal(total, ACCOUNTS * BALANCE, 'the total of all accounts in a snapshot');
  }

  async #overwrite(i: number): Promise<void> {
    const { raw } = this.#client;
    const key = spread(i, `raw${i}`);
    let previous: string | undefined;
    for (const value of i % 3 === 0 ? ['first', undefined] : ['first', longValue(key)]) {
      this.#rawValues.set(key, [previous, value]);
      await (value === undefined ? raw.delete(key) : raw.put(key, value));
      this.#rawValues.set(key, [value]);
      this.#acknowledged();
      assert.equal(textOf(await raw.get(key)), value, `the raw key ${key} after its write`);
      previous = value;
    }
  }

  #acknowledged(): void {
    const nowMs = performance.now();
    this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.#lastWriteMs);
    this.#lastWriteMs = nowMs;
    this.writes++;
  }

  takeLongestPauseMs(): number {
    const longestMs = this.#longestPauseMs;
    this.#longestPauseMs = 0;
    return longestMs;
  }

  /** Throws if a client has seen a wrong result. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Checks that every write that has been acknowledged so far is still there. */
  async audit(): Promise<void> {
    this.check();
    const receipts = [...this.#receipts];
    if (receipts.length > 0) {
      const values = await (await this.#client.snapshot()).batchGet(receipts);
      for (const [i, key] of receipts.entries()) assert.equal(textOf(values[i]), longValue(key), `the receipt ${key}`);
    }
    const expected = [...this.#rawValues];
    const values = expected.length === 0 ? [] : await this.#client.raw.batchGet(expected.map(([key]) => key));
    for (const [i, [key, allowed]] of expected.entries()) {
      const isBeingWritten = this.#rawValues.get(key) !== allowed;
      assert.ok(isBeingWritten || allowed.includes(textOf(values[i])), `the raw key ${key} is ${textOf(values[i])}`);
    }
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#workers);
  }
}

function isTransient(error: unknown): boolean {
  if (error instanceof TransactionError) return error.retryable;
  return error instanceof DeadlineExceededError || error instanceof UndeterminedError;
}
