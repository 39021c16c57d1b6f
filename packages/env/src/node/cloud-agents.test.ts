import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { fromUtf8, must } from '@tessera/base';
import { TestAuthority } from '../../../../tests/support/certificates.ts';
import { type AgentOptions, CloudAgents } from './cloud-agents.ts';
import { proxyEnvOf } from './proxy-variables.ts';

const VARIABLES = ['HTTP_PROXY', 'HTTPS_PROXY', 'ALL_PROXY', 'NO_PROXY'].flatMap((name) => [name, name.toLowerCase()]);

async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  server.on('connection', (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** Agents read the variables when they are created. */
function agentsWith(variables: Readonly<Record<string, string>>, options?: AgentOptions): CloudAgents {
  const before = { ...process.env };
  for (const name of VARIABLES) delete process.env[name];
  Object.assign(process.env, variables);
  const agents = new CloudAgents(options);
  for (const name of VARIABLES) delete process.env[name];
  Object.assign(process.env, before);
  return agents;
}

function fetchWith({ httpAgent, httpsAgent }: CloudAgents, url: string): Promise<string> {
  const [send, agent] = url.startsWith('https:') ? [https.get, httpsAgent] : [get, httpAgent];
  return new Promise((resolve, reject) => {
    send(url, { agent }, (response) => resolve(text(response))).on('error', reject);
  });
}

const responding = (body: string) => (_request: IncomingMessage, response: ServerResponse) =>
  response.setHeader('connection', 'close').end(body);

test('cloud agents: only NO_PROXY leads around the proxy', async (t) => {
  const port = await listen(t, createServer(responding('direct')));
  const HTTP_PROXY = `127.0.0.1:${await listen(t, createServer(responding('proxy')))}`;
  for (const [NO_PROXY, host, expected] of [
    ['', '127.0.0.1', 'proxy'],
    ['*', '127.0.0.1', 'direct'],
    ['a.test, LOCALHOST', 'localhost', 'direct'],
    ['.localhost', 'localhost', 'direct'],
    ['host', 'localhost', 'proxy'],
    [`127.0.0.1:${port}`, '127.0.0.1', 'direct'],
    ['127.0.0.1:1', '127.0.0.1', 'proxy'],
    ['127.0.0.9/24', '127.0.0.1', 'direct'],
    ['127.0.0.2/31', '127.0.0.1', 'proxy'],
  ] as const) {
    assert.equal(await fetchWith(agentsWith({ HTTP_PROXY, NO_PROXY }), `http://${host}:${port}`), expected, NO_PROXY);
  }
  assert.deepEqual(proxyEnvOf(['HTTPS_PROXY'], { https_proxy: 'proxy.test:3128', no_proxy: 'a.test,[::1]' }), {
    HTTP_PROXY: 'http://proxy.test:3128/',
    HTTPS_PROXY: 'http://proxy.test:3128/',
    NO_PROXY: 'a.test,.a.test,::1',
  });
});

test('cloud agents: a request fails if the proxy rejects it, hangs, is down or is invalid', async (t) => {
  const { ca, cert, key } = await (await TestAuthority.create()).issue('bucket');
  const pem = (bytes: Uint8Array | undefined): string => fromUtf8(must(bytes, 'PEM'));
  let connections = 0;
  const bucket = https.createServer({ cert: pem(cert), key: pem(key) }, responding('body'));
  const port = await listen(
    t,
    bucket.on('connection', () => connections++),
  );
  const url = `https://127.0.0.1:${port}`;
  const logins: unknown[] = [];
  const proxy = createServer().on('connect', ({ headers }, socket) => {
    socket.on('error', () => {});
    const count = logins.push(headers['proxy-authorization']);
    if (count <= 2) socket.write(`HTTP/1.1 ${count === 1 ? '200 OK' : '403 Forbidden'}\r\n\r\n`);
    if (count === 1) socket.pipe(connect(port, '127.0.0.1')).pipe(socket);
  });
  const HTTPS_PROXY = `http://u:p%40@127.0.0.1:${await listen(t, proxy)}`;
  const agents = agentsWith({ HTTPS_PROXY }, { ca: pem(ca) });
  assert.equal(await fetchWith(agents, url), 'body');
  assert.equal(logins[0], `Basic ${btoa('u:p@')}`);
  await assert.rejects(fetchWith(agents, url), /via http:\/\/127.0.0.1:\d+\/: .* 403 Forbidden/);
  const hanging = fetchWith(agents, url);
  await once(proxy, 'connect');
  agents.cancelConnecting();
  await assert.rejects(hanging, { code: 'ETIMEDOUT' });
  proxy.close();
  await assert.rejects(fetchWith(agents, url), { code: 'ECONNREFUSED' });
  await assert.rejects(fetchWith(agentsWith({ HTTPS_PROXY: 'socks5://127.0.0.1:1' }), url), /HTTPS_PROXY must have/);
  assert.equal(connections, 1);
});

for (const route of ['directly', 'through a proxy']) {
  test(`cloud agents: a connection ${route} is closed when it stalls, and not while it receives data`, async (t) => {
    const server = createServer();
    const port = await listen(t, server);
    t.mock.timers.enable({ apis: ['setInterval'] });
    const { httpAgent: agent } = agentsWith(route === 'directly' ? {} : { HTTP_PROXY: `127.0.0.1:${port}` });
    const request = get({ host: '127.0.0.1', port, agent });
    const [, response] = await once(server, 'request');
    response.flushHeaders();
    const [body] = await once(request, 'response');
    for (let i = 0; i < 20; i++) {
      t.mock.timers.tick(50_000);
      response.write('x');
      await once(body, 'data');
    }
    const failed = once(request, 'error');
    const closed = new Promise((resolve) => body.socket.once('close', resolve));
    t.mock.timers.tick(70_000);
    assert.match((await failed)[0].message, /stalled for 60 s/);
    await closed;
  });
}
