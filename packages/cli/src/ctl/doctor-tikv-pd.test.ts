/** `ctl doctor` against a server that gives the responses of TiKV's PD 8.5.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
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

async function doctor(
  responses: Readonly<Record<string, unknown>>,
  tsoError?: string,
): Promise<[exitCode: number, ...problems: string[]]> {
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
    onHttpRequest: ({ target }) => {
      const response = responses[target.replace('/pd/api/v1/', '')];
      return response === undefined
        ? { status: 404, body: 'Not Found' }
        : { status: 200, body: JSON.stringify(response) };
    },
  });
  const original = { ...terminal };
  let out = '';
  Object.assign(terminal, { out: (text: string) => (out += text), err: () => undefined });
  try {
    const exitCode = await runCli(['ctl', '--pd', `127.0.0.1:${listener.port}`, '--timeout', '60', 'doctor']);
    return [exitCode, ...out.split('\n').filter((line) => /^(critical|warning)/.test(line))];
  } finally {
    Object.assign(terminal, original);
    server.close();
    await listener.close();
  }
}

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
