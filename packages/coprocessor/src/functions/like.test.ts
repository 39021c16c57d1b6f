import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { complete } from '@tessera/datum/budget';
import { configOf, EvalContext } from '@tessera/datum/context';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import { Vector } from '../columns/vector.ts';
import { Batch, firstRows } from '../expression/batch.ts';
import { buildExpression } from '../expression/expression.ts';
import * as plans from '../testing/plan-builder.ts';

const LETTERS = ['a', 'A', 'b', '\u00e4', '\u4e2d'];
const folded = (text: string): string => text.toLowerCase().replaceAll('\u00e4', 'a');

/** Some batches are large enough for the cache of results, with few or many distinct strings. */
function drawTexts(prng: Prng, draw: () => string): string[] {
  const distinct = Array.from({ length: prng.pick([5, 30, 200]) }, draw);
  return Array.from({ length: prng.chance(0.1) ? 300 : 30 }, () => prng.pick(distinct));
}

test('LIKE: drawn patterns match what their regular expressions match, with and without case', () => {
  const prng = new Prng(1);
  const draw = (units: readonly string[]): string =>
    Array.from({ length: prng.int(0, 6) }, () => prng.pick(units)).join('');
  let matches = 0;
  for (let i = 0; i < 1000; i++) {
    const [collate, fold] = prng.pick([[-46, String] as const, [-45, folded] as const]);
    const type = new FieldType({ type: ColumnType.VarChar, collate });
    const pattern = draw([...LETTERS, '%', '%', '_']);
    const texts = drawTexts(prng, () => draw(LETTERS));
    const column = new Vector('Bytes', texts.length);
    for (const [row, text] of texts.entries()) column.set(row, utf8(text));
    const args = [plans.column(type, 0), plans.constant(type, utf8(pattern)), plans.constant(plans.BIGINT, 92n)];
    const { node } = plans.call('LikeSig', new FieldType({ ...plans.BIGINT, collate }), ...args);
    const context = new EvalContext(configOf(new tipb.DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }));
    const like = buildExpression(tipb.Expr.decode(tipb.Expr.encode(node)), [type], context);
    const result = complete(like.evaluate(context, new Batch([type], [column], firstRows(texts.length), true)));
    const expected = new RegExp(`^${fold(pattern).replaceAll('%', '.*').replaceAll('_', '.')}$`);
    for (const [row, text] of texts.entries()) {
      assert.equal(result.get(row), BigInt(expected.test(fold(text))), `'${text}' LIKE '${pattern}' in ${collate}`);
      matches += Number(result.get(row));
    }
  }
  assert.ok(matches > 2000, `${matches} matches`);
});
