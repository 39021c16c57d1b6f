/** Calls scalar functions with large and adversarial arguments, and measures what each call costs. */
import { deflateSync } from 'node:zlib';
import { concatBytes, utf8 } from '@tessera/base';
import { sliced } from '@tessera/datum/budget';
import { configOf, EvalContext, Flag } from '@tessera/datum/context';
import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import { Duration } from '@tessera/datum/duration';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, type EvalType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import { parseJson } from '@tessera/datum/index';
import { Json, JsonType } from '@tessera/datum/json';
import { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import * as tipb from '@tessera/proto/tipb';
import { Batch, firstRows } from '../expression/batch.ts';
import { Constant, callFunction, wantedType } from '../expression/expression.ts';
import { functionNamed } from '../functions/index.ts';

const COLUMN_TYPES: Readonly<Record<EvalType, number>> = {
  Int: ColumnType.LongLong,
  Real: ColumnType.Double,
  Decimal: ColumnType.NewDecimal,
  Bytes: ColumnType.VarString,
  DateTime: ColumnType.DateTime,
  Duration: ColumnType.Duration,
  Json: ColumnType.Json,
  Enum: ColumnType.Enum,
  Set: ColumnType.Set,
  VectorFloat32: ColumnType.VectorFloat32,
};

export type TypeOptions = ConstructorParameters<typeof FieldType>[0];

export interface Measurement {
  /** The result, the error, or undefined if the call was still running after the allowed number of slices. */
  readonly result: Value | null | QueryError | undefined;
  readonly inputBytes: number;
  readonly units: number;
  readonly sliceUnitsMax: number;
  readonly reservedBytesMax: number;
}

export interface MeasureOptions {
  readonly type?: TypeOptions;
  readonly slicesMax?: number;
  /** Wraps each slice, so that a caller can time it. */
  readonly around?: <T>(slice: () => T) => T;
}

function argumentTypes(name: string, count: number): EvalType[] {
  if (name === 'JsonValidStringSig') return ['Bytes'];
  return Array.from({ length: count }, (_, i) => wantedType(functionNamed(name), i, count));
}

/** Evaluates one call with constant arguments. Any exception other than a {@link QueryError} is passed on. */
export function measure(name: string, values: readonly Value[], options: MeasureOptions = {}): Measurement {
  const { slicesMax = Number.POSITIVE_INFINITY, around = (slice) => slice() } = options;
  const typeOf = (evalType: EvalType): FieldType => {
    const base = { length: -1, decimal: -1, collate: -46, charset: 'utf8mb4', flag: TypeFlag.parseToJson };
    return new FieldType({
      ...base,
      ...options.type,
      type: (evalType === 'Bytes' && options.type?.type) || COLUMN_TYPES[evalType],
    });
  };
  let reservedBytesMax = 0;
  const request = Object.assign(new tipb.DAGRequest(), { flags: Flag.truncateAsWarning | Flag.overflowAsWarning });
  const context = new EvalContext(
    configOf(request, { nowMs: () => 0, randomU32: () => 0 }, (bytes) => {
      reservedBytesMax = Math.max(reservedBytesMax, bytes);
    }),
  );
  const { budget } = context;
  const args = argumentTypes(name, values.length).map((type, i) => new Constant(typeOf(type), values[i] as Value));
  let result: Measurement['result'];
  let sliceUnitsMax = 0;
  try {
    const call = around(() => callFunction(name, typeOf(functionNamed(name).returns), args, budget));
    const slice = sliced(budget, () => call.evaluate(context, new Batch([], [], firstRows(1), true)));
    for (let slices = 0; result === undefined && slices < slicesMax; slices++) {
      const before = budget.spentUnits;
      result = around(slice)?.get(0);
      sliceUnitsMax = Math.max(sliceUnitsMax, budget.spentUnits - before);
    }
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    result = error;
  }
  const inputBytes = values.reduce((bytes: number, value) => bytes + payloadBytes(value), 0);
  return { result, inputBytes, units: budget.spentUnits, sliceUnitsMax, reservedBytesMax };
}

/** Builds arrays that are nested `depth` levels deep. With a `fanOut` above 1, all elements share the same bytes. */
export function nestedArrays(depth: number, fanOut = 1, innermost = 0): Json {
  const levelBytes = 8 + 5 * fanOut;
  const bytes = Buffer.alloc(depth * levelBytes);
  for (let level = 0; level < depth; level++) {
    const at = level * levelBytes;
    const isLast = level === depth - 1;
    bytes.writeUInt32LE(fanOut, at);
    bytes.writeUInt32LE(bytes.length - at, at + 4);
    for (let entry = at + 8; entry < at + levelBytes; entry += 5) {
      bytes[entry] = isLast ? JsonType.literal : JsonType.array;
      bytes.writeUInt32LE(isLast ? innermost : levelBytes, entry + 1);
    }
  }
  return new Json(JsonType.array, new Uint8Array(bytes));
}

type Samples = Readonly<Record<string, Value>>;

/** Returns named arguments of each type. Those of variable length have about `size` bytes. */
export function adversarialArguments(size: number): Readonly<Partial<Record<EvalType, Samples>>> {
  const fill = (unit: string, bytes = size): string => unit.repeat(Math.floor(bytes / Buffer.byteLength(unit)));
  const list = (count: number, item: (i: number) => string): string =>
    Array.from({ length: count }, (_, i) => item(i)).join();
  const strings = {
    letters: fill('a'),
    oneLetter: 'a',
    almostLetters: `${fill('a', size / 8)}b${fill('a', size / 8)}`,
    digits: fill('9'),
    fraction: `${fill('9', size / 2)}.${fill('9', size / 2)}`,
    exponent: `1e${fill('9')}`,
    innerSpaces: `1${fill(' ')}1`,
    numbers: fill('1,'),
    dots: fill('1.'),
    accents: fill('\u00c4\u4e2d\u{1f600}'),
    expanding: fill('\ufdfa'),
    escapes: `"${fill('\\n')}"`,
    formats: fill('%M'),
    months: fill('May'),
    like: `%${fill('a', size / 8)}b%`,
    likeAny: `%${fill('a_', size / 8)}b%`,
    backtracking: '^(a+)+b',
    alternation: '(a|aa){1,200}[bc]',
    rescanning: 'a.*b|a',
    repetition: '(\\w{1,30}){1,30}',
    wideJson: `[${fill('0,', size / 4)}0]`,
    deepJson: `${fill('[', size / 2)}${fill(']', size / 2)}`,
    deepPath: `$${fill('[0]', Math.min(size, 250_000))}`,
    wildcardPath: '$**[0]**[0]**[*]',
    path: '$[0]',
  };
  return {
    Bytes: {
      ...Object.fromEntries(Object.entries(strings).map(([name, text]) => [name, utf8(text)])),
      invalid: new Uint8Array(size).fill(0xff),
      compressed: concatBytes(new Uint8Array(4).fill(0xff), deflateSync(new Uint8Array(8 * size))),
    },
    Json: {
      wideArray: parseJson(`[${list(size >> 4, String)}]`),
      wideObject: parseJson(`{${list(size >> 5, (i) => `"k${i}":${i}`)}}`),
      deep: nestedArrays(Math.floor(size / 13)),
      overlapping: nestedArrays(64, 2),
      string: parseJson(`"${fill('9')}"`),
    },
    VectorFloat32: { long: new Float32Array(Math.min(2 ** 18, size >> 2)).fill(0.123_456_79) },
    Int: {
      one: 1n,
      size: BigInt(size),
      max: 2n ** 63n - 1n,
      negativeSize: BigInt(-size),
      min: -(2n ** 63n),
      base: 10n,
    },
    Real: { max: Number.MAX_VALUE, tiny: -Number.MIN_VALUE, infinite: Number.POSITIVE_INFINITY },
    Decimal: { max: decimalOfInt(10n ** 81n - 1n), one: decimalOfInt(1n) },
    DateTime: {
      zero: Time.zero('datetime', 0),
      max: Time.zero('datetime', 6).with({ year: 9999, month: 12, day: 31 }),
    },
    Duration: { max: Duration.longest(false, 6) },
  };
}

const TYPE_VARIANTS: readonly TypeOptions[] = [
  {},
  { collate: -255, length: 10, decimal: 2 },
  { collate: -28, charset: 'gbk' },
  { collate: 63, charset: 'binary', type: ColumnType.String, length: 2 ** 31 - 1, decimal: 2 ** 31 - 1 },
  { collate: -248, charset: 'gb18030' },
];

export interface SweptCall {
  readonly name: string;
  /** Identifies the call in a failure message. */
  readonly label: string;
  readonly values: readonly Value[];
  readonly type: TypeOptions;
}

/** The names of all signatures that the coprocessor evaluates. */
export function supportedSignatures(): string[] {
  return Object.keys(tipb.ScalarFuncSig).filter((name) => {
    try {
      return functionNamed(name) !== undefined;
    } catch {
      return false;
    }
  });
}

/** Lists calls of one signature. Every sample appears in every position in each round, with different neighbors. */
export function* sweptCalls(
  name: string,
  samples: ReturnType<typeof adversarialArguments>,
  rounds: number,
): Generator<SweptCall> {
  const { least, most, args, rest } = functionNamed(name);
  const count = Math.max(least, Math.min(most, args.length + Math.max(2, rest.length)));
  const choices = argumentTypes(name, count).map((type) => Object.entries(samples[type] ?? {}));
  const unitAt = /^(Add|Sub)Date(?!.*And)/.test(name) ? 2 : name === 'TimestampDiff' ? 0 : -1;
  const calls = Math.max(1, ...choices.map(({ length }, at) => (at === unitAt ? 1 : length)));
  for (let round = 0; round < rounds; round++) {
    for (let i = 0; i < calls; i++) {
      const chosen = choices.map(
        (choice, at) => choice[(i + (at === 1 ? round : at * round * 2)) % choice.length] as [string, Value],
      );
      const unit = ['DAY', 'SECOND', 'DAY_MICROSECOND'][(i + round) % 3] as string;
      if (unitAt >= 0) chosen[unitAt] = [unit, utf8(unit)];
      const variant = (i + round) % TYPE_VARIANTS.length;
      yield {
        name,
        label: `${name}(${chosen.map(([sample]) => sample).join(', ')}) with type variant ${variant}`,
        values: chosen.map(([, value]) => value),
        type: TYPE_VARIANTS[variant] as TypeOptions,
      };
    }
  }
}
