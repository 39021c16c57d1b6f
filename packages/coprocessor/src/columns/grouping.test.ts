/** The shortcuts of aggregations against the plain comparison and addition of values. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { complete } from '@tessera/datum/budget';
import { configOf, EvalContext } from '@tessera/datum/context';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { ColumnType, type EvalType, FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/index';
import { Slab } from '@tessera/datum/slab';
import * as tipb from '@tessera/proto/tipb';
import { Extrema } from '../aggregates/states.ts';
import { firstRows } from '../expression/batch.ts';
import { GroupTable } from './group-table.ts';
import { RepeatedValues } from './repeated-values.ts';
import { rowOrderOf, valueOrderOf } from './row-order.ts';
import { RunDetector } from './run-detector.ts';
import { accumulate, addScaled } from './scaled-decimal.ts';
import { rowBytes, TYPED, Vector } from './vector.ts';

const SIGNED = new FieldType({ type: 8 });
const UNSIGNED = new FieldType({ type: 8, flag: 32 });
const TEXT = new FieldType({ type: 253, collate: 63 });

const newContext = (): EvalContext =>
  new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }));
const newBudget = (): EvalContext['budget'] => newContext().budget;
const decimal = (text: string): Value | null => parseDecimal(text)?.value ?? null;

function vectorOf(kind: EvalType, values: readonly (Value | null)[]): Vector {
  const vector = Vector.take(kind, values.length);
  for (const [row, value] of values.entries()) vector.set(row, value);
  return vector;
}

interface Pool {
  readonly type: FieldType;
  /** Each value differs from another one in few bits. */
  readonly values: readonly (Value | null)[];
  /** Values that are too large for the search for repetitions. */
  readonly large?: readonly Value[];
}

const INTEGERS = [0n, 2n ** 29n, -(2n ** 29n), 2n ** 32n, 2n ** 62n].flatMap((base) => [base - 1n, base, base + 1n]);
const STRINGS = ['', '\0', 'a', 'A', 'a ', 'a\0', 'abcd', 'abcda', 'abcdabcd', 'abcdefghijk', 'abcdffghijk', 'ä', 'Ä'];
const POOLS: readonly Pool[] = [
  ...[SIGNED, UNSIGNED].map((type) => ({ type, values: [null, ...INTEGERS] })),
  { type: new FieldType({ type: ColumnType.Double }), values: [null, 0, -0, 1, 1 + 2 ** -52, -1] },
  {
    type: new FieldType({ type: ColumnType.NewDecimal }),
    values: [null, ...['0', '1', '0.1', '1.0'].map(decimal)],
    large: ['1', '2'].map((end) => decimal('9'.repeat(30) + end) as Value),
  },
  ...[63, -46, -45, -224].map((collate) => ({
    type: new FieldType({ type: ColumnType.VarChar, collate }),
    values: [null, ...[...STRINGS, 'x'.repeat(96)].map(utf8)],
    large: ['a', 'b'].map((end) => utf8('x'.repeat(96) + end)),
  })),
];

/** Draws a column whose strings may be in large buffers, as those of a scan are. */
function drawnColumn({ type, values, large = [] }: Pool, size: number, prng: Prng): Vector {
  const draw = (): Value | null => prng.pick(large.length > 0 && prng.chance(0.05) ? large : values);
  if (prng.chance(0.05)) return Vector.constant(type.evalType, draw());
  const vector = vectorOf(type.evalType, Array.from({ length: size }, draw));
  const slab = new Slab();
  for (let row = 0; row < size; row++) if (prng.chance(0.7)) vector.detach(row, slab);
  return vector;
}

test('repeated values: each row has an origin with exactly its value, and nearly all repetitions are found', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 100; round++) {
    const column = drawnColumn(prng.pick(POOLS), 1024, prng);
    const share = prng.pick([0.3, 1]);
    const rows = firstRows(1024).filter(() => prng.chance(share));
    const repeated = new RepeatedValues();
    const distinct = repeated.find(column, rows, newBudget());
    assert.ok(distinct !== undefined && distinct.length < rows.length / 4, `round ${round}: ${distinct?.length}`);
    assert.deepEqual(
      distinct,
      rows.filter((row) => distinct.includes(row)),
    );
    assert.equal(distinct.at(-1), rows.at(-1));
    for (const [i, row] of rows.entries()) {
      const origin = repeated.origins[i] as number;
      assert.ok(origin <= row && distinct.includes(origin));
      assert.deepEqual(column.get(origin), column.get(row));
    }
  }
});

test('repeated values: ever fewer batches are searched if values do not repeat', () => {
  const repeated = new RepeatedValues();
  const rows = firstRows(1024);
  const column = vectorOf('Int', Array.from(rows, BigInt));
  let searches = 0;
  for (let batch = 0; batch < 1000; batch++) {
    if (!repeated.isPromising(rows)) continue;
    assert.equal(repeated.find(column, rows, newBudget()), undefined);
    searches++;
  }
  assert.ok(searches > 1 && searches < 10, `${searches} searches`);
});

