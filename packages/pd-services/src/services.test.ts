import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { ClusterEvent, Overview } from '@tessera/dashboard/api';
import { Fixture } from '@tessera/pd/testing/fixture';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { createPd } from './index.ts';

test('services: missing backups and disabled garbage collection are problems', async () => {
  const f = await Fixture.assembledBy(createPd);
  const problems = async (): Promise<string[]> =>
    ((await f.http('/dashboard/api/overview')).json as Overview).problems
      .map(({ level, what, todo }) => `${level}: ${what} ${todo}`)
      .filter((text) => /backup|garbage/i.test(text));
  const [backup, gc, ...rest] = await problems();
  assert.match(backup ?? '', /^warn: No backup of the cluster has been recorded.*backup schedule set/);
  assert.match(gc ?? '', /^warn: Garbage collection is off.*config set gc.enable true$/);
  assert.deepEqual(rest, []);
  await f.http('/pd/api/v1/config', 'POST', { 'gc.enable': true });
  const backedUp = (daysAgo: number): Promise<unknown> =>
    f.call(MetaStorage.Put, {
      key: utf8(PD_KEYS.lastBackup),
      value: utf8(String(f.env.clock.wallMs() - daysAgo * 86_400_000)),
    });
  await backedUp(3);
  assert.match((await problems()).join(), /The last backup is 3 days old/);
  await backedUp(1);
  assert.deepEqual(await problems(), []);
  const { nowMs, lastBackupMs = 0 } = (await f.http('/dashboard/api/overview')).json as Overview;
  assert.equal(Math.round((nowMs - lastBackupMs) / 3_600_000), 24);
  await f.close();
});

test('services: PD leaves GC to a TiDB that is down or in a keyspace, unless that keyspace has its own GC', async () => {
  const f = await Fixture.assembledBy(createPd);
  await f.http('/pd/api/v1/config', 'POST', { 'gc.enable': true });
  await f.http('/pd/api/v2/keyspaces', 'POST', { name: 'shared' });
  await f.http('/pd/api/v2/keyspaces', 'POST', { name: 'own', config: { gc_management_type: 'keyspace_level' } });
  for (const [key, isLeft] of [
    ['/tidb/ddl/global_schema_version', true],
    ['/keyspaces/tidb/1/tidb/server/info/a', true],
    ['/keyspaces/tidb/2/tidb/server/info/a', false],
  ] as const) {
    await f.call(MetaStorage.Put, { key: utf8(key), value: utf8('1') });
    const { problems } = (await f.http('/dashboard/api/overview')).json as Overview;
    assert.equal(
      problems.some(({ what }) => what.includes('leaves garbage collection to TiDB')),
      isLeft,
      key,
    );
    await f.call(MetaStorage.Delete, { key: utf8(key) });
  }
  await f.close();
});

test('services: a copy into the database and a cutover from it appear in the events and the metrics', async () => {
  const f = await Fixture.assembledBy(createPd);
  const save = async (key: string, record: object): Promise<void> => {
    await f.call(MetaStorage.Put, { key: utf8(key), value: utf8(JSON.stringify(record)) });
    await f.pass(5000);
  };
  const failing = async (): Promise<string | undefined> => {
    const { body } = await f.env.network.request(`${f.pd.clientUrl}/metrics`, {});
    return /^tessera_pd_copy_failing(.*)$/m.exec(fromUtf8(body))?.[1];
  };
  await save(PD_KEYS.incomingCopy, { source: 'old', phase: 'following', savedTs: '0', lagMs: 0 });
  assert.equal(await failing(), '{source="old"} 1');
  await save(PD_KEYS.incomingCopy, { source: 'old', phase: 'done', outcome: 'cutover' });
  assert.equal(await failing(), undefined);
  await save(PD_KEYS.outgoingCopy, { target: 'new' });
  await f.call(MetaStorage.Delete, { key: utf8(PD_KEYS.outgoingCopy) });
  await f.pass(5000);
  const events = (await f.http('/dashboard/api/events')).json as ClusterEvent[];
  assert.deepEqual(
    events
      .map(({ kind, what }) => `${kind}: ${what}`)
      .reverse()
      .filter((text) => text.includes('database')),
    [
      'copy: The database became a read-only copy of old.',
      'copy: The copy of old ended with a cutover, and the database accepts writes.',
      'copy: The database became read-only for a cutover to new.',
      'copy: The database was reopened for writes.',
    ],
  );
  await f.close();
});
