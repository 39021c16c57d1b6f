import assert from 'node:assert/strict';
import { it } from 'node:test';
import { compareBytes, Prng, viewOf } from '@tessera/base';
import { ByteWriter, KIND_PUT, TRAILER_BYTES, trailerHigh, trailerLow } from '../common/coding.ts';
import { BlockCursor, Found } from './block-cursor.ts';
import { DataBlock, type Table } from './table.ts';
import { BlockBuilder } from './table-format.ts';

const table = { path: 'a table', globalSequence: 0, offsetOf: () => 0 } as unknown as Table;

interface Version {
  readonly key: Uint8Array;
  readonly sequence: number;
}

/** With `whole`, the shared prefix may extend into the trailer, as in RocksDB's blocks. */
function blockOf(versions: readonly Version[], restartInterval: number, whole: boolean, valueBytes: number): DataBlock {
  const builder = new BlockBuilder(new ByteWriter(), restartInterval);
  let last: Uint8Array = new Uint8Array(0);
  for (const { key, sequence } of versions) {
    const full = new Uint8Array(key.length + TRAILER_BYTES);
    full.set(key);
    const view = viewOf(full);
    const [low, high] = [trailerLow(sequence, KIND_PUT), trailerHigh(sequence)];
    view.setInt32(key.length, low, true);
    view.setInt32(key.length + 4, high, true);
    const value = new Uint8Array(valueBytes).fill(sequence);
    let common = 0;
    while (common < Math.min(key.length, last.length) && key[common] === last[common]) common++;
    if (whole) builder.add(full, full.length, value, 0, valueBytes);
    else builder.addVersion(view, key.length, common, low, high, viewOf(value), 0, valueBytes);
    last = key;
  }
  builder.finish();
  // Keys are copied in words.
  return new DataBlock(table, 0, Uint8Array.from([...builder.out.view(), 0, 0, 0]), builder.out.length);
}

it('block cursor: a point lookup matches a seek in every block', () => {
  const random = new Prng(11);
  const draw = (): Uint8Array => Uint8Array.from({ length: random.int(0, 6) }, () => random.pick([0, 1, 7, 255]));
  for (let round = 0; round < 200; round++) {
    const versions = Array.from({ length: random.int(1, 60) }, () => ({ key: draw(), sequence: random.int(1, 9) }))
      .sort((a, b) => compareBytes(a.key, b.key) || b.sequence - a.sequence)
      .filter(({ key, sequence }, i, all) => {
        const before = all[i - 1];
        return before === undefined || before.sequence !== sequence || compareBytes(before.key, key) !== 0;
      });
    const block = blockOf(versions, random.pick([1, 2, 3, 16]), random.chance(0.5), random.pick([0, 3, 200]));
    const cursor = new BlockCursor();
    for (let i = 0; i < 30; i++) {
      const [key, sequence] = [draw(), random.int(0, 10)];
      const walk = new BlockCursor();
      walk.enter(block);
      const at = walk.seekInBlock(key, sequence);
      const isThere = at && compareBytes(walk.keyBytes.subarray(0, walk.keyEnd), key) === 0;
      const found = cursor.find(block, key, sequence);
      assert.equal(found === Found.yes, isThere);
      if (found === Found.beyond) assert.equal(at, false);
      if (!isThere) continue;
      assert.equal(cursor.sequence, walk.sequence);
      assert.deepEqual([cursor.kind, cursor.valueStart, cursor.valueEnd], [walk.kind, walk.valueStart, walk.valueEnd]);
    }
  }
});
