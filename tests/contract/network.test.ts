/** Runs the Network contract on plain TCP, with mutual TLS, and in memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { MemoryNetwork, microtasks } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { TestAuthority } from '../support/certificates.ts';
import { networkContract } from './network.ts';

const { network } = createNodeEnv({ log: silentLogger });

networkContract('Node, TCP', async () => ({ network }));

test('socket: a connection whose data takes long to process is read a little at a time', async (t) => {
  const upload = new Uint8Array(8 << 20);
  const closed = Promise.withResolvers<unknown>();
  const bytesByIteration = [0];
  const data = ({ length }: Uint8Array): void => {
    const bytes = bytesByIteration.pop() ?? 0;
    if (bytes === 0) setImmediate(() => bytesByIteration.push(0));
    bytesByIteration.push(bytes + length);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  };
  const listener = await network.listen({
    host: '127.0.0.1',
    port: 0,
    onSocket: (socket) => socket.attach({ data, closed: closed.resolve }),
  });
  t.after(() => listener.close());
  const socket = await network.connect({ host: '127.0.0.1', port: listener.port });
  socket.attach({ data() {}, closed() {} });
  socket.write(upload);
  socket.end();
  assert.ifError(await closed.promise);
  assert.equal(
    bytesByIteration.reduce((sum, bytes) => sum + bytes),
    upload.length,
  );
  assert.ok(Math.max(...bytesByIteration) <= 512 << 10, `${bytesByIteration}`);
});

const authority = await TestAuthority.create();
const [server, client] = await Promise.all([authority.issue('server'), authority.issue('client')]);
networkContract('Node, mutual TLS', async () => ({
  network,
  tls: {
    server: { material: () => server, requireClientCertificate: true, alpn: ['h2'] },
    client: { material: () => client, alpn: ['h2'] },
    clientName: 'client',
  },
}));

networkContract('memory', async () => ({ network: new MemoryNetwork(microtasks) }));
