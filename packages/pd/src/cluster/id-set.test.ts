import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { IdSet } from './id-set.ts';

test('id set: behaves like a Set under random additions and deletions', async () => {
  // Use a few IDs that collide in the hash table, and some large ones.
  const id = fc.oneof(
    fc.nat(20),
    fc.nat(8).map((n) => n * 64),
    fc.constantFrom(2 ** 31, 2 ** 40 + 3, 2 ** 53 - 1),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), id), { maxLength: 200 }), (steps) => {
      const [set, model] = [new IdSet(), new Set<number>()];
      for (const [isAdded, one] of steps) {
        if (isAdded) set.add(one);
        else set.delete(one);
        if (isAdded) model.add(one);
        else model.delete(one);
        assert.equal(set.size, model.size);
      }
      assert.deepEqual(new Set(set.ids), model);
    }),
    { numRuns: 1000 },
  );
});
