/** Returns a range to an earlier state. Any process resumes a flashback that was interrupted. */
import { flashback } from '@tessera/backup';
import { fromUtf8, type Prng, prefixRange, utf8 } from '@tessera/base';
import type { Snapshot, Transaction } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { commitPrimaryOnly } from '../../tests/support/manual-transaction.ts';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { CLIENT_PREFIX, collect, expectEqual, type Part, type SplitKey } from './part.ts';

const PREFIX = `${CLIENT_PREFIX}flashback/`;
const KEYS = keysOf(10, 30).map((key) => PREFIX + key);

type Pairs = readonly (readonly [key: string, value: string | undefined])[];

async function pairsOf(snapshot: Snapshot): Promise<Pairs> {
  const scanned = await collect(snapshot.scan({ prefix: PREFIX }));
  const found = new Map(scanned.map(({ key, value }) => [fromUtf8(key), fromUtf8(value).trimEnd()]));
  return KEYS.map((key) => [key, found.get(key)]);
}

function drawValue(prng: Prng): string | undefined {
  return prng.chance(0.3) ? undefined : `${prng.u32()}`.padEnd(prng.pick([10, 300]));
}

async function change(txn: Transaction, prng: Prng): Promise<void> {
  const write = (key: string): Promise<void> => {
    const value = drawValue(prng);
    return value === undefined ? txn.delete(key) : txn.put(key, value);
  };
  await Promise.all(KEYS.filter(() => prng.chance(0.4)).map(write));
}

export class Flashbacks implements Part {
  #pending: { readonly version: bigint; readonly pairs: Pairs } | undefined;
  #operator: AppProcess | undefined;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    if (this.#operator?.process.alive === true) return;
    this.#operator = app;
    try {
      if (this.#pending === undefined) await this.#begin(app, prng);
      await this.finish(app);
    } finally {
      if (this.#operator === app) this.#operator = undefined;
    }
  }

  async #begin({ client }: AppProcess, prng: Prng): Promise<void> {
    await client.transaction((txn) => change(txn, prng));
    const pairs = new Map(await pairsOf(await client.snapshot()));
    // A client crashes after its commit. Reading or writing its keys would resolve its locks.
    const locked = KEYS.filter(() => prng.chance(0.1)).map((key) => [key, drawValue(prng)] as const);
    await commitPrimaryOnly(client, `${CLIENT_PREFIX}flashback-primary/${prng.u32()}`, locked);
    for (const [key, value] of locked) pairs.set(key, value?.trimEnd());
    const version = await client.pd.getTimestamp();
    await client.transaction((txn) => change(txn, prng));
    this.#pending = { version, pairs: [...pairs] };
  }

  async finish({ client, timeoutMs }: AppProcess): Promise<boolean> {
    if (this.#pending === undefined) return true;
    const { version, pairs } = this.#pending;
    const range = prefixRange(keyLayoutOf(client).withPrefix(utf8(PREFIX), false));
    await flashback(client, { version, range, waitLimitMs: timeoutMs });
    expectEqual(await pairsOf(await client.snapshot()), pairs, 'the pairs after a flashback');
    this.#pending = undefined;
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(prng.pick(KEYS)), isRaw: false };
  }
}
