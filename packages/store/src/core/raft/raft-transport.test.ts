import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { GrpcServer } from '@tessera/grpc';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { RaftTransport } from './raft-transport.ts';

test('raft transport: closes a connection that is no longer used, and opens it again on demand', async () => {
  const clock = new ManualClock();
  const env = createMemoryEnv({ clock, seed: 1 });
  const server = new GrpcServer(env);
  const streams = { opened: 0, closed: 0, batches: 0 };
  server.stream(Tikv.BatchRaft, () => {
    streams.opened++;
    return { message: () => streams.batches++, halfClosed: () => {}, cancelled: () => streams.closed++ };
  });
  const listener = await env.network.listen({ host: '127.0.0.1', port: 0, onSocket: (one) => server.onSocket(one) });
  const transport = new RaftTransport({ ...env, credentials: {}, addressOf: async () => `127.0.0.1:${listener.port}` });
  const pass = async (seconds: number, isSending: boolean): Promise<void> => {
    for (let left = seconds; left > 0; left -= 10) {
      if (isSending) transport.send(2, [new RaftMessage()]);
      for (let i = 0; i < 10; i++) await new Promise(setImmediate);
      clock.advance(10_000);
    }
  };
  await pass(200, true);
  assert.deepEqual(streams, { opened: 1, closed: 0, batches: 20 });
  await pass(130, false);
  assert.equal(streams.closed, 1);
  await pass(10, true);
  assert.deepEqual(streams, { opened: 2, closed: 1, batches: 21 });
  transport.close();
  await listener.close();
});
