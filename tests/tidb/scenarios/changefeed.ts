/**
 * TiCDC replicates into a second TiDB while each kind of server is killed. Both databases must be equal afterwards.
 * Every transfer also inserts a row that is never changed again, so that a later update cannot hide a lost event.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Member, pause } from '../../support/cluster.ts';
import { startTicdc } from '../ticdc.ts';
import { startTidb, type Tidb } from '../tidb.ts';
import { checksumOf, fill, now, WAIT_MS } from './common.ts';

/** The locks of the bulk insert exceed this quota. */
export const SMALL_QUOTA = '[cdc]\nsink-memory-quota = "16MiB"\n';
const BULK_ROWS = 4000;
const TABLES = { bank: 'id, balance, note', ledger: 'id, amount', bulk: 'id, n' };

export async function changefeed(source: Tidb): Promise<void> {
  const { sql, cluster, directory } = source;
  await using target = await startTidb({ directory: join(directory, 'downstream'), stores: 1 });
  await using ticdc = await startTicdc(source);
  await ticdc.createChangefeed('copy', target);
  await sql(
    'create table bank (id int primary key, balance int, index (balance))',
    'create table ledger (id bigint primary key, amount int)',
    'create table bulk (id varbinary(3000) primary key clustered, n int)',
    fill('bank', 100, 'n, 100'),
  );
  await cluster.replicated(3, WAIT_MS);

  let [isRunning, nextId, transfers] = [true, 0, 0];
  const teller = async (mode: string): Promise<void> => {
    for (; isRunning; await pause(50)) {
      const id = nextId++;
      // A kill may fail a transfer, or leave its outcome unknown. The downstream must agree either way.
      await sql(
        `begin ${mode}`,
        `update bank set balance = balance - ${id % 9} where id = ${1 + (id % 50)}`,
        `update bank set balance = balance + ${id % 9} where id = ${51 + ((id * 7) % 50)}`,
        `insert into ledger values (${id}, ${id % 9})`,
        `delete from ledger where id = ${id - 10} and amount = 0`,
        'commit',
      ).then(
        () => transfers++,
        () => {},
      );
    }
  };
  /** Waits for further transfers, so that each fault meets traffic. */
  const progress = async (): Promise<void> => {
    const endMs = performance.now() + WAIT_MS;
    for (const goal = transfers + 20; transfers < goal; await pause(200))
      assert.ok(performance.now() < endMs, 'the transfers have stalled');
  };
  const crash = async (member: Member): Promise<void> => {
    await member.stop('SIGKILL');
    await progress();
    await member.start();
    await cluster.replicated(3, WAIT_MS);
  };
  const disturb = async (): Promise<void> => {
    await ticdc.awaitCheckpoint('copy', await now(source));
    await sql('set tidb_dml_type = bulk', fill('bulk', BULK_ROWS, "rpad(concat(n, '-'), 3000, 'k'), n"));
    await sql("alter table bank add column note varchar(10) default 'new'", 'split table bank by (25), (75)');
    for (const store of cluster.stores) await crash(store);
    const { name } = (await cluster.ask('leader')) as { readonly name: string };
    await crash(cluster.pds.find((pd) => pd.name === name) ?? assert.fail(name));
    await ticdc.crash();
    await progress();
  };
  const stop = (): void => {
    isRunning = false;
  };
  await Promise.all([teller('optimistic'), teller('pessimistic'), disturb().finally(stop)]);

  const ts = await now(source);
  await ticdc.awaitCheckpoint('copy', ts);
  for (const [table, columns] of Object.entries(TABLES))
    assert.deepEqual(await checksumOf(target, table, columns), await checksumOf(source, table, columns), table);
  const totals = 'select (select sum(balance) from bank), (select count(*) from bulk)';
  assert.deepEqual(await target.sql('admin check table bank', totals), [['10000', BULK_ROWS]]);
}
