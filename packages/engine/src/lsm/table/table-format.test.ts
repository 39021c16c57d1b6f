import assert from 'node:assert/strict';
import { it } from 'node:test';
import { compareBytes, fromLatin1, latin1, Prng, viewOf } from '@tessera/base';
import { EngineError } from '../../kv-engine.ts';
import { ByteReader, ByteWriter } from '../common/coding.ts';
import { readLog } from '../log/record-log.ts';
import { buildFilter, hashKey, mayContain } from './bloom.ts';
import { IndexBuilder, shortenToSeparator } from './index-builder.ts';
import { Checksum, openBlock } from './sealed-block.ts';
import { FOOTER_BYTES, readFooter } from './table-footer.ts';
import { eachEntry, joinIndex, readIndex, type TableIndex } from './table-format.ts';

it('separator: between the last key and the next, never longer than the last', () => {
  const random = new Prng(4);
  const key = (): Uint8Array => Uint8Array.from({ length: random.int(0, 5) }, () => random.pick([0, 1, 2, 254, 255]));
  for (let i = 0; i < 5000; i++) {
    const [a, b] = [key(), key()];
    if (compareBytes(a, b) >= 0) continue;
    const last = a.slice();
    const separator = last.subarray(0, shortenToSeparator(last, a.length, viewOf(b), 0, b.length));
    assert.ok(compareBytes(a, separator) <= 0 && compareBytes(separator, b) < 0);
    assert.ok(separator.length <= a.length);
  }
});

it('separator: consecutive numbers are separated without their suffixes', () => {
  const [last, next] = [fromLatin1('user0418 version 7'), fromLatin1('user0419 version 3')];
  assert.equal(latin1(last, 0, shortenToSeparator(last, last.length, viewOf(next), 0, next.length)), 'user0419');
});

/** Builds and reads an index of 100-byte blocks, from an object of separators and block offsets. */
function indexOf(offsets: Record<string, number>): TableIndex {
  const builder = new IndexBuilder();
  for (const [separator, offset] of Object.entries(offsets)) {
    builder.closed({ offset, size: 100 });
    builder.add(fromLatin1(separator), separator.length);
  }
  return readIndex(builder.finish(), { userKeys: true, deltaValues: false }, 'file', 0, 1000);
}

it('index: blocks may have gaps between them, but must be in order and must not overlap', () => {
  assert.deepEqual([...indexOf({ a: 0, b: 105, c: 512 }).offsets], [0, 105, 512]);
  for (const offset of [0, 105, 209]) {
    assert.throws(() => indexOf({ a: 0, b: 105, c: offset }), /blocks overlap or are out of order/);
  }
});

it('index: the blocks of one partition must follow those of the previous one', async () => {
  const join = (offset: number): Promise<TableIndex> => {
    const partitions = [indexOf({ a: 0, b: 105 }), indexOf({ c: offset })];
    return joinIndex(indexOf({ b: 600, c: 705 }), async () => partitions.shift() as TableIndex, 'file');
  };
  assert.deepEqual([...(await join(210)).offsets], [0, 105, 210]);
  for (const offset of [0, 105, 209]) await assert.rejects(join(offset), /blocks overlap or are out of order/);
});

it('bloom filter: has no false negatives and about 1% false positives', () => {
  const hash = (text: string): number => hashKey(fromLatin1(text), 0, text.length);
  const hashes = Uint32Array.from({ length: 20_000 }, (_, i) => hash(`key${i}`));
  const filter = buildFilter(hashes, 10);
  assert.ok(hashes.every((value) => mayContain(filter, value)));
  let passed = 0;
  for (let i = 0; i < 20_000; i++) if (mayContain(filter, hash(`other${i}`))) passed++;
  assert.ok(passed < 500, `${passed} of 20000 passed`);
});

it('numbers: round-trip, and overlong encodings are rejected', () => {
  const writer = new ByteWriter(1);
  const values = [0, 1, 127, 128, 2 ** 31, 2 ** 32, 2 ** 53 - 1];
  for (const value of values) {
    writer.varint(value);
    writer.u64(value);
  }
  const reader = new ByteReader(writer.take(), 'file');
  for (const value of values) assert.deepEqual([reader.varint(), reader.u64()], [value, value]);
  assert.throws(() => new ByteReader(new Uint8Array(12).fill(255), 'file').varint(), EngineError);
  assert.throws(() => new ByteReader(new Uint8Array(8).fill(255), 'file').u64(), EngineError);
});

it('decoders: random bytes cause an EngineError or a harmless result', () => {
  const random = new Prng(8);
  const decoders: ((bytes: Uint8Array) => unknown)[] = [
    (bytes) => eachEntry(bytes, 'file', 0, () => {}),
    (bytes) => readIndex(bytes, { userKeys: false, deltaValues: true }, 'file', 0, 1000),
    (bytes) => readIndex(bytes, { userKeys: true, deltaValues: false }, 'file', 0, 1000),
    (bytes) => (bytes.length >= 5 ? openBlock(bytes, Checksum.crc32c, 'file', 0) : undefined),
    (bytes) => (bytes.length >= 5 ? openBlock(bytes, Checksum.xxh3, 'file', 0) : undefined),
    (bytes) => (bytes.length >= FOOTER_BYTES ? readFooter(bytes.subarray(0, FOOTER_BYTES), 'file', 0) : undefined),
    (bytes) => readLog(bytes, 'file', 1),
  ];
  for (let i = 0; i < 20_000; i++) {
    const bytes = random.fill(new Uint8Array(random.int(0, 120)));
    // Small numbers make lengths and restart counts that nearly fit.
    if (random.chance(0.7))
      for (let at = 0; at < bytes.length; at++) if (random.chance(0.8)) bytes[at] = random.int(0, 9);
    for (const decode of decoders) {
      try {
        decode(bytes);
      } catch (error) {
        assert.ok(error instanceof EngineError, String(error));
      }
    }
  }
});
