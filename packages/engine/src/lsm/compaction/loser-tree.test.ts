import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1 } from '@tessera/base';
import * as fc from 'fast-check';
import { CF } from '../../column-family.ts';
import { WriteBatch } from '../../write-batch.ts';
import { Memtable } from '../memtable/memtable.ts';
import { MemtableIterator } from '../memtable/memtable-iterator.ts';
import { LoserTree } from './loser-tree.ts';

/** A small alphabet produces shared prefixes and duplicate keys. */
const key = fc.string({ unit: fc.constantFrom('a', 'b', '\xff'), maxLength: 9 });

test('loser tree: returns every entry in internal key order, with its shared prefix length', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(key, { maxLength: 20 }), { maxLength: 6 }), (runs) => {
      const expected: (readonly [key: string, sequence: number])[] = [];
      let sequence = 1;
      const inputs = runs.map((keys) => {
        const memtable = Memtable.create(64 * 1024);
        const batch = new WriteBatch();
        for (const each of keys) batch.put(CF.default, fromLatin1(each), fromLatin1('value'));
        // Snapshots see every version.
        memtable.apply(batch.encoded(), sequence, Number.MAX_SAFE_INTEGER);
        for (const each of keys) expected.push([each, sequence++]);
        return new MemtableIterator(memtable, CF.default);
      });
      expected.sort(([a, x], [b, y]) => (a === b ? y - x : a < b ? -1 : 1));
      const tree = new LoserTree(inputs);
      tree.seekToFirst();
      let before = '';
      for (const [wanted, newest] of expected) {
        assert(tree.top !== undefined);
        const { keyBytes, keyStart, keyEnd } = tree.top;
        assert.deepEqual([latin1(keyBytes, keyStart, keyEnd), tree.top.sequence], [wanted, newest]);
        let common = 0;
        while (common < wanted.length && wanted[common] === before[common]) common++;
        assert.equal(tree.common, common);
        before = wanted;
        tree.next();
      }
      assert.equal(tree.top, undefined);
    }),
  );
});
