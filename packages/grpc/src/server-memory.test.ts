/** A server with a memory budget, frame by frame. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '@tessera/env';
import { countedTasks, ManualClock } from '@tessera/env/memory';
import { Flag } from './http2.ts';
import { serverMemory } from './server-memory.ts';
import { BYTES, TEST } from './testing/bytes-service.ts';
import { dataFrame, message, type RawPeer, reset, windowUpdate } from './testing/raw-peer.ts';
import { ServerFixture } from './testing/server-fixture.ts';
import type { ServerCall, ServerOptions } from './types.ts';

const KIB = 1024;
/** The cap of large requests, a third of the budget, admits one of these at a time. */
const LARGE = message(new Uint8Array(60 * KIB));

function open(options: Partial<ServerOptions> = {}, limitBytes = 1 << 20) {
  const due: (() => void)[] = [];
  const budget = new MemoryBudget(
    { clock: new ManualClock(), tasks: countedTasks((task) => void due.push(task)) },
    limitBytes,
  );
  const shares = serverMemory(budget, 1 << 30);
  const fixture = new ServerFixture({ shares, ...options });
  const calls: ServerCall[] = [];
  fixture.server.unary(TEST.unary, (call) => void calls.push(call));
  const run = (ms = 0): void => {
    for (let passed = 0; passed <= ms; passed += 100) {
      if (passed > 0) fixture.clock.advance(100);
      do fixture.runDeferred();
      while (due.splice(0).map((task) => task()).length > 0);
    }
  };
  return { budget, shares, fixture, calls, run };
}

function begin(peer: RawPeer, id: number, bytes = LARGE): void {
  peer.send(peer.request(id, TEST.unary.path), dataFrame(id, bytes.subarray(0, KIB)));
}

function finish(peer: RawPeer, id: number): void {
  for (let at = KIB; at < LARGE.length; at += 4 * KIB) peer.send(dataFrame(id, LARGE.subarray(at, at + 4 * KIB)));
  peer.send(dataFrame(id, new Uint8Array(), Flag.END_STREAM));
}

const windows = (peer: RawPeer): string[] =>
  peer.lines().flatMap((line) => /^WINDOW_UPDATE (\d+)/.exec(line)?.[1] ?? []);

test('server memory: half-received requests hold only their buffers, and delay no other request', () => {
  const { shares, fixture, calls, run } = open();
  const [slow, other] = [fixture.connect(), fixture.connect()];
  for (let id = 1; id < 20; id += 2) begin(slow, id);
  run(10_000);
  assert.deepEqual([shares.largeRequests.usedBytes, shares.buffered.usedBytes], [0, (60 + 9 * 16) * KIB]);
  begin(other, 1);
  finish(other, 1);
  assert.equal(calls.length, 1);
});

test('server memory: a client that reads slowly keeps a stream that exceeds the buffer limit, until it stops', () => {
  const { fixture, calls, run } = open({ limits: { connectionBufferBytes: 100 * KIB, totalBufferBytes: 200 * KIB } });
  const peer = fixture.connect();
  peer.send(peer.request(1, TEST.unary.path), dataFrame(1, message(new Uint8Array(1)), Flag.END_STREAM));
  const call = calls[0] as ServerCall;
  call.sendBytes(new Uint8Array(400 * KIB));
  for (let i = 0; i < 10; i++) {
    run(1000);
    peer.send(windowUpdate(0, KIB), windowUpdate(1, KIB));
    call.sendBytes(new Uint8Array(1));
  }
  assert.equal(call.closed, false);
  run(5000);
  call.sendBytes(new Uint8Array(1));
  assert.equal(call.closed, true);
});

test('server memory: without memory for buffers, a request gets its window with its working memory', () => {
  const { budget, shares, fixture, calls, run } = open();
  shares.buffered.admits = () => false;
  const peer = fixture.connect();
  for (const id of [1, 3, 5]) begin(peer, id);
  peer.send(peer.request(7, TEST.unary.path), dataFrame(7, message(new Uint8Array(10)), Flag.END_STREAM));
  run();
  assert.deepEqual([windows(peer), calls.length], [['1'], 1]);
  finish(peer, 1);
  run();
  assert.deepEqual([windows(peer).filter((id) => id !== '1'), calls.length], [[], 2]);
  peer.send(reset(3, 8));
  for (const call of calls.splice(0)) call.reply(BYTES, new Uint8Array(1));
  run();
  assert.deepEqual(windows(peer), ['5']);
  finish(peer, 5);
  calls[0]?.reply(BYTES, new Uint8Array(1));
  run();
  assert.deepEqual([budget.usedBytes, budget.isContended], [0, false]);
});

