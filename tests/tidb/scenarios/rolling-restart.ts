/** Transfers run while every store restarts. None may fail, and the table and its index must agree afterwards. */
import assert from 'node:assert/strict';
import { pause } from '../../support/cluster.ts';
import type { Tidb } from '../tidb.ts';
import { WAIT_MS } from './common.ts';

export async function rollingRestart({ sql, connect, cluster }: Tidb): Promise<void> {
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
