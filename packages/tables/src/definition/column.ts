/** Column types, and the conversion of their values between JavaScript and storage. */
import { AssertionError, copyBytes, fromUtf8, isBytes, nameHint, utf8 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { VALUE_BYTES_MAX } from '@tessera/client-core/value-limits';
import {
  ColumnType,
  DECIMALS,
  type Decimal,
  Duration,
  FieldType,
  type Json,
  orderOf,
  parseDecimal,
  type Time,
  TypeFlag,
  textOfJson,
  type Value,
} from '@tessera/datum';
import { dateOfText, dateOfTime, MILLIS, timeOfValue } from './dates.ts';
import { ColumnRef } from './filter.ts';
import { jsonOf, tooLarge } from './json-value.ts';

type Order = ReturnType<typeof orderOf>;

/** Converts values of one column type. `toStored` returns undefined for an invalid value. */
interface Kind {
  readonly type: FieldType;
  toStored(value: unknown, column: string): Value | undefined;
  fromStored(value: Value): unknown;
}

/** The ID of the collation `utf8mb4_0900_bin`. */
export const BYTEWISE = -309;
/** MySQL's collation IDs. They are negated to select TiDB's new collation framework. */
const COLLATIONS: Readonly<Record<string, number>> = {
  utf8mb4_0900_bin: BYTEWISE,
  utf8mb4_general_ci: -45,
  utf8mb4_unicode_ci: -224,
  utf8mb4_0900_ai_ci: -255,
};
const BINARY = 63;
const DIGITS_MAX = 65;
const FRACTION_MAX = 30;
/** Leaves space for a sign, a point and leading zeros. */
const DECIMAL_LENGTH_MAX = 256;
const NANOS_PER_MS = 1_000_000;

const LONG = new FieldType({ type: ColumnType.LongLong, length: 20 });

const KINDS: Readonly<Record<string, Kind>> = {
  int: {
    type: LONG,
    toStored: (value) => (Number.isSafeInteger(value) ? BigInt(value as number) : undefined),
    fromStored: (value) => safeNumber(value as bigint),
  },
  bigint: {
    type: LONG,
    toStored: (value) => (typeof value === 'bigint' && BigInt.asIntN(64, value) === value ? value : undefined),
    fromStored: (value) => value,
  },
  real: {
    type: new FieldType({ type: ColumnType.Double, length: 22, decimal: -1 }),
    // Adding 0 turns -0 into 0, so that zero has one representation in keys and comparisons.
    toStored: (value) => (Number.isFinite(value) ? (value as number) + 0 : undefined),
    fromStored: (value) => value,
  },
  bytes: {
    type: new FieldType({ type: ColumnType.Blob, flag: TypeFlag.binary, collate: BINARY, length: -1 }),
    toStored: (value) => (isBytes(value) ? copyBytes(value) : undefined),
    fromStored: (value) => copyBytes(value as Uint8Array),
  },
  boolean: {
    type: new FieldType({ type: ColumnType.Tiny, length: 1 }),
    toStored: (value) => (typeof value === 'boolean' ? BigInt(value) : undefined),
    fromStored: (value) => value !== 0n,
  },
  date: {
    type: new FieldType({ type: ColumnType.Date, length: 10 }),
    toStored: dateOfText,
    fromStored: (value) => (value as Time).toString(),
  },
  datetime: {
    type: new FieldType({ type: ColumnType.DateTime, length: 23, decimal: MILLIS }),
    toStored: timeOfValue,
    fromStored: (value) => dateOfTime(value as Time),
  },
  duration: {
    type: new FieldType({ type: ColumnType.Duration, length: 14, decimal: MILLIS }),
    toStored: durationOfMs,
    fromStored: (value) => (value as Duration).nanos / NANOS_PER_MS,
  },
  json: {
    type: new FieldType({ type: ColumnType.Json, length: -1 }),
    toStored: jsonOf,
    fromStored: (value) => JSON.parse(textOfJson(value as Json)),
  },
};

export function safeNumber(value: bigint): number {
  const number = Number(value);
  if (Number.isSafeInteger(number)) return number;
  throw new InvalidArgumentError(`${value} is too large for the type int, whose limit is 2^53; use the type bigint`);
}

function durationOfMs(value: unknown): Duration | undefined {
  if (!Number.isSafeInteger(value)) return undefined;
  try {
    return Duration.fromNanos(BigInt(value as number) * BigInt(NANOS_PER_MS), MILLIS);
  } catch (error) {
    // The duration is out of range.
    if (error instanceof AssertionError) throw error;
    return undefined;
  }
}

/** A number counts unless it may have lost digits, and so does an object of a decimal library. */
function decimalText(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? String(value) : undefined;
  if (typeof value === 'bigint') return BigInt.asIntN(256, value) === value ? String(value) : undefined;
  // Parsed JSON can replace the method that `String` calls, and the text of a list is that of its items.
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) return undefined;
  return typeof value.toString === 'function' ? String(value) : undefined;
}

function decimalKind(length: number, decimal: number): Kind | undefined {
  if (!(length >= 1 && length <= DIGITS_MAX && decimal >= 0 && decimal <= Math.min(length, FRACTION_MAX))) return;
  return {
    type: new FieldType({ type: ColumnType.NewDecimal, length, decimal }),
    toStored(value) {
      const text = decimalText(value);
      if (text === undefined || text.length > DECIMAL_LENGTH_MAX) return undefined;
      const [, int = '', fraction = ''] = /^-?(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
      if (int === '' || fraction.length > decimal || int.replace(/^0+/, '').length > length - decimal) return undefined;
      const whole = `${text.startsWith('-') ? '-' : ''}${int}.${fraction.padEnd(decimal, '0')}`;
      return parseDecimal(whole.replace(/\.$/, ''))?.value;
    },
    fromStored: (value) => (value as Decimal).toString(),
  };
}

/** Short ASCII strings are common, and `TextEncoder` is slow for them because it allocates outside the heap. */
function bytesOfText(text: string): Uint8Array {
  if (text.length > 64) return utf8(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) return utf8(text);
    bytes[i] = code;
  }
  return bytes;
}

