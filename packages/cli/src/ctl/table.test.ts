/**
 * `ctl table check` and `openEmbedded` on a directory that version 0.2.0 corrupted. The sample maps file names to their
 * contents in base64. It was produced with the released package, through its public API only:
 *
 * - `users`: overlapping calls in one transaction updated row 1 twice, inserted rows 4 and 5 twice, and gave one e-mail
 *   address to rows 6 and 7 and another to rows 8 and 9. Rows 5 and 9 were then deleted.
 * - `events`: two overlapping index builds published the unique index `byB` empty. Rows 0 and 259 both have b = 0.
 * - The directory was then opened with API version 2, where a new `users` table got one row.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, afterEach, beforeEach, test } from 'node:test';
import { brotliDecompressSync } from 'node:zlib';
import { connect, DuplicateRowError, type TableCheck } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const USERS = {
  name: 'users',
  columns: { id: 'int', email: 'text', city: 'text' },
  primaryKey: 'id',
  indexes: { byCity: ['city'] },
  uniqueIndexes: { byEmail: ['email'] },
} as const;
const EVENTS = { name: 'events', columns: { id: 'int', a: 'int', b: 'int' }, primaryKey: 'id' } as const;

const root = mkdtempSync(join(tmpdir(), 'tessera-table-check-'));
const original = { ...terminal };
let out = '';
let err = '';

after(() => rmSync(root, { recursive: true, force: true }));
beforeEach(() => {
  terminal.out = (text) => void (out += text);
  terminal.err = (text) => void (err += text);
});
afterEach(() => Object.assign(terminal, original));

function ctl(...args: string[]): Promise<number> {
  out = err = '';
  return runCli(['ctl', ...args]);
}

function unpackSample(name: string): string {
  const packed = readFileSync(join(import.meta.dirname, '../testing/tables-0.2.0.json.br'));
  for (const [path, content] of Object.entries<string>(JSON.parse(brotliDecompressSync(packed).toString()))) {
    mkdirSync(dirname(join(root, name, path)), { recursive: true });
    writeFileSync(join(root, name, path), content, 'base64');
  }
  return join(root, name);
}

test('embedded: a directory that 0.2.0 switched to API V2 opens in either version, and loses nothing', async () => {
  const directory = unpackSample('switched');
  const counts: number[] = [];
  for (const options of [{ apiVersion: 2 }, {}, { apiVersion: 2 }, { apiVersion: 1 }] as const) {
    await using db = await openEmbedded(directory, options);
    counts.push(await (await db.table(USERS)).count());
  }
  assert.deepEqual(counts, [1, 7, 1, 7]);
});

test('ctl table check: reports what 0.2.0 corrupted, and repairs everything except duplicates', async () => {
  const embedded = unpackSample('corrupt');
  const check = (...args: string[]): Promise<number> => ctl('table', 'check', '--embedded', embedded, ...args);
  assert.equal(await check('--json'), 1);
  const [events, users] = JSON.parse(out) as TableCheck[];
  assert.deepEqual(events?.found, { missing: 259, stale: 0, dangling: 0, duplicate: 1 });
  assert.deepEqual(users?.found, { missing: 1, stale: 2, dangling: 2, duplicate: 1 });

  assert.equal(await check('--repair'), 1);
  assert.match(out, /^users: 7 rows, \d+ index entries: 1 missing, 2 stale, 2 dangling, 1 duplicate; 5 repaired$/m);
  assert.match(out, /duplicate in index byB: {"id":0,"b":0} and {"id":259,"b":0}/);
  assert.match(err, /inconsistent tables: events, users; update or delete one row of each duplicate/);
  {
    await using db = await openEmbedded(embedded);
    const [people, log] = [await db.table(USERS), await db.table(EVENTS)];
    assert.equal(await log.filter({ b: 3 }).count(), 1);
    await assert.rejects(people.insert({ id: 20, email: 'pair', city: 'Oslo' }), DuplicateRowError);
    await people.insert(['lost', 'gone'].map((email, i) => ({ id: 21 + i, email, city: 'Oslo' })));
    // Row 6 does not own the unique entry, so deleting it must leave that of row 7.
    await people.delete(6);
    await log.patch(259, { b: 259 });
  }
  assert.equal(await check(), 0, out);
  assert.equal(out, 'events: 260 rows, 520 index entries: ok\nusers: 8 rows, 16 index entries: ok\n');
  assert.equal(await check('--pd', '127.0.0.1:1'), 2);
  assert.match(err, /--pd applies to a cluster/);
});

test('ctl table check: works on a cluster, and rejects a table that does not exist', async () => {
  const cluster = await InProcessCluster.start();
  try {
    await using client = await connect({ pdEndpoints: [cluster.pdUrl] });
    await (await client.table(USERS)).insert({ id: 1, email: 'ada', city: 'London' });
    const check = (name: string): Promise<number> =>
      ctl('--pd', cluster.pdUrl, '--timeout', '60', 'table', 'check', name);
    assert.equal(await check('users'), 0, err);
    assert.equal(out, 'users: 1 row, 2 index entries: ok\n');
    assert.equal(await check('user'), 2);
    assert.match(err, /table "user" does not exist; the tables are: users/);
  } finally {
    await cluster.close();
  }
});

test('--embedded: commands read the API version and the TTL setting from the directory', async () => {
  for (const options of [{ apiVersion: 2 }, { enableTtl: true }] as const) {
    const directory = join(root, Object.keys(options).join());
    {
      await using db = await openEmbedded(directory, options);
      await db.raw.put('key', 'value');
    }
    const file = `${directory}.jsonl`;
    assert.equal(await runCli(['export', '--raw', '--embedded', directory, file]), 0, err);
    assert.match(readFileSync(file, 'utf8'), /"value"/);
  }
  assert.equal(await ctl('--api-version', '1', 'table', 'check', '--embedded', join(root, 'apiVersion')), 1);
  assert.match(err, /from V2 to V1/);
});
