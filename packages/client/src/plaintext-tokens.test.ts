// biome-ignore-all lint/style/noRestrictedImports: the test observes the real sockets of the process
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import process from 'node:process';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { requestHttp } from '@tessera/pd-client/http';
import { connect } from './index.ts';

test('token: without TLS, it is sent only to a loopback address, unless the variable allows more', async (t) => {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const dialed = new Set<string>();
  const { connect: connectSocket } = Socket.prototype;
  // Every connection is led to the server above, so none can leave this machine.
  t.mock.method(Socket.prototype, 'connect', function (this: Socket, args: [{ host: string }]) {
    dialed.add(args[0].host);
    args[0].host = '127.0.0.1';
    return Reflect.apply(connectSocket, this, [args]);
  });
  const env = createNodeEnv({ log: silentLogger });
  const attempt = async (host: string, token: string | undefined): Promise<string[]> => {
    dialed.clear();
    const address = `${host}:${port}`;
    const options = { pdEndpoints: [address], env, timeoutMs: 300, ...(token && { token }) };
    return [
      await connect(options).then(String, String),
      await requestHttp(env.network, address, '/', { token, timeoutMs: 10_000 }).then(String, String),
    ];
  };

  const [ofGrpc = '', ofHttp = ''] = await attempt('192.0.2.1', 'secret');
  assert.match(ofGrpc, /PD denied access: .*TESSERA_ALLOW_PLAINTEXT_TOKENS/);
  assert.match(ofHttp, /TESSERA_ALLOW_PLAINTEXT_TOKENS/);
  assert.deepEqual([...dialed], []);
  await attempt('192.0.2.1', undefined);
  assert.deepEqual([...dialed], ['192.0.2.1']);
  await attempt('127.0.0.2', 'secret');
  assert.deepEqual([...dialed], ['127.0.0.2']);
  process.env['TESSERA_ALLOW_PLAINTEXT_TOKENS'] = 'true';
  t.after(() => delete process.env['TESSERA_ALLOW_PLAINTEXT_TOKENS']);
  await attempt('192.0.2.1', 'secret');
  assert.deepEqual([...dialed], ['192.0.2.1']);
});
