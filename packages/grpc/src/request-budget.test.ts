/** The service boundary: budgets of request messages, and exceptions of handlers. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { gzipSync } from 'node:zlib';
import { AssertionError, fromUtf8, utf8 } from '@tessera/base';
import { Health } from '@tessera/proto/grpc.health.v1';
import { RawBatchGetRequest } from '@tessera/proto/kvrpcpb';
import { BatchCommandsRequest, Tikv } from '@tessera/proto/tikvpb';
import { Flag } from './http2.ts';
import { Status } from './status.ts';
import { TEST } from './testing/bytes-service.ts';
import { dataFrame, message, type RawPeer } from './testing/raw-peer.ts';
import { ServerFixture } from './testing/server-fixture.ts';
import type { ServerCall } from './types.ts';

const GZIP = { 'grpc-encoding': 'gzip' };
const gzipped = (bytes: Uint8Array | string): Uint8Array => message(gzipSync(bytes), 1);
const trailersOf = (peer: RawPeer): string => peer.lines().findLast((line) => line.includes('grpc-status')) ?? '';

test('request budget: a health check is small, also after decompression', () => {
  const fixture = new ServerFixture();
  fixture.server.unary(Health.Check, () => assert.fail('the handler must not run'));
  const peer = fixture.connect();
  const large = Buffer.alloc(10_000, Uint8Array.of(0x0a, 0));
  peer.send(peer.request(1, Health.Check.path, GZIP), dataFrame(1, gzipped(large), Flag.END_STREAM));
  assert.match(trailersOf(peer), /grpc-status=8 .*larger than 4096 bytes after decompression/);
  peer.send(peer.request(3, Health.Check.path), dataFrame(3, message(large), Flag.END_STREAM));
  assert.match(trailersOf(peer), /grpc-status=8 .*larger than the limit of 4096/);
});

test('request budget: elements and fields are counted at all depths before a handler runs', () => {
  const fixture = new ServerFixture({
    budgetOf: () => ({ messageBytes: 1e6, decompressedBytes: 1e6, elements: 5000 }),
  });
  fixture.server.unary(Tikv.BatchCommands, (call) => call.finish());
  const outcome = (bytes: Uint8Array): string => {
    const peer = fixture.connect();
    peer.send(peer.request(1, Tikv.BatchCommands.path, GZIP), dataFrame(1, gzipped(bytes), Flag.END_STREAM));
    return trailersOf(peer);
  };
  const batch = (keys: number, ids: number): Uint8Array => {
    const value = RawBatchGetRequest.decode(Buffer.alloc(2 * keys, Uint8Array.of(0x12, 0)));
    const requests = [{ cmd: { kind: 'rawBatchGet', value } as const }];
    return BatchCommandsRequest.encode({ requests, requestIds: Array(ids).fill(1) });
  };
  assert.match(outcome(batch(4997, 1)), /grpc-status=0/);
  assert.match(outcome(batch(4998, 1)), /grpc-status=8 .*limit of 5000 elements/);
  assert.match(outcome(batch(0, 6000)), /grpc-status=8 .*limit of 5000 elements/);
  const unknownFields = Buffer.alloc(2 * 40_001, Uint8Array.of(0x78, 0));
  assert.match(outcome(unknownFields), /grpc-status=8 .*limit of 40000 fields/);
  const group = Buffer.concat([Uint8Array.of(0x7b), unknownFields, Uint8Array.of(0x7c)]);
  assert.match(outcome(group), /grpc-status=8 .*limit of 40000 fields/);
});

function streamServer(paused: boolean) {
  const fixture = new ServerFixture();
  const events: string[] = [];
  const calls: ServerCall[] = [];
  fixture.server.stream(TEST.upload, (call) => {
    calls.push(call);
    if (paused) call.pause();
    return { message: (bytes) => events.push(fromUtf8(bytes.subarray(0, 1))), halfClosed: () => events.push('end') };
  });
  const peer = fixture.connect();
  peer.send(peer.request(1, TEST.upload.path, GZIP));
  return { fixture, peer, events, call: calls[0] as ServerCall };
}

test('request budget: a paused call decompresses nothing, and keeps the order of its messages', () => {
  const { fixture, peer, events, call } = streamServer(true);
  peer.send(dataFrame(1, gzipped('a')), dataFrame(1, message(utf8('b')), Flag.END_STREAM));
  fixture.runDeferred();
  assert.deepEqual(events, []);
  call.resume();
  fixture.runDeferred();
  assert.deepEqual(events, ['a', 'b', 'end']);
});

test('request budget: a call that is rejected while it is paused releases its messages', () => {
  const { fixture, peer, call } = streamServer(true);
  peer.send(dataFrame(1, message(utf8('not gzip'), 1)));
  call.finish(Status.UNAUTHENTICATED, 'wrong token');
  fixture.runDeferred();
  assert.match(trailersOf(peer), /grpc-status=16/);
  assert.equal(fixture.server.memory.usedBytes, 0);
});

test('request budget: large compressed messages are spread over event-loop iterations', () => {
  const { fixture, peer, events } = streamServer(false);
  peer.send(...['a', 'b', 'c'].map((letter) => dataFrame(1, gzipped(letter.repeat(4 << 20)))));
  assert.deepEqual(events, ['a']);
  fixture.runDeferredOnce();
  assert.deepEqual(events, ['a', 'b']);
  fixture.runDeferred();
  assert.deepEqual(events, ['a', 'b', 'c']);
});

test('service boundary: a failed assertion fails its call only, and is logged at a bounded rate', () => {
  const fixture = new ServerFixture();
  fixture.server.unary(TEST.unary, () => {
    throw new AssertionError('unexpected input');
  });
  const peer = fixture.connect();
  const call = (id: number): void => {
    peer.send(peer.request(id, TEST.unary.path), dataFrame(id, message(utf8('x')), Flag.END_STREAM));
    assert.match(trailersOf(peer), /grpc-status=13 .*unexpected input/);
  };
  for (let i = 0; i < 25; i++) call(2 * i + 1);
  assert.equal(fixture.logged.length, 10);
  fixture.clock.advance(10_000);
  call(101);
  assert.equal(fixture.logged.at(-1)?.fields?.['suppressed'], 15);
});
