/** Returns a range to an earlier state. Any process resumes a flashback that was interrupted. */
import { flashback } from '@tessera/backup';
import { fromUtf8, type Prng, prefixRange, utf8 } from '@tessera/base';
import type { Snapshot, Transaction } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { CLIENT_PREFIX, collect, expectEqual, type Part, type SplitKey } from './part.ts';

const PREFIX = `${CLIENT_PREFIX}flashback/`;
const KEYS = keysOf(10, 30).map((key) => PREFIX + key);

async function pairsOf(snapshot: Snapshot): Promise<string[]> {
  return (await collect(snapshot.scan({ prefix: PREFIX }))).map(
    ({ key, value }) => `${fromUtf8(key)}=${fromUtf8(value).trimEnd()}`,
  );
}

async function change(txn: Transaction, prng: Prng): Promise<void> {
  const write = (key: string): Promise<void> =>
    prng.chance(0.3) ? txn.delete(key) : txn.put(key, `${prng.u32()}`.padEnd(prng.pick([10, 300])));
  await Promise.all(KEYS.filter(() => prng.chance(0.4)).map(write));
}

export class Flashbacks implements Part {
  #pending: { readonly version: bigint; readonly pairs: readonly string[] } | undefined;
  #operator: AppProcess | undefined;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    // The regions reject all other calls during a flashback, so it is rare.
    if (this.#operator?.process.alive === true || (this.#pending === undefined && prng.chance(0.7))) return;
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
    const snapshot = await client.snapshot();
    const pairs = await pairsOf(snapshot);
    await client.transaction((txn) => change(txn, prng));
    this.#pending = { version: snapshot.ts, pairs };
  }

  async finish({ client }: AppProcess): Promise<boolean> {
    if (this.#pending === undefined) return true;
    const { version, pairs } = this.#pending;
    const range = prefixRange(keyLayoutOf(client).withPrefix(utf8(PREFIX), false));
    await flashback(client, { version, range, waitLimitMs: 3000 });
    expectEqual(await pairsOf(await client.snapshot()), pairs, 'the pairs after a flashback');
    this.#pending = undefined;
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(prng.pick(KEYS)), isRaw: false };
  }
}
