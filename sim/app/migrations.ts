/** Processes race to apply a growing list of migrations, each of which must change every entry exactly once. */
import type { Prng } from '@tessera/base';
import type { KvMigration } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expectEqual, LAYOUT, type Part, type SplitKey } from './part.ts';

const PREFIX = ['migrated', 1n, Uint8Array.of(2)];
const KEYS = keysOf(0, 12);

export class Migrations implements Part {
  readonly #list: KvMigration[] = [
    {
      name: 'create',
      up: (m) => m.transaction((tx) => Promise.all(KEYS.map((key) => tx.insert([...PREFIX, key], 1)))),
    },
  ];

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const name = `add ${this.#list.length}`;
    if (prng.chance(0.2))
      this.#list.push({ name, up: (m) => m.updateEntries(PREFIX, ({ value }) => ({ value: Number(value) + 1 })) });
    await app.db.migrate([...this.#list]);
  }

  async finish({ db }: AppProcess): Promise<boolean> {
    await db.migrate(this.#list);
    const values = await db.getMany(KEYS.map((key) => [...PREFIX, key]));
    expectEqual(
      values,
      KEYS.map(() => this.#list.length),
      'the migrated entries',
    );
    expectEqual((await db.migrations()).length, this.#list.length, 'the number of recorded migrations');
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.data.key([...PREFIX, prng.pick(KEYS)]), isRaw: false };
  }
}
