import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture } from '../testing/fixture.ts';

const V1 = '/pd/api/v1';
const CONFIG = `${V1}/config`;
type Json = Record<string, unknown>;

/** The default rule as it is written by TiKV PD. */
const DEFAULT = {
  group_id: 'pd',
  id: 'default',
  start_key: '',
  end_key: '',
  role: 'voter',
  is_witness: false,
  count: 3,
  location_labels: ['host'],
};
const TABLE = { group_id: 'app', id: 'west', start_key: '62', end_key: '64', role: 'voter', count: 1 };

async function start(): Promise<Fixture> {
  const f = await Fixture.bootstrapped({ 'pd-server.key-type': 'raw' });
  await f.call(pdpb.PD.StoreHeartbeat, { stats: { storeId: 1, capacity: 2 ** 40, available: 2 ** 39 } });
  return f;
}

async function ask(f: Fixture, method: string, path: string, body?: unknown, status = 200): Promise<unknown> {
  const response = await f.http(path, method, body);
  assert.equal(response.status, status, `${method} ${path}: ${JSON.stringify(response.json)}`);
  return response.json;
}

function strip(rules: unknown): unknown {
  return (rules as Json[]).map(({ create_timestamp: _, version: __, ...rest }) => rest);
}

test('placement rules: can be set, listed by group, key, region and name, and deleted, and survive a restart', async () => {
  const f = await start();
  assert.deepEqual(await ask(f, 'GET', `${CONFIG}/rules`), [DEFAULT]);
  assert.equal(await ask(f, 'POST', `${CONFIG}/rule`, TABLE), 'Update rule successfully.');
  const shown = { ...TABLE, is_witness: false };
  await f.restart();
  assert.deepEqual(strip(await ask(f, 'GET', `${CONFIG}/rules`)), [shown, DEFAULT]);
  assert.deepEqual(strip(await ask(f, 'GET', `${CONFIG}/rules/group/app`)), [shown]);
  assert.deepEqual(strip(await ask(f, 'GET', `${CONFIG}/rules/key/6263`)), [shown, DEFAULT]);
  assert.deepEqual(strip(await ask(f, 'GET', `${CONFIG}/rules/key/61`)), [DEFAULT]);
  assert.deepEqual(strip([await ask(f, 'GET', `${CONFIG}/rule/app/west`)]), [shown]);
  // The region spans the boundaries of the rule.
  assert.deepEqual(await ask(f, 'GET', `${CONFIG}/rules/region/2`), []);
  assert.match(String(await ask(f, 'GET', `${CONFIG}/rules/region/9`, undefined, 404)), /region 9 not found/);
  assert.match(String(await ask(f, 'GET', `${CONFIG}/rule/app/east`, undefined, 404)), /ErrRuleNotFound/);
  assert.equal(await ask(f, 'DELETE', `${CONFIG}/rule/app/west`), 'Delete rule successfully.');
  assert.deepEqual(strip(await ask(f, 'GET', `${CONFIG}/rules`)), [DEFAULT]);
  assert.match(String(await ask(f, 'DELETE', `${CONFIG}/rule/pd/default`, undefined, 500)), /no rule left/);
  const detail = (await ask(f, 'GET', `${CONFIG}/rules/region/2/detail`)) as { 'rule-fits': { peers: unknown[] }[] };
  assert.equal(detail['rule-fits'][0]?.peers.length, 1);
  await f.close();
});

test('placement rules: an invalid rule changes nothing and is reported with the message of TiKV PD', async () => {
  const f = await start();
  const cases: [unknown, RegExp][] = [
    [{ ...TABLE, count: 0 }, /^\[PD:placement:ErrRuleContent\]invalid rule content, invalid count 0$/],
    [{ ...TABLE, count: 'three' }, /count must be a whole number/],
    [{ ...TABLE, label_constraints: [{ key: 'zone', op: 'in', values: ['b'] }] }, /can not match any store/],
    [[], /must be an object/],
  ];
  for (const [body, message] of cases) {
    assert.match(String(await ask(f, 'POST', `${CONFIG}/rule`, body, 400)), message);
  }
  assert.deepEqual(await ask(f, 'GET', `${CONFIG}/rules`), [DEFAULT]);
  await ask(f, 'POST', CONFIG, { 'enable-placement-rules': false });
  assert.match(String(await ask(f, 'GET', `${CONFIG}/rules`, undefined, 412)), /placement rules feature is disabled/);
  await f.close();
});

test('placement rules: max-replicas and the default rule change together until the rule is customized', async () => {
  const f = await start();
  const count = async () => ((await ask(f, 'GET', `${CONFIG}/rule/pd/default`)) as Json)['count'];
  const replicas = async () => ((await ask(f, 'GET', `${CONFIG}/replicate`)) as Json)['max-replicas'];
  await ask(f, 'POST', CONFIG, { 'max-replicas': 5 });
  assert.equal(await count(), 5);
  await ask(f, 'POST', `${CONFIG}/rule`, TABLE);
  await ask(f, 'POST', CONFIG, { 'max-replicas': 3 });
  assert.equal(await count(), 3);
  await ask(f, 'POST', `${CONFIG}/rule`, { ...DEFAULT, count: 5 });
  assert.deepEqual([await count(), await replicas()], [5, 5]);
  await f.restart();
  assert.deepEqual([await count(), await replicas()], [5, 5]);
  await ask(f, 'POST', `${CONFIG}/rule`, { ...DEFAULT, count: 5, location_labels: ['zone'] });
  assert.match(
    String(await ask(f, 'POST', CONFIG, { 'max-replicas': 3 }, 400)),
    /do not consistent with replication config/,
  );
  assert.equal(await replicas(), 5);
  await f.close();
});

