import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Socket } from '@tessera/env';
import { Output } from './output.ts';

const socket = { write: (_: Uint8Array, done: () => void) => done() } as Socket;

test('output: small responses on a thousand connections at once reuse their buffers', () => {
  const outputs = Array.from({ length: 1000 }, () => new Output());
  const buffers = new Set<Uint8Array>();
  for (let iteration = 0; iteration < 3; iteration++) {
    for (const output of outputs) {
      output.ping(iteration);
      buffers.add(output.writer.buffer);
    }
    for (const output of outputs) output.flush(socket);
  }
  assert.equal(buffers.size, outputs.length);
});
