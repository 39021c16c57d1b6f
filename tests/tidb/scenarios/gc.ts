/**
 * Long transactions, DDL, BR and TiCDC work while the safe point follows them as closely as their holds allow. TiDB accepts
 * no life time below ten minutes, so Tessera's client advances the safe point. TiCDC takes part if `CDC_BIN` is set.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { utf8 } from '@tessera/base';
import { connect as connectClient } from '@tessera/client';
import { pause } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startTicdc } from '../ticdc.ts';
import { startTidb, type Tidb } from '../tidb.ts';
import { checksumOf, fill, holdsOf, now } from './common.ts';

/** TiDB reports its oldest transaction every 30 s. */
const KEEP_MS = 60_000;
/** Within this time, a store has polled a safe point and begun to use it. */
const LEARNED_MS = 35_000;

export async function gc(tidb: Tidb): Promise<void> {
  const { sql, connect, br, cluster, directory } = tidb;
  await using parts = new AsyncDisposableStack();
  const ticdc = process.env['CDC_BIN'] ? parts.use(await startTicdc(tidb)) : undefined;
  const target = ticdc && parts.use(await startTidb({ directory: join(directory, 'downstream'), stores: 1 }));
  if (target !== undefined) await ticdc?.createChangefeed('copy', target);
  await sql('create database shop', 'create table shop.t (id int primary key, n int)', fill('shop.t', 1000, 'n, n'));
  const client = parts.use(await connectClient({ pdEndpoints: cluster.pdEndpoints }));
  const beforeTs = await now(tidb);
  const begin = async (...statements: string[]) => {
    const session = parts.adopt(await connect(), (one) => one.end());
    for (const statement of statements) await session.query(statement);
    return session;
  };
  const optimistic = await begin('begin optimistic', 'update shop.t set n = 0 where id = 1');
  const loser = await begin('begin optimistic', 'update shop.t set n = 0 where id = 1000');
  const pessimistic = await begin('begin pessimistic');
  await sql('delete from shop.t where id > 500');
  const collectBeyond = async (ts: bigint): Promise<void> => {
    await pause(KEEP_MS);
    // TiCDC leaves these holds of a changefeed's start to expire, which takes up to an hour.
    for (const { service_id: id } of await holdsOf(cluster))
      if (/-(creating|initializing)-/.test(id)) await client.pd.updateServiceGcSafePoint(utf8(id), 0n, 0n);
    await eventually(async () => (await client.gc({ keepMs: KEEP_MS })).safePoint > ts);
    await pause(LEARNED_MS);
  };
  await collectBeyond(beforeTs);
  await optimistic.query('commit');
  await assert.rejects(loser.query('commit'), /Write conflict/);
  await pessimistic.query('update shop.t set n = 0 where id = 2');
  await pessimistic.query('commit');

  const collected = collectBeyond(await now(tidb));
  const at = (name: string): string[] => ['db', '--db', 'shop', '--storage', `local://${join(directory, name)}`];
  await ticdc?.crash();
  await sql('alter table shop.t add index (n)', 'alter table shop.t modify n varchar(10)');
  await collected;
  const fullTs = `${await now(tidb)}`;
  await br('backup', ...at('full'), '--backupts', fullTs);
  await sql('split table shop.t by (250)', 'delete from shop.t where id > 400');
  await br('backup', ...at('incremental'), '--lastbackupts', fullTs);
  const expected = await checksumOf(tidb, 'shop.t', 'id, n');
  if (target !== undefined) {
    await ticdc?.awaitCheckpoint('copy', await now(tidb));
    assert.deepEqual(await checksumOf(target, 'shop.t', 'id, n'), expected);
  }
  await sql('drop database shop');
  // BR would otherwise reject a cluster with a changefeed.
  for (const name of ['full', 'incremental']) await br('restore', ...at(name), '--check-requirements=false');
  assert.deepEqual(await checksumOf(tidb, 'shop.t', 'id, n'), expected);
  assert.deepEqual(await sql('admin check table shop.t', "select count(*) from shop.t where n = '0'"), [[2]]);
}
