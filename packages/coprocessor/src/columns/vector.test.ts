/** The typed columns against the value objects of the `datum` package, which are decoded and compared separately. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError, Prng } from '@tessera/base';
import { complete } from '@tessera/datum/budget';
import { configOf, EvalContext } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { addDecimals, multiplyDecimals, subtractDecimals } from '@tessera/datum/decimal-arithmetic';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { FieldType } from '@tessera/datum/field-type';
import { orderOf, readRow, type Value } from '@tessera/datum/index';
import { ROW_V2, RowV2 } from '@tessera/datum/row-v2';
import * as tipb from '@tessera/proto/tipb';
import { Batch, firstRows } from '../expression/batch.ts';
import { buildExpression } from '../expression/expression.ts';
import { edgeCase } from '../testing/edge-plans.ts';
import * as plans from '../testing/plan-builder.ts';
import { decoderOf, IN_ROW } from './decode.ts';
import { KeyTable, keyWriterOf } from './key-table.ts';
import { rowOrderOf } from './row-order.ts';
import { addScaled, multiplyScaled, subtractScaled } from './scaled-decimal.ts';
import { TYPED, Vector } from './vector.ts';

const newContext = (): EvalContext =>
  new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }));

/** Lists the columns of drawn tables, with the rows of format 2 in which they are not NULL. */
function* drawnColumns(seeds: number): Generator<{ type: FieldType; id: number; rows: Uint8Array[]; values: Value[] }> {
  for (let seed = 0; seed < seeds; seed++) {
    const { rows: all, columns } = edgeCase(seed);
    for (const column of columns.slice(1)) {
      const place = { id: Number(column.columnId), type: FieldType.ofColumn(column as tipb.ColumnInfo) };
      const stored = all.slice(0, 12).flatMap(({ value }) => (value[0] === ROW_V2 ? [value] : []));
      const rows = stored.filter((row) => readRow(row, [place])[0] !== null);
      yield { ...place, rows, values: rows.map((row) => readRow(row, [place])[0] as Value) };
    }
  }
}

test('vector: a decoder gives the value that its datum has', () => {
  const decoded = new Set<string>();
  const reader = new RowV2();
  for (const { type, id, rows, values } of drawnColumns(600)) {
    const decoder = decoderOf(type, newContext());
    for (const [i, row] of rows.entries()) {
      const single = new Vector(type.evalType, 1);
      reader.open(row);
      reader.find(id);
      if (!decoder(single, 0, IN_ROW, row, reader.start, reader.end)) continue;
      assert.deepEqual(single.get(0), values[i]);
      decoded.add(type.evalType);
    }
  }
  assert.equal(decoded.size, 8);
});

test('vector: rows keep their values, sort like them, and have the same key exactly if they are equal', () => {
  for (const { type, values } of drawnColumns(600)) {
    const kind = type.evalType;
    const all = [...values, null];
    const vector = new Vector(kind, all.length);
    const table = new KeyTable(newContext().budget);
    const keys = all.map((value, i) => {
      vector.set(i, value);
      assert.deepEqual(vector.get(i), value);
      keyWriterOf(kind, type)(table, vector, i);
      return table.finish(true);
    });
    const [order, expected] = [rowOrderOf(type), orderOf(type)];
    for (const [i, a] of all.entries()) {
      for (const [j, b] of all.entries()) {
        assert.ok(Math.sign(order(vector, i, vector, j)) === Math.sign(expected(a, b)), `${a} and ${b}`);
        if (kind !== 'Json') assert.equal(keys[i] === keys[j], expected(a, b) === 0, `${a} and ${b}`);
      }
    }
  }
});

test('vector: arithmetic on scaled decimals gives the words of the general arithmetic', () => {
  const prng = new Prng(1);
  const parts = ['', '0', '00', '1', '5', '25', '499999999', '500000000', '999999998', '999999999', '1000000000'];
  const draw = (): Decimal | null =>
    parseDecimal(`${prng.pick(['', '-'])}${prng.pick(parts)}.${prng.pick(parts.slice(1))}`.replace(/\.0$/, ''))
      ?.value ?? null;
  const operations = [
    [addScaled, addDecimals],
    [subtractScaled, subtractDecimals],
    [multiplyScaled, multiplyDecimals],
  ] as const;
  const vector = new Vector('Decimal', 3);
  let checked = 0;
  for (let i = 0; i < 60_000; i++) {
    // A result is often the next operand, so that the layouts of products and sums are tried too.
    if (i > 0 && prng.chance(0.5)) vector.copy(prng.int(0, 2), vector, 2);
    else for (const row of [0, 1, 2]) vector.set(row, draw());
    const [scaled, general] = prng.pick(operations);
    if (vector.states[0] !== TYPED || vector.states[1] !== TYPED || !scaled(vector, 2, vector, 0, vector, 1)) continue;
    const [a, b] = [0, 1].map((row) => vector.decimal(row, new Decimal())) as [Decimal, Decimal];
    assert.deepEqual({ value: vector.get(2), loss: 'none' }, { ...general(a, b) }, `${general.name}(${a}, ${b})`);
    checked++;
  }
  assert.ok(checked > 10_000);
});

test('vector: the use of a released vector fails, even after it was taken again', () => {
  const column = Vector.take('Int', 4);
  column.setNumber(0, 7);
  const context = newContext();
  const { node } = plans.call('AbsInt', plans.BIGINT, plans.column(plans.BIGINT, 0));
  const abs = buildExpression(tipb.Expr.decode(tipb.Expr.encode(node)), [plans.BIGINT], context);
  const evaluate = (): Vector =>
    complete(abs.evaluate(context, new Batch([plans.BIGINT], [column], firstRows(1), true)));
  assert.equal(evaluate().get(0), 7n);
  column.release();
  for (const use of [evaluate, () => column.get(0), () => column.release()]) assert.throws(use, AssertionError);
  assert.equal(Vector.take('Int', 4), column);
  for (const use of [evaluate, () => column.get(0)]) assert.throws(use, AssertionError);
});
