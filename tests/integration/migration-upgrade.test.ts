/**
 * This release continues the migrations that earlier releases have left applied, interrupted or failed. In each frozen directory
 * of the archive, a release has created `ITEMS`, inserted a row for each of `IDS`, and run the second migration without step ids.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { zstdDecompressSync } from 'node:zlib';
import { type Database, type KvMigration, type KvMigrator, open, type StepOptions } from '@tessera/kv';
import { hasRelease, RELEASES, unpackRelease } from '../support/release.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-migration-upgrade-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));
const OLD = ['0.5.0', '0.6.0', '0.7.0', '0.10.0'] as const;
const archive = readFileSync(join(import.meta.dirname, '../releases/samples/migrations.tar.zst'));
execFileSync('tar', ['x', '-C', ROOT], { input: zstdDecompressSync(archive) });
const skip = !hasRelease(RELEASES['0.10.0']) && 'the checkout has no history';
if (!skip) unpackRelease(RELEASES['0.10.0'], join(ROOT, 'release'));

const ITEMS = {
  name: 'items',
  columns: { id: 'int', price: 'int', tags: 'text', at: 'datetime' },
  primaryKey: 'id',
  uniqueIndexes: { byPrice: ['price'] },
} as const;
const IDS = Array.from({ length: 300 }, (_, i) => 1000 + i);
const listOf = (up: KvMigration['up']): KvMigration[] => [
  { name: 'create', up: (m) => m.createTable(ITEMS) },
  { name: 'change', up },
];
let directories = 0;

async function openOld(directory: string, options: object): Promise<Database> {
  const old = await import(pathToFileURL(join(ROOT, 'release/packages/kv/src/index.ts')).href);
  return await old.open(directory, options);
}

/** Opens a copy of a frozen directory, and checks the state of the migration `name`. */
async function openSample(sample: string, state: string, name = 'change'): Promise<Database> {
  const directory = join(ROOT, `data-${++directories}`);
  cpSync(join(ROOT, sample), directory, { recursive: true });
  const db = await open(directory);
  assert.equal((await db.migrations()).find((one) => one.name === name)?.state, state);
  return db;
}

async function valuesOf(db: Database, column: string): Promise<unknown[]> {
  return (await (await db.table('items')).all()).map((row) => row[column]);
}

/** The options of a data step. Earlier releases did not need an id. */
const idOf = (id: string | undefined) => (id === undefined ? undefined : { id }) as StepOptions;

const toCents = (m: KvMigrator, failsAt = 0, id?: string): Promise<void> =>
  m.updateRows('items', ({ id, price }) => (id === failsAt ? assert.fail() : { price: price * 100 }), idOf(id));

