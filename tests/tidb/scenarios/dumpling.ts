/** Dumpling exports one snapshot by regions while transfers run, and holds garbage collection back for a limited time. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Tidb } from '../tidb.ts';
import { checksumOf, fill, holdsOf } from './common.ts';

const [ROWS, REGIONS] = [20_000, 8];
/** Dumpling never removes its safe point. It lets it expire after this time. */
const HOLD_SECONDS = 300;

export async function dumpling(tidb: Tidb): Promise<void> {
  const { sql, connect, cluster, directory } = tidb;
  await sql(
    'create database shop',
    'create table shop.bank (id int primary key, balance int, note varchar(400), index (balance))',
    `split table shop.bank between (0) and (${ROWS}) regions ${REGIONS}`,
    fill('shop.bank', ROWS, 'n, 100, repeat(md5(n), n % 12)'),
  );
  let [isRunning, transfers] = [true, 0];
  const teller = async (): Promise<void> => {
    const session = await connect();
    for (; isRunning; transfers++) {
      const from = 1 + ((transfers * 997) % (ROWS / 2));
      const both = [from, from, ROWS + 1 - from];
      await session.query('update shop.bank set balance = balance + if(id = ?, -1, 1) where id in (?, ?)', both);
    }
    await session.end();
  };
  const output = join(directory, 'dump');
  const dump = tidb.dumpling('--database', 'shop', '--rows', '1000', '--threads', '2', '--output', output);
  await Promise.all([teller(), dump.finally(() => (isRunning = false))]);

  const read = (name: string): string => readFileSync(join(output, name), 'utf8');
  const ts = /Pos: (\d+)/.exec(read('metadata'))?.[1];
  const [hold, ...others] = await holdsOf(cluster);
  assert.match(hold?.service_id ?? '', /^dumpling/);
  assert.deepEqual([hold?.safe_point, others], [Number(ts), []]);
  assert.ok((hold?.expired_at ?? Infinity) <= Date.now() / 1000 + HOLD_SECONDS + 1, 'the safe point expires');

  const files = readdirSync(output).filter((name) => /^shop\.bank\.\d+\.sql$/.test(name));
  assert.ok(files.length >= REGIONS, `one file for each region: ${files}`);
  await sql('create database loaded');
  const session = await connect({ database: 'loaded', multipleStatements: true });
  for (const name of ['shop.bank-schema.sql', ...files]) await session.query(read(name));
  await session.end();
  const columns = 'id, balance, note';
  const loaded = await checksumOf(tidb, 'loaded.bank', columns);
  assert.deepEqual(loaded, await checksumOf(tidb, 'shop.bank', columns, ts));
  assert.notDeepEqual(loaded, await checksumOf(tidb, 'shop.bank', columns), 'transfers followed the snapshot');
  const totals = await sql('admin check table loaded.bank', 'select sum(balance) from loaded.bank');
  assert.deepEqual(totals, [[`${100 * ROWS}`]]);
}