test('server memory: a request with many elements waits for their memory, and keeps the order of its stream', () => {
  const { budget, shares, fixture, run } = open();
  const method = { ...TEST.both, request: { ...BYTES, shapeOf: () => 'list' as const } };
  const lengths: number[] = [];
  fixture.server.stream(method, () => ({
    message: ({ length }) => void lengths.push(length),
    halfClosed: () => void lengths.push(-1),
    cancelled: () => {},
  }));
  const keys = (count: number): Uint8Array => message(Buffer.alloc(3 * count, Uint8Array.of(10, 1, 0)));
  const peer = fixture.connect();
  shares.smallRequests.add(64 * KIB);
  peer.send(
    peer.request(1, method.path),
    dataFrame(1, Buffer.concat([keys(10), keys(1000), keys(1)]), Flag.END_STREAM),
  );
  run();
  assert.deepEqual(lengths, [30]);
  shares.smallRequests.add(-64 * KIB);
  run();
  assert.deepEqual(lengths, [30, 3000, 3, -1]);
  peer.send(peer.request(3, method.path), dataFrame(3, keys(5000)));
  run();
  assert.match(peer.lines().join(), /grpc-status=8 .*5000 elements does not fit/);
  assert.equal(budget.usedBytes, 0);
});

test('server memory: the elements of a large message are counted once and in steps, and its stream keeps its order', () => {
  for (const end of ['half-close', 'reset', 'malformed']) {
    const budgetOf = () => ({ messageBytes: 1e6, decompressedBytes: 1e6, elements: 60_000 });
    const { budget, fixture, run } = open({ budgetOf }, 1 << 30);
    let counted = 0;
    const shapeOf = () => {
      counted++;
      return 'list' as const;
    };
    const method = { ...TEST.both, request: { ...BYTES, shapeOf } };
    const lengths: number[] = [];
    fixture.server.stream(method, () => ({
      message: ({ length }) => void lengths.push(length),
      halfClosed: () => void lengths.push(-1),
    }));
    const large = message(Buffer.alloc(end === 'malformed' ? 149_999 : 150_000, Uint8Array.of(10, 1, 0)));
    const peer = fixture.connect();
    peer.send(peer.request(1, method.path));
    for (let at = 0; at < large.length; at += 8 * KIB) peer.send(dataFrame(1, large.subarray(at, at + 8 * KIB)));
    peer.send(end === 'reset' ? reset(1, 8) : dataFrame(1, message(new Uint8Array()), Flag.END_STREAM));
    assert.ok(counted > 0 && counted < 10_000, `${counted}`);
    run();
    assert.deepEqual(lengths, end === 'half-close' ? [150_000, 0, -1] : []);
    if (end === 'half-close') assert.equal(counted, 50_000);
    else assert.equal(budget.usedBytes, 0);
  }
});

test('server memory: a request that can never fit is rejected at its prefix, with the reason', () => {
  const { fixture, run } = open();
  const peer = fixture.connect();
  begin(peer, 1, message(new Uint8Array(1 << 20)));
  run();
  assert.match(peer.lines().join(), /grpc-status=8 .*memory/);
});

test('server memory: a client that stops sending keeps its memory until another request needs it', () => {
  const { shares, fixture, run } = open();
  shares.buffered.admits = () => false;
  const [stalled, other] = [fixture.connect(), fixture.connect()];
  begin(stalled, 1);
  run(10_000);
  assert.deepEqual(
    stalled.lines().filter((line) => !line.startsWith('WINDOW_UPDATE') && !line.startsWith('PING')),
    [],
  );
  begin(other, 1);
  run(1000);
  assert.match(stalled.lines().join(), /grpc-status=14 .*stopped sending/);
  assert.deepEqual(windows(other), ['1']);
});

test('server memory: a response that its client does not read is dropped when another response needs the memory', async () => {
  const { shares, fixture, calls, run } = open();
  const peer = fixture.connect();
  peer.send(peer.request(1, TEST.unary.path), dataFrame(1, message(new Uint8Array(1)), Flag.END_STREAM));
  calls[0]?.reply(BYTES, new Uint8Array(400 * KIB));
  run(10_000);
  assert.ok(shares.responses.usedBytes > 300 * KIB);
  const waiting = shares.responses.reserve(200 * KIB);
  run(1000);
  assert.equal((await waiting).bytes, shares.responses.usedBytes);
  assert.match(peer.lines().join(), /RST_STREAM 1 11/);
});
