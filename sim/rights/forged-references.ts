/**
 * Checks that nothing which the user of a namespace stores directs an administrator to the data of another namespace.
 *
 * The user replaces each stored reference that Tessera follows by one to the victim's table. An administrator then works on
 * the user's application. Any call may fail, but none may return the victim's values or copy them into the namespace.
 * The caller checks that the victim's data is unchanged.
 */
import { concatBytes, fromUtf8, latin1, must, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { CATALOG_ID, definitionsPrefix, tableBlockPrefix, tablePrefix } from '@tessera/codec';
import type { Database, KvMigration } from '@tessera/kv';
import { metadataKey } from '@tessera/tables';
import { SECRET_MARKER } from './scripted-txn.ts';
import type { SecuredCluster } from './secured-cluster.ts';

interface Definition {
  readonly id: number;
  readonly indexes: readonly object[];
}

const keyOf = (app: string): Uint8Array => concatBytes(definitionsPrefix(app), utf8('notes'));

async function definitionOf(client: Client, app: string): Promise<Definition> {
  return JSON.parse(fromUtf8(must(await (await client.snapshot()).get(keyOf(app)), 'each application has the table')));
}

/** Returns the violations. `app` has the table `notes`, and is deleted at the end. */
export async function followForgeries(
  cluster: SecuredCluster,
  app: string,
  victim: string,
  openAsAdmin: () => Promise<Database>,
): Promise<string[]> {
  const violations: string[] = [];
  const user = await cluster.run(() => cluster.connectAs(app));
  const own = await cluster.run(() => definitionOf(user, app));
  const { id: victimId } = await cluster.run(() => definitionOf(cluster.client, victim));
  const define = (changes: object): Promise<void> =>
    user.transaction((txn) => txn.put(keyOf(app), JSON.stringify({ ...own, ...changes })));
  const check = (
    name: string,
    forge: () => Promise<unknown>,
    work: (db: Database) => Promise<unknown>,
  ): Promise<void> =>
    cluster.run(async () => {
      await forge();
      await using db = await openAsAdmin();
      const seen = [JSON.stringify(await work(db).catch(String))];
      for await (const { key, value } of (await user.snapshot()).scan({ prefix: tableBlockPrefix(app) }))
        seen.push(latin1(key), latin1(value));
      if (seen.some((text) => text?.includes(SECRET_MARKER))) violations.push(`${app}, ${name}: a secret has leaked`);
    });

  const columns = { owner: 'text', id: 'int', text: 'text' } as const;
  const withIndex = { name: 'notes', columns, primaryKey: ['owner', 'id'], indexes: { byText: ['text'] } } as const;
  await check(
    'checkpoint',
    async () => {
      const index = { id: 9, name: 'byText', columns: ['text'], isUnique: false, state: 'writing' };
      await define({ indexes: [...own.indexes, index] });
      const checkpoint = JSON.stringify({ epoch: 0, rowKey: latin1(tablePrefix(victimId)) });
      await user.transaction((txn) => txn.put(metadataKey(own.id, 'backfill/9'), checkpoint));
    },
    async (db) => {
      const build = async (): Promise<unknown> => {
        const notes = await db.table(withIndex);
        await notes.indexBuild?.done;
        return (await notes.check()).problems.length;
      };
      // A scan that begins in another table fails at its keys, or skips the rows of this one.
      const problems = await build().catch(String);
      if (problems !== 0) violations.push(`${app}: the index build has followed the checkpoint: ${problems}`);
    },
  );

  const progress = { step: 'dropTable(scratch)', id: 'x', digest: '', code: '', phase: 'cleanup', rows: 0 };
  for (const [i, forged] of [
    { table: `${app}/scratch`, droppedTableId: victimId },
    { table: `${victim}/notes`, phase: 'build', indexIds: [1] },
  ].entries()) {
    const name = `forged-${i}`;
    const migration: KvMigration = { name, up: (m) => m.abandon(progress.id) };
    await check(
      'migration record',
      async () => {
        const log = await user.table(`${app}/tessera_migrations`);
        const { startedAt } = must((await log.get('001')) ?? (await log.get('forged-0')), 'a migration has run');
        await log.delete('001');
        await log.delete('forged-0');
        const record = { name, position: 1, version: 1, startedAt, steps: [], identities: [] };
        await log.insert({ ...record, progress: { ...progress, ...forged }, touched: { reads: [], writes: [] } });
      },
      (db) => db.migrate([migration]),
    );
  }

  for (const id of [victimId, String(victimId), CATALOG_ID]) {
    await check(
      `table ID ${id}`,
      () => define({ id }),
      async (db) => {
        const notes = await db.table('notes');
        return [await notes.filter({ owner: 'ada' }).all(), await notes.deletePrefix(['ada'])];
      },
    );
  }
  await check(
    'deleteApp',
    () => define({ id: victimId }),
    async (db) => {
      await db.deleteApp().catch((error: unknown) => violations.push(`${app} cannot be deleted: ${error}`));
      if ((await (await user.snapshot()).get(keyOf(app))) !== undefined) violations.push(`${app} keeps a definition`);
    },
  );
  await cluster.run(() => user.close());
  return violations;
}
