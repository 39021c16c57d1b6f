/**
 * Ingests SST files over keys on which other transactions have left locks and records. Each operation has its own keys.
 * Afterwards every read must return the newest committed version, before and after the locks are resolved.
 */
import { addAbortListener } from 'node:events';
import { PairLoader } from '@tessera/backup';
import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import type { Client, Transaction } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import { commitPrimaryOnly, LOCK_ONLY, lockPessimistically, prewrite } from '../../tests/support/manual-transaction.ts';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { CLIENT_PREFIX, collect, expectEqual, type Part, type SplitKey } from './part.ts';

const PREFIX = `${CLIENT_PREFIX}imports/`;
const KEYS = keysOf(0, 4);

/** Leaves something on the keys that changes no value after the call has returned. */
type Leftover = (client: Client, primary: string, keys: readonly string[], prng: Prng) => Promise<unknown>;

const drawValue = (text: string, prng: Prng): string => text.padEnd(prng.pick([10, 300]));

async function abandon(client: Client, primary: string, keys: readonly string[], prng: Prng): Promise<void> {
  const startTs = await client.pd.getTimestamp();
  const isPessimistic = prng.chance(0.5);
  for (const key of [primary, ...keys])
    await (isPessimistic
      ? lockPessimistically(client, startTs, primary, key, 100)
      : prewrite(client, startTs, primary, key, 'lost', 100));
}

const LOCKS: readonly Leftover[] = [
  (client, primary, keys, prng) => {
    const change = () => (prng.chance(0.25) ? undefined : prng.pick([drawValue('old', prng), LOCK_ONLY] as const));
    const changes = keys.map((key) => [key, change()] as const);
    return commitPrimaryOnly(client, primary, changes);
  },
  abandon,
];

/** Leaves LOCK records, whose hints point past the place of a version that is ingested later. */
async function lockOnly(client: Client, keys: readonly string[], times: number): Promise<void> {
  const lock = async (txn: Transaction): Promise<void> => {
    await txn.batchGetForUpdate(keys);
    // A transaction without writes would only release its locks.
    await txn.put(`${PREFIX}writes/${txn.startTs}`, 'written');
  };
  for (let i = 0; i < times; i++) await client.transaction(lock, { pessimistic: true });
}

export class Imports implements Part {
  /** The values of the keys under each prefix whose import has succeeded. */
  readonly #imported = new Map<string, readonly string[]>();
  #count = 0;
  /** The duration of the fastest load so far. */
  #loadMs = 200;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const { client } = app;
    const id = this.#count++;
    const prefix = `${PREFIX}${id}/key/`;
    const keys = KEYS.map((key) => prefix + key);
    const some = (): string[] => keys.filter(() => prng.chance(0.7));
    const values = keys.map((key) => drawValue(`imported ${key}`, prng));
    const pairs = keys.map((key, i) => ({ key: utf8(key), value: utf8(values[i] ?? '') }));
    await client.transaction((txn) => txn.batchPut(some().map((key) => [key, drawValue('first', prng)])));
    const loader = new PairLoader(client, { waitLimitMs: app.timeoutMs });
    // The loader has its own connections, which an application that ends must close too.
    const close = (): void => loader.close();
    using _ = { [Symbol.dispose]: close };
    using _closing = addAbortListener(coreOf(client).closed, close);
    const leave = (): Promise<unknown> => prng.pick(LOCKS)(client, `${PREFIX}${id}/primary`, some(), prng);
    const timestamp = async (): Promise<bigint> => (await client.pd.getTimestamps(2)) + 1n;
    const load = (start: () => Promise<void>): Promise<void> =>
      this.#load(app, start, () => loader.split(utf8(prng.pick(keys))), prng);
    switch (prng.pick(['import', 'other tool', 'restore'] as const)) {
      case 'import':
        await lockOnly(client, some(), prng.int(0, 2));
        await leave();
        await load(() => loader.load(pairs));
        break;
      case 'other tool':
        await lockOnly(client, some(), prng.int(0, 2));
        await leave();
        await load(async () => loader.loadAt(pairs, await timestamp()));
        break;
      case 'restore': {
        const ts = await timestamp();
        await lockOnly(client, some(), prng.int(1, 4));
        const calls = [load(() => loader.loadAt(pairs, ts)), lockOnly(client, some(), prng.int(0, 3))];
        // A load that continued after `close` would connect again.
        await Promise.allSettled(calls);
        await Promise.all(calls);
      }
    }
    this.#imported.set(prefix, values);
    await this.#check(app, prefix, values, prng);
    await lockOnly(client, keys, 1);
    await this.#check(app, prefix, values, prng);
  }

  /** The region may split at any stage: during the upload, before the proposal, or before the entry is applied. */
  async #load(app: AppProcess, load: () => Promise<void>, split: () => Promise<void>, prng: Prng): Promise<void> {
    const delay = (): Promise<void> => app.sleep(this.#loadMs * prng.float());
    const splits = keysOf(0, prng.int(0, 3)).map(() => app.attempt(() => delay().then(split)));
    try {
      await delay();
      const sinceMs = app.nowMs;
      await load();
      this.#loadMs = Math.min(this.#loadMs, app.nowMs - sinceMs);
    } finally {
      await Promise.all(splits);
    }
  }

  async #check({ client }: AppProcess, prefix: string, values: readonly string[], prng: Prng): Promise<void> {
    const snapshot = await client.snapshot();
    const keys = KEYS.map((key) => prefix + key);
    const scan = async (reverse: boolean) => {
      const found = (await collect(snapshot.scan({ prefix, reverse }))).map(({ value }) => value);
      return reverse ? found.reverse() : found;
    };
    const found = await prng.pick([
      () => Promise.all(keys.map((key) => snapshot.get(key))),
      () => snapshot.batchGet(keys),
      () => scan(prng.chance(0.5)),
    ])();
    expectEqual(
      found.map((value) => value && fromUtf8(value).trimEnd()),
      values.map((value) => value.trimEnd()),
      'the values after an import',
    );
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    await Promise.all(Array.from(this.#imported, ([prefix, values]) => this.#check(app, prefix, values, prng)));
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(`${PREFIX}${prng.int(0, this.#count + 2)}/key/${prng.pick(KEYS)}`), isRaw: false };
  }
}
