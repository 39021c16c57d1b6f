/** All supported scalar functions, indexed by signature. */

import { QueryError } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import type { FunctionDefinition, FunctionTable } from '../expression/function.ts';
import { arithmeticFunctions } from './arithmetic.ts';
import { bitFunctions } from './bits.ts';
import { castFromJsonFunctions } from './cast-from-json.ts';
import { castFromTimeFunctions } from './cast-from-time.ts';
import { castName } from './cast-name.ts';
import { numberCastFunctions } from './cast-numbers.ts';
import { castToJsonFunctions } from './cast-to-json.ts';
import { castToTimeFunctions } from './cast-to-time.ts';
import { choiceFunctions } from './choice.ts';
import { compareFunctions } from './compare.ts';
import { controlFunctions } from './control.ts';
import { dateIntervalFunctions } from './date-interval.ts';
import { datePartFunctions } from './date-parts.ts';
import { digestFunctions } from './digest.ts';
import { inListFunctions } from './in-list.ts';
import { intArithmeticFunctions } from './int-arithmetic.ts';
import { jsonFunctions } from './json.ts';
import { mathFunctions } from './math.ts';
import { networkFunctions } from './network.ts';
import { regexpFunctions } from './regexp.ts';
import { roundingFunctions } from './rounding.ts';
import { textAsTimeFunctions } from './text-as-time.ts';
import { textCodingFunctions } from './text-coding.ts';
import { textPartFunctions } from './text-parts.ts';
import { textSearchFunctions } from './text-search.ts';
import { timeArithmeticFunctions } from './time-arithmetic.ts';
import { truthFunctions } from './truth.ts';
import { unixTimeFunctions } from './unix-time.ts';
import { vectorFunctions } from './vector.ts';

const TABLES: readonly FunctionTable[] = [
  arithmeticFunctions,
  bitFunctions,
  castFromJsonFunctions,
  castToJsonFunctions,
  choiceFunctions,
  compareFunctions,
  controlFunctions,
  inListFunctions,
  intArithmeticFunctions,
  jsonFunctions,
  mathFunctions,
  numberCastFunctions,
  roundingFunctions,
  castFromTimeFunctions,
  castToTimeFunctions,
  dateIntervalFunctions,
  datePartFunctions,
  timeArithmeticFunctions,
  unixTimeFunctions,
  digestFunctions,
  networkFunctions,
  regexpFunctions,
  textAsTimeFunctions,
  textCodingFunctions,
  textPartFunctions,
  textSearchFunctions,
  truthFunctions,
  vectorFunctions,
];

const NAMES = new Map<number, string>(Object.entries(tipb.ScalarFuncSig).map(([name, sig]) => [sig, name]));

const BY_SIGNATURE = new Map<number, FunctionDefinition>();
for (const table of TABLES) {
  for (const [name, definition] of Object.entries(table)) {
    BY_SIGNATURE.set(tipb.ScalarFuncSig[name as keyof typeof tipb.ScalarFuncSig], definition);
  }
}

/** Throws {@link QueryError} if the function is not supported. */
export function functionNamed(name: string): FunctionDefinition {
  const found = BY_SIGNATURE.get((tipb.ScalarFuncSig as Readonly<Record<string, number>>)[name] ?? 0);
  if (found === undefined) throw new QueryError(`ScalarFunction ${name} is not supported in batch mode`);
  return found;
}

/** A cast is chosen by its argument and result types, regardless of its signature. */
function nameOf({ sig = 0, children, fieldType }: tipb.Expr): string {
  const name = NAMES.get(sig) ?? 'Unspecified';
  const [child] = children;
  if (!name.startsWith('Cast') || child === undefined) return name;
  return castName(FieldType.of(child.fieldType).evalType, FieldType.of(fieldType).evalType);
}

/** Throws {@link QueryError} if the function is not supported. */
export function functionOf(node: tipb.Expr): { readonly name: string; readonly definition: FunctionDefinition } {
  const name = nameOf(node);
  return { name, definition: functionNamed(name) };
}
