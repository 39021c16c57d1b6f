/**
 * Migrations against a model, while the earlier release keeps writing. Runners are killed after each number of
 * requests, or run concurrently without their lock and pause at random, as if the lock had expired.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Prng } from '@tessera/base';
import { ClosedError } from '@tessera/client-core/errors';
import { TransactionError } from '@tessera/client-core/txn-errors';
import { tablePrefix } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { coreOf } from '../../../../tests/support/client/internals.ts';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { readExisting } from '../catalog/catalog.ts';
import { op } from '../definition/filter.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { MigrationLog } from './migration-log.ts';
import type { Migration } from './migration-types.ts';

const V1 = {
  name: 'items',
  columns: { id: 'int', name: 'text', code: 'int', bonus: 'int' },
  primaryKey: 'id',
  uniqueIndexes: { byCode: ['code'] },
} as const;
const V2 = { ...V1, columns: { ...V1.columns, code: 'text', length: 'int' } } as const;
const RUNS = { name: 'runs', columns: { id: 'int', count: 'int' }, primaryKey: 'id' } as const;
/** Each rewrite takes three epochs of the table. A write that precedes its seal must be rewritten. */
const BONUS_SEALED = 2;
const LENGTH_SEALED = 5;
const IDS = 24;

function migrations(client: Client, pause: () => Promise<void>): Migration[] {
  const after = async <T>(value: T): Promise<T> => pause().then(() => value);
  const first: Migration['up'] = async (m) => {
    await m.updateRows('items', ({ bonus }) => after({ bonus: bonus + 1000 }), { id: 'bonus' });
    const runs = await client.table(RUNS);
    await m.transaction(async (txn) => runs.within(txn).patch(1, await after({ count: op.increment(1) })), {
      id: 'runs',
    });
    await m.addColumn('items', 'length', 'int', { default: -1, backfill: ({ name }) => after(name.length) });
  };
  return [
    { name: 'first', up: first },
    { name: 'second', up: (m) => m.changeColumn('items', 'code', 'text', (code) => after(`#${code}`)) },
  ];
}

interface Expected {
  readonly name: string;
  readonly code: number;
  /** The epochs that the table had reached at the latest when the row was inserted, and last written. */
  readonly insertedBy: number;
  readonly writtenBy: number;
}

/** Checks the effects of the steps that have ended by `epoch`. */
function checkRewritten(row: Record<string, unknown>, { name, insertedBy, writtenBy }: Expected, epoch: number): void {
  const { bonus, length } = row;
  const mayLackBonus = epoch <= BONUS_SEALED || insertedBy >= BONUS_SEALED;
  assert.ok(bonus === 1000 || (bonus === 0 && mayLackBonus), `bonus ${bonus}`);
  if (epoch <= LENGTH_SEALED) return;
  assert.ok(writtenBy < LENGTH_SEALED ? length === name.length : typeof length === 'number', `length ${length}`);
}

class World {
  readonly cluster: TestCluster;
  readonly prng: Prng;
  readonly #model = new Map<number, Expected>();
  #lastCode = 0;

  constructor(cluster: TestCluster, seed: number) {
    this.cluster = cluster;
    this.prng = new Prng(seed);
  }

  async client(): Promise<Client> {
    // A writer outwaits the locks of a killed runner.
    const client = await this.cluster.client({ timeoutMs: 120_000 });
    coreOf(client).limitBatchSize(this.prng.pick([2, 5]));
    return client;
  }

