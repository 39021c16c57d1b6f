import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { op } from '@tessera/client';
import { openEmbedded } from './open-embedded.ts';

test('table.watch: it reports old and new rows, not index entries, and resumes from its token', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-table-watch-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  await using db = await openEmbedded(directory, { storeConfig: { 'cdc.min-ts-interval': '20ms' } });
  const table = await db.table({
    name: 't',
    columns: { id: 'int', n: 'int' },
    primaryKey: 'id',
    indexes: { n: ['n'] },
  });
  const first = table.watch();
  await first.ready;
  await table.insert({ id: 1, n: 1 });
  await table.delete(2);
  await table.patch(1, { n: op.increment(1) });
  await table.delete(1);
  const { value } = await first.next();
  assert.deepEqual([value?.kind, value?.old, value?.new], ['insert', undefined, { id: 1, n: 1 }]);
  assert.deepEqual(value?.kind === 'insert' && [value.key, value.previous, value.value], [[1], undefined, value?.new]);
  await first.close();
  const changes: unknown[] = [];
  for await (const change of table.watch({ from: first.token as string })) {
    changes.push([change.kind, change.old?.n, change.new?.n]);
    if (change.kind === 'delete') break;
  }
  assert.deepEqual(changes, [
    ['update', 1, 2],
    ['delete', 2, undefined],
  ]);
  assert.throws(() => table.watch({ prefix: 'a' } as never), /does not take/);
});
