import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { type AddressInfo, connect, type Server, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { CloudAgents } from './cloud-agents.ts';
import { dial } from './dial.ts';
import { createNodeNetwork } from './network.ts';
import { proxyFor } from './proxy-variables.ts';

async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  server.on('connection', (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

function fetchWith({ httpAgent: agent }: CloudAgents, port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, agent }, (response) => resolve(text(response))).on('error', reject);
  });
}

test('dial: a slow handshake continues while the next address is tried', async (t) => {
  const port = await listen(t, createServer());
  const { connect: connectNow } = Socket.prototype;
  const delayed: (() => void)[] = [];
  // The first handshake begins only when the second has failed.
  t.mock.method(Socket.prototype, 'connect', function (this: Socket, ...args: unknown[]) {
    if (delayed.push(() => Reflect.apply(connectNow, this, args)) === 1) return this;
    return this.once('close', () => delayed[0]?.()).destroy(new Error('network unreachable'));
  });
  const socket = await dial(['127.0.0.1', '::1'], { port }, new AbortController().signal);
  assert.deepEqual([socket.remotePort, delayed.length], [port, 2]);
  socket.destroy();
});

test('dial: a slow lookup is shared, and does not count against the timeout', async (t) => {
  const port = await listen(
    t,
    createServer((_request, response) => response.end()),
  );
  const pending: ((error: null, found: unknown) => void)[] = [];
  t.mock.method(dns, 'lookup', (_host: string, _options: unknown, done: (typeof pending)[0]) => pending.push(done));
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const network = createNodeNetwork(silentLogger);
  const connecting = network.connect({ host: 'slow.test', port, timeoutMs: 1000 });
  const requesting = network.request(`http://slow.test:${port}/`);
  t.mock.timers.tick(60_000);
  assert.equal(pending.length, 1);
  pending[0]?.(null, [{ address: '127.0.0.1', family: 4 }]);
  (await connecting).destroy();
  assert.equal((await requesting).status, 200);
});

test('proxy variables: NO_PROXY exempts domains, addresses, ports and blocks', () => {
  for (const [rule, host, isDirect] of [
    ['*', 'a.test', true],
    ['b.test, a.test', 'x.A.test', true],
    ['.a.test', 'x.a.test', true],
    ['a.test', 'xa.test', false],
    ['a.test:443', 'a.test', true],
    ['a.test:80', 'a.test', false],
    ['10.0.0.0/8', '10.1.2.3', true],
    ['10.0.0.0/8', 'a.test', false],
    ['[::1]:443', '::1', true],
    ['', 'a.test', false],
  ] as const) {
    const proxy = proxyFor(host, 443, ['HTTPS_PROXY'], { https_proxy: 'proxy.test:3128', NO_PROXY: rule });
    assert.equal(proxy?.href, isDirect ? undefined : 'http://proxy.test:3128/', `${rule} for ${host}`);
  }
});

test('cloud agents: a request uses the proxy with its login, and connects directly if the proxy rejects it', async (t) => {
  const port = await listen(
    t,
    createServer((_request, response) => response.setHeader('connection', 'close').end('body')),
  );
  const logins: unknown[] = [];
  const proxy = createServer().on('connect', ({ headers }, socket) => {
    if (logins.push(headers['proxy-authorization']) > 1) return socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    return socket.pipe(connect(port, '127.0.0.1')).pipe(socket);
  });
  const before = { ...process.env };
  t.after(() => {
    for (const name of ['HTTP_PROXY', 'NO_PROXY']) delete process.env[name];
    Object.assign(process.env, before);
  });
  Object.assign(process.env, { HTTP_PROXY: `http://u:p%40@127.0.0.1:${await listen(t, proxy)}`, NO_PROXY: 'a.test' });
  const agents = new CloudAgents();
  const closed = createServer();
  const closedPort = await listen(t, closed);
  closed.close();
  assert.equal(await fetchWith(agents, closedPort), 'body');
  assert.equal(await fetchWith(agents, port), 'body');
  await assert.rejects(fetchWith(agents, closedPort), /proxy 127.0.0.1:\d+: CONNECT .* 403 .* without it: .*REFUSED/);
  assert.equal(logins[0], `Basic ${btoa('u:p@')}`);
});

test('cloud agents: a connection is closed when it stalls, and not while it receives data', async (t) => {
  const server = createServer();
  const port = await listen(t, server);
  t.mock.timers.enable({ apis: ['setInterval'] });
  const request = get({ host: '127.0.0.1', port, agent: new CloudAgents().httpAgent });
  const [, response] = await once(server, 'request');
  response.flushHeaders();
  const [body] = await once(request, 'response');
  for (let i = 0; i < 20; i++) {
    t.mock.timers.tick(50_000);
    response.write('x');
    await once(body, 'data');
  }
  const failed = once(request, 'error');
  t.mock.timers.tick(70_000);
  assert.match((await failed)[0].message, /stalled for 60 s/);
});
