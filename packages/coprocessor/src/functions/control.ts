/** IF, IFNULL, CASE, COALESCE, ANY_VALUE and IS NULL. */

import type { EvalType } from '@tessera/datum/field-type';
import type { Vector } from '../columns/vector.ts';
import { defineOnRows, type FunctionDefinition, type FunctionTable, quiet } from '../expression/function.ts';
import { truthOf } from './truth.ts';
import { forTypes } from './value-types.ts';

/** Conditions and results alternate. A final unpaired value is the ELSE result. */
function caseWhen(type: EvalType, least = 0, most = Number.POSITIVE_INFINITY): FunctionDefinition {
  return defineOnRows({ rest: ['Int', type], last: type, least, most }, type, () => (_, args, row) => {
    for (let i = 0; i + 1 < args.length; i += 2) if (truthOf(args, i, row) === true) return args[i + 1] as Vector;
    return args.length % 2 === 1 ? (args[args.length - 1] as Vector) : null;
  });
}

function coalesce(type: EvalType, least = 0, most = Number.POSITIVE_INFINITY): FunctionDefinition {
  return defineOnRows({ rest: [type], least, most }, type, () => (_, args, row) => {
    for (let i = 0; i < args.length; i++) if (!(args[i] as Vector).isNull(row)) return args[i] as Vector;
    return null;
  });
}

const anyValue = (type: EvalType): FunctionDefinition =>
  defineOnRows({ rest: [type] }, type, () => (_, args) => args[0] ?? null);

const isNull = (type: EvalType): FunctionDefinition =>
  defineOnRows({ args: [type] }, 'Int', () => (_, args, row) => (args[0] as Vector).isNull(row));

export const controlFunctions: FunctionTable = {
  ...forTypes((type, name) => ({
    [`If${name}`]: caseWhen(type, 3, 3),
    [`IfNull${name}`]: coalesce(type, 2, 2),
    [`CaseWhen${name}`]: caseWhen(type),
    [`Coalesce${name}`]: coalesce(type),
    [`${name === 'Json' ? 'JSON' : name}AnyValue`]: anyValue(type),
    [`${name}IsNull`]: quiet(isNull(type)),
  })),
  VectorFloat32AnyValue: anyValue('VectorFloat32'),
  VectorFloat32IsNull: isNull('VectorFloat32'),
};