  async run(runners: () => Promise<unknown>): Promise<void> {
    const client = await this.client();
    await (await client.table(RUNS)).insert({ id: 1, count: 0 });
    const table = await client.table(V1);
    for (let id = 0; id < IDS; id += 3) {
      const row = { id, name: 'first', code: ++this.#lastCode };
      await table.insert({ ...row, bonus: 0 });
      this.#model.set(id, { ...row, insertedBy: 0, writtenBy: 0 });
    }
    await Promise.all([runners(), this.#write(0), this.#write(1)]);
    await this.#verify(client);
  }

  /** Writes the even or the odd rows with the first definition, until the table rejects it. */
  async #write(parity: number): Promise<void> {
    const { prng } = this;
    const client = await this.client();
    const table = await client.table(V1);
    for (;;) {
      await sleep(this.cluster.env.clock, prng.int(1, prng.pick([30, 3000])));
      const id = 2 * prng.int(0, IDS / 2) + parity;
      const [before, isDeleted] = [this.#model.get(id), prng.chance(0.3)];
      const row = { name: 'x'.repeat(prng.int(1, 30)), code: ++this.#lastCode };
      const write = (to: typeof table): Promise<unknown> =>
        before === undefined ? to.insert({ id, ...row, bonus: 0 }) : isDeleted ? to.delete(id) : to.patch(id, row);
      try {
        // The write would hide a step that has missed the row.
        const { epoch = 0 } = await readExisting(await client.snapshot(), 'items');
        if (before !== undefined) checkRewritten((await (await client.table('items')).get(id)) ?? {}, before, epoch);
        if (prng.chance(0.6)) await write(table);
        else {
          await using txn = await client.begin({ pessimistic: prng.chance(0.5) });
          await write(table.within(txn));
          await sleep(this.cluster.env.clock, prng.pick([1, 1, 1, 6000]));
          await txn.commit();
        }
      } catch (error) {
        if (error instanceof TableChangedError) return assert.match(error.message, /column code/);
        if (error instanceof TransactionError && error.retryable) continue;
        throw error;
      }
      const { epoch = 0 } = await readExisting(await client.snapshot(), 'items');
      if (before !== undefined && isDeleted) this.#model.delete(id);
      else this.#model.set(id, { ...row, insertedBy: before?.insertedBy ?? epoch, writtenBy: epoch });
    }
  }

  async #verify(client: Client): Promise<void> {
    const table = await client.table(V2);
    const rows = await table.all();
    assert.deepEqual(new Set(rows.map(({ id }) => id)), new Set(this.#model.keys()));
    for (const row of rows) {
      const expected = this.#model.get(row.id) as Expected;
      assert.deepEqual([row.name, row.code], [expected.name, `#${expected.code}`]);
      checkRewritten(row, expected, Number.POSITIVE_INFINITY);
    }
    assert.equal((await (await client.table(RUNS)).get(1))?.count, 1);
    assert.deepEqual([table.indexBuild, (await table.check()).problems], [undefined, []]);
    let keys = 0;
    for await (const _ of (await client.snapshot()).scan({ prefix: tablePrefix((await table.describe()).id) })) keys++;
    assert.equal(keys, 2 * rows.length, 'only the rows and their entries remain');
  }
}

async function inWorld(seed: number, runners: (world: World) => Promise<unknown>): Promise<void> {
  const cluster = await TestCluster.start();
  const world = new World(cluster, seed);
  try {
    await cluster.until(
      world.run(() => runners(world)),
      7_200_000,
    );
  } finally {
    await cluster.stop();
  }
}

function withoutRunnerLock(t: TestContext): void {
  let count = 0;
  t.mock.method(MigrationLog.prototype, 'lockKey', async () => Uint8Array.of(1, ++count >> 8, count));
}

for (const when of ['before', 'after'] as const) {
  test(`migrate: each step applies once if runners are killed ${when} every commit`, async (t) => {
    withoutRunnerLock(t);
    /** The runner of the moment, and the number of transitions that it may still commit. */
    let victim: { readonly client: Client; left: number } | undefined;
    const { advance } = MigrationLog.prototype;
    const dying: typeof advance = async function (this: MigrationLog, seen, transact, effect) {
      const runner = victim as NonNullable<typeof victim>;
      const record = await (advance<never>).call(this, seen, transact as never, async (txn, tx) => {
        const changes = await effect(txn, tx);
        if (runner.left-- === 0) await runner.client.close();
        return changes;
      });
      if (when === 'after') await runner.client.close();
      return record;
    };
    t.mock.method(MigrationLog.prototype, 'advance', dying);
    await inWorld(when === 'before' ? 1 : 2, async (world) => {
      for (let kills = 0; ; kills++) {
        victim = { client: await world.client(), left: 1 };
        const { client } = victim;
        try {
          await client.migrate(migrations(client, async () => {}));
          return assert.ok(kills > 25, `${kills} kills`);
        } catch (error) {
          if (!(error instanceof ClosedError)) throw error;
        }
      }
    });
  });
}

for (const seed of [3, 4, 5, 6]) {
  test(`migrate: each step applies once among concurrent runners that pause and die (seed ${seed})`, async (t) => {
    if (seed > 3) withoutRunnerLock(t);
    await inWorld(seed, (world) => {
      const { prng, cluster } = world;
      const pause = async (): Promise<void> => sleep(cluster.env.clock, prng.chance(0.03) ? 15_000 : prng.int(1, 20));
      const runner = async (): Promise<void> => {
        for (let isDone = false; !isDone;) {
          const client = await world.client();
          const timer = cluster.env.clock.setTimer(prng.int(1, 40_000), () => void client.close());
          try {
            await client.migrate(migrations(client, pause));
            isDone = true;
          } catch (error) {
            if (!coreOf(client).closed.aborted) throw error;
          }
          timer.cancel();
        }
      };
      // Lost responses leave runners and writers in doubt about their commits.
      cluster.inject = ({ kind }) => (kind === 'prewrite' && prng.chance(0.02) ? 'lost' : undefined);
      return Promise.all([runner(), runner(), runner()]);
    });
  });
}
