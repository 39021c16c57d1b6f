/** `ctl` against a server that gives the responses of TiKV's PD 8.5.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcServer, Status } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const store = (id: number, state: string, available = '90GiB') => ({
  store: { id, address: `host${id}:20160`, state_name: state },
  status: { capacity: '100GiB', available, slow_score: 1 },
});
const region = (id: number, ...stores: number[]) => ({
  id,
  peers: stores.map((store_id) => ({ store_id, role_name: 'Voter' })),
});
const HEALTHY = {
  status: { version: 'v8.5.6', git_hash: '21bd0a379e' },
  health: [{ name: 'pd1', health: true }],
  'cluster/status': { raft_bootstrap_time: '2026-12-30T07:12:02Z' },
  'config/schedule': { 'low-space-ratio': 0.8 },
  stores: { stores: [store(1, 'Up')] },
  'regions/check/miss-peer': { count: 0, regions: [] },
  'regions/range-holes': [],
  'gc/safepoint': { service_gc_safe_points: [{ service_id: 'gc_worker', expired_at: 2 ** 63, safe_point: 0 }] },
};

type Responses = Readonly<Record<string, unknown>>;

/** A request with a body has the key `PATH BODY`. Returns the exit code and the printed lines. */
async function ctl(line: string, responses: Responses, tsoError?: string): Promise<[number, ...string[]]> {
  const env = createNodeEnv({ log: silentLogger });
  const server = new GrpcServer(env);
  const header = { clusterId: 7n };
  server.unary(PD.GetMembers, (call) => {
    call.reply(PD.GetMembers.response, { header, leader: { clientUrls: [`http://127.0.0.1:${listener.port}`] } });
  });
  server.stream(PD.Tso, (call) => ({
    message: () => {
      if (tsoError === undefined) call.send(PD.Tso.response, { header, count: 1, timestamp: { physical: 1 } });
      else call.finish(Status.UNKNOWN, tsoError);
    },
    halfClosed: () => call.finish(),
  }));
  const listener = await env.network.listen({
    host: '127.0.0.1',
    port: 0,
    onSocket: (socket) => server.onSocket(socket),
    onHttpRequest: ({ target, body }) => {
      const response = responses[`${target.replace('/pd/api/v1/', '')} ${fromUtf8(body)}`.trim()];
      return response === undefined
        ? { status: 404, body: 'Not Found' }
        : { status: 200, body: JSON.stringify(response) };
    },
  });
  const original = { ...terminal };
  let out = '';
  Object.assign(terminal, { out: (text: string) => (out += text), err: () => undefined });
  try {
    const exitCode = await runCli(['ctl', '--pd', `127.0.0.1:${listener.port}`, '--timeout', '60', ...line.split(' ')]);
    return [exitCode, ...out.trimEnd().split('\n')];
  } finally {
    Object.assign(terminal, original);
    server.close();
    await listener.close();
  }
}

async function doctor(responses: Responses, tsoError?: string): Promise<[exitCode: number, ...problems: string[]]> {
  const [exitCode, ...lines] = await ctl('doctor', responses, tsoError);
  return [exitCode, ...lines.filter((line) => /^(critical|warning)/.test(line))];
}

test("ctl: sends the types and uses the routes that TiKV's PD requires, and prints its operators", async () => {
  const [older, newer] = ['07:12:02.5', '07:12:03'].map((time) => `move {} (finishAt:2026-12-30 ${time} +0000 UTC)`);
  const responses = {
    ...HEALTHY,
    'config {"leader-schedule-limit":9}': 'updated',
    'config {"replication.enable-placement-rules":"false"}': 'updated',
    'regions/scatter {"regions_id":[7],"group":""}': { 'processed-percentage': 100 },
    'scheduler-config/label-scheduler/list': {},
    'schedulers/evict-leader-scheduler-1': null,
    'operators?kind=leader&kind=admin': [newer],
    'operators/7?object': 'status: SUCCESS',
    'operators/records': [older, newer],
  };
  const outputs = {
    'config set leader-schedule-limit 9': ['updated'],
    'config placement-rules disable': ['updated'],
    'region scatter 7': ['100 % scattered'],
    'scheduler config label': ['{}'],
    'scheduler remove evict-leader 1': ['The store is removed from the scheduler.'],
    'operator show --kind leader,admin': [newer, '1 found'],
    'operator check 7': ['status: SUCCESS'],
    'operator history': [newer, older, '2 found'],
  };
  for (const [line, lines] of Object.entries(outputs))
    assert.deepEqual(await ctl(line, responses), [0, ...lines], line);
  assert.equal((await ctl('operator show --kind merge', responses))[0], 2);
});

test("ctl doctor: checks members, stores, regions and safe points under TiKV's PD", async () => {
  assert.deepEqual(await doctor(HEALTHY), [0]);
  assert.match(`${await doctor(HEALTHY, 'no window')}`, /^1,critical: PD issues no timestamps.*no window/);
  assert.deepEqual(await doctor({ ...HEALTHY, 'cluster/status': { raft_bootstrap_time: '0001-01-01T00:00:00Z' } }), [
    1,
    'critical: The cluster has no store yet.',
  ]);
  const troubled = {
    ...HEALTHY,
    health: [{ name: 'pd1', health: false }],
    stores: { stores: [store(1, 'Down'), store(2, 'Disconnected'), store(3, 'Up', '15GiB')] },
    'regions/store/1': { regions: [region(7, 1, 2, 3), region(8, 1, 3, 4)] },
    'regions/store/2': { regions: [region(7, 1, 2, 3)] },
    'regions/check/miss-peer': { count: 4 },
    'gc/safepoint': { service_gc_safe_points: [{ service_id: 'ticdc', expired_at: 2 ** 63, safe_point: 2 ** 58 }] },
  };
  assert.deepEqual(await doctor(troubled), [
    1,
    'critical: Store 1 (host1:20160) is down.',
    'critical: Regions that have lost their quorum: 1.',
    'warning: The PD member pd1 does not respond.',
    'warning: Store 2 (host2:20160) is disconnected.',
    'warning: The disk of Store 3 (host3:20160) is 85 % full.',
    'warning: Regions with too few replicas: 4.',
    'warning: The service ticdc has held garbage collection back for more than a day.',
  ]);
});
