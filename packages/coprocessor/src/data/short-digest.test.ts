import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ByteSink } from '@tessera/datum/byte-sink';
import { Span } from '@tessera/datum/span';
import { SHORT_TEXT_BYTES_MAX, writeShortDigest } from './short-digest.ts';

test('short digests: equal those of node:crypto for every length', () => {
  const random = new Prng(1);
  for (let length = SHORT_TEXT_BYTES_MAX; length >= 0; length--) {
    for (const algorithm of ['md5', 'sha1'] as const) {
      const text = new Span(random.fill(new Uint8Array(length + 5)), 3, 3 + length);
      assert.equal(writeShortDigest(algorithm, text, new ByteSink()).toString(), hash(algorithm, text.view()));
    }
  }
});
