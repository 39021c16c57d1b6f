/** Tessera's own scenarios for TiDB and BR. Each gets a new cluster. */
import assert from 'node:assert/strict';
import { pause, until } from '../support/cluster.ts';
import type { Tidb } from './tidb.ts';

const WAIT_MS = 180_000;

async function now({ sql }: Tidb): Promise<bigint> {
  return BigInt(`${(await sql('begin', 'select @@tidb_current_ts'))[0]?.[0]}`);
}

/** `br log` from its start to its stop, and a point-in-time restore across schema changes and a pause. */
async function logBackup(tidb: Tidb): Promise<void> {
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
  const holds = async (): Promise<string[]> => {
    const all = (await cluster.ask('gc/safepoint')) as { service_gc_safe_points: { service_id: string }[] };
    return all.service_gc_safe_points.map(({ service_id }) => service_id).filter((id) => id !== 'gc_worker');
  };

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

/** Transfers run while every store restarts. None may fail, and the table and its index must agree afterwards. */
async function rollingRestart({ sql, connect, cluster }: Tidb): Promise<void> {
  const accounts = Array.from({ length: 100 }, (_, id) => `(${id}, 100)`);
  await sql(
    'create table bank (id int primary key, balance int, index (balance))',
    `insert into bank values ${accounts}`,
  );
  await cluster.replicated(3, WAIT_MS);
  let [isRunning, transfers] = [true, 0];
  const teller = async (first: number): Promise<void> => {
    const session = await connect();
    for (let from = first; isRunning; from = (from + 7) % 50, transfers++) {
      await session.query('begin');
      await session.query('update bank set balance = balance - 1 where id = ?', [from]);
      await session.query('update bank set balance = balance + 1 where id = ?', [99 - from]);
      await session.query('commit');
      await pause(20);
    }
    await session.end();
  };
  const restart = async (): Promise<void> => {
    for (const store of cluster.stores) {
      await store.stop('SIGTERM');
      await store.start();
      await cluster.replicated(3, WAIT_MS);
    }
  };
  const stop = (): void => {
    isRunning = false;
  };
  await Promise.all([teller(0), teller(1), restart().finally(stop)]);
  const totals = 'select sum(balance), sum(if(id >= 50, balance - 100, 0)) from bank';
  assert.deepEqual(await sql('admin check table bank', totals), [['10000', `${transfers}`]]);
}

export const SCENARIOS = {
  'log-backup': { stores: 1, run: logBackup },
  'rolling-restart': { stores: 3, run: rollingRestart },
} as const;
