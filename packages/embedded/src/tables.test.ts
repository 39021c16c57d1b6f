import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openEmbedded } from './open-embedded.ts';

for (const apiVersion of [1, 2] as const) {
  test(`tables: an embedded database of API V${apiVersion} keeps its tables after reopening`, async () => {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-tables-'));
    for (const visit of [1, 2]) {
      await using db = await openEmbedded(directory, { apiVersion });
      const visits = await db.table({ name: 'visits', columns: { id: 'int', who: 'text' }, primaryKey: 'id' });
      await visits.insert({ id: visit, who: 'Ada' });
      assert.equal(await visits.filter({ who: 'Ada' }).count(), visit);
      assert.deepEqual(await visits.orderBy('id', 'descending').first(), { id: visit, who: 'Ada' });
      await db.transaction(async (txn) => {
        const inside = visits.within(txn);
        await inside.patch(visit, { who: 'Bob' });
        assert.equal(await inside.filter({ who: 'Bob' }).count(), 1, 'queries see what the transaction has written');
        await inside.patch(visit, { who: 'Ada' });
      });
    }
    rmSync(directory, { recursive: true });
  });
}