test('group table: rows share a group if all their keys compare as equal, and groups are numbered in order', () => {
  const prng = new Prng(2);
  for (let round = 0; round < 60; round++) {
    const pools = Array.from({ length: 1 + (round % 4) }, () => prng.pick(POOLS));
    const orders = pools.map(({ type }) => rowOrderOf(type));
    const budget = newBudget();
    const table = new GroupTable(
      pools.map(({ type }) => type),
      budget,
    );
    const firsts: { keys: readonly Vector[]; row: number }[] = [];
    for (const size of [prng.int(1, 40), 300, 200]) {
      const keys = pools.map((pool) => drawnColumn(pool, size, prng));
      const rows = firstRows(size).filter((row) => row === 0 || prng.chance(0.7));
      complete(table.load(keys, rows));
      for (const row of rows) {
        const known = firsts.findIndex((first) =>
          orders.every((order, k) => {
            const [a, b] = [keys[k] as Vector, first.keys[k] as Vector];
            return order(a, row & a.mask, b, first.row & b.mask) === 0;
          }),
        );
        assert.equal(table.groupOf(row), known < 0 ? firsts.push({ keys, row }) - 1 : known, `round ${round}`);
      }
    }
    const { heldBytes } = budget;
    table.clear();
    assert.ok(heldBytes - budget.heldBytes >= 32 * firsts.length, 'the groups were charged, and are released');
  }
});

test('extrema: a run of rows keeps the values that single rows do', () => {
  const prng = new Prng(3);
  const context = newContext();
  for (let round = 0; round < 300; round++) {
    const pool = prng.pick(POOLS);
    const kind = pool.type.evalType;
    const sign = prng.pick([1, -1]);
    const [inRuns, singly] = [0, 1].map(() => new Extrema(kind, valueOrderOf(kind, pool.type), sign)) as [
      Extrema,
      Extrema,
    ];
    const [values, rows] = [drawnColumn(pool, 40, prng), firstRows(40)];
    const groups = rows.map(() => prng.int(0, 10));
    for (let group = 0; group < 10; group++) for (const states of [inRuns, singly]) states.begin();
    for (const row of rows) singly.add(groups[row] as number, values, row & values.mask, context);
    for (let n = inRuns.addRun(groups, values, rows, 0); n < 40; n = inRuns.addRun(groups, values, rows, n + 1))
      inRuns.add(groups[n] as number, values, n & values.mask, context);
    for (let group = 0; group < 10; group++) {
      const results = [Vector.take(kind, 10), Vector.take(kind, 10)];
      for (const [i, states] of [inRuns, singly].entries()) states.write(group, results, i);
      assert.deepEqual(results[0]?.get(group), results[1]?.get(group), `round ${round}`);
    }
  }
});

test('run detector: a run continues in the next batch, after its vectors and their bytes are gone', () => {
  const detector = new RunDetector([TEXT], newBudget());
  const bytes = utf8('bb');
  const first = [vectorOf('Bytes', [utf8('a'), bytes])];
  assert.equal(rowBytes(first, 1), 2);
  detector.begin(first, 1);
  detector.endBatch(first);
  first[0]?.release();
  bytes.fill(0);
  const second = [vectorOf('Bytes', [utf8('bb'), utf8('c')])];
  assert.deepEqual([detector.continues(second, 0), detector.continues(second, 1)], [true, false]);
});

test('row order: signed and unsigned integers compare by their values', () => {
  const all = [
    ...[-(2n ** 63n), -1n, 0n, 2n ** 63n - 1n].map((value) => ({ type: SIGNED, value })),
    ...[0n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n].map((value) => ({ type: UNSIGNED, value })),
  ].map((one) => ({ ...one, vector: vectorOf('Int', [BigInt.asIntN(64, one.value)]) }));
  for (const a of all) {
    for (const b of all) {
      const order = valueOrderOf('Int', a.type, b.type)(a.vector, 0, b.vector, 0);
      assert.ok(Math.sign(order) === Math.sign(Number(a.value - b.value)), `${a.value} and ${b.value}`);
    }
  }
});

test('scaled decimals: a running sum has the words of the addition', () => {
  const wholes = ['0', '1', '499999999', '999999997', '999999998', '999999999', '1000000000', '45035996273704'];
  const all = wholes.flatMap((whole) => ['', '.50', '.99'].flatMap((cents) => [whole + cents, `-${whole}${cents}`]));
  for (const first of all) {
    for (const second of all) {
      const vector = vectorOf('Decimal', [first, first, second].map(decimal));
      for (let round = 0; round < 3 && vector.states[0] === TYPED; round++) {
        const isAdded = addScaled(vector, 1, vector, 1, vector, 2, 1);
        assert.equal(accumulate(vector, 0, vector, 2), isAdded, `${first} + ${second}`);
        assert.deepEqual(vector.get(0), vector.get(1), `${first} + ${second}`);
      }
    }
  }
});
