// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** JavaScript values of every kind, and what a column of each type must return for those that it accepts. */
import * as fc from 'fast-check';

class Money {
  readonly #cents = 250;
  readonly currency = 'EUR';

  get cents(): number {
    return this.#cents;
  }
}

const HARD_TEXTS = [
  '',
  ' ',
  'NULL',
  'null',
  '\\N',
  'Total',
  '=1',
  "'=1",
  'a\r\nb,c',
  '"',
  '\0',
  '\ufeff',
  '$date',
  '__proto__',
];
const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 6 }),
  fc.string({ unit: fc.constantFrom('a', '1', ',', '\t', '"', '\n', '\r\n', '\\', ' '), maxLength: 6 }),
  fc.constantFrom(...HARD_TEXTS, '\ud83d', 'a\ude00', '2024-02-29', '2023-02-29', '-0.50', '007', '1.234', '1e3'),
);
const date = fc.oneof(fc.date(), fc.date({ min: new Date('0001-01-01'), max: new Date('9999-12-31') }));
const ms = fc.integer({ min: -6e13, max: 25e13 });
const instant = fc
  .tuple(ms, fc.constantFrom(0n, 0n, 1n, 1000n))
  .map(([whole, nanos]) => new Temporal.Instant(BigInt(whole) * 1_000_000n + nanos));
const ODD: readonly unknown[] = [
  ...[undefined, null, Symbol('s'), () => 1, new Money(), new Error('e'), /x/, new Date(Number.NaN), Object(1)],
  ...[
    Buffer.of(1),
    Float32Array.of(1),
    new ArrayBuffer(1),
    { [Symbol('s')]: 1 },
    { toString: 1 },
    ['1'],
    ['2024-02-29'],
  ],
  ...[2 ** 53, 2n ** 63n, -(2n ** 63n), Temporal.PlainTime.from('10:00'), Temporal.Duration.from({ hours: 1 })],
];

export const SCALAR: fc.Arbitrary<unknown> = fc.oneof(
  text,
  fc.double(),
  fc.integer(),
  fc.maxSafeInteger(),
  fc.bigInt({ min: -(2n ** 64n), max: 2n ** 64n }),
  fc.boolean(),
  fc.uint8Array({ maxLength: 4 }),
  date,
  instant,
  instant.map((one) => one.toZonedDateTimeISO('UTC').toPlainDate()),
  fc.constantFrom(...ODD),
);

export const VALUE: fc.Arbitrary<unknown> = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    { arbitrary: SCALAR, weight: 6 },
    { arbitrary: fc.array(tie('value'), { maxLength: 3 }), weight: 1 },
    { arbitrary: fc.dictionary(text, tie('value'), { maxKeys: 3, noNullPrototype: true }), weight: 1 },
    {
      arbitrary: fc.oneof(
        SCALAR.map((one) => new Set([one])),
        SCALAR.map((one) => new Map([[one, one]])),
      ),
      weight: 1,
    },
  ),
})).value;

export const COLUMN_TYPES = [
  ...(['int', 'bigint', 'real', 'decimal(20,3)', 'text', 'text collate utf8mb4_0900_ai_ci', 'bytes'] as const),
  ...(['boolean', 'date', 'datetime', 'duration', 'json'] as const),
];

/** Applies the conversions that the manual states, and no others. A key part converts like a `datetime`. */
export function readBack(type: string, value: unknown): unknown {
  if (value === undefined || value === null) return null;
  if (type === 'json') return asJson(value);
  if (value instanceof Temporal.PlainDate && type === 'date') return String(value);
  if (value instanceof Temporal.Instant && value.epochNanoseconds % 1_000_000n === 0n)
    return new Date(value.epochMilliseconds);
  if (type.startsWith('decimal') && !Array.isArray(value) && !ArrayBuffer.isView(value)) {
    const [whole = '', fraction = ''] = String(value).split('.');
    return `${whole.replace(/^(-?)0+(?=\d)/, '$1')}.${fraction.padEnd(3, '0')}`;
  }
  if (Buffer.isBuffer(value)) return new Uint8Array(value);
  return value === 0 ? 0 : value;
}

function asJson(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(asJson);
  if (typeof value !== 'object' || value === null) return value === 0 ? 0 : value;
  if ('toJSON' in value && !Buffer.isBuffer(value)) return (value as Date).toJSON() ?? value;
  if (Object.getPrototypeOf(value) !== Object.prototype || Object.getOwnPropertySymbols(value).length > 0) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, one]) => (one === undefined ? [] : [[name, asJson(one)]])),
  );
}
