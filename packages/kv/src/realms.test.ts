/** Arguments from another realm, as under Jest. */

import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { op } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { scenario } = await startScenarios();

/** Every literal, date, byte array, promise and error of this function belongs to the realm in which it is compiled. */
const APPLICATION = `async (db, name, op) => {
  const [at, bytes] = [new Date(1e12), Uint8Array.of(1, 2)];
  const columns = { id: 'bytes', at: 'datetime', extra: 'json?', made: 'datetime' };
  await db.migrate([{ name: 'first', up: async (m) => m.updateEntries([bytes], async () => {}, { id: 'step1' }) }]);
  const table = await db.table({ name, columns, primaryKey: 'id', indexes: { byAt: ['at'] }, defaults: { made: at } });
  await table.insert([{ id: bytes, at, extra: { list: [1, { at }] } }]);
  const query = table.filter({ at: op.gte(at), id: op.in([bytes]) });
  await table.patch(bytes, { made: new Date(5) });
  await db.transaction(async (tx) => tx.set([name, bytes], { at, bytes, map: new Map([[1, new Set([2])]]) }));
  await db.client.raw.batchPut(new Map([[bytes, bytes]]));
  const queue = db.queue(name, { maxAttempts: 1 });
  await queue.enqueue({ at });
  await (await queue.take()).fail(new Error('outer', { cause: new Error('inner') }));
  const results = [await table.get(bytes), await db.get([name, bytes]), await db.client.raw.get(bytes)];
  // A query has copied its arguments.
  bytes.fill(0);
  at.setTime(2e12);
  return [...results, await query.count()];
}`;

scenario('realms: an application in a sandbox gets the same results as one outside', async (db) => {
  const expected = await new Function(`return ${APPLICATION}`)()(db, 'outside', op);
  assert.equal(expected.at(-1), 1);
  assert.deepEqual([...(await runInNewContext(APPLICATION)(db, 'inside', op))], expected);
});
