/** IN. Its constants go into a hash set once for each request, so a row costs the same however long the list is. */

import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import type { Decimal } from '@tessera/datum/decimal';
import type { Duration } from '@tessera/datum/duration';
import { type EvalType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import type { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import { defineList, type FunctionCall, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { comparatorOf } from './comparator.ts';
import { forTypes } from './value-types.ts';

type Key = string | number | null;
/** Returns a key that is identical for exactly the values that compare as equal. */
type KeyOf = (value: Value, type: FieldType, call: FunctionCall) => Key;

/** Longer constants are compared one by one, because V8 hashes a long string only by its length. */
const CONSTANT_BYTES_MAX = 1024;

function decimalKey(value: Decimal): Key {
  let key = value.isNegative ? '-' : '';
  for (let place = -value.intWords; place < value.fracWords; place++)
    if (value.wordAt(place) !== 0) key += `${value.wordAt(place)}e${place} `;
  return key;
}

/** JSON has no such key. */
const KEYS: Readonly<Partial<Record<EvalType, KeyOf>>> = {
  Int: (value, { isUnsigned }) => String(isUnsigned ? BigInt.asUintN(64, value as bigint) : value),
  Real: (value) => value as number,
  Decimal: (value) => decimalKey(value as Decimal),
  Bytes: (value, _, { returns }) => Buffer.from(collationOf(returns).orderKey(value as Uint8Array)).toString('latin1'),
  DateTime: (value) => String((value as Time).coreBits >> 4n),
  Duration: (value) => String((value as Duration).nanos),
};

/** The result is NULL if the value is not found and the list contains a NULL. */
function isIn(type: EvalType): FunctionDefinition {
  const keyOf = KEYS[type];
  const prepares = (call: FunctionCall, index: number): boolean => {
    const value = call.constant(index);
    if (index === 0 || keyOf === undefined || value === undefined) return false;
    return call.args[index]?.evalType === type && payloadBytes(value) <= CONSTANT_BYTES_MAX;
  };

  function* constantsOf(call: FunctionCall, budget: Budget): Work<ReadonlySet<Key>> {
    const keys = new Set<Key>();
    for (const [index, argument] of call.args.entries()) {
      if (!prepares(call, index)) continue;
      const value = call.constant(index) as Value | null;
      keys.add(value === null ? null : (keyOf as KeyOf)(value, argument, call));
      budget.hold(OBJECT_BYTES + 2 * payloadBytes(value));
      if (budget.spend(4 * ITEM_UNITS + payloadBytes(value))) yield;
    }
    return keys;
  }

  const definition = defineList({ rest: [type], least: 1 }, 'Int', (call: FunctionCall) => {
    // Each item may be signed or unsigned.
    const [first = call.returns] = call.args;
    const bySign = [0, TypeFlag.unsigned].map((flag) =>
      comparatorOf(type, { ...call, args: [first, new FieldType({ flag })] }),
    );
    const comparators = call.args
      .filter((_, i) => !prepares(call, i))
      .map(({ isUnsigned }) => bySign[isUnsigned ? 1 : 0]);
    let constants: ReadonlySet<Key> | undefined;
    return function* ({ budget }, values) {
      const searched = values[0] ?? null;
      if (searched === null) return null;
      constants ??= yield* constantsOf(call, budget);
      if (constants.size > 0 && constants.has((keyOf as KeyOf)(searched, first, call))) return 1n;
      const units = ITEM_UNITS + payloadBytes(searched);
      let absent = constants.has(null) ? null : 0n;
      for (let i = 1; i < values.length; i++) {
        const item = values[i] as Value | null;
        if (item === null) absent = null;
        else if (comparators[i]?.(searched, item) === 0) return 1n;
        if (budget.spend(units + payloadBytes(item))) yield;
      }
      return absent;
    };
  });
  return { ...definition, prepares };
}

export const inListFunctions: FunctionTable = forTypes((type, name) => ({ [`In${name}`]: isIn(type) }));
