/**
 * Drops a table while transactions write it together with receipts outside of it, and crash.
 * The primary key of a pessimistic one is a row, so the drop destroys the record that decides its receipts.
 */
import { describeError, type Prng, utf8 } from '@tessera/base';
import { type AnyTable, TableChangedError } from '@tessera/client';
import { tablePrefix } from '@tessera/codec';
import { RANGE_DELETED } from '@tessera/codec/error-texts';
import type { AppProcess } from './app-process.ts';
import { CLIENT_PREFIX, expect, expectEqual, type Part, type SplitKey } from './part.ts';
import { Receipts } from './receipts.ts';

const PREFIX = `${CLIENT_PREFIX}drops/`;
const IDS = [0, 1, 2];
const DEFINITION = {
  name: 'dropped',
  columns: { id: 'int', writer: 'int' },
  primaryKey: 'id',
  indexes: { byWriter: ['writer'] },
} as const;

export class TableDrops implements Part {
  readonly #receipts = new Receipts(PREFIX);
  #dropper: AppProcess | undefined;
  #hasBegunDrop = false;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    try {
      const table = (await app.client.table(DEFINITION)) as unknown as AnyTable;
      if (this.#dropper?.process.alive !== true && prng.chance(0.15)) await this.#drop(app, table);
      else await this.#write(app, prng, table);
    } catch (error) {
      const isGone = error instanceof TableChangedError || RANGE_DELETED.isIn(describeError(error));
      if (!isGone || !this.#hasBegunDrop) throw error;
    }
  }

  async #write(app: AppProcess, prng: Prng, table: AnyTable): Promise<void> {
    const modes = { pessimistic: prng.chance(0.6), asyncCommit: prng.chance(0.5), onePc: prng.chance(0.5) };
    await this.#receipts.issue((writer, receipts) =>
      app.client.transaction(async (txn) => {
        const rows = table.within(txn);
        if (prng.chance(0.5)) {
          const writers = (await rows.getMany(IDS)).map((row) => row?.['writer']);
          expect(new Set(writers).size === 1, `a read of the table has found the writers ${writers}`);
        }
        await rows.upsert(IDS.map((id) => ({ id, writer })));
        await app.hesitate(prng);
        await txn.batchPut(receipts);
      }, modes),
    );
    // The secondary keys are still locked.
    if (!app.isCalm && prng.chance(0.1)) app.kill();
  }

  async #drop(app: AppProcess, table: AnyTable): Promise<void> {
    const { id } = await table.describe();
    [this.#dropper, this.#hasBegunDrop] = [app, true];
    await table.drop().finally(() => (this.#dropper = undefined));
    const snapshot = await app.client.snapshot();
    const left = await Array.fromAsync(snapshot.scan({ prefix: tablePrefix(id), keyOnly: true }));
    expectEqual(left.length, 0, 'the number of keys of a dropped table');
  }

  async finish(app: AppProcess): Promise<boolean> {
    await this.#receipts.check(app);
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(prng.pick([PREFIX, `${PREFIX}z/`])), isRaw: false };
  }
}