/** Migrates, and follows each error by adding the id that it names, or a new one, to `ids`. */
async function migrateWithAdvice(db: Database, list: KvMigration[], ids: string[]): Promise<string[]> {
  for (;;) {
    try {
      return await db.migrate(list);
    } catch (error) {
      if (!/needs an id/.test(`${error}`) || ids.length > 9) throw error;
      ids.push(/pass \{ id: '(#[\w-]+)'/.exec(`${error}`)?.[1] ?? `new-${ids.length}`);
    }
  }
}

test('migration upgrade: a definition does not undo what 0.5.0 has applied', async (t) => {
  t.mock.method(process, 'emitWarning', () => {});
  const up: KvMigration['up'] = (m) => Promise.all([m.dropIndex('items', 'byPrice'), m.dropTtl('items')]);
  await using db = await openSample('0.5.0-applied', 'applied');
  assert.deepEqual(await db.migrate(listOf(up)), []);
  const items = await db.table({ ...ITEMS, ttl: { column: 'at' } });
  assert.deepEqual([(await items.describe()).indexes, await items.count()], [[], IDS.length]);
});

for (const [release, stopAt] of OLD.flatMap((one) => [
  [one, 'price'],
  [one, 'tags'],
])) {
  test(`migration upgrade: a migration that ${release} left in its step on ${stopAt} continues`, async () => {
    const ids: string[] = [];
    const up: KvMigration['up'] = async (m) => {
      let steps = 0;
      const next = (): StepOptions => idOf(ids[steps++]);
      await m.addColumn('items', 'since', 'datetime', { default: new Date() });
      if (release !== '0.5.0')
        await m.addIndex('items', 'byAt', ['at']).then(() => m.updateEntries(["it's", 1], () => {}, next()));
      await m.transaction((tx) => tx.increment('runs'), next());
      await m.updateRows('items', ({ price }) => ({ price: price * 100 }), next());
      await m.changeColumn('items', 'tags', 'json', (tags) => JSON.parse(tags));
      await m.updateRows('items', ({ price }) => ({ price: price + 1 }), next());
    };
    // The run was aborted at the row 1200.
    await using db = await openSample(`${release}-stopped-${stopAt}`, 'unfinished');
    assert.deepEqual(await migrateWithAdvice(db, listOf(up), ids), ['change']);
    assert.deepEqual(
      [await db.get('runs'), await valuesOf(db, 'price'), await valuesOf(db, 'tags')],
      [1, IDS.map((id) => id * 100 + 1), IDS.map((id) => [id])],
    );
  });
}

// In `0.5.0-failed`, `toCents` has failed at the row 1200.
test('migration upgrade: a step that failed continues after its correction', async () => {
  await using db = await openSample('0.5.0-failed', 'failed');
  await db.migrate(listOf((m) => m.updateRows('items', ({ price }) => ({ price: price * 100 }), { id: '#step1' })));
  assert.deepEqual(
    await valuesOf(db, 'price'),
    IDS.map((id) => id * 100),
  );
});

test('migration upgrade: a step in front of one that failed does not make it run twice', async () => {
  await using db = await openSample('0.5.0-failed', 'failed');
  const before = await valuesOf(db, 'price');
  const inline: KvMigration['up'] = async (m) => {
    await m.updateRows('items', () => ({ tags: '' }), { id: 'tags' });
    await toCents(m, 0, 'cents');
  };
  await assert.rejects(db.migrate(listOf(inline)), /pass \{ id: '#step1' \}/);
  const hidden: KvMigration['up'] = (m) =>
    m.updateRows('items', () => undefined, idOf(undefined)).then(() => toCents(m));
  await assert.rejects(db.migrate(listOf(hidden)), /pass \{ id: '#step1' \}/);
  assert.deepEqual(await valuesOf(db, 'price'), before);
});

test('migration upgrade: an interrupted loop is refused, and can be abandoned', async () => {
  const loop: KvMigration['up'] = async (m) => {
    for (let i = 0; i < 5; i++) await m.transaction((tx) => tx.increment('runs'), idOf(undefined));
  };
  // The fourth transaction has failed.
  await using db = await openSample('0.5.0-loop', 'failed');
  await assert.rejects(db.migrate(listOf(loop)), /m\.abandon\('#step1-3'\)/);
  await db.migrate(listOf((m) => m.abandon('#step1-3')));
  assert.equal(await db.get('runs'), 3);
});

for (const release of OLD.slice(1)) {
  test(`migration upgrade: a loop that ${release} began without ids skips no item`, async (t) => {
    t.mock.method(process, 'emitWarning', () => {});
    const loop = (users: readonly string[], hasIds: boolean) => async (m: KvMigrator) => {
      for (const user of users) {
        await m.transaction((tx) => tx.increment(user), idOf(hasIds ? user : undefined));
        assert.notEqual(user, 'ada', 'an outage');
      }
    };
    // The loop over Ada and Bob has failed after Ada's transaction.
    await using db = await openSample(`${release}-loop`, 'failed');
    const advised = new Set<string | undefined>();
    for (const hasIds of [false, true]) {
      const failure = await db.migrate(listOf(loop(['bob'], hasIds))).catch(String);
      advised.add(/m\.abandon\('(#\w+)'\)/.exec(`${failure}`)?.[1]);
    }
    const [id = assert.fail('no advice'), ...others] = advised;
    await db.migrate(listOf((m) => m.abandon(id).then(() => loop(['bob'], true)(m))));
    assert.deepEqual([others, await db.getMany(['ada', 'bob'])], [[], [1, 1]]);
  });
}

test('migration upgrade: a late migration is checked against what 0.6.0 has applied', async (t) => {
  t.mock.method(process, 'emitWarning', () => {});
  await using db = await openSample('0.6.0-applied', 'applied');
  const merged = (up: KvMigration['up']) => listOf(toCents).toSpliced(1, 0, { name: 'late', up });
  await assert.rejects(db.migrate(merged((m) => toCents(m, 0, 'cents'))), /both may touch table items/);
  assert.deepEqual(await db.migrate(merged((m) => m.transaction((tx) => tx.set('k', 1), { id: 'k' }))), ['late']);
});

test('migration upgrade: a late migration that 0.6.0 has begun continues', async (t) => {
  t.mock.method(process, 'emitWarning', () => {});
  const ids: string[] = [];
  const list = listOf((m) => m.updateRows('items', ({ price }) => ({ price: price + 1e6 }), idOf(undefined)));
  const merged = list.toSpliced(1, 0, { name: 'late', up: (m) => toCents(m, 0, ids[0]) });
  // `list` was applied to the empty table, and `late` has failed at the row 1200.
  await using db = await openSample('0.6.0-late', 'failed', 'late');
  assert.deepEqual(await migrateWithAdvice(db, merged, ids), ['late']);
  assert.deepEqual(
    await valuesOf(db, 'price'),
    IDS.map((id) => id * 100),
  );
});

test('migration upgrade: `app` continues the namespaces of 0.10.0, which reads its new tables', { skip }, async () => {
  const directory = join(ROOT, 'namespaces');
  const names = { namespace: 'shop', tableNamespace: 'shop' };
  const row = { id: 1, price: 1, tags: '', at: new Date(0) };
  const later = { ...ITEMS, name: 'later' };
  const migrations = listOf((m) => m.createTable(later));
  {
    await using old = await openOld(directory, names);
    await old.migrate(migrations.slice(0, 1));
    await (await old.table(ITEMS)).insert(row);
    await old.set('entry', 1);
  }
  {
    await using db = await open(directory, { app: 'shop' });
    assert.deepEqual(await db.migrate(migrations), ['change']);
    assert.deepEqual([await db.get('entry'), await (await db.table(ITEMS)).all()], [1, [row]]);
    await (await db.table(later)).insert(row);
  }
  await using old = await openOld(directory, names);
  assert.deepEqual(await old.migrate(migrations), []);
  assert.deepEqual(await (await old.table(later)).all(), [row]);
});

test('migration upgrade: an app adopts the tables and the unfinished migration of a namespace', { skip }, async () => {
  const directory = join(ROOT, 'adopted');
  let failsAt = 1200;
  const up = async (m: KvMigrator, db: Database): Promise<void> => {
    await m.createTable(ITEMS);
    const items = await db.table(ITEMS);
    const rows = IDS.map((id) => ({ id, price: id, tags: '', at: new Date(0) }));
    await m.transaction((tx) => Promise.all([tx.increment('runs'), items.within(tx).insert(rows)]), { id: 'seed' });
    await toCents(m, failsAt, 'cents');
  };
  const migrate = (db: Database): Promise<string[]> => db.migrate([{ name: 'all', up: (m) => up(m, db) }]);
  {
    await using old = await openOld(directory, { namespace: 'shop' });
    await assert.rejects(migrate(old), /has stopped after/);
  }
  failsAt = 0;
  await using db = await open(directory, { app: 'shop' });
  await assert.rejects(migrate(db), /adoptTables/);
  await assert.rejects(db.adoptTables([]), /add items to the tables/);
  assert.deepEqual([await db.adoptTables(['items']), await migrate(db)], [[], ['all']]);
  assert.deepEqual([await db.get('runs'), await valuesOf(db, 'price')], [1, IDS.map((id) => id * 100)]);
  assert.deepEqual((await (await db.table('items')).check()).problems, []);
});
