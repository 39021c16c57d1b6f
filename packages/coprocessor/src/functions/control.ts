/** IF, IFNULL, CASE, COALESCE, ANY_VALUE and IS NULL. */

import type { EvalType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import {
  define,
  defineList,
  defineWithNulls,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';
import { forTypes } from './value-types.ts';

const isTrue = (condition: Value | null | undefined): boolean => condition !== null && condition !== 0n;

/** Conditions and results alternate. A final unpaired value is the ELSE result. */
function caseWhen(type: EvalType): FunctionDefinition {
  return defineList({ rest: ['Int', type], last: type }, type, () => (_, values) => {
    for (let i = 0; i < values.length; i += 2) {
      if (i + 1 === values.length) return values[i] as never;
      if (isTrue(values[i])) return values[i + 1] as never;
    }
    return null;
  });
}

const firstThatIs = (type: EvalType): FunctionDefinition =>
  defineList({ rest: [type] }, type, () => (_, values) => (values.find((value) => value !== null) ?? null) as never);

const anyValue = (type: EvalType): FunctionDefinition =>
  defineList({ rest: [type] }, type, () => (_, values) => (values[0] ?? null) as never);

const isNull = (type: EvalType): FunctionDefinition =>
  defineWithNulls([type], 'Int', (_, value) => (value === null ? 1n : 0n));

export const controlFunctions: FunctionTable = {
  ...forTypes((type, name) => ({
    [`If${name}`]: defineWithNulls(
      ['Int', type, type],
      type,
      (_, condition, a, b) => (isTrue(condition) ? a : b) as never,
    ),
    [`IfNull${name}`]: defineWithNulls([type, type], type, (_, a, b) => (a ?? b) as never),
    [`CaseWhen${name}`]: caseWhen(type),
    [`Coalesce${name}`]: firstThatIs(type),
    [`${name === 'Json' ? 'JSON' : name}AnyValue`]: anyValue(type),
    [`${name}IsNull`]: isNull(type),
  })),
  VectorFloat32AnyValue: anyValue('VectorFloat32'),
  VectorFloat32IsNull: isNull('VectorFloat32'),
  UnaryNotJSON: define(['Json'], 'Int', (_, value) => (value.isZero ? 1n : 0n)),
};
