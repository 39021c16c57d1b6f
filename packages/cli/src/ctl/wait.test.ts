import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const original = { ...terminal };
afterEach(() => Object.assign(terminal, original));

function wait(pd: string, ...args: string[]) {
  const said = { out: '', err: '' };
  terminal.out = (text) => void (said.out += text);
  terminal.err = (text) => void (said.err += text);
  return { said, code: runCli(['ctl', '--pd', pd, 'wait', ...args]) };
}

test('ctl wait: a store that has just stopped is noticed, although PD still lists it as up', async () => {
  await using cluster = await InProcessCluster.start();
  assert.equal(await wait(cluster.pdUrl).code, 0);

  const [store] = cluster.stores.splice(0);
  await store?.close();
  const late = wait(cluster.pdUrl, '--limit', '1');
  assert.equal(await late.code, 1);
  assert.match(late.said.err, new RegExp(`after 1 s, still waiting for store ${store?.id} \\(.*${store?.address}`));

  const { said, code } = wait(cluster.pdUrl);
  while (said.err === '') await setTimeout(10);
  assert.equal(said.out, '');
  await cluster.addStore();
  assert.deepEqual([await code, said.out], [0, 'all servers are ready\n']);
});

test('ctl wait: waits for PD, its members and lagging replicas in turn, but not for a permission', async (t) => {
  const rounds = [
    { status: 503, health: true, pending: 0 },
    { status: 200, health: false, pending: 0 },
    { status: 200, health: true, pending: 0 },
    { status: 200, health: undefined, pending: 2 },
    { status: 403, health: true, pending: 0 },
  ];
  let round = -1;
  const pd = createServer(({ url = '' }, response) => {
    if (url.endsWith('/health')) round++;
    const { status, health, pending } = rounds[round] ?? assert.fail();
    const body = url.endsWith('/health')
      ? [{ name: 'pd-2', health, client_urls: ['not an address'] }].filter(() => health !== undefined)
      : { stores: [], count: url.endsWith('pending-peer') ? pending : 0 };
    response.writeHead(status).end(JSON.stringify(status === 200 ? body : `status ${status}`));
  }).listen(0, '127.0.0.1');
  t.after(() => pd.close());
  await once(pd, 'listening');
  const { said, code } = wait(`127.0.0.1:${(pd.address() as AddressInfo).port}`);
  assert.equal(await code, 1);
  assert.deepEqual(said.err.trim().split('\n'), [
    'waiting for PD (status 503)',
    'waiting for the PD member pd-2',
    'waiting for the PD member pd-2 (its address is invalid)',
    'waiting for the regions that "ctl region check pending-peer" lists',
    'tessera: status 403',
  ]);
});

test('ctl wait: the process exits although a frozen store never closes its connection', {
  timeout: 120_000,
}, async (t) => {
  const store = createTcpServer({ allowHalfOpen: true }, (socket) => t.after(() => socket.destroy()));
  await once(store.listen(0, '127.0.0.1'), 'listening');
  const stores = [{ store: { id: 1, address: `127.0.0.1:${(store.address() as AddressInfo).port}` } }];
  const pd = createServer(({ url = '' }, response) =>
    response.end(JSON.stringify(url.endsWith('/health') ? [] : { stores })),
  );
  await once(pd.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void [store.close(), pd.close()]);
  const args = [
    'ctl',
    '--pd',
    `127.0.0.1:${(pd.address() as AddressInfo).port}`,
    '--timeout',
    '1',
    'wait',
    '--limit',
    '1',
  ];
  const child = spawn(process.execPath, [join(import.meta.dirname, '../../bin/tessera.js'), ...args], {
    stdio: 'ignore',
  });
  t.after(() => child.kill('SIGKILL'));
  assert.deepEqual(await once(child, 'exit'), [1, null]);
});
