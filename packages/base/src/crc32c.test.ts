import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { utf8 } from './bytes.ts';
import { crc32c, crc32cByTables } from './crc32c.ts';

/** RFC 3720 section B.4, and the usual check value. */
const vectors: readonly [name: string, bytes: Uint8Array, checksum: number][] = [
  ['nothing', new Uint8Array(0), 0],
  ['check value', utf8('123456789'), 0xe3069283],
  ['32 zeros', new Uint8Array(32), 0x8a9136aa],
  ['32 ones', new Uint8Array(32).fill(0xff), 0x62a8ab43],
  ['ascending', Uint8Array.from({ length: 32 }, (_, i) => i), 0x46dd794e],
  ['descending', Uint8Array.from({ length: 32 }, (_, i) => 31 - i), 0x113fdb5c],
];
for (const [name, bytes, checksum] of vectors) {
  test(`crc32c: ${name}`, () => assert.equal(crc32c(bytes), checksum));
}

test('crc32c: a subrange and an incremental checksum match the one-shot result', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), fc.nat(60), fc.nat(60), (bytes, x, y) => {
      const [start, end] = [Math.min(x, y, bytes.length), Math.min(Math.max(x, y), bytes.length)];
      assert.equal(crc32c(bytes, start, end), crc32c(bytes.slice(start, end)));
      assert.equal(crc32c(bytes, end, bytes.length, crc32c(bytes, 0, end)), crc32c(bytes));
    }),
  );
});

test('crc32c: the native and table implementations agree for every length, offset and seed', () => {
  // A large input loads the addon.
  crc32c(new Uint8Array(1 << 20));
  const bytes = Uint8Array.from({ length: 2000 }, (_, i) => i * 31);
  for (const memory of [bytes, new Uint8Array(new SharedArrayBuffer(bytes.length))]) {
    memory.set(bytes);
    for (let length = 200; length < 1200; length += 37) {
      const [start, seed] = [length % 61, (length * 0x9e3779b1) >>> 0];
      const expected = crc32cByTables(memory, start, start + length, seed);
      assert.equal(crc32c(memory, start, start + length, seed), expected);
    }
  }
});
