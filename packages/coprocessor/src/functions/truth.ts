/** AND, OR, XOR and NOT in three-valued logic, and the tests IS TRUE and IS FALSE with their variants that preserve NULL. */
import type { EvalType } from '@tessera/datum/field-type';
import { Json, JsonType } from '@tessera/datum/json';
import { compareJson } from '@tessera/datum/json-order';
import type { Vector } from '../columns/vector.ts';
import { define, defineOnRows, type FunctionDefinition, type FunctionTable, quiet } from '../expression/function.ts';
import { forTypes } from './value-types.ts';

/** JSON numbers are equal within a tolerance. */
const JSON_ZERO = new Json(JsonType.int, new Uint8Array(8));

type Truth = boolean | null;

/** Tests a row of any numeric type. */
export function truthOf(args: readonly Vector[], index: number, row: number): Truth {
  const vector = args[index] as Vector;
  return vector.isNull(row) ? null : vector.numbers[row & vector.mask] !== 0;
}

/** One operand with the value `decisive` gives that result, even if the other is NULL. */
function connective(decisive: boolean): FunctionDefinition {
  const definition = defineOnRows({ args: ['Int', 'Int'] }, 'Int', () => (_, args, row) => {
    const a = truthOf(args, 0, row);
    const b = truthOf(args, 1, row);
    return a === decisive || b === decisive ? decisive : a === null ? null : b;
  });
  return { ...quiet(definition), decisive };
}

function test(type: EvalType, wanted: boolean, ofNull: false | null): FunctionDefinition {
  const definition = defineOnRows({ args: [type] }, 'Int', () => (_, args, row) => {
    const truth = truthOf(args, 0, row);
    return truth === null ? ofNull : truth === wanted;
  });
  return quiet(definition);
}

export const truthFunctions: FunctionTable = {
  LogicalAnd: connective(false),
  LogicalOr: connective(true),
  LogicalXor: define(['Int', 'Int'], 'Int', (_, a, b) => (a === 0) !== (b === 0)),
  UnaryNotJSON: define(['Json'], 'Int', (_, value) => compareJson(value, JSON_ZERO) === 0),
  ...forTypes(
    (type, name) => ({
      [`UnaryNot${name}`]: test(type, false, null),
      [`${name}IsTrue`]: test(type, true, false),
      [`${name}IsTrueWithNull`]: test(type, true, null),
      [`${name}IsFalse`]: test(type, false, false),
      [`${name}IsFalseWithNull`]: test(type, false, null),
    }),
    ['Int', 'Real', 'Decimal'],
  ),
};