test('placement rules: groups, bundles and batches', async () => {
  const f = await start();
  const bundle = {
    group_id: 'app',
    group_index: 40,
    group_override: true,
    rules: [{ ...TABLE, start_key: '', end_key: '' }],
  };
  assert.equal(await ask(f, 'POST', `${CONFIG}/placement-rule/app`, bundle), 'Update group and rules successfully.');
  assert.match(String(await ask(f, 'POST', `${CONFIG}/placement-rule/b`, bundle, 400)), /does not match request URI b/);
  assert.deepEqual(await ask(f, 'GET', `${CONFIG}/rule_groups`), [
    { id: 'pd' },
    { id: 'app', index: 40, override: true },
  ]);
  assert.deepEqual(
    ((await ask(f, 'GET', `${CONFIG}/rules`)) as Json[]).map(({ group_id }) => group_id),
    ['app', 'pd'],
  );
  // The group hides the default rule.
  assert.deepEqual(
    ((await ask(f, 'GET', `${CONFIG}/rules/region/2`)) as Json[]).map(({ id }) => id),
    ['west'],
  );
  assert.equal(await ask(f, 'DELETE', `${CONFIG}/rule_group/app`), 'Delete rule group successfully.');
  assert.equal(
    await ask(f, 'POST', `${CONFIG}/rule_group`, { id: 'app', index: 7 }),
    'Update rule group successfully.',
  );
  const all = (await ask(f, 'GET', `${CONFIG}/placement-rule`)) as Json[];
  assert.deepEqual(
    all.map(({ group_id, group_index }) => [group_id, group_index]),
    [
      ['pd', 0],
      ['app', 7],
    ],
  );
  const batch = [
    { action: 'add', ...TABLE, id: 'east' },
    { action: 'del', group_id: 'app', id: 'we', delete_by_id_prefix: true },
  ];
  assert.equal(await ask(f, 'POST', `${CONFIG}/rules/batch`, batch), 'Batch operations successfully.');
  const group = (await ask(f, 'GET', `${CONFIG}/placement-rule/app`)) as { rules: Json[] };
  assert.deepEqual(
    group.rules.map(({ id }) => id),
    ['east'],
  );
  const gone = 'Delete group and rules successfully.';
  assert.equal(await ask(f, 'DELETE', `${CONFIG}/placement-rule/${encodeURIComponent('^a')}?regexp`), gone);
  assert.deepEqual(await ask(f, 'GET', `${CONFIG}/rule_groups`), [{ id: 'pd' }]);
  // The new bundles replace all existing ones.
  const rules = [{ ...DEFAULT, id: 'own' }];
  await ask(f, 'POST', `${CONFIG}/placement-rule`, [{ group_id: 'pd', rules }]);
  assert.deepEqual(
    ((await ask(f, 'GET', `${CONFIG}/rules`)) as Json[]).map(({ id }) => id),
    ['own'],
  );
  await f.close();
});

test('region labels: can be set, listed and patched, expire, and survive a restart', async () => {
  const f = await start();
  const path = `${CONFIG}/region-label`;
  const rule = (id: string, key: string, more: Json = {}) => ({
    id,
    index: 0,
    labels: [{ key, value: 'deny', ...more }],
    rule_type: 'key-range',
    data: [{ start_key: '', end_key: '' }],
  });
  const ids = async () => ((await ask(f, 'GET', `${path}/rules`)) as Json[]).map(({ id }) => id);
  assert.deepEqual(await ids(), ['keyspaces/0']);
  assert.equal(await ask(f, 'POST', `${path}/rule`, rule('a', 'schedule')), 'Update region label rule successfully.');
  const patch = { sets: [rule('b/c', 'merge_option', { ttl: '1h' })], deletes: ['a'] };
  assert.equal(await ask(f, 'PATCH', `${path}/rules`, patch), 'Update region label rules successfully.');
  await ask(f, 'POST', `${path}/rule`, rule('d', 'schedule'));
  await f.restart();
  assert.deepEqual(await ids(), ['b/c', 'd', 'keyspaces/0']);
  assert.equal(await ask(f, 'GET', `${V1}/region/id/2/label/schedule`), 'deny');
  assert.deepEqual(await ask(f, 'GET', `${path}/rule/d`), rule('d', 'schedule'));
  await f.pass(3_700_000);
  assert.deepEqual(await ids(), ['d', 'keyspaces/0']);
  assert.deepEqual(await ask(f, 'GET', `${V1}/region/id/2/labels`), [{ key: 'schedule', value: 'deny' }]);
  assert.match(String(await ask(f, 'DELETE', `${path}/rule/x`, undefined, 404)), /not found for id x/);
  assert.match(String(await ask(f, 'POST', `${path}/rule`, { id: 'x' }, 400)), /no region labels$/);
  await f.close();
});
