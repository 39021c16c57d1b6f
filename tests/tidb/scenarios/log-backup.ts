/** `br log` from its start to its stop, and a point-in-time restore across schema changes and a pause. */
import assert from 'node:assert/strict';
import { until } from '../../support/cluster.ts';
import type { Tidb } from '../tidb.ts';
import { holdsOf, now, WAIT_MS } from './common.ts';

export async function logBackup(tidb: Tidb): Promise<void> {
  const { sql, br, cluster, directory } = tidb;
  const [log, full] = [`local://${directory}/log`, `local://${directory}/full`];
  const task = (verb: string): Promise<string> => br('log', verb, '--task-name', 'daily');
  const status = async (): Promise<{ checkpoint: string; status: string } | undefined> => {
    const output = await br('log', 'status', '--json');
    return JSON.parse(/^\[.*\]$/m.exec(output)?.[0].replace(/("checkpoint":)(\d+)/, '$1"$2"') ?? '[]')[0];
  };
  const logged = (ts: bigint): Promise<void> =>
    until(
      'the log has passed the timestamp',
      WAIT_MS,
      async () => BigInt((await status())?.checkpoint ?? 0) > ts,
      1000,
    );
  const holds = async (): Promise<string[]> => (await holdsOf(cluster)).map(({ service_id }) => service_id);

  await sql('create database shop', 'create table shop.early (a int primary key)', 'insert into shop.early values (1)');
  await br('log', 'start', '--task-name', 'daily', '--storage', log);
  await assert.rejects(br('log', 'start', '--task-name', 'second', '--storage', `${log}2`), /ErrStreamLogTaskExist/);
  await sql('insert into shop.early values (2)');
  const beforeFullTs = await now(tidb);
  await logged(beforeFullTs);
  await br('backup', 'full', '--filter', 'shop.*', '--storage', full);

  await task('pause');
  assert.match(await br('log', 'status'), /PAUSE/);
  await sql('create table shop.late (a int primary key, b text)', "insert into shop.late values (1, repeat('x', 999))");
  assert.notDeepEqual(await holds(), [], 'a paused log holds GC back');
  await task('resume');
  assert.match(await br('log', 'status'), /NORMAL/);
  await sql('insert into shop.early values (3)', 'alter table shop.late add index (b(10))');
  const ts = await now(tidb);
  await sql('delete from shop.early');
  await logged(await now(tidb));

  assert.match(await br('log', 'metadata', '--storage', log), /log-max-ts=[1-9]/);
  await br('log', 'truncate', '--storage', log, '--until', `${beforeFullTs}`, '--yes');
  await task('stop');
  assert.equal(await status(), undefined);
  await until('nothing holds GC back', WAIT_MS, async () => (await holds()).every((id) => /^br-/.test(id)));

  await sql('drop database shop');
  const sources = ['--full-backup-storage', full, '--storage', log];
  await br('restore', 'point', '--filter', 'shop.*', ...sources, '--restored-ts', `${ts}`);
  assert.deepEqual(await sql('select a from shop.early order by a'), [[1], [2], [3]]);
  assert.deepEqual(await sql('admin check table shop.late', 'select length(b) from shop.late'), [[999]]);
}
