/**
 * Checks that the grant for a namespace allows an application all that it needs, and nothing of another namespace.
 *
 * Each application migrates and uses its tables, entries, locks and queues under its own grant. Then the users of the
 * other namespaces try each call of the API on its data, and send random requests for every key that it has stored.
 * Finally they store references to its data in their own namespaces, on which an administrator then works.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Grant } from '@tessera/access';
import { latin1, startsWith } from '@tessera/base';
import { definitionsPrefix, tableBlockPrefix } from '@tessera/codec';
import type { Env } from '@tessera/env';
import { type Database, defineTable, type KvMigration, op, open } from '@tessera/kv';
import { namespacePrefix } from '@tessera/kv-format';
import { CLUSTER_TOKEN, tokenOf } from '../clusters/features.ts';
import { pdEndpoints } from '../clusters/product-nodes.ts';
import { followForgeries } from './forged-references.ts';
import { Intruder } from './intruder.ts';
import { SECRET_MARKER } from './scripted-txn.ts';
import { SecuredCluster } from './secured-cluster.ts';

/** The names are prefixes of each other, and the last application has the secrets. */
const APPS = ['sho', 'shop2', 'shop'] as const;
const VICTIM = 'shop';
const NOTES = defineTable({
  name: 'notes',
  columns: { owner: 'text', id: 'int', text: 'text' },
  primaryKey: ['owner', 'id'],
});

const prefixesOf = (app: string): Uint8Array[] => [namespacePrefix(app), definitionsPrefix(app), tableBlockPrefix(app)];
const grantsOf = (role: Grant['role'], app: string): Grant[] => prefixesOf(app).map((prefix) => ({ role, prefix }));

function migrationsOf(text: string): KvMigration[] {
  const up: KvMigration['up'] = async (m) => {
    await m.createTable({ ...NOTES, name: 'drafts' });
    await m.renameTable('drafts', 'notes');
    await m.createTable({ ...NOTES, name: 'scratch' });
    await m.dropTable('scratch');
    await m.transaction((tx) => tx.set(['seeds', 1], text), { id: 'seed' });
    await m.updateEntries(['seeds'], ({ value }) => ({ value: `${value}!` }), { id: 'shout' });
    await m.addColumn('notes', 'size', 'int?', { backfill: (row) => row.text.length });
    await m.addIndex('notes', 'bySize', ['size']);
  };
  return [{ name: '001', up }];
}

/** Uses every kind of data, and returns what it has read. */
async function useApp(db: Database, text: string): Promise<unknown[]> {
  await db.migrate(migrationsOf(text));
  const notes = await db.table(NOTES);
  await notes.upsert([1, 2, 3].map((id) => ({ owner: id === 3 ? 'gone' : 'ada', id, text })));
  await db.set(['sessions', 1], text, { ttlMs: 3_600_000 });
  await db.queue('mail').enqueue(text);
  await (await db.lock('report')).release();
  const { rows } = await notes.filter({ id: op.gt(0) }).page({ limit: 1 });
  const deleted = [await notes.deletePrefix(['gone']), await db.deletePrefix(['sessions'])];
  return [await db.get(['seeds', 1]), rows[0]?.text, deleted, (await db.tables()).map(({ name }) => name)];
}

/** Returns the violations. The order of events is not reproducible, because tokens are verified on another thread. */
export async function checkNamespaceIsolation(seed: number, intrusions: number): Promise<string[]> {
  // Loading the code of tables takes real time, which would let virtual time run ahead.
  await using warm = await open(':memory:');
  await useApp(warm, '');
  const cluster = new SecuredCluster(seed);
  try {
    const users = Object.fromEntries(APPS.map((app) => [app, grantsOf('write', app)]));
    await cluster.run(() => cluster.start({ ...users, viewer: grantsOf('read', VICTIM) }, ['t', 'u']));
    const violations: string[] = [];
    const openAs = (user: string, app: string): Promise<Database> => openWith(tokenOf(user), app);
    const openWith = (token: string, app: string): Promise<Database> =>
      open(`tessera://${pdEndpoints()}`, {
        env: cluster.env as Env,
        token,
        app,
        timeoutMs: 60_000,
        onError() {},
      });
    for (const app of APPS) {
      const text = app === VICTIM ? SECRET_MARKER : app;
      const read = await cluster.run(async () => {
        await using db = await openAs(app, app);
        return await useApp(db, text);
      });
      const expected = [`${text}!`, text, [1, 1], ['notes', 'tessera_migrations']];
      if (!isDeepStrictEqual(read, expected)) violations.push(`${app} has read ${JSON.stringify(read)}`);
    }
    const before = await cluster.run(() => pairsOf(cluster, VICTIM));
    for (const user of ['sho', 'shop2', 'viewer']) {
      await cluster.run(async () => {
        await using db = await openAs(user, VICTIM);
        violations.push(...(await tryCalls(db, user)));
      });
    }
    await cluster.run(async () => {
      const targets = [{ startTs: await cluster.client.pd.getTimestamp(), keys: [...before.keys()] }];
      const intruders = ['sho', 'shop2'].map((user) => new Intruder(cluster, user, targets));
      for (let i = 0; i < intrusions; i++) {
        await intruders[i % 2]?.step().catch((error: Error) => violations.push(error.message));
      }
    });
    for (const app of ['sho', 'shop2']) {
      const openAsAdmin = (): Promise<Database> => openWith(CLUSTER_TOKEN, app);
      violations.push(...(await followForgeries(cluster, app, VICTIM, openAsAdmin)));
    }
    if (!isDeepStrictEqual(await cluster.run(() => pairsOf(cluster, VICTIM)), before))
      violations.push(`the data of ${VICTIM} has changed`);
    return violations;
  } finally {
    cluster.stop();
  }
}

/** Each call must be denied with the option that would allow it, except the reads of the viewer. */
async function tryCalls(db: Database, user: string): Promise<string[]> {
  const calls: Readonly<Record<string, () => Promise<unknown>>> = {
    'read entry': () => db.get(['seeds', 1]),
    'read queues': () => db.queues(),
    'read tables': () => db.tables(),
    'read migrations': () => db.migrations(),
    'read rows': async () => (await db.table(NOTES)).count(),
    'write entry': () => db.set('forged', 1),
    'write rows': async () => (await db.table(NOTES)).deletePrefix(['ada']),
    'create table': () => db.table({ ...NOTES, name: 'forged' }),
    'delete app': () => db.deleteApp(),
  };
  const violations: string[] = [];
  for (const [name, call] of Object.entries(calls)) {
    const outcome = await call().then(() => 'allowed', String);
    const isAllowed = user === 'viewer' && name.startsWith('read');
    const expected = isAllowed ? /^allowed$/ : user === 'viewer' ? /--write-namespace/ : /-namespace shop$/;
    if (!expected.test(outcome)) violations.push(`${user}, ${name}: ${outcome}`);
  }
  return violations;
}

/** Returns what an application has stored. It fails if the grants of two applications cover one key. */
async function pairsOf(cluster: SecuredCluster, app: string): Promise<Map<string, string>> {
  const pairs = new Map<string, string>();
  for await (const { key, value } of (await cluster.client.snapshot()).scan()) {
    const owners = APPS.filter((one) => prefixesOf(one).some((prefix) => startsWith(key, prefix)));
    if (owners.length > 1) throw new Error(`the key ${latin1(key)} belongs to ${owners.join(' and ')}`);
    if (owners[0] === app) pairs.set(latin1(key), latin1(value));
  }
  return pairs;
}
