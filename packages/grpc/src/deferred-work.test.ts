/**
 * Bytes that are sent outside a read event and exceed the peer's window start to leave in the same event-loop
 * iteration.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { Flag, Setting } from './http2.ts';
import { BYTES, TEST } from './testing/bytes-service.ts';
import { dataFrame, message, windowUpdate } from './testing/raw-peer.ts';
import { ServerFixture } from './testing/server-fixture.ts';
import type { ServerCall } from './types.ts';

/** Returns the payload size of each DATA frame. */
const sizes = (frames: readonly { readonly type: string; readonly payload: Uint8Array }[]): number[] =>
  frames.filter(({ type }) => type === 'DATA').map(({ payload }) => payload.length);

/** A server that responds to `unary` when the test chooses. */
class Later extends ServerFixture {
  readonly calls: ServerCall[] = [];

  constructor() {
    super();
    this.server.unary(TEST.unary, (call) => this.calls.push(call));
  }
}

test('deferred work: a response larger than the window starts without further input from the client', () => {
  const server = new Later();
  const peer = server.connect([[Setting.INITIAL_WINDOW_SIZE, 20_000]]);
  peer.send(peer.request(1, TEST.unary.path), dataFrame(1, message(Uint8Array.of(1)), Flag.END_STREAM));
  peer.take();
  server.calls[0]?.reply(BYTES, new Uint8Array(30_000));
  server.runDeferred();
  assert.deepEqual(sizes(peer.take()), [16_384, 3616]);
  peer.send(windowUpdate(1, 20_000));
  const rest = peer.take();
  assert.deepEqual(sizes(rest), [10_005]);
  assert.equal(rest.at(-1)?.headers['grpc-status'], '0');
});

test('deferred work: large responses are sent over several event-loop iterations', () => {
  const server = new Later();
  const peer = server.connect([[Setting.INITIAL_WINDOW_SIZE, 10_000_000]]);
  peer.send(windowUpdate(0, 20_000_000));
  for (const id of [1, 3]) {
    peer.send(peer.request(id, TEST.unary.path), dataFrame(id, message(Uint8Array.of(1)), Flag.END_STREAM));
  }
  peer.take();
  const [first, second] = server.calls;
  const pieces = [new Uint8Array(1_000_000).fill(1), new Uint8Array(500_000).fill(2)];
  first?.sendLarge(pieces);
  first?.finish();
  second?.reply(BYTES, new Uint8Array(300_000));
  const came: Uint8Array[] = [];
  let iterations = 0;
  for (; server.server.memory.usedBytes > 0; iterations++) {
    server.runDeferredOnce();
    const frames = peer.take();
    const bytes = sizes(frames).reduce((sum, size) => sum + size, 0);
    assert.ok(bytes < 600_000, `${bytes} bytes in one turn`);
    came.push(...frames.filter(({ type, streamId }) => type === 'DATA' && streamId === 1).map((one) => one.payload));
  }
  assert.ok(iterations > 3);
  assert.equal(Buffer.compare(Buffer.concat(came), message(Buffer.concat(pieces))), 0);
});

test('deferred work: a response queued after much other output is sent too', () => {
  const server = new Later();
  const peer = server.connect([[Setting.INITIAL_WINDOW_SIZE, 400_000]]);
  peer.send(windowUpdate(0, 1_000_000));
  for (const id of [1, 3]) {
    peer.send(peer.request(id, TEST.unary.path), dataFrame(id, message(Uint8Array.of(1)), Flag.END_STREAM));
  }
  peer.take();
  const [first, second] = server.calls;
  first?.reply(BYTES, new Uint8Array(300_000));
  second?.reply(BYTES, new Uint8Array(500_000));
  server.runDeferred();
  assert.equal(
    sizes(peer.take()).reduce((sum, size) => sum + size, 0),
    700_005,
  );
});
