/** IF, IFNULL, CASE, COALESCE, ANY_VALUE and IS NULL. */

import type { EvalType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import { BOXED, NULL, type Vector } from '../columns/vector.ts';
import {
  define,
  defineList,
  defineWithNulls,
  type FunctionDefinition,
  type FunctionTable,
  type Kernel,
  withKernel,
} from '../expression/function.ts';
import { forTypes } from './value-types.ts';

const isTrue = (condition: Value | null | undefined): boolean => condition !== null && condition !== 0n;

/** Copies a row unless it is boxed, because only the general path accounts for the memory of a boxed value. */
const pass = (out: Vector, row: number, from: Vector): boolean =>
  from.states[row & from.mask] !== BOXED && out.copy(row, from, row);

const firstTrueBranch: Kernel = (out, row, _a, _i, _b, _j, args) => {
  for (let i = 0; i < args.length; i += 2) {
    const condition = args[i] as Vector;
    if (i + 1 === args.length) return pass(out, row, condition);
    const at = row & condition.mask;
    if (condition.states[at] === BOXED) return false;
    if (condition.states[at] !== NULL && condition.numbers[at] !== 0) return pass(out, row, args[i + 1] as Vector);
  }
  return out.setNull(row);
};

/** Conditions and results alternate. A final unpaired value is the ELSE result. */
function caseWhen(type: EvalType, least = 0, most = Number.POSITIVE_INFINITY): FunctionDefinition {
  const definition = defineList({ rest: ['Int', type], last: type, least, most }, type, () => (_, values) => {
    for (let i = 0; i < values.length; i += 2) {
      if (i + 1 === values.length) return values[i] as never;
      if (isTrue(values[i])) return values[i + 1] as never;
    }
    return null;
  });
  return withKernel(definition, () => firstTrueBranch);
}

const firstNotNull: Kernel = (out, row, _a, _i, _b, _j, args) => {
  for (const arg of args) if (arg.states[row & arg.mask] !== NULL) return pass(out, row, arg);
  return out.setNull(row);
};

function coalesce(type: EvalType, least = 0, most = Number.POSITIVE_INFINITY): FunctionDefinition {
  return withKernel(
    defineList(
      { rest: [type], least, most },
      type,
      () => (_, values) => (values.find((value) => value !== null) ?? null) as never,
    ),
    () => firstNotNull,
  );
}

const anyValue = (type: EvalType): FunctionDefinition =>
  defineList({ rest: [type] }, type, () => (_, values) => (values[0] ?? null) as never);

const isNull = (type: EvalType): FunctionDefinition =>
  withKernel(
    defineWithNulls([type], 'Int', (_, value) => (value === null ? 1n : 0n)),
    () => (out, row, a, i) => out.setTruth(row, a.states[i] === NULL),
  );

export const controlFunctions: FunctionTable = {
  ...forTypes((type, name) => ({
    [`If${name}`]: caseWhen(type, 3, 3),
    [`IfNull${name}`]: coalesce(type, 2, 2),
    [`CaseWhen${name}`]: caseWhen(type),
    [`Coalesce${name}`]: coalesce(type),
    [`${name === 'Json' ? 'JSON' : name}AnyValue`]: anyValue(type),
    [`${name}IsNull`]: isNull(type),
  })),
  VectorFloat32AnyValue: anyValue('VectorFloat32'),
  VectorFloat32IsNull: isNull('VectorFloat32'),
  UnaryNotJSON: define(['Json'], 'Int', (_, value) => (value.isZero ? 1n : 0n)),
};
