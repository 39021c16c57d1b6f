/**
 * Replays the requests that TiKV's pd-ctl sends for its commands, and checks the responses and their effects. The rows
 * run in order against one PD.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture, STORE } from '../testing/fixture.ts';

const V1 = '/pd/api/v1';
const V2 = '/pd/api/v2';
const SERVICE = `${V1}/service-middleware/config`;
const RESOURCE = '/resource-manager/api/v1/config';

interface Effect {
  /** The route to query afterwards. */
  readonly path: string;
  /** The path of a value in the response. */
  readonly at: readonly (string | number)[];
  readonly is: unknown;
}

interface Row {
  readonly command: string;
  /** `METHOD path`. */
  readonly call: string;
  readonly body?: unknown;
  /** Default: 200. */
  readonly status?: number;
  /** The whole response, or a pattern for its text. */
  readonly says?: string | RegExp;
  readonly leaves?: Effect;
}

const effect = (path: string, at: string, is: unknown): Effect => ({ path: V1 + path, at: at.split('/'), is });

const ROWS: readonly Row[] = [
  { command: 'cluster', call: `GET ${V1}/cluster`, says: /"max_peer_count":3/ },
  { command: 'cluster status', call: `GET ${V1}/cluster/status`, says: /"replication_status":""/ },
  { command: 'config show', call: `GET ${V1}/config`, says: /"enable-cross-table-merge":"true"/ },
  { command: 'config show cluster-version', call: `GET ${V1}/config/cluster-version`, says: '8.5.4' },
  {
    command: 'config set leader-schedule-limit 7',
    call: `POST ${V1}/config`,
    body: { 'leader-schedule-limit': 7 },
    says: 'The config is updated.',
    leaves: effect('/config/schedule', 'leader-schedule-limit', 7),
  },
  {
    command: 'config set schedule.enable-cross-table-merge false',
    call: `POST ${V1}/config`,
    body: { 'schedule.enable-cross-table-merge': 'false' },
    leaves: effect('/config/schedule', 'enable-cross-table-merge', 'false'),
  },
  {
    command: 'config set --ttl (TiDB) for a while',
    call: `POST ${V1}/config?ttlSecond=3600`,
    body: { 'schedule.max-merge-region-size': 5 },
    leaves: effect('/config/schedule', 'max-merge-region-size', 54),
  },
  {
    command: 'config set label-property reject-leader zone far',
    call: `POST ${V1}/config/label-property`,
    body: { type: 'reject-leader', action: 'set', 'label-key': 'zone', 'label-value': 'far' },
    says: 'The config is updated.',
    leaves: effect('/config', 'label-property/reject-leader/0/value', 'far'),
  },
  {
    command: 'config delete label-property reject-leader zone far',
    call: `POST ${V1}/config/label-property`,
    body: { type: 'reject-leader', action: 'delete', 'label-key': 'zone', 'label-value': 'far' },
    leaves: effect('/config/label-property', 'reject-leader', undefined),
  },
  {
    command: 'config set replication-mode dr-auto-sync wait-store-timeout 120s',
    call: `POST ${V1}/config/replication-mode`,
    body: { 'dr-auto-sync': { 'wait-store-timeout': '120s' } },
    leaves: effect('/config/replication-mode', 'dr-auto-sync/wait-store-timeout', '2m0s'),
  },
  {
    command: 'config set replication-mode x',
    call: `POST ${V1}/config/replication-mode`,
    body: { 'replication-mode': 'x' },
    status: 400,
  },
  {
    command: 'config set service-middleware grpc-rate-limit GetRegion qps 1',
    call: `POST ${SERVICE}/grpc-rate-limit`,
    body: { label: 'GetRegion', qps: 1 },
    says: 'gRPC limiter is updated.',
    leaves: effect('/service-middleware/config', 'grpc-rate-limit/grpc-limiter-config/GetRegion/QPS', 1),
  },
  {
    command: 'config set service-middleware grpc-rate-limit GetRegion qps 0',
    call: `POST ${SERVICE}/grpc-rate-limit`,
    body: { label: 'GetRegion', qps: 0 },
    says: 'gRPC limiter is deleted.',
  },
  {
    command: 'config set service-middleware rate-limit GetLabels qps 1',
    call: `POST ${SERVICE}/rate-limit`,
    body: { type: 'label', label: 'GetLabels', qps: 1 },
    says: 'Rate limiter is updated.',
  },
  { command: 'label', call: `GET ${V1}/labels` },
  { command: 'label, too soon', call: `GET ${V1}/labels`, status: 429, says: 'rate limit exceeded' },
  {
    command: 'config set service-middleware rate-limit.enable-rate-limit false',
    call: `POST ${SERVICE}`,
    body: { 'rate-limit.enable-rate-limit': 'false' },
    says: 'The service-middleware config is updated.',
    leaves: effect('/labels', 'length', 1),
  },
  { command: 'health', call: `GET ${V1}/health`, says: /"health":true/ },
  { command: 'hot read', call: `GET ${V1}/hotspot/regions/read`, says: /"as_leader":\{\}/ },
  { command: 'hot write', call: `GET ${V1}/hotspot/regions/write`, says: /"as_peer"/ },
  { command: 'hot store', call: `GET ${V1}/hotspot/stores`, says: /"bytes-write-rate"/ },
  { command: 'hot buckets', call: `GET ${V1}/hotspot/buckets`, says: '{}' },
  {
    command: 'log warn',
    call: `POST ${V1}/admin/log`,
    body: 'warn',
    says: /^The log level is updated\..* until it stops/,
  },
  { command: 'log loud', call: `POST ${V1}/admin/log`, body: 'loud', status: 400 },
  { command: 'member', call: `GET ${V1}/members`, says: /"leader":\{/ },
  { command: 'member leader show', call: `GET ${V1}/leader`, says: /"client_urls"/ },
  { command: 'min-resolved-ts', call: `GET ${V1}/min-resolved-ts`, says: /"is_real_time"/ },
  { command: 'ping', call: `GET ${V1}/ping` },
  {
    command: 'readiness (Kubernetes)',
    call: `GET ${V2}/readyz?verbose`,
    says: /^\[\+\]etcd-data-corruption ok\n.*ok$/s,
  },
  { command: 'liveness (Kubernetes)', call: `GET ${V2}/livez`, says: 'ok' },
  { command: 'safe point of a keyspace', call: `GET ${V2}/gc/safepoint/0`, says: '{"keyspace_id":0,"safe_point":0}' },
  {
    command: 'operator add transfer-leader 2 2',
    call: `POST ${V1}/operators`,
    body: { name: 'transfer-leader', region_id: 2, to_store_id: 2 },
    says: 'The operator is created.',
    leaves: effect('/operators/2', '', undefined),
  },
  { command: 'operator show', call: `GET ${V1}/operators`, says: /transfer leader/ },
  { command: 'operator remove 2', call: `DELETE ${V1}/operators/2`, says: 'The pending operator is canceled.' },
  { command: 'operator check 2', call: `GET ${V1}/operators/2`, says: /CANCEL/i },
  { command: 'operator history', call: `GET ${V1}/operators/records`, says: /transfer leader/ },
  { command: 'region', call: `GET ${V1}/regions`, says: /"count":1/ },
  { command: 'region 2', call: `GET ${V1}/region/id/2`, says: /"id":2/ },
  { command: 'region key a', call: `GET ${V1}/region/key/a`, says: /"id":2/ },
  { command: 'region keys a', call: `GET ${V1}/regions/key?key=a`, says: /"count":1/ },
  { command: 'region store 1', call: `GET ${V1}/regions/store/1`, says: /"count":1/ },
  { command: 'region sibling 2', call: `GET ${V1}/regions/sibling/2`, says: /"count":0/ },
  { command: 'region topwrite 3', call: `GET ${V1}/regions/writeflow?limit=3`, says: /"count":1/ },
  { command: 'region topcpu 3', call: `GET ${V1}/regions/cpu?limit=3`, says: /"count":1/ },
  { command: 'region check miss-peer', call: `GET ${V1}/regions/check/miss-peer`, says: /"count":0/ },
  { command: 'region check hist-size', call: `GET ${V1}/regions/check/hist-size`, says: /^\[/ },
  { command: 'region range-holes', call: `GET ${V1}/regions/range-holes`, says: /^\[\]$|null/ },
  { command: 'scheduler show', call: `GET ${V1}/schedulers`, says: /balance-leader-scheduler/ },
  { command: 'scheduler show --status paused', call: `GET ${V1}/schedulers?status=paused`, says: /null|\[\]/ },
  ...[
    'evict-slow-trend-scheduler',
    'evict-stopping-store-scheduler',
    'label-scheduler',
    'balance-witness-scheduler',
    'transfer-witness-leader-scheduler',
  ].map(
    (name): Row => ({
      command: `scheduler add ${name}`,
      call: `POST ${V1}/schedulers`,
      body: { name },
      says: 'The scheduler is created.',
    }),
  ),
  {
    command: 'scheduler config evict-slow-trend-scheduler set recovery-duration 60',
    call: `POST ${V1}/scheduler-config/evict-slow-trend-scheduler/config`,
    body: { 'recovery-duration': 60 },
    leaves: effect('/scheduler-config/evict-slow-trend-scheduler/list', 'recovery-duration', 60),
  },
  {
    command: 'scheduler add evict-leader-scheduler 3',
    call: `POST ${V1}/schedulers`,
    body: { name: 'evict-leader-scheduler', store_id: 3 },
    says: 'The scheduler is created.',
  },
  {
    command: 'scheduler config evict-leader-scheduler delete-store 3',
    call: `DELETE ${V1}/scheduler-config/evict-leader-scheduler/delete/3`,
  },
  {
    command: 'scheduler pause balance-region-scheduler 60',
    call: `POST ${V1}/schedulers/balance-region-scheduler`,
    body: { delay: 60 },
    leaves: effect('/schedulers?status=paused', '0', 'balance-region-scheduler'),
  },
  { command: 'scheduler resume', call: `POST ${V1}/schedulers/balance-region-scheduler`, body: { delay: 0 } },
  {
    command: 'scheduler remove label-scheduler',
    call: `DELETE ${V1}/schedulers/label-scheduler`,
    says: 'The scheduler is removed.',
  },
  { command: 'scheduler describe', call: `GET ${V1}/schedulers/diagnostic/balance-region-scheduler`, says: /"status"/ },
  {
    command: 'store weight 1 2 0.5',
    call: `POST ${V1}/store/1/weight`,
    body: { leader: 2, region: 0.5 },
    leaves: effect('/store/1', 'status/region_weight', 0.5),
  },
  {
    command: 'store label 1 disk=ssd',
    call: `POST ${V1}/store/1/label`,
    body: { disk: 'ssd' },
    leaves: effect('/labels/stores?name=disk&value=ssd', 'count', 1),
  },
  {
    command: 'store limit 1 33 add-peer',
    call: `POST ${V1}/store/1/limit`,
    body: { rate: 33, type: 'add-peer' },
    leaves: effect('/stores/limit', '1/add-peer', 33),
  },
  {
    command: 'store delete 4',
    call: `DELETE ${V1}/store/4?force=true`,
    leaves: effect('/store/4', 'store/state_name', 'Tombstone'),
  },
  {
    command: 'store delete 4, again',
    call: `DELETE ${V1}/store/4`,
    status: 410,
    says: '[PD:core:ErrStoreRemoved]store 4 has been removed',
  },
  {
    command: 'store remove-tombstone',
    call: `DELETE ${V1}/stores/remove-tombstone`,
    leaves: effect('/stores', 'count', 3),
  },
  {
    command: 'unsafe remove-failed-stores show',
    call: `GET ${V1}/admin/unsafe/remove-failed-stores/show`,
    says: /No on-going recovery/,
  },
  { command: 'service-gc-safepoint', call: `GET ${V1}/gc/safepoint`, says: /"service_gc_safe_points"/ },
  { command: 'keyspace show name DEFAULT', call: `GET ${V2}/keyspaces/DEFAULT`, says: /"state":"ENABLED"/ },
  {
    command: 'keyspace create, with an id',
    call: `POST ${V2}/keyspaces/id`,
    body: { id: 77, name: 'shop' },
    leaves: { path: `${V2}/keyspaces/id/77`, at: ['name'], is: 'shop' },
  },
  { command: 'keyspace create, again', call: `POST ${V2}/keyspaces/id`, body: { id: 77, name: 'b' }, status: 400 },
  {
    command: 'keyspace set-placement 77 disk=ssd',
    call: `POST ${V1}/config/placement-rule?partial=true`,
    body: [
      {
        group_id: 'keyspace-77',
        group_index: 100,
        group_override: true,
        rules: [
          {
            group_id: 'keyspace-77',
            id: 'keyspace-77-rule-txn',
            role: 'voter',
            count: 3,
            start_key: '7800004d00000000fb',
            end_key: '7800004e00000000fb',
            label_constraints: [{ key: 'disk', op: 'in', values: ['ssd'] }],
          },
        ],
      },
    ],
    leaves: effect('/config/placement-rule/keyspace-77', 'rules/0/count', 3),
  },
  {
    command: 'keyspace revert-placement 77',
    call: `DELETE ${V1}/config/placement-rule/keyspace-77`,
    leaves: effect('/config/placement-rule/keyspace-77', 'rules/length', 0),
  },
  {
    command: 'affinity update --table-id 7 --leader 1 --voters 1,2,3',
    call: `PUT ${V2}/affinity-groups/_tidb_t_7`,
    body: { leader_store_id: 1, voter_store_ids: [1, 2, 3] },
    status: 404,
    says: '[PD:affinity:ErrAffinityGroupNotFound]affinity group _tidb_t_7 not found',
  },
  {
    command: 'affinity (TiDB, for a table)',
    call: `POST ${V2}/affinity-groups`,
    body: { affinity_groups: { _tidb_t_7: { ranges: [{ start_key: 'dDc=', end_key: 'dDg=' }] } } },
    says: /"range_count":1/,
  },
  {
    command: 'affinity update',
    call: `PUT ${V2}/affinity-groups/_tidb_t_7`,
    body: { leader_store_id: 1, voter_store_ids: [1, 2, 3] },
    leaves: { path: `${V2}/affinity-groups/_tidb_t_7`, at: ['leader_store_id'], is: 1 },
  },
  { command: 'affinity show', call: `GET ${V2}/affinity-groups`, says: /"_tidb_t_7":\{"id":"_tidb_t_7"/ },
  {
    command: 'affinity delete --force',
    call: `DELETE ${V2}/affinity-groups/_tidb_t_7?force=true`,
    says: 'Affinity group deleted successfully.',
    leaves: { path: `${V2}/affinity-groups`, at: ['affinity_groups', '_tidb_t_7'], is: undefined },
  },
  {
    command: 'meta-service-group upsert --group east=10.0.0.1:2379',
    call: `PATCH ${V2}/meta-service-groups`,
    body: { east: '10.0.0.1:2379' },
    says: /"id":"east","addresses":"10.0.0.1:2379","status":\{"assignment_count":0,"enabled":false\}/,
  },
  {
    command: 'meta-service-group set-enabled east true',
    call: `PATCH ${V2}/meta-service-groups/east/status`,
    body: { enabled: true },
    leaves: { path: `${V2}/meta-service-groups`, at: [0, 'status', 'enabled'], is: true },
  },
  {
    command: 'keyspace create, with metadata elsewhere',
    call: `POST ${V2}/keyspaces`,
    body: { name: 'east1' },
    says: /"meta_service_group_id":"east","meta_service_group_addrs":"10.0.0.1:2379"/,
    leaves: { path: `${V2}/meta-service-groups`, at: [0, 'assigned_keyspaces'], is: 1 },
  },
  {
    command: 'meta-service-group delete east, in use',
    call: `PATCH ${V2}/meta-service-groups`,
    body: { east: null },
    status: 400,
    says: 'cannot delete meta-service group with assigned keyspaces: east',
  },
  {
    command: 'keyspace update-config east1 --remove meta_service_group_id',
    call: `PATCH ${V2}/keyspaces/east1/config`,
    body: { config: { meta_service_group_id: null } },
    leaves: { path: `${V2}/meta-service-groups`, at: [0, 'assigned_keyspaces'], is: 0 },
  },
  {
    command: 'meta-service-group delete east',
    call: `PATCH ${V2}/meta-service-groups`,
    body: { east: null },
    says: '[]',
  },
  {
    command: 'tso allocator transfer',
    call: `POST ${V1}/tso/allocator/transfer/pd1`,
    says: 'The transfer command is deprecated.',
  },
  {
    command: 'keyspace-group',
    call: `GET ${V2}/tso/keyspace-groups`,
    status: 500,
    says: 'keyspace group manager is not initialized',
  },
  { command: 'ms members tso', call: `GET ${V2}/ms/members/tso`, status: 404, says: 'not support microservice' },
  {
    command: 'maintenance set rolling 1',
    call: `PUT ${V2}/maintenance/rolling/1`,
    says: 'Maintenance task started successfully.',
  },
  { command: 'maintenance set again', call: `PUT ${V2}/maintenance/rolling/2`, status: 409, says: /already running/ },
  { command: 'maintenance show', call: `GET ${V2}/maintenance/rolling`, says: /"id":"1"/ },
  {
    command: 'maintenance delete',
    call: `DELETE ${V2}/maintenance/rolling/1`,
    says: 'Maintenance task deleted successfully.',
  },
  {
    command: 'resource-manager config controller set ltb-max-wait-duration 20s',
    call: `POST ${RESOURCE}/controller`,
    body: { 'ltb-max-wait-duration': '20s' },
    says: 'Success!',
    leaves: { path: `${RESOURCE}/controller`, at: ['ltb-max-wait-duration'], is: '20s' },
  },
  {
    command: 'resource-manager config controller set read-base-cost 0.5',
    call: `POST ${RESOURCE}/controller`,
    body: { 'read-base-cost': 0.5 },
    leaves: { path: `${RESOURCE}/controller`, at: ['request-unit', 'read-base-cost'], is: 0.5 },
  },
  {
    command: 'resource groups keep their runaway rules',
    call: `POST ${RESOURCE}/group`,
    body: {
      name: 'report',
      mode: 'RUMode',
      priority: 4,
      r_u_settings: { r_u: { settings: { fill_rate: 500, burst_limit: '-1' } } },
      runaway_settings: { rule: { exec_elapsed_time_ms: 60_000 }, action: 3, watch: { type: 2 } },
    },
    says: 'Success!',
    leaves: {
      path: `${RESOURCE}/group/report`,
      at: ['runaway_settings', 'rule', 'exec_elapsed_time_ms'],
      is: 60_000,
    },
  },
  {
    command: 'resource group that is not there',
    call: `PUT ${RESOURCE}/group`,
    body: { name: 'none', mode: 1, r_u_settings: { r_u: { settings: { fill_rate: 5 } } } },
    status: 404,
    says: '[PD:resourcemanager:ErrGroupNotExists]the none resource group does not exist',
  },
  {
    command: 'resource group that says nothing of request units',
    call: `POST ${RESOURCE}/group`,
    body: { name: 'x', mode: 1, priority: 'high' },
    status: 400,
    says: /priority must be a whole number/,
  },
  {
    command: 'resource groups of a keyspace share a limit',
    call: `POST ${RESOURCE}/keyspace/service-limit/DEFAULT`,
    body: { service_limit: 100 },
    says: 'Success!',
    leaves: { path: `${RESOURCE}/keyspace/service-limit/DEFAULT`, at: ['service_limit'], is: 100 },
  },
  {
    command: 'limit of a keyspace that is not there',
    call: `GET ${RESOURCE}/keyspace/service-limit/none`,
    status: 404,
    says: '[PD:resourcemanager:ErrKeyspaceNotExistsByName]keyspace not found with name: none',
  },
  { command: 'plugin load x.so', call: `POST ${V1}/plugin`, body: { 'plugin-path': 'x.so' }, status: 500, says: /Go/ },
];

test('pd-ctl: its commands succeed and have the expected effects', async () => {
  const f = await Fixture.bootstrapped({ 'keyspace.wait-region-split': false });
  try {
    for (const id of [1, 2, 3, 4]) {
      const labels = id === 1 ? [{ key: 'zone', value: 'near' }] : [];
      await f.call(pdpb.PD.PutStore, { store: { ...STORE, id, address: `127.0.0.1:2016${id}`, labels } });
      await f.call(pdpb.PD.StoreHeartbeat, { stats: { storeId: id, capacity: 1e12, available: 1e12 } });
    }
    const stream = f.stream(pdpb.PD.RegionHeartbeat);
    const peers = [1, 2, 3].map((storeId) => ({ id: 2 + storeId, storeId }));
    const region = { id: 2, regionEpoch: { version: 1, confVer: 3 }, peers };
    stream.send({ header: f.header, region, leader: peers[0], term: 6, approximateSize: 1e8 });
    await f.pass(100);
    const failures: string[] = [];
    for (const { command, call, body, status = 200, says, leaves } of ROWS) {
      const [method = '', path = ''] = call.split(' ');
      const answer = await ask(f, path, method, body);
      const { text } = answer;
      const fits = says === undefined || (typeof says === 'string' ? text === says : says.test(text));
      if (answer.status !== status || !fits) failures.push(`${command}: ${answer.status} ${text.slice(0, 300)}`);
      if (leaves === undefined) continue;
      let value: unknown = (await ask(f, leaves.path, 'GET')).json;
      for (const name of leaves.at) if (name !== '') value = (value as Record<string, unknown> | undefined)?.[name];
      if (leaves.is !== undefined || leaves.at[0] !== '') {
        if (value !== leaves.is)
          failures.push(`${command}: ${leaves.path} has ${JSON.stringify(value)}, not ${JSON.stringify(leaves.is)}`);
      }
    }
    assert.deepEqual(failures, []);
  } finally {
    await f.close();
  }
});

interface Answer {
  readonly status: number;
  readonly text: string;
  readonly json: unknown;
}

/** Some responses are plain text instead of JSON. */
async function ask(f: Fixture, path: string, method: string, body?: unknown): Promise<Answer> {
  const options = body === undefined ? { method } : { method, body: JSON.stringify(body) };
  const response = await f.env.network.request(`http://127.0.0.1:2379${path}`, options);
  const { status } = response;
  const text = fromUtf8(response.body).trim();
  try {
    const json: unknown = JSON.parse(text);
    return { status, json, text: typeof json === 'string' ? json : JSON.stringify(json) };
  } catch {
    return { status, text, json: undefined };
  }
}
