/** Constraints together with the previous release, apps and grants. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { concatBytes, toHex, utf8 } from '@tessera/base';
import { DEFINITION_PREFIX, entriesPrefix, tableBlockOf, tablePrefix } from '@tessera/codec';
import {
  type AnyDefinition,
  type Database,
  defineTable,
  type KvMigration,
  op,
  open,
  ValidationError,
} from '@tessera/kv';
import * as v from 'valibot';
import { eventually } from '../support/eventually.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { hasRelease, RELEASES, unpackRelease } from '../support/release.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-constraints-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));

const USERS = { name: 'users', columns: { id: 'bigint', favorite: 'int?' }, primaryKey: 'id' } as const;
const PLAIN_POSTS = {
  name: 'posts',
  columns: { id: 'int', author: 'bigint', at: 'datetime' },
  primaryKey: 'id',
} as const;
const POSTS = defineTable({
  ...PLAIN_POSTS,
  checks: { recent: { at: op.gt(new Date(0)), author: op.ne(13n) } },
  references: { author: { columns: ['author'], table: 'users', onDelete: 'cascade' } },
});
const post = (id: number, author: bigint) => ({ id, author, at: new Date(1) });

const skip = !hasRelease(RELEASES['0.10.0']) && 'the checkout has no history';

test('constraints: 0.10.0 writes neither end of a reference until it is dropped', { skip }, async () => {
  unpackRelease(RELEASES['0.10.0'], join(ROOT, 'release'));
  const release = await import(pathToFileURL(join(ROOT, 'release/packages/kv/src/index.ts')).href);
  await using cluster = await InProcessCluster.start();
  const url = cluster.pdUrl.replace('http:', 'tessera:');
  await using old: Database = await release.open(url);
  await using db = await open(url);
  const [users, posts] = [
    await old.table(USERS),
    await old.table({ ...PLAIN_POSTS, indexes: { byAuthor: ['author'] } }),
  ];
  await users.insert({ id: 1n });
  await posts.insert(post(1, 1n));
  const adding: KvMigration = {
    name: 'add',
    up: (m) => m.addReference('posts', 'author', { columns: ['author'], table: 'users' }),
  };
  await db.migrate([adding]);
  const calls = [
    () => users.delete(1n),
    () => posts.insert(post(2, 2n)),
    () => old.table(USERS),
    () => old.table('posts'),
  ];
  for (const call of calls) await assert.rejects(call(), /need Tessera 0\.11\.0 or later: upgrade this client/);
  await db.migrate([adding, { name: 'drop', up: (m) => m.dropConstraint('posts', 'author') }]);
  assert.equal(await (await old.table(USERS)).delete(1n), true);
});

test('constraints: linked tables move into an app together, and deleteApp drops a cycle', async () => {
  const directory = join(ROOT, 'apps');
  {
    await using db = await open(directory);
    await (await db.table(USERS)).insert({ id: 1n });
    await (await db.table(POSTS)).insert(post(1, 1n));
  }
  await using db = await open(directory, { app: 'blog' });
  await assert.rejects(db.adoptTables(['posts']), /cannot move to another app without table users/);
  await db.adoptTables(['posts', 'users']);
  const favorite = { columns: ['favorite'], table: 'posts', onDelete: 'cascade' } as const;
  await db.migrate([{ name: 'cycle', up: (m) => m.addReference('users', 'favorite', favorite) }]);
  const [users, posts] = [await db.table(USERS), await db.table(POSTS)];
  await users.patch(1n, { favorite: 1 });
  await users.insert({ id: 2n, favorite: 1 });
  await posts.insert(post(2, 2n));
  await posts.delete(1);
  assert.deepEqual([await users.count(), await posts.count()], [0, 0]);
  await db.deleteApp();
  assert.deepEqual(await db.tables(), []);
});

test('constraints: they work under the grant of an app, and a child needs to read its parent only', async (t) => {
  const tokenFile = join(ROOT, 'cluster.token');
  writeFileSync(tokenFile, 'f'.repeat(64));
  const security = { 'security.users': true, 'security.cluster-token-path': tokenFile };
  await using cluster = await InProcessCluster.start({
    directory: join(ROOT, 'users'),
    pdConfig: security,
    storeConfig: security,
  });
  const openAs = async (name: string, grants: readonly [string, Uint8Array][]): Promise<Database> => {
    const response = await fetch(`${cluster.pdUrl}/pd/api/v1/users`, {
      method: 'POST',
      headers: { authorization: `Bearer ${'f'.repeat(64)}` },
      body: JSON.stringify({ name, grants: grants.map(([role, prefix]) => ({ role, prefix: toHex(prefix) })) }),
    });
    const { token } = (await response.json()) as { token: string };
    const db = await open(cluster.pdUrl.replace('http:', 'tessera:'), { app: 'blog', token });
    t.after(() => db.close());
    await eventually(async () => void (await db.tables()));
    return db;
  };
  const definitions = concatBytes(DEFINITION_PREFIX, utf8('blog/'));
  const owner = await openAs('owner', [
    ['write', definitions],
    ['write', entriesPrefix('blog')],
    ['write', tablePrefix(tableBlockOf('blog')).subarray(0, 7)],
  ]);
  const [users, posts] = [await owner.table(USERS), await owner.table(POSTS)];
  await users.insert({ id: 1n });
  const [parent, child] = [tablePrefix((await users.describe()).id), tablePrefix((await posts.describe()).id)];
  const writer = await openAs('writer', [
    ['read', definitions],
    ['write', entriesPrefix('blog')],
    ['read', parent],
    ['write', child],
  ]);
  const own = await writer.table(POSTS);
  await own.insert(post(1, 1n));
  await assert.rejects(own.insert(post(2, 2n)), { constraint: 'author' });
  await users.delete(1n);
  assert.equal(await own.count(), 0);
  await Promise.all([owner.close(), writer.close()]);
});

test('schema: a table takes one of Valibot', async () => {
  await using db = await open(':memory:');
  const schema = v.object({ mail: v.pipe(v.string(), v.email(), v.toLowerCase()) });
  const table = await db.table({ name: 'mails', columns: { id: 'int', mail: 'text' }, primaryKey: 'id', schema });
  await table.insert({ id: 1, mail: 'Ada@Example.com' });
  await assert.rejects(table.patch(1, { mail: 'ada' }), ValidationError);
  assert.deepEqual(await table.all(), [{ id: 1, mail: 'ada@example.com' }]);
});

test('constraints: the types know the columns of a definition', () => {
  POSTS satisfies AnyDefinition;
  // @ts-expect-error: no such column
  defineTable({ ...USERS, checks: { a: { favourite: op.gt(0) } } });
  // @ts-expect-error: no such column
  defineTable({ ...USERS, checks: { a: { favorite: op.gt(op.column('other')) } } });
  // @ts-expect-error: the column is a bigint
  defineTable({ ...USERS, checks: { a: { id: op.gt(0) } } });
  // @ts-expect-error: no such column
  defineTable({ ...USERS, references: { a: { columns: ['other'], table: 'users' } } });
  // @ts-expect-error: no such column
  defineTable({ ...USERS, exclusions: { a: { equal: [], range: ['id', 'other'] } } });
});
