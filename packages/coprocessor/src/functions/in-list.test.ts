import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { complete } from '@tessera/datum/budget';
import { configOf, EvalContext } from '@tessera/datum/context';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { FieldType, TypeFlag } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import { Batch, firstRows } from '../expression/batch.ts';
import { Constant, callFunction, type Expression } from '../expression/expression.ts';

type Item = readonly [type: { type: number; flag?: number }, value: Value | null];

const LONG_LONG = 8;
const newContext = () =>
  new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }, () => {}));

function evaluate(name: string, items: readonly Item[], { collate = -46, rows = 1, hidesConstants = false } = {}) {
  const context = newContext();
  const args = items.map(([type, value]): Expression => {
    const arg = new Constant(new FieldType(type), value);
    return hidesConstants ? { ...arg, constant: undefined, evaluate: (one) => arg.evaluate(one) } : arg;
  });
  const call = callFunction(name, new FieldType({ type: LONG_LONG, collate }), args, context.budget);
  const result = complete(call.evaluate(context, new Batch([], [], firstRows(rows), true))).get(0);
  return { result, units: context.budget.spentUnits };
}

const decimals = ['0', '0.00', '1', '1.0000000000', '-1', '1000000000', '0.000000001', '0001', '10', '0.1'];
const TYPES: Record<string, fc.Arbitrary<Item>> = {
  InInt: fc.tuple(
    fc.constantFrom({ type: LONG_LONG }, { type: LONG_LONG, flag: TypeFlag.unsigned }),
    fc.constantFrom(null, 0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n)),
  ),
  InReal: fc.tuple(fc.constant({ type: 5 }), fc.constantFrom(null, 0, -0, 0.1, -0.1, 1e300)),
  InDecimal: fc.tuple(
    fc.constant({ type: 246 }),
    fc.constantFrom(null, ...decimals.map((text) => parseDecimal(text)?.value ?? null)),
  ),
  InString: fc.tuple(
    fc.constant({ type: 15 }),
    fc.constantFrom(null, ...['', ' ', 'a', 'A', 'a ', '\u00e4', 'ss', '\u00df', `a${' '.repeat(2000)}`].map(utf8)),
  ),
};

test('IN: hashed constants give the result of comparing each item', async () => {
  for (const [name, item] of Object.entries(TYPES)) {
    const collations = fc.constantFrom(63, -46, -45, -224, -255, -28, -249);
    await fc.assert(
      fc.property(fc.array(item, { minLength: 1, maxLength: 9, size: 'max' }), collations, (items, collate) => {
        assert.equal(
          evaluate(name, items, { collate }).result,
          evaluate(name, items, { collate, hidesConstants: true }).result,
        );
      }),
      { numRuns: 500, seed: 1 },
    );
  }
});

test('IN: the work for a row does not depend on the number of constants', () => {
  const workOfRows = (count: number) => {
    const items = Array.from({ length: count }, (_, i): Item => [{ type: LONG_LONG }, BigInt(i)]);
    return evaluate('InInt', items, { rows: 1000 }).units - evaluate('InInt', items).units;
  };
  assert.equal(workOfRows(5000), workOfRows(10));
});
