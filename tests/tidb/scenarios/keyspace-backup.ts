/** BR backs up a database of one keyspace, and restores it there and into another keyspace, whose own data stays. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startTidb, type Tidb } from '../tidb.ts';
import { checksumOf, fill, now } from './common.ts';

export const KEYSPACES = {
  storeConfig: '[storage]\napi-version = 2\nenable-ttl = true\n',
  pdConfig: '[keyspace]\npre-alloc = ["first", "second"]\n',
  config: 'keyspace-name = "first"\n',
};

const COLUMNS = 'id, name, note';

export async function keyspaceBackup(first: Tidb): Promise<void> {
  const { br, cluster, directory } = first;
  // TiDB 8.5 elects one DDL owner for all keyspaces, which serves only its own. The servers therefore run in turn.
  const inKeyspace = async (name: string, work: (tidb: Tidb) => Promise<void>): Promise<void> => {
    const config = `keyspace-name = "${name}"\n`;
    await using tidb = await startTidb({ cluster, stores: 0, directory: join(directory, name), config });
    await work(tidb);
    await tidb.shutDown();
  };
  // Both keyspaces allocate the same table IDs, so a key that is written without its keyspace lands in the other table.
  const create = ({ sql }: Tidb, database: string): Promise<unknown> =>
    sql(
      `create database ${database}`,
      `create table ${database}.t (id int primary key, name varchar(40), note blob, unique (name))`,
      `split table ${database}.t between (0) and (5000) regions 4`,
      fill(`${database}.t`, 5000, 'n, uuid(), random_bytes(1 + n % 600)'),
    );
  const check = async (tidb: Tidb, database: string): Promise<unknown> => {
    await tidb.sql(`admin check table ${database}.t`);
    return await checksumOf(tidb, `${database}.t`, COLUMNS);
  };
  await create(first, 'shop');
  const [full, changes] = [`local://${directory}/full`, `local://${directory}/changes`];
  const run = (verb: string, keyspace: string, storage: string, ...more: string[]): Promise<string> =>
    br(verb, 'db', '--db', 'shop', '--keyspace-name', keyspace, '--storage', storage, '--checksum=true', ...more);
  const before = await check(first, 'shop');
  const ts = await now(first);
  await run('backup', 'first', full, '--backupts', `${ts}`);
  await first.sql('delete from shop.t where id % 3 = 0', 'update shop.t set name = uuid() where id % 3 = 1');
  const after = await check(first, 'shop');
  await run('backup', 'first', changes, '--lastbackupts', `${ts}`);

  await first.shutDown();

  let own: unknown;
  await inKeyspace('second', async (second) => {
    await create(second, 'own');
    own = await check(second, 'own');
    await run('restore', 'second', full);
    assert.deepEqual(await check(second, 'shop'), before);
    await run('restore', 'second', changes);
    assert.deepEqual(await check(second, 'shop'), after);
  });
  await inKeyspace('first', async (again) => {
    assert.deepEqual([await check(again, 'shop'), await again.sql("show databases like 'own'")], [after, []]);
    await again.sql('drop database shop');
    await run('restore', 'first', full);
    assert.deepEqual(await check(again, 'shop'), before);
  });
  await inKeyspace('second', async (second) => {
    assert.deepEqual([await check(second, 'shop'), await check(second, 'own')], [after, own]);
  });
}
