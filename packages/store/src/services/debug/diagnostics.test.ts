/** Remote log search, and the server information of the machine. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { utf8 } from '@tessera/base';
import { nodeMachine } from '@tessera/env/node';
import { type GrpcClient, Status } from '@tessera/grpc';
import {
  Diagnostics,
  LogLevel,
  type LogMessage,
  SearchLogRequest_Target,
  type SearchLogRequestInit,
  ServerInfoType,
} from '@tessera/proto/diagnosticspb';
import { settle, TestCluster } from '../../testing/test-cluster.ts';

const cluster = new TestCluster();
let client: GrpcClient;
const LINES = [
  '[2026/01/31 13:05:00.123 +01:00] [INFO] [store] ["store is ready"] [store=1]',
  '[2026/01/31 13:05:01.000 +01:00] [WARN] [slow-log] ["slow request"] [type=KvGet] [durationMs=1200]',
  'a line of something else',
  '{"level":"ERROR","time":"2026/01/31 12:05:02.000 +00:00","caller":"store","message":"a fault"}',
  '[2026/01/31 13:05:03.000 +01:00] [INFO] [store] [stopping]',
];
const AT = 1_769_861_100_000;

before(async () => {
  const file = await cluster.env.disk.open('/tikv.log', 'create');
  await file.write(utf8(`${LINES.join('\n')}\n`), 0);
  await file.close();
  await cluster.startPd();
  await cluster.startStore({ 'log.file.filename': '/tikv.log' });
  client = cluster.client();
});
after(() => cluster.close());

async function search(request: SearchLogRequestInit): Promise<{ found: LogMessage[]; status: Status | undefined }> {
  const found: LogMessage[] = [];
  let end: { readonly status: Status | undefined } | undefined;
  const receiver = {
    message: ({ messages }: { messages: LogMessage[] }) => void found.push(...messages),
    end: (error: { status: Status } | undefined) => {
      end = { status: error?.status };
    },
  };
  client.stream(Diagnostics.search_log, receiver).send(request);
  for (let i = 0; i < 20 && end === undefined; i++) await settle();
  return { found, status: end?.status };
}

test('log search: by time, level and pattern', async () => {
  const texts = async (request: SearchLogRequestInit) => (await search(request)).found.map(({ message }) => message);
  const { found } = await search({});
  assert.deepEqual(
    found.map(({ time }) => time - AT),
    [123, 1000, 2000, 3000],
  );
  assert.deepEqual(
    found.map(({ level }) => level),
    [LogLevel.Info, LogLevel.Warn, LogLevel.Error, LogLevel.Info],
  );
  assert.deepEqual(await texts({ startTime: AT + 2500 }), ['[store] [stopping]']);
  assert.equal((await texts({ endTime: AT + 1000 })).length, 2);
  assert.equal((await texts({ levels: [LogLevel.Error] })).length, 1);
  assert.deepEqual(await texts({ patterns: ['st.*p+ing$|ping\\]$'] }), ['[store] [stopping]']);
  assert.equal((await texts({ target: SearchLogRequest_Target.Slow }))[0]?.startsWith('[slow-log]'), true);
  assert.equal((await search({ patterns: ['('] })).status, Status.INVALID_ARGUMENT);
});

test('machine: reports the information that dashboards show', async () => {
  const items = [...(await nodeMachine.hardware()), ...(await nodeMachine.system())];
  const cpu = items.find(({ kind }) => kind === 'cpu');
  assert.ok(Number(cpu?.values['cpu-logical-cores']) > 0);
  assert.ok(Number(items.find(({ kind }) => kind === 'memory')?.values['capacity']) > 1e6);
  assert.ok(items.some(({ kind }) => kind === 'disk'));
  // The environment of tests has no machine.
  assert.deepEqual((await client.unary(Diagnostics.server_info, { tp: ServerInfoType.All })).items, []);
});
