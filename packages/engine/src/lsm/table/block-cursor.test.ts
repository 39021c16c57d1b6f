import assert from 'node:assert/strict';
import { it } from 'node:test';
import { compareBytes, Prng, viewOf } from '@tessera/base';
import {
  ByteWriter,
  KIND_BLOB,
  KIND_DELETE,
  KIND_PUT,
  KIND_SINGLE_DELETE,
  TRAILER_BYTES,
  trailerHigh,
  trailerLow,
} from '../common/coding.ts';
import { DecodedEntries, FIELDS } from '../common/decoded-entries.ts';
import { BlockCursor, Found } from './block-cursor.ts';
import { DataBlock, type Table } from './table.ts';
import { BlockBuilder } from './table-format.ts';

interface Version {
  readonly key: Uint8Array;
  readonly sequence: number;
  readonly kind: number;
}

/** With `whole`, the shared prefix may extend into the trailer, as in RocksDB's blocks. */
function blockOf(
  versions: readonly Version[],
  restartInterval: number,
  whole: boolean,
  valueBytes: number,
  globalSequence = 0,
): DataBlock {
  const table = { path: 'a table', globalSequence, offsetOf: () => 0 } as unknown as Table;
  const builder = new BlockBuilder(new ByteWriter(), restartInterval);
  let last: Uint8Array = new Uint8Array(0);
  for (const { key, sequence, kind } of versions) {
    const full = new Uint8Array(key.length + TRAILER_BYTES);
    full.set(key);
    const view = viewOf(full);
    const [low, high] = [trailerLow(sequence, kind), trailerHigh(sequence)];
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

function drawKey(random: Prng): Uint8Array {
  return Uint8Array.from({ length: random.int(0, 6) }, () => random.pick([0, 1, 7, 255]));
}

function drawVersions(random: Prng, kinds: readonly number[], stemBytes = 0): Version[] {
  const keyOf = () => Uint8Array.from([...new Uint8Array(random.pick([0, stemBytes])).fill(7), ...drawKey(random)]);
  return Array.from({ length: random.int(1, 60) }, () => ({
    key: keyOf(),
    sequence: random.int(1, 9),
    kind: random.pick(kinds),
  }))
    .sort((a, b) => compareBytes(a.key, b.key) || b.sequence - a.sequence)
    .filter(({ key, sequence }, i, all) => {
      const before = all[i - 1];
      return before === undefined || before.sequence !== sequence || compareBytes(before.key, key) !== 0;
    });
}

it('block cursor: a point lookup matches a seek in every block', () => {
  const random = new Prng(11);
  for (let round = 0; round < 200; round++) {
    const versions = drawVersions(random, [KIND_PUT]);
    const block = blockOf(versions, random.pick([1, 2, 3, 16]), random.chance(0.5), random.pick([0, 3, 200]));
    const cursor = new BlockCursor();
    for (let i = 0; i < 30; i++) {
      const [key, sequence] = [drawKey(random), random.int(0, 10)];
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

class Decoder extends BlockCursor {
  /** Decodes the whole block in chunks of `most` entries. */
  decodeAll(most: number): DecodedEntries {
    const entries = new DecodedEntries();
    this.decodeRange(entries, 0, this.end, most, 0, 0);
    while (entries.valueEnd(entries.end - FIELDS) < this.end)
      this.decodeAfter(entries, entries.end - FIELDS, this.end, most);
    return entries;
  }
}

function entryOf({
  keyBytes,
  keyStart,
  keyEnd,
  sequence,
  kind,
  valueBytes,
  valueStart,
  valueEnd,
}: BlockCursor): object {
  return { key: keyBytes.slice(keyStart, keyEnd), sequence, kind, value: valueBytes.slice(valueStart, valueEnd) };
}

it('block cursor: decoded chunks and reverse steps have the entries of every block', () => {
  const random = new Prng(12);
  for (let round = 0; round < 300; round++) {
    const kinds = random.pick([[KIND_PUT], [KIND_PUT, KIND_DELETE], [KIND_PUT, KIND_SINGLE_DELETE, KIND_BLOB]]);
    const versions = drawVersions(random, kinds, random.pick([0, 30, 70, 200]));
    const valueBytes = random.pick([0, 3, 200, random.chance(0.1) ? 17_000 : 127]);
    const globalSequence = random.pick([0, 0, 2 ** 40 + 5]);
    const block = blockOf(versions, random.pick([1, 3, 16, 50]), random.chance(0.5), valueBytes, globalSequence);
    const expected = versions.map(({ key, sequence, kind }) => ({
      key,
      sequence: globalSequence || sequence,
      kind: kind === KIND_SINGLE_DELETE ? KIND_DELETE : kind,
      value: new Uint8Array(valueBytes).fill(sequence),
    }));
    const cursor = new Decoder();
    cursor.enter(block);
    const entries = cursor.decodeAll(random.pick([1, 3, 32]));
    assert.equal(entries.end, versions.length * FIELDS);
    for (const [i, { key }] of versions.entries()) {
      const before = versions[i - 1]?.key ?? new Uint8Array(0);
      const differsAt = key.findIndex((byte, at) => byte !== before[at]);
      assert.equal(entries.common(i * FIELDS), differsAt < 0 ? key.length : differsAt);
      cursor.resumeAt(entries, i * FIELDS);
      assert.deepEqual(entryOf(cursor), expected[i]);
      const step = random.pick([-1, 1]);
      const hasMoved = step > 0 ? cursor.nextInBlock() : cursor.prevInBlock();
      assert.deepEqual(hasMoved ? entryOf(cursor) : undefined, expected[i + step]);
    }
    const reversed: object[] = [];
    for (let isOn = cursor.lastInBlock(); isOn; isOn = cursor.prevInBlock()) reversed.push(entryOf(cursor));
    assert.deepEqual(reversed.reverse(), expected);
  }
});

it('block cursor: decoding a block with a wrong byte ends, and fails only as corruption', () => {
  const random = new Prng(13);
  for (let round = 0; round < 3000; round++) {
    const block = blockOf(drawVersions(random, [KIND_PUT]), random.pick([2, 16]), random.chance(0.5), 3);
    block.bytes[random.int(0, block.restartsAt + 4 * block.restarts)] = random.pick([0, 1, 9, 30, 128, 255]);
    const cursor = new Decoder();
    cursor.enter(block);
    try {
      if (round % 2 === 0) cursor.decodeAll(16);
      else for (let isOn = cursor.lastInBlock(); isOn;) isOn = cursor.prevInBlock();
    } catch (thrown) {
      assert.equal((thrown as { code?: string }).code, 'KV:Engine:Corruption', `round ${round}: ${thrown}`);
    }
  }
});
