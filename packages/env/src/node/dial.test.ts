import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, type Server, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { dial } from './dial.ts';
import { createNodeNetwork } from './network.ts';

async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  server.on('connection', (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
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
