import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { type Compressor, inlineCompressor, type Network } from '@tessera/env';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { GrpcServer } from '@tessera/grpc';
import { Message, MessageType } from '@tessera/proto/eraftpb';
import { Done, RaftMessage, SnapshotChunk } from '@tessera/proto/raft_serverpb';
import { BatchRaftMessage, Tikv } from '@tessera/proto/tikvpb';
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

test('raft transport: opens its stream although the queue filled up while another caller looked up the address', async () => {
  const env = createMemoryEnv({ clock: new ManualClock(), seed: 1 });
  const server = new GrpcServer(env);
  let received = 0;
  server.stream(Tikv.BatchRaft, () => ({
    message(bytes) {
      received += BatchRaftMessage.decode(bytes).msgs.length;
    },
    halfClosed: () => {},
  }));
  const listener = await env.network.listen({ host: '127.0.0.1', port: 0, onSocket: (one) => server.onSocket(one) });
  const address = Promise.withResolvers<string>();
  const transport = new RaftTransport({ ...env, credentials: {}, addressOf: () => address.promise });
  const client = transport.clientOf(2);
  while (transport.stats.dropped === 0) transport.send(2, [new RaftMessage()]);
  address.resolve(`127.0.0.1:${listener.port}`);
  await client;
  transport.send(2, [new RaftMessage()]);
  for (let i = 0; i < 1000 && received === 0; i++) await new Promise(setImmediate);
  transport.close();
  await listener.close();
  assert.ok(received > 0);
});

test('raft transport: heartbeats overtake a backlog of appends, which stay in order', async () => {
  const env = createMemoryEnv({ clock: new ManualClock(), seed: 1 });
  const server = new GrpcServer(env);
  const received: string[] = [];
  server.stream(Tikv.BatchRaft, () => ({
    message(bytes) {
      for (const { regionId, message } of BatchRaftMessage.decode(bytes).msgs)
        received.push(regionId === 0 ? 'liveness' : `${message?.msgType}:${message?.index}`);
    },
    halfClosed: () => {},
  }));
  const listener = await env.network.listen({ host: '127.0.0.1', port: 0, onSocket: (one) => server.onSocket(one) });
  const transport = new RaftTransport({ ...env, credentials: {}, addressOf: async () => `127.0.0.1:${listener.port}` });
  const { MsgAppend, MsgHeartbeat } = MessageType;
  const messageOf = (msgType: MessageType, index: number, bytes: number): RaftMessage => {
    const entries = bytes === 0 ? [] : [{ data: new Uint8Array(bytes) }];
    const message = Message.decode(Message.encode({ msgType, index, entries }));
    return Object.assign(new RaftMessage(), { regionId: 1, message });
  };
  const receive = async (count: number): Promise<void> => {
    for (let i = 0; i < 10_000 && received.length < count; i++) await new Promise(setImmediate);
  };
  transport.send(2, [new RaftMessage()]);
  await receive(1);
  received.length = 0;
  const indexes = Array.from({ length: 20 }, (_, i) => i);
  for (const index of indexes) transport.send(2, [messageOf(MsgAppend, index, 1024 * 1024)]);
  transport.send(2, [messageOf(MsgAppend, 20, 0), messageOf(MsgHeartbeat, 0, 0), new RaftMessage()]);
  await receive(23);
  assert.deepEqual(
    received.filter((one) => one.startsWith(`${MsgAppend}:`)),
    [...indexes, 20].map((index) => `${MsgAppend}:${index}`),
  );
  for (const urgent of [`${MsgHeartbeat}:0`, 'liveness'])
    assert.ok(received.slice(0, 6).includes(urgent), `${received}`);
  transport.close();
  await listener.close();
});

for (const encoding of ['gzip', 'deflate'] as const) {
  test(`raft transport: ${encoding} compresses drawn messages and snapshot chunks, which stay in order`, async () => {
    const env = createMemoryEnv({ clock: new ManualClock(), seed: 1 });
    const prng = new Prng(encoding.length);
    const server = new GrpcServer(env);
    const [entries, chunks]: [Uint8Array[], Uint8Array[]] = [[], []];
    server.stream(Tikv.BatchRaft, () => ({
      message(bytes) {
        for (const { message } of BatchRaftMessage.decode(bytes).msgs)
          entries.push(new Uint8Array(message?.entries[0]?.data ?? []));
      },
      halfClosed: () => {},
    }));
    server.stream(Tikv.Snapshot, (call) => ({
      message: (bytes) => void chunks.push(new Uint8Array(SnapshotChunk.decode(bytes).data)),
      halfClosed: () => call.reply(Done, {}),
    }));
    const listener = await env.network.listen({ host: '127.0.0.1', port: 0, onSocket: (one) => server.onSocket(one) });
    let wireBytes = 0;
    const connect = env.network.connect.bind(env.network);
    env.network.connect = async (...args: Parameters<Network['connect']>) => {
      const socket = await connect(...args);
      const write = socket.write.bind(socket);
      socket.write = (bytes, ...rest) => {
        wireBytes += bytes.length;
        return write(bytes, ...rest);
      };
      return socket;
    };
    const compressor: Compressor = async (format, bytes) => {
      for (let steps = prng.int(0, 4); steps > 0; steps--) await new Promise(setImmediate);
      return await inlineCompressor(format, bytes);
    };
    const compression = { encoding, fromBytes: 4096, compressor };
    const transport = new RaftTransport({
      ...env,
      credentials: {},
      compression,
      addressOf: async () => `127.0.0.1:${listener.port}`,
    });
    const sent = Array.from({ length: 40 }, (_, i) =>
      prng.chance(0.2) ? prng.fill(new Uint8Array(5000)) : new Uint8Array(prng.pick([10, 9000, 600_000])).fill(i),
    );
    transport.send(2, [new RaftMessage()]);
    const delivered = Promise.withResolvers<boolean>();
    transport.sendSnapshot(2, new RaftMessage(), ReadableStream.from(sent), delivered.resolve);
    assert.equal(await delivered.promise, true);
    for (const data of sent) {
      const message = Message.decode(Message.encode({ msgType: MessageType.MsgAppend, entries: [{ data }] }));
      transport.send(2, [Object.assign(new RaftMessage(), { regionId: 1, message })]);
      if (prng.chance(0.5)) await new Promise(setImmediate);
    }
    for (let i = 0; i < 10_000 && entries.length <= sent.length; i++) await new Promise(setImmediate);
    assert.deepEqual([entries.slice(1), chunks.slice(1)], [sent, sent]);
    assert.ok(wireBytes > 0 && wireBytes < 600_000, `${wireBytes} bytes were sent`);
    transport.close();
    await listener.close();
  });
}