function textKind(collation: string): Kind | undefined {
  const collate = COLLATIONS[collation];
  if (collate === undefined) return undefined;
  return {
    type: new FieldType({ type: ColumnType.VarChar, collate, charset: 'utf8mb4', length: -1 }),
    toStored: (value) => (typeof value === 'string' && value.isWellFormed() ? bytesOfText(value) : undefined),
    fromStored: (value) => fromUtf8(value as Uint8Array),
  };
}

function kindOf(type: string): Kind | undefined {
  const decimal = /^decimal\((\d+),(\d+)\)$/.exec(type);
  if (decimal !== null) return decimalKind(Number(decimal[1]), Number(decimal[2]));
  if (type === 'text') return textKind('utf8mb4_0900_bin');
  if (type.startsWith('text collate ')) return textKind(type.slice('text collate '.length));
  return Object.hasOwn(KINDS, type) ? KINDS[type] : undefined;
}

/** Returns the advice for a type that `kindOf` does not know. */
function typeHint(spelled: string): string {
  const type = spelled.replace(/\?$/, '');
  // A suggestion must not make a nullable column required.
  const suffix = spelled.slice(type.length);
  if (type.startsWith('text collate '))
    return nameHint(type.slice('text collate '.length), Object.keys(COLLATIONS), 'collations');
  if (type.startsWith('decimal'))
    return `write decimal(P,S) without spaces, with 1 to ${DIGITS_MAX} digits P, of which S (at most ${FRACTION_MAX}) follow the point`;
  if (/^(double|float)/i.test(type)) return `did you mean "real${suffix}"?`;
  const types = [...Object.keys(KINDS), 'text', 'text collate NAME', 'decimal(P,S)'];
  return nameHint(
    spelled,
    types.map((one) => one + suffix),
    'types',
  );
}

export class Column {
  readonly id: number;
  readonly name: string;
  readonly isNullable: boolean;
  /** The field type in coprocessor plans. */
  readonly type: FieldType;
  /** The type as it is written in a definition. */
  readonly spelled: string;
  /** The position of the column's value in a decoded row. */
  readonly place: number;
  readonly #kind: Kind;
  #order: Order | undefined;

  /** Throws InvalidArgumentError if the type is unknown. */
  constructor(id: number, name: string, spelled: string, place: number) {
    if (typeof spelled !== 'string') {
      throw new InvalidArgumentError(
        `column ${name}: the type must be a string such as 'int' or 'text?', not ${typeof spelled}`,
      );
    }
    this.place = place;
    this.id = id;
    this.name = name;
    this.spelled = spelled;
    this.isNullable = spelled.endsWith('?');
    const kind = kindOf(this.isNullable ? spelled.slice(0, -1) : spelled);
    if (kind === undefined)
      throw new InvalidArgumentError(`column ${name}: unknown type "${spelled}"; ${typeHint(spelled)}`);
    this.#kind = kind;
    this.type = kind.type;
  }

  get isInteger(): boolean {
    return this.type === LONG;
  }

  get isNumeric(): boolean {
    return this.isInteger || this.type.evalType === 'Real' || this.type.evalType === 'Decimal';
  }

  /** Whether this is a text column that sorts bytewise. */
  get isBytewise(): boolean {
    return this.type.collate === BYTEWISE;
  }

  get isJson(): boolean {
    return this.type.type === ColumnType.Json;
  }

  /** Compares values as the stores do. Null sorts lowest. */
  get order(): Order {
    return (this.#order ??= orderOf(this.type));
  }

  get canIncrement(): boolean {
    return this.isNumeric || this.type.evalType === 'Duration';
  }

  /** Adds `amount` to `value`. Throws InvalidArgumentError if the column cannot store the sum. */
  incremented(value: Value | null, amount: Value): Value {
    if (value === null) return amount;
    const sum =
      this.type.evalType === 'Decimal'
        ? DECIMALS.add(value as Decimal, amount as Decimal).toString()
        : (this.fromStored(value) as number) + (this.fromStored(amount) as number);
    return this.toStored(sum) as Value;
  }

  /** Converts an integer to this column's JavaScript type. A sum may exceed the range that the column stores. */
  ofInteger(value: bigint): unknown {
    return this.#kind.fromStored(value);
  }

  toStored(value: unknown): Value | null {
    const isAbsent = value === undefined || (value === null && !this.isJson);
    if (this.isNullable && (isAbsent || value === null)) return null;
    if ((typeof value === 'string' || isBytes(value)) && value.length > VALUE_BYTES_MAX) throw tooLarge(this.name);
    const stored = isAbsent ? undefined : this.#kind.toStored(value, this.name);
    if (stored !== undefined) return stored;
    if (value instanceof ColumnRef)
      throw new InvalidArgumentError(
        `column ${this.name}: op.column() can only be compared with, and only in a constraint`,
      );
    throw new InvalidArgumentError(
      `column ${this.name}: ${show(value)} is not a valid ${this.spelled.replace(/\?$/, '')}`,
    );
  }

  fromStored(value: Value | null): unknown {
    return value === null ? null : this.#kind.fromStored(value);
  }
}
