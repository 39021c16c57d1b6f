/** Determines which rows belong to the same group. */
import { createHash } from 'node:crypto';
import { latin1 } from '@tessera/base';
import { ByteSink } from '@tessera/datum/byte-sink';
import { collationOf } from '@tessera/datum/collation';
import { IntColumn } from '@tessera/datum/column';
import type { Decimal } from '@tessera/datum/decimal';
import type { Duration } from '@tessera/datum/duration';
import type { EnumValue } from '@tessera/datum/enum';
import type { FieldType } from '@tessera/datum/field-type';
import type { Json } from '@tessera/datum/json';
import { type Order, orderOf } from '@tessera/datum/order';
import type { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';
import { ChosenRows, type Vector } from '../expression/vector.ts';

export class GroupKeys {
  readonly #orders: readonly Order[];
  readonly #texts: readonly ((value: Value) => string)[];
  /** Whether the key is a single integer, which can be used directly as the hash key. */
  readonly #isInt: boolean;

  constructor(types: readonly FieldType[]) {
    this.#orders = types.map(orderOf);
    this.#texts = types.map(textsOf);
    this.#isInt = types.length === 1 && types[0]?.evalType === 'Int';
  }

  /** Returns a hash key that is equal for rows with equal group keys, and only for those. */
  keyOf(keys: readonly Vector[], row: number): string | number {
    if (this.#isInt) {
      const number = numberOf(keys[0] as Vector, row);
      if (Number.isSafeInteger(number)) return number;
    }
    return this.#textOf(keys, row);
  }

  #textOf(keys: readonly Vector[], row: number): string {
    let text = '';
    for (let i = 0; i < keys.length; i++) {
      const value = (keys[i] as Vector).get(row);
      const part = value === null ? 'n' : hashedIfLong((this.#texts[i] as (value: Value) => string)(value));
      text = keys.length === 1 ? part : `${text}${part.length}:${part}`;
    }
    return keys.length === 1 ? text : hashedIfLong(text);
  }

  areEqual(known: readonly (Value | null)[], keys: readonly Vector[], row: number): boolean {
    return known.every((value, i) => (this.#orders[i] as Order)(value, (keys[i] as Vector).get(row)) === 0);
  }
}

/** Returns an integer as the nearest double, or NaN for NULL. */
function numberOf(ints: Vector, index: number): number {
  if (ints instanceof ChosenRows && ints.column instanceof IntColumn) {
    const { halves, nulls } = ints.column;
    const row = ints.rows[index] as number;
    if (nulls[row] === 1) return Number.NaN;
    return (halves[2 * row + 1] as number) * 2 ** 32 + ((halves[2 * row] as number) >>> 0);
  }
  const value = ints.get(index) as bigint | null;
  return value === null ? Number.NaN : Number(value);
}

/** Returns a function that converts a value to a string. The first character distinguishes values from NULL. */
function textsOf(type: FieldType): (value: Value) => string {
  switch (type.evalType) {
    case 'Int':
    case 'Real':
      return (value) => `#${String(value)}`;
    case 'Bytes': {
      const collation = collationOf(type);
      return (value) => `#${latin1(collation.sortKey(value as Uint8Array))}`;
    }
    case 'Enum':
    case 'Set':
      return (value) => `#${(value as EnumValue).value}`;
    case 'DateTime':
      return (value) => `#${(value as Time).coreBits}`;
    case 'Duration':
      return (value) => `#${(value as Duration).nanos}`;
    case 'VectorFloat32':
      return (value) => `#${(value as Float32Array).join()}`;
    default:
      return (value) => {
        const sink = new ByteSink();
        (value as Decimal | Json).write(sink);
        return `#${latin1(sink.take())}`;
      };
  }
}

/** V8 hashes a very long string by its length alone, which would make a map of long keys quadratic. */
const PLAIN_KEY_LENGTH_MAX = 4096;

function hashedIfLong(key: string): string {
  return key.length <= PLAIN_KEY_LENGTH_MAX ? key : `h${createHash('sha256').update(key, 'latin1').digest('hex')}`;
}
