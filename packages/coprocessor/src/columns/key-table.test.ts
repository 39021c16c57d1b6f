import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configOf, EvalContext } from '@tessera/datum/context';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { FieldType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import { KeyTable, keyWriterOf } from './key-table.ts';
import { Vector } from './vector.ts';

const DECIMAL = new FieldType({ type: 246 });

test('key table: decimals have the same key exactly if they have the same value', async () => {
  const context = new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }, () => {}));
  const values = ['0.', '5.', '-5.', '50.', '0.5', '-0.05', '900719925474.099', '9007199254740993.', '1.000000000001'];
  // These have the same words as 5, in other places.
  values.push('5000000000.', '0.000000005');
  // Enough trailing zeros turn a scaled value into a wide one.
  const padded = fc.tuple(fc.constantFrom(...values), fc.nat(18));
  const write = keyWriterOf('Decimal', DECIMAL);
  await fc.assert(
    fc.property(fc.array(padded, { minLength: 2, maxLength: 30 }), (items) => {
      const table = new KeyTable(context.budget);
      const keys = items.map(([text, zeros]) => {
        write(table, Vector.constant('Decimal', parseDecimal(text + '0'.repeat(zeros))?.value ?? null), 0);
        return table.finish(true);
      });
      const distinct = [...new Set(items.map(([text]) => text))];
      assert.deepEqual(
        keys,
        items.map(([text]) => distinct.indexOf(text)),
      );
    }),
    { numRuns: 300, seed: 1 },
  );
});

test('key table: a signed and an unsigned integer have the same key only if they have the same value', () => {
  const table = new KeyTable(
    new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 })).budget,
  );
  const keys = [0, 32].flatMap((flag) =>
    [0n, 1n, -1n].map((bits) => {
      keyWriterOf('Int', new FieldType({ type: 8, flag }))(table, Vector.constant('Int', bits), 0);
      return table.finish(true);
    }),
  );
  assert.deepEqual(keys, [0, 1, 2, 0, 1, 3]);
});
