/** One client's writes under drawn constraints, compared with SQLite after each. `constraint-load.ts` adds concurrency and faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import type { AnyTable, Client, Transaction } from '@tessera/client';
import { TestCluster } from '../../tests/support/client/test-cluster.ts';
import { ConstrainedSchema, type DrawnTable, executeWrite } from './constrained-schema.ts';
import { comparable, SqliteConstraints, statementOf } from './sqlite-constraints.ts';

const SEEDS = 16;
const ROUNDS = 40;

async function compare(client: Client, seed: number, counts: { accepted: number; rejected: number }): Promise<void> {
  const prng = new Prng(seed);
  const schema = new ConstrainedSchema(prng);
  using model = new SqliteConstraints(schema);
  await client.migrate(schema.migrations);
  const tables = new Map<DrawnTable, AnyTable>();
  for (const table of schema.tables) tables.set(table, await client.table(table.name));
  const open = (table: DrawnTable, txn: Transaction | undefined): AnyTable => {
    const own = tables.get(table) as AnyTable;
    return txn === undefined ? own : own.within(txn);
  };
  for (let round = 0; round < ROUNDS; round++) {
    const options = { pessimistic: prng.chance(0.3), isolation: prng.pick(['snapshot', 'serializable'] as const) };
    const txn = prng.chance(0.6) ? await client.begin(options) : undefined;
    const history: string[] = [];
    for (let calls = prng.int(1, 8); calls > 0; calls--) {
      const write = schema.write(prng, true);
      history.push(statementOf(write).join(' '));
      const isAccepted = await executeWrite(open(write.table, txn), write);
      assert.equal(isAccepted, model.execute(write), `seed ${seed}: ${history.at(-1)}\n${model.rows().join('\n')}`);
      counts[isAccepted ? 'accepted' : 'rejected']++;
    }
    await txn?.commit();
    const rows = await Promise.all(
      schema.tables.map(async (table) => comparable(table, await open(table, undefined).all())),
    );
    assert.deepEqual(rows.flat(), model.rows(), `seed ${seed}: ${history.join('\n')}`);
  }
  for (const table of tables.values()) assert.equal((await table.check()).ok, true, `seed ${seed}`);
}

test('constraints: drawn writes are accepted, rejected and cascaded as in SQLite', async () => {
  const counts = { accepted: 0, rejected: 0 };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const cluster = await TestCluster.start();
    try {
      await cluster.until(compare(await cluster.client(), seed, counts), 600_000);
    } finally {
      await cluster.stop();
    }
  }
  assert.ok(Math.min(counts.accepted, counts.rejected) > SEEDS * ROUNDS, JSON.stringify(counts));
});
