/** The shortcuts of aggregations against the plain comparison and addition of values. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { Prng, utf8 } from '@tessera/base';
import { configOf, EvalContext } from '@tessera/datum/context';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { type EvalType, FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { firstRows } from '../expression/batch.ts';
import { ResultCache } from './result-cache.ts';
import { valueOrderOf } from './row-order.ts';
import { RunDetector } from './run-detector.ts';
import { accumulate, addScaled } from './scaled-decimal.ts';
import { rowBytes, TYPED, Vector } from './vector.ts';

const SIGNED = new FieldType({ type: 8 });
const UNSIGNED = new FieldType({ type: 8, flag: 32 });
const TEXT = new FieldType({ type: 253, collate: 63 });

const newBudget = (): EvalContext['budget'] =>
  new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 })).budget;
const decimal = (text: string): Value | null => parseDecimal(text)?.value ?? null;

function vectorOf(kind: EvalType, values: readonly (Value | null)[]): Vector {
  const vector = Vector.take(kind, values.length);
  for (const [row, value] of values.entries()) vector.set(row, value);
  return vector;
}

/** For each type, values that are cached, and then those that are too large. Each differs from another in few bits. */
const POOLS: readonly (readonly [EvalType, cached: (Value | null)[], others: Value[]])[] = [
  ['Int', [null, 0n, 1n, -1n, 2n ** 32n, 2n ** 32n + 1n, 2n ** 62n, 2n ** 62n + 1n], []],
  ['Real', [null, 0, 1, 1 + 2 ** -52, -1], []],
  [
    'Decimal',
    [null, ...['0', '1', '0.1', '1.0'].map(decimal)],
    ['1', '2'].map((end) => decimal('9'.repeat(30) + end) as Value),
  ],
  [
    'Bytes',
    [null, ...['', '\0', 'a', 'a\0', 'abcdefghijk', 'bbcdefghijk', 'abcdffghijk'].map(utf8)],
    ['a', 'b'].map((start) => utf8(`${start}bcdefghijklmn`)),
  ],
  ['VectorFloat32', [], [Float32Array.of(1), Float32Array.of(2)]],
];

test('result cache: a row gets only the result of an equal one, and nearly all small keys are found', () => {
  const prng = new Prng(1);
  for (const pools of POOLS.flatMap((first) => POOLS.map((second) => [first, second]))) {
    const values = pools.map(([, cached, others]) =>
      Array.from({ length: 600 }, () => prng.pick([...cached, ...others])),
    );
    const places = pools.map(([, cached, others], i) =>
      (values[i] ?? []).map((value) => [...cached, ...others].indexOf(value)),
    );
    const groupOf = (row: number): number => 16 * (places[0]?.[row] ?? 0) + (places[1]?.[row] ?? 0);
    const cache = new ResultCache(2, newBudget());
    const vectors = pools.map(([kind], i) => vectorOf(kind, values[i] ?? []));
    const rows = firstRows(600);
    assert.ok(cache.load(vectors, rows));
    const results = new Int32Array(rows.length);
    let hits = rows.length;
    for (let row = cache.fill(results, 0); row < rows.length; row = cache.fill(results, row + 1)) {
      cache.learn(row, (results[row] = groupOf(row)));
      hits--;
    }
    const kinds = inspect(pools.map(([kind]) => kind));
    assert.deepEqual(results, rows.map(groupOf), kinds);
    const small = rows.filter((row) => pools.every(([, cached], i) => (places[i]?.[row] ?? 0) < cached.length));
    assert.ok(hits >= 0.7 * small.length, `${kinds}: ${hits} of ${small.length}`);
  }
});

test('result cache: it is given up if keys do not repeat', () => {
  const cache = new ResultCache(1, newBudget());
  const rows = firstRows(1024);
  const keys = [vectorOf('Int', Array.from(rows, BigInt))];
  assert.ok(cache.load(keys, rows));
  for (const row of rows) assert.equal(cache.fill(new Int32Array(rows.length), row), row);
  assert.equal(cache.load(keys, rows), false);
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
