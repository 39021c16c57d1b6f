import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { Slab } from './slab.ts';

test('slab: a string starts as zeros, and keeps its bytes until its own slab is released', () => {
  const prng = new Prng(1);
  const users = Array.from({ length: 5 }, (_, i) => ({ slab: new Slab(i > 0), strings: [] as [Uint8Array, number][] }));
  const seen = new Map<Uint8Array, Slab>();
  let reused = 0;
  for (let step = 0; step < 20_000; step++) {
    const user = prng.pick(users);
    if (prng.chance(0.002)) {
      for (const [string, byte] of user.strings.splice(0)) assert.ok(string.every((one) => one === byte));
      user.slab.release();
    }
    const size = prng.int(0, prng.pick([10, 1000, 9000]));
    const at = user.slab.allocate(size);
    const string = user.slab.bytes.subarray(at, at + size);
    assert.equal(Buffer.compare(string, new Uint8Array(size)), 0);
    user.strings.push([string.fill(1 + (step % 255)), 1 + (step % 255)]);
    if ((seen.get(user.slab.bytes) ?? user.slab) !== user.slab && size > 0) reused++;
    seen.set(user.slab.bytes, user.slab);
  }
  assert.ok(reused > 100, `${reused} buffers were reused`);
});
