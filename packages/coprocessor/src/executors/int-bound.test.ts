import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IntColumn } from '@tessera/datum/column';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { orderOf } from '@tessera/datum/order';
import fc from 'fast-check';
import { ChosenRows } from '../expression/vector.ts';
import { IntBound } from './int-bound.ts';

const UNSIGNED = 32;
const near = fc.bigInt({ min: -3n, max: 3n });
const value = fc.option(
  fc.oneof(
    near,
    near.map((n) => BigInt.asIntN(64, n + 2n ** 32n)),
    near.map((n) => BigInt.asIntN(64, n + 2n ** 63n)),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  ),
);

test('top-N bound: it skips exactly the rows that sort after it', () => {
  fc.assert(
    fc.property(
      fc.array(value, { maxLength: 12 }),
      value,
      fc.record({ isUnsigned: fc.boolean(), isDescending: fc.boolean(), isAlone: fc.boolean() }),
      (values, last, key) => {
        const column = new IntColumn();
        for (const one of values) column.push(one);
        const rows = Int32Array.from(values, (_, i) => i);
        const compare = orderOf(new FieldType({ type: ColumnType.LongLong, flag: key.isUnsigned ? UNSIGNED : 0 }));
        const isBehind = (one: bigint | null): boolean => {
          const order = key.isDescending ? compare(last, one) : compare(one, last);
          return order > 0 || (order === 0 && key.isAlone);
        };
        const bound = IntBound.of(new ChosenRows(column, rows), key);
        assert.ok(bound !== undefined);
        let at = 0;
        while (at < values.length) {
          const next = bound.next(at, values.length, last);
          assert.ok(values.slice(at, next).every(isBehind));
          // If the last retained key is NULL, the caller compares the remaining rows.
          if (next < values.length && last !== null) assert.ok(!isBehind(values[next] ?? null));
          at = next + 1;
        }
      },
    ),
    { numRuns: 2000 },
  );
});
