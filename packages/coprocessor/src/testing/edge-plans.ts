/** Generates small tables with values at the edges of every type, and plans over them. A seed determines both. */

import { concatBytes, utf8 } from '@tessera/base';
import { Flag, SqlMode } from '@tessera/datum/context';
import { EnumValue } from '@tessera/datum/enum';
import { ColumnType, type EvalType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import { ByteSink, Duration, parseDecimal, parseJson, Time, type Value, writeKeyDatum } from '@tessera/datum/index';
import { timeTypeOf } from '@tessera/datum/time';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { wantedType } from '../expression/expression.ts';
import { functionNamed } from '../functions/index.ts';
import type { MemoryRow } from '../memory-rows.ts';
import { supportedSignatures } from './function-sweep.ts';
import * as plans from './plan-builder.ts';

type Name = keyof typeof tipb.ScalarFuncSig;

const { unsigned } = TypeFlag;
const typeOf = (type: number, more: ConstructorParameters<typeof FieldType>[0] = {}): FieldType =>
  new FieldType({ type, length: -1, ...more });
const COLLATIONS = [63, 46, -46, -46, -47, -45, -224, -255, -309, -87, -28, -249, -248];
const CHARSETS: Readonly<Record<number, string>> = { 63: 'binary', '-87': 'gbk', '-28': 'gbk', '-248': 'gb18030' };
const PRECISIONS = [
  [15, 2],
  [15, 2],
  [5, 2],
  [4, 4],
  [9, 0],
  [10, 0],
  [18, 9],
  [20, 10],
  [18, 15],
  [30, 18],
  [36, 18],
  [38, 6],
  [38, 0],
  [65, 30],
];

const TYPES: Readonly<Partial<Record<EvalType, readonly FieldType[]>>> = {
  Int: [plans.BIGINT, plans.BIGINT, typeOf(ColumnType.LongLong, { flag: unsigned })],
  Real: [typeOf(ColumnType.Double, { decimal: -1 }), typeOf(ColumnType.Float, { decimal: -1 })],
  Decimal: PRECISIONS.map(([length = 0, decimal = 0]) => typeOf(ColumnType.NewDecimal, { length, decimal })),
  Bytes: COLLATIONS.map((collate) => typeOf(ColumnType.VarChar, { collate, charset: CHARSETS[collate] ?? 'utf8mb4' })),
  DateTime: [ColumnType.Date, ColumnType.DateTime, ColumnType.Timestamp].flatMap((type) =>
    [0, 6].map((decimal) => typeOf(type, { decimal })),
  ),
  Duration: [0, 3, 6].map((decimal) => typeOf(ColumnType.Duration, { decimal })),
  Json: [typeOf(ColumnType.Json), typeOf(ColumnType.Json, { flag: TypeFlag.parseToJson })],
  VectorFloat32: [typeOf(ColumnType.VectorFloat32)],
  Enum: [typeOf(ColumnType.Enum, { elements: ['b', 'a', 'A '], collate: -45 })],
};
const KINDS = Object.keys(TYPES) as EvalType[];

const INTEGERS = [
  0n,
  0n,
  0n,
  0n,
  127n,
  2n ** 15n,
  10n ** 9n,
  2n ** 31n,
  2n ** 32n,
  2n ** 52n,
  2n ** 53n,
  2n ** 60n,
  2n ** 63n,
];
const NUMBERS = [
  7n,
  31n,
  64n,
  256n,
  1234n,
  202_402n,
  738_000n,
  123_456n,
  20_240_229n,
  1_711_846_800n,
  20_241_231_235_959n,
];
const REALS = [
  0,
  -0,
  1,
  -1,
  0.1,
  2.5,
  -3.5,
  59.9999996,
  20_240_229.5,
  123_456.789,
  2 ** 53,
  1e-320,
  1e38,
  Number.MAX_VALUE,
];
const DIGITS = [
  '0',
  '1',
  '5',
  '25',
  '499999999',
  '500000000',
  '999999998',
  '999999999',
  '1000000000',
  '9007199254740991',
  '20240229',
  '1711846800',
  '999999999999999999',
  '123456789012345678901234567890',
  '999999999999999999999999999999999999',
];
const UNITS = [
  'a',
  'a',
  'b',
  'A',
  ' ',
  '%',
  '%',
  '_',
  '\\',
  '"',
  '1',
  '\u00e4',
  '\u00df',
  '\u4e2d',
  '\u{1f600}',
  '\ufffd',
  '\0',
];
/** Strings that some function parses. Two of them are often joined. */
const PHRASES = [
  ...[
    '0',
    '-7',
    '+12',
    ' 42 ',
    '1.5',
    '-.5e3',
    '1e400',
    '18446744073709551615',
    '9223372036854775808',
    'ff',
    '1.2.3.4',
    '::1',
  ],
  ...[
    '2024-02-29',
    '24-1-2 3:4:5',
    '2024-03-31T02:30:00',
    '2024-12-31 23:59:59.9999996',
    '20240229',
    '0000-00-00',
    '+08:00',
    'Z',
  ],
  ...[
    '12:34:56.5',
    '-1 2:3',
    '838:59:59',
    '1:30',
    ',',
    'a,b,A',
    '.',
    'YWI=',
    '"a\\n"',
    '"a"',
    '[1, {"a": 2}]',
    'ab'.repeat(10),
  ],
  ...['%Y-%m-%d', ' %H:%i:%s.%f', '%a %b %D %j %r %T %W %M', '%U%u%V%v%X%x%w%y%c%e%k%l%h%p', '%\u00e4'],
];
const REGEXPS = [
  'a',
  '^a',
  'a|b$',
  '(a*)(b?)',
  '[0-9]+',
  '\\b\\w',
  '(?m)^.',
  '\u00e4|\u4e2d',
  '(a|ab)+?',
  '',
  '(',
  '\\d*',
];
const INTERVAL_UNITS =
  'MICROSECOND SECOND MINUTE HOUR DAY DAY WEEK MONTH QUARTER YEAR DAY_SECOND HOUR_MICROSECOND YEAR_MONTH';
const PATHS = [
  '$**.a',
  '$.*',
  '$[0 to 1]',
  '$[1 to last]',
  '$',
  '$.a',
  '$.b',
  '$.b[1]',
  '$.c.a',
  '$[0]',
  '$[1]',
  '$[last]',
  '$[last-1].a',
  '$.a[0]',
  '$[*]',
  '$.',
];
const DOCUMENTS = [
  ...['null', 'true', 'false', '0', '1', '1.0', '2', '2.0', '-3', '1e-17', '9007199254740993', '9007199254740992.0'],
  ...[
    '18446744073709551615',
    '""',
    '"a"',
    '"a\\"b"',
    '"\u00e4\\n"',
    `"${'x'.repeat(200)}"`,
    '[]',
    '{}',
    '[1, "a", null]',
  ],
  ...[
    '[2, "a"]',
    '[[2], 1]',
    '{"a": 2}',
    '{"a": 2, "b": [true, "a"], "c": {"a": 2.5}}',
    '{"a": "a", "aa": null}',
    '[{"a": 1}, [2]]',
  ],
].map(parseJson);
/** They include the limits of a timestamp, and the hours around two changes of daylight saving time in Berlin. */
const INSTANTS = [
  '1970-01-01T00:00:01',
  '1970-01-02T12:00:00',
  '2024-02-29T23:59:59',
  '2024-03-31T00:59:59',
  '2024-03-31T01:00:00',
  '2024-10-27T00:30:00',
  '2024-10-27T01:30:00',
  '2024-12-31T23:30:00',
  '2038-01-19T03:14:07',
].map((text) => text.split(/\D/).map(Number));
const ODD_DATES = [
  [0, 0, 0],
  [2024, 0, 0],
  [2024, 2, 0],
  [2023, 2, 31],
  [0, 1, 1],
  [9999, 12, 31],
];
const NANOS = [0n, 1000n, 500_000_000n, 1_000_000_000n, 3_661_001_000_000n, 3_020_399_000_000_000n];

/** The signatures by their result type, and then by their family, so that the many variants of one do not crowd out others. */
const FUNCTIONS = new Map(
  [...Map.groupBy(supportedSignatures(), (name) => functionNamed(name).returns)].map(([kind, names]) => [
    kind,
    [...Map.groupBy(names, (name) => /^(Add|Sub)Date(?!.*And)|^(LT|LE|GT|GE|EQ|NE)/.exec(name)?.[0] ?? name).values()],
  ]),
);

export interface EdgeCase {
  readonly rows: readonly MemoryRow[];
  readonly range: KeyRange;
  readonly request: tipb.DAGRequestInit;
  readonly columns: readonly tipb.ColumnInfoInit[];
  /** The signatures that the plan calls. */
  readonly functions: readonly string[];
  /** The types of the keys of a hash aggregation. */
  readonly hashedKinds: readonly EvalType[];
}

class Generator {
  #state: number;
  readonly #types: FieldType[] = [plans.BIGINT];
  readonly #functions: string[] = [];
  #hashedKinds: EvalType[] = [];

  readonly #isRepetitive: boolean;

  constructor(seed: number, isRepetitive: boolean) {
    this.#isRepetitive = isRepetitive;
    this.#state = Math.imul(seed + 1, 0x9e37_79b1);
  }

  #below(count: number): number {
    this.#state = (this.#state + 0x6d2b_79f5) | 0;
    let bits = Math.imul(this.#state ^ (this.#state >>> 16), 0x85eb_ca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
    return ((bits ^ (bits >>> 16)) >>> 0) % count;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }

  #list<T>(most: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.#below(most) }, make);
  }

  #type(kind: EvalType): FieldType {
    return this.#pick(TYPES[kind] ?? []);
  }

  #digits(): string {
    return this.#below(4) > 0 ? this.#pick(DIGITS) : this.#list(30, () => this.#below(10)).join('');
  }

  #decimal({ length, decimal }: FieldType): Value {
    const whole = this.#digits().slice(0, length - decimal) || '0';
    const fraction = this.#pick(['', '', '05', this.#digits(), this.#digits(), this.#digits()])
      .padEnd(decimal, '0')
      .slice(0, decimal);
    return parseDecimal(`${this.#pick(['', '', '-'])}${whole}.${fraction}`)?.value as Value;
  }

  #time(type: FieldType): Time {
    const zero = Time.zero(timeTypeOf(type), 0).setFsp(type.decimal);
    if (this.#below(6) === 0) {
      const [year = 0, month = 0, day = 0] = zero.type === 'timestamp' ? [] : this.#pick(ODD_DATES);
      return zero.with({ year, month, day });
    }
    const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = this.#pick(INSTANTS);
    const date = zero.with({ year, month, day });
    if (date.type === 'date') return date;
    const micro = type.decimal === 0 ? 0 : this.#pick([0, 1, 999_999]);
    return date.with({ hour, minute, second, micro });
  }

  #text(): Uint8Array {
    if (this.#below(3) === 0) return utf8(this.#pick(PHRASES) + this.#pick(['', '', this.#pick(PHRASES)]));
    const text = utf8(
      Array.from({ length: this.#pick([0, 1, 1, 2, 3, 4, 9]) }, () =>
        this.#pick(this.#below(2) === 0 ? UNITS : UNITS.slice(0, 7)),
      ).join(''),
    );
    const odd = this.#below(40);
    if (odd === 0) return concatBytes(text, new Uint8Array(5000).fill(0x20));
    return odd === 1 ? concatBytes(text, Uint8Array.of(0xe4, 0xb8)) : text;
  }

  #value(type: FieldType): Value | null {
    if (this.#below(9) === 0) return null;
    switch (type.evalType) {
      case 'Int':
        if (this.#below(4) === 0) return this.#pick(NUMBERS);
        return BigInt.asIntN(64, this.#pick(INTEGERS) * this.#pick([1n, 1n, -1n]) + BigInt(this.#below(6) - 2));
      case 'Real':
        return this.#pick(type.type === ColumnType.Float ? REALS.slice(0, -1) : REALS);
      case 'Decimal':
        return this.#decimal(type);
      case 'Bytes':
        return this.#text();
      case 'DateTime':
        return this.#time(type);
      case 'Duration':
        return Duration.fromNanos(this.#pick(NANOS) * this.#pick([1n, -1n]), 6);
      case 'VectorFloat32':
        return Float32Array.from(this.#list(2, () => this.#pick([0, 1, -0.1, 1e-7, 1e30])));
      case 'Json':
        return this.#pick(DOCUMENTS);
      default:
        return new EnumValue(BigInt(this.#below(5)), type.elements);
    }
  }

  #constant(kind: EvalType): plans.Term {
    const type = this.#type(kind);
    return plans.constant(type, this.#value(type));
  }

  #term(kind: EvalType, depth: number): plans.Term {
    const names = FUNCTIONS.get(kind);
    if (depth > 0 && names !== undefined) return this.#call(this.#pick(this.#pick(names)), depth);
    if (this.#below(4) === 0) return this.#constant(kind);
    // Most calls then depend on a single column.
    const known = this.#types.findLast((type, i) => i > 0 && type.evalType === kind);
    if (this.#isRepetitive && this.#types.length > 1 && this.#below(4) > 0)
      return known === undefined ? this.#constant(kind) : plans.column(known, this.#types.lastIndexOf(known));
    const isEnum = (kind === 'Int' || kind === 'Bytes') && depth < 0 && this.#below(20) === 0;
    const type = this.#type(isEnum ? 'Enum' : kind);
    if (!this.#types.includes(type) || this.#below(2) === 0) this.#types.push(type);
    return plans.column(type, this.#types.lastIndexOf(type));
  }

  #call(name: string, depth: number): plans.Term {
    this.#functions.push(name);
    const definition = functionNamed(name);
    const { least, most, returns } = definition;
    const count = Math.min(most, Math.max(least, 1 + this.#below(5)));
    const phrase = (choices: readonly string[]): plans.Term =>
      plans.constant(this.#type('Bytes'), utf8(this.#pick(choices)));
    const args = Array.from({ length: count }, (_, i) => {
      const kind = wantedType(definition, i, count);
      if (i > 0 && kind === 'Bytes' && /^Json(?!Object)/.test(name) && this.#below(20) > 0) return phrase(PATHS);
      if (/^(Add|Sub)Date(?!.*And)/.test(name) ? i === 2 : name === 'TimestampDiff' && i === 0)
        return phrase(INTERVAL_UNITS.split(' '));
      if (i === 1 && name.startsWith('Regexp') && this.#below(4) > 0) return phrase(REGEXPS);
      if (i === 2 && name === 'RegexpReplaceSig' && this.#below(2) === 0) return phrase(['<\\0>', '\\1\\\\x\\']);
      if (i > 1 && name.startsWith('Regexp') && this.#below(4) > 0)
        return kind === 'Int' ? plans.constant(plans.BIGINT, BigInt(this.#below(3))) : phrase(['', 'i', 'cs', 'm']);
      // A large count would make the result too large to compare.
      if (kind === 'Int' && /^(Space|Repeat|[LR]pad)/.test(name))
        return plans.constant(plans.BIGINT, this.#pick([-1n, 0n, 3n, 14n, 2n ** 40n]));
      if (i === 2 && name === 'LikeSig') return plans.constant(plans.BIGINT, this.#pick([92n, 92n, 97n, 228n]));
      if (i > 0 && /^(In[A-Z]|Like)/.test(name) && this.#below(8) > 0) return this.#constant(kind);
      return this.#term(kind, this.#below(depth + 1) - 1);
    });
    const length = returns === 'Bytes' && this.#below(4) === 0 ? { length: this.#below(12) } : {};
    const type = new FieldType({ ...this.#type(returns), ...length, collate: this.#pick(COLLATIONS) });
    return plans.call(name as Name, type, ...args);
  }

  #any(depthMax: number): plans.Term {
    return this.#term(this.#pick([...KINDS, 'Int', 'Int', 'Decimal']), this.#below(depthMax + 1));
  }

  #aggregate(): plans.Term {
    const name = this.#pick(['Sum', 'Sum', 'Avg', 'Count', 'Min', 'Max', 'First', 'SumInt', 'Agg_BitXor'] as const);
    if (name === 'Sum' || name === 'Avg') {
      const kind = this.#pick(['Int', 'Real', 'Decimal', 'Decimal'] as const);
      return plans.aggregate(name, this.#type(kind === 'Real' ? kind : 'Decimal'), this.#term(kind, this.#below(2)));
    }
    const argument = name === 'SumInt' || name === 'Agg_BitXor' ? this.#term('Int', 0) : this.#any(1);
    return plans.aggregate(name, name === 'Count' ? plans.BIGINT : argument.type, argument);
  }

  /** Returns the executors after the scan, their number of output columns, and a suitable number of rows. */
  #steps(): readonly [tipb.ExecutorInit[], outputs: number, rows: number] {
    switch (this.#below(8)) {
      case 0: {
        const steps = [plans.selection(...this.#list(2, () => this.#any(2)))];
        return [steps, this.#types.length, 8];
      }
      case 1: {
        const steps = [
          plans.topN(1 + this.#below(6), ...this.#list(2, () => [this.#any(1), this.#below(2) === 0] as const)),
        ];
        return [steps, this.#types.length, 20];
      }
      case 2: {
        const functions = this.#list(2, () => this.#aggregate());
        const keys = this.#list(this.#isRepetitive ? 5 : 3, () => this.#any(1)).slice(1);
        const outputs = functions.length + functions.filter(({ node }) => node.tp === tipb.ExprType.Avg).length;
        const isSorted = this.#below(3) === 0;
        if (!isSorted) this.#hashedKinds = keys.map(({ type }) => type.evalType);
        return [[plans.aggregation(functions, keys, isSorted)], outputs + keys.length, 20];
      }
      default:
        return [
          [
            plans.projection(
              this.#term(
                this.#pick(['Int', 'Int', 'Int', 'Bytes', 'Bytes', 'Decimal', ...KINDS]),
                1 + this.#pick([0, 0, 1, 2]),
              ),
            ),
          ],
          1,
          8,
        ];
    }
  }

  generate(): EdgeCase {
    const [steps, outputs, rowsMax] = this.#steps();
    const table = new plans.TestTable(this.#types);
    const isIndex = this.#below(8) === 0;
    const index = concatBytes(table.rows.start.with(10, 0x69), new Uint8Array(8));
    const distinct = Array.from({ length: 1 + this.#below(this.#below(300) === 0 ? 1200 : rowsMax) }, () =>
      this.#types.slice(1).map((type) => this.#value(type)),
    );
    // Large batches with repeated values reach the code that evaluates or groups each value only once.
    const repeated = Array.from({ length: this.#below(25) === 0 || this.#isRepetitive ? 400 : 0 }, () =>
      this.#pick(distinct),
    );
    const rows = [...distinct, ...repeated].map((values, handle) => {
      if (!isIndex) return { key: table.key(handle), value: table.value(values, this.#pick([1, 2, 2])) };
      const key = new ByteSink();
      key.raw(index);
      for (const [i, value] of [BigInt(handle), ...values].entries())
        writeKeyDatum(value, this.#types[i] as FieldType, key);
      return { key: key.take(), value: utf8('0') };
    });
    const indexed = table.columns.map((column) => ({ ...column, pkHandle: false }));
    const request = {
      executors: [isIndex ? { tp: tipb.ExecType.TypeIndexScan, idxScan: { columns: indexed } } : table.scan, ...steps],
      outputOffsets: Array.from({ length: outputs }, (_, i) => i),
      encodeType: this.#pick([tipb.EncodeType.TypeChunk, tipb.EncodeType.TypeChunk, tipb.EncodeType.TypeDefault]),
      flags: this.#below(5) === 0 ? 0 : Flag.truncateAsWarning | Flag.overflowAsWarning,
      sqlMode: BigInt(this.#pick([0, 0, SqlMode.noZeroDate | SqlMode.noZeroInDate, SqlMode.invalidDates])),
      timeZoneName: this.#pick(['UTC', 'Europe/Berlin', 'America/St_Johns']),
    };
    const range = isIndex
      ? { start: index, end: concatBytes(index, Uint8Array.of(0xff)) }
      : { start: table.key(0), end: table.key(rows.length + 1) };
    return { rows, range, request, columns: table.columns, functions: this.#functions, hashedKinds: this.#hashedKinds };
  }
}

/** A repetitive case has hundreds of rows with few distinct values, few columns, and up to four keys of groups. */
export const edgeCase = (seed: number, isRepetitive = false): EdgeCase => new Generator(seed, isRepetitive).generate();
