import assert from 'node:assert/strict';
import test from 'node:test';
import { Flag, FrameType } from './http2.ts';
import { BANDWIDTH_PING } from './ping-acks.ts';
import { BYTES, TEST } from './testing/bytes-service.ts';
import { dataFrame, frame, message } from './testing/raw-peer.ts';
import { ServerFixture } from './testing/server-fixture.ts';

function connected() {
  const fixture = new ServerFixture();
  fixture.server.unary(TEST.unary, (call, bytes) => call.reply(BYTES, bytes));
  const peer = fixture.connect();
  let id = -1;
  const acknowledged = () => peer.take().flatMap(({ type, payload }) => (type === 'PING' ? [[...payload]] : []));
  return {
    ping(payload: Uint8Array) {
      peer.send(frame(FrameType.PING, 0, 0, payload));
      return acknowledged();
    },
    echo(bytes: number) {
      id += 2;
      peer.send(peer.request(id, TEST.unary.path), dataFrame(id, message(new Uint8Array(bytes)), Flag.END_STREAM));
      return acknowledged();
    },
  };
}

test('ping acks: a bandwidth ping is acknowledged once, when a quarter of the smallest window has been sent', () => {
  const { ping, echo } = connected();
  assert.deepEqual([ping(BANDWIDTH_PING), echo(10), echo(10_000)], [[], [], []]);
  assert.deepEqual([echo(10_000), echo(10_000), echo(10_000)], [[[...BANDWIDTH_PING]], [], []]);
});

test('ping acks: any other ping is acknowledged immediately, and acknowledgements keep their order', () => {
  const { ping } = connected();
  const keepalive = new Uint8Array(8);
  assert.deepEqual(ping(keepalive), [[...keepalive]]);
  assert.deepEqual([ping(BANDWIDTH_PING), ping(BANDWIDTH_PING)], [[], [[...BANDWIDTH_PING]]]);
  assert.deepEqual(ping(keepalive), [[...BANDWIDTH_PING], [...keepalive]]);
});
