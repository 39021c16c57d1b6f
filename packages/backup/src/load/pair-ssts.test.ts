import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { concatBytes, PieceMemory, utf8 } from '@tessera/base';
import { checkTable } from '@tessera/engine';
import { microtasks } from '@tessera/env/memory';
import { type PairForm, PIECE_BYTES_MAX, tablesOf } from './pair-ssts.ts';

const MIB = 2 ** 20;

test('SST files: each is about 8 MiB, complete and sorted, and together they hold all entries', async () => {
  const value = new Uint8Array(1000).map((_, i) => i);
  const pairs = Array.from({ length: 20_000 }, (_, i) => ({ key: utf8(`k${String(i).padStart(6, '0')}`), value }));
  const forms: readonly PairForm[] = [
    { kind: 'raw', api: 'V1', ts: 1n, expirySeconds: 0 },
    { kind: 'txn', commitTs: 5n },
  ];
  const memory = new PieceMemory(PIECE_BYTES_MAX);
  for (const form of forms) {
    const tables = await tablesOf(pairs, 0, pairs.length, form, memory, microtasks);
    const families = new Map<string, { pairs: number; largest: string }>();
    for (const { cfName, pieces, sizeBytes, crc32: sum, pairs: count } of tables) {
      const bytes = concatBytes(...pieces);
      assert.deepEqual([bytes.length, crc32(bytes)], [sizeBytes, sum]);
      assert.ok(sizeBytes < 9 * MIB, `${sizeBytes} bytes`);
      const { entries, smallest, largest } = await checkTable(bytes, cfName, microtasks);
      assert.equal(entries, count);
      const before = families.get(cfName) ?? { pairs: 0, largest: '' };
      assert.ok(smallest > before.largest);
      families.set(cfName, { pairs: before.pairs + entries, largest });
    }
    assert.deepEqual(
      [...families.values()].map((family) => family.pairs),
      form.kind === 'raw' ? [pairs.length] : [pairs.length, pairs.length],
    );
    assert.equal(tables.length, form.kind === 'raw' ? 3 : 4);
    // The next tables use the same memory.
    memory.free(tables.flatMap(({ pieces }) => pieces));
  }
});

test('SST files for ingestion: carry the range index from which TiKV estimates the size of a region', async () => {
  const pairs = ['a', 'b', 'c'].map((key) => ({ key: utf8(key), value: utf8('value') }));
  const form = { kind: 'raw', api: 'V1', ts: 1n, expirySeconds: 0 } as const;
  const [file] = await tablesOf(pairs, 0, pairs.length, form, new PieceMemory(PIECE_BYTES_MAX), microtasks);
  const u64 = (value: number): Uint8Array => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, value);
  // The first and the last data key, each with the cumulative number of bytes and keys.
  const index = concatBytes(u64(2), utf8('za'), u64(7), u64(1), u64(2), utf8('zc'), u64(21), u64(3));
  const bytes = Buffer.from(concatBytes(...(file?.pieces ?? [])));
  assert.ok(bytes.includes(Buffer.from(concatBytes(utf8('tikv.range_index'), index))));
});
