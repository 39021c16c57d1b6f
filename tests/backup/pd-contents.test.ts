/** Backups, logs and copies carry what PD holds for applications, or name what they omit. They run on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, flushLog, restoreChain, startLog, stopLog } from '@tessera/backup';
import { copy } from '@tessera/backup/copy';
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { Lease } from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { PD } from '@tessera/proto/pdpb';
import { simulate } from './backup-model-cluster.ts';

const CONFIG = '/resource-manager/api/v1/config';
const LABELS = '/pd/api/v1/config/region-label';

async function send(client: Client, method: string, path: string, body?: unknown): Promise<string> {
  const { status, text } = await requestPd(client, method, path, body);
  assert.equal(status, 200, text);
  return text;
}

function addGroup(client: Client, name: string, rate: number, more = {}): Promise<string> {
  const group = { name, mode: 1, r_u_settings: { r_u: { settings: { fill_rate: rate } } }, ...more };
  return send(client, 'POST', `${CONFIG}/group`, group);
}

function addLabel(client: Client, id: string, more = {}): Promise<string> {
  const labels = [{ key: 'merge_option', value: 'deny', ...more }];
  return send(client, 'POST', `${LABELS}/rule`, {
    id,
    labels,
    rule_type: 'key-range',
    data: [{ start_key: '', end_key: '' }],
  });
}

/** Lists what the APIs of PD serve. */
async function served(client: Client, query = ''): Promise<string[]> {
  const groups = JSON.parse(await send(client, 'GET', `${CONFIG}/groups${query}`)) as {
    name: string;
    r_u_settings: { r_u: { settings: { fill_rate: number } } };
  }[];
  const labels = JSON.parse(await send(client, 'GET', `${LABELS}/rules`)) as { id: string }[];
  const { kvs } = await client.pd.call(MetaStorage.Get, { key: utf8('/app/'), rangeEnd: utf8('/app0') });
  const { items } = await client.pd.callWithoutHeader(PD.LoadGlobalConfig, {});
  return [
    ...groups.map((group) => `${group.name}=${group.r_u_settings.r_u.settings.fill_rate}`),
    ...labels.map(({ id }) => id).filter((id) => !id.startsWith('keyspaces/')),
    ...kvs.map(({ key, value }) => `${fromUtf8(key)}=${fromUtf8(value)}`),
    ...items.map(({ name, value }) => `${name}=${value}`),
  ];
}

async function fill(client: Client): Promise<string[]> {
  await addGroup(client, 'default', 900);
  await addGroup(client, 'reports', 5000);
  await addLabel(client, 'schema/shop/orders');
  await client.pd.call(MetaStorage.Put, { key: utf8('/app/setting'), value: utf8('on') });
  await client.pd.call(MetaStorage.Put, { key: utf8('/global/config/source_id'), value: utf8('7') });
  const carried = await served(client);
  assert.equal(carried.length, 5);
  return carried;
}

test('backup: resource groups, label rules and application keys are restored, but not the state of servers', () =>
  simulate(async (simulation, open) => {
    const source = (await open('V2')).plainClient;
    const carried = await fill(source);
    await addGroup(source, 'tenant', 70, { keyspace_id: { value: 1 } });
    await send(source, 'POST', `${CONFIG}/keyspace/service-limit/shop`, { service_limit: 123 });
    await addLabel(source, 'temporary', { ttl: '1h' });
    const granted = await source.pd.callWithoutHeader(Lease.LeaseGrant, { ttl: 3600 });
    await source.pd.call(MetaStorage.Put, { key: utf8('/app/lock'), value: utf8('held'), lease: granted.id });
    for (const key of ['/tidb/ddl/global_schema_version', '/tidb/cdc/default/__cdc_meta__/meta/meta-version'])
      await source.pd.call(MetaStorage.Put, { key: utf8(key), value: utf8('1') });
    assert.doesNotMatch((await backup(source, simulation.newLocation('idle'))).warnings.join(), /TiCDC/);
    await source.pd.call(MetaStorage.Put, {
      key: utf8('/tidb/cdc/default/default/changefeed/info/a'),
      value: utf8('{}'),
    });
    const full = simulation.newLocation('full');
    const { warnings, meta } = await backup(source, full);
    assert.match(warnings.join(), /also has TiCDC changefeeds/);

    const target = (await open('V2')).plainClient;
    assert.deepEqual((await restoreChain(target, { backups: [full] })).warnings, warnings);
    assert.deepEqual(await served(target), carried);
    assert.ok((await served(target, '?keyspace_name=shop')).includes('tenant=70'));
    assert.match(await send(target, 'GET', `${CONFIG}/keyspace/service-limit/shop`), /123/);
    assert.deepEqual((await target.pd.call(MetaStorage.Get, { key: utf8('/tidb/ddl/global_schema_version') })).kvs, []);

    await send(source, 'DELETE', `${CONFIG}/group/reports`);
    const increment = simulation.newLocation('increment');
    await backup(source, { ...increment, since: meta.endVersion });
    await restoreChain(target, { backups: [increment] });
    assert.deepEqual(await served(target), carried.toSpliced(1, 1));

    const merged = await restoreChain((await open('V2')).plainClient, { backups: [full], allowNonEmpty: true });
    assert.match(
      merged.warnings.join(),
      /resource groups, region label rules, etcd keys of applications .* not restored/,
    );
  }));

test('log backup: a restore has the resource groups and label rules of its target time', () =>
  simulate(async (simulation, open) => {
    const source = (await open('V1')).client();
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await addGroup(source, 'early', 1);
    await startLog(source, { ...log, name: 'log' });
    await backup(source, full);
    const points: [bigint, string[]][] = [];
    for (const change of [
      () => addGroup(source, 'late', 2),
      () => addLabel(source, 'schema/shop/orders'),
      () => send(source, 'DELETE', `${CONFIG}/group/early`),
    ]) {
      await change();
      const isRemoval = points.length === 2;
      const ts = await source.pd.getTimestamp();
      const { checkpoint } = await flushLog(source);
      points.push([isRemoval ? checkpoint : ts, await served(source)]);
    }
    await stopLog(source);
    for (const [to, expected] of points) {
      const target = (await open('V1')).client();
      await restoreChain(target, { backups: [full], log, to });
      assert.deepEqual(await served(target), expected);
    }
  }));

test('copy: a standby follows the resource groups, label rules and application keys, and keeps its own', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V1')).client(), (await open('V1')).client()];
    const carried = await fill(source);
    await addLabel(target, 'zone');
    const own = async (): Promise<string[]> => (await served(source)).toSpliced(-2, 0, 'zone');
    const names = { sourceName: 'old', targetName: 'new' };
    const following = copy(source, target, { mode: 'follow', ...names });
    await simulation.sleep(10_000);
    assert.deepEqual(await served(target), carried.toSpliced(-2, 0, 'zone'));
    await addGroup(source, 'reports', 10);
    await send(source, 'PATCH', `${LABELS}/rules`, { sets: [], deletes: ['schema/shop/orders'] });
    await copy(source, target, { mode: 'cutover', ...names });
    await following;
    assert.deepEqual(await served(target), await own());
  }));
