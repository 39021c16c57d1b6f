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
  const config = 'keyspace-name = "second"\n';
  await using second = await startTidb({ cluster, stores: 0, directory: join(directory, 'second'), config });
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
  await create(second, 'own');
  const [full, changes] = [`local://${directory}/full`, `local://${directory}/changes`];
  const run = (verb: string, keyspace: string, storage: string, ...more: string[]): Promise<string> =>
    br(verb, 'db', '--db', 'shop', '--keyspace-name', keyspace, '--storage', storage, '--checksum=true', ...more);
  const [before, own] = [await check(first, 'shop'), await check(second, 'own')];
  const ts = await now(first);
  await run('backup', 'first', full, '--backupts', `${ts}`);
  await first.sql('delete from shop.t where id % 3 = 0', 'update shop.t set name = uuid() where id % 3 = 1');
  const after = await check(first, 'shop');
  await run('backup', 'first', changes, '--lastbackupts', `${ts}`);

  await run('restore', 'second', full);
  assert.deepEqual([await check(second, 'shop'), await check(first, 'shop')], [before, after]);
  await run('restore', 'second', changes);
  assert.deepEqual(await check(second, 'shop'), after);
  await first.sql('drop database shop');
  await run('restore', 'first', full);
  assert.deepEqual(
    [await check(first, 'shop'), await check(second, 'shop'), await check(second, 'own')],
    [before, after, own],
  );
  assert.deepEqual(await first.sql("show databases like 'own'"), []);
}
