import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import * as fc from 'fast-check';
import { ByteSink } from './byte-sink.ts';
import { ByteSource } from './byte-source.ts';
import { Decimal } from './decimal.ts';
import {
  addDecimals,
  divideDecimals,
  multiplyDecimals,
  remainderOfDecimals,
  subtractDecimals,
} from './decimal-arithmetic.ts';
import { decimalOfInt, intOfDecimal, parseDecimal, realOfDecimal } from './decimal-conversion.ts';
import { roundDecimal, shiftDecimal } from './decimal-rounding.ts';
import { QueryError } from './eval-error.ts';
import { intOf } from './int.ts';

/** An integer and its scale, which is the number of fractional digits. */
interface Model {
  readonly units: bigint;
  readonly frac: number;
}

function formatModel({ units, frac }: Model): string {
  const digits = String(units < 0n ? -units : units).padStart(frac + 1, '0');
  const at = digits.length - frac;
  return `${units < 0n ? '-' : ''}${digits.slice(0, at)}${frac > 0 ? `.${digits.slice(at)}` : ''}`;
}

function decimalOf(model: Model): Decimal {
  const parsed = parseDecimal(formatModel(model));
  assert.equal(parsed?.loss, 'none');
  return parsed.value;
}

const numbers = fc.oneof(
  fc.record({ units: fc.bigInt(-(10n ** 27n), 10n ** 27n), frac: fc.nat(20) }),
  fc.record({ units: fc.bigInt(-2000n, 2000n), frac: fc.nat(12) }),
  fc.record({
    units: fc.constantFrom(999999999n, 10n ** 18n - 1n, 10n ** 9n, -(10n ** 18n), 0n),
    frac: fc.constantFrom(0, 9, 18),
  }),
);

/** Converts both numbers to the larger of their scales. */
function aligned(a: Model, b: Model): { readonly x: bigint; readonly y: bigint; readonly frac: number } {
  const frac = Math.max(a.frac, b.frac);
  return { x: a.units * 10n ** BigInt(frac - a.frac), y: b.units * 10n ** BigInt(frac - b.frac), frac };
}

/** Removes trailing zeros. */
function plain(text: string): string {
  return text.includes('.') ? text.replace(/\.?0+$/, '') : text;
}

test('decimal: parsing and formatting round-trip', async () => {
  await fc.assert(
    fc.property(numbers, (a) => {
      assert.equal(decimalOf(a).toString(), formatModel(a));
    }),
  );
});

test('decimal: encoding and decoding round-trip', async () => {
  await fc.assert(
    fc.property(numbers, (a) => {
      const sink = new ByteSink();
      decimalOf(a).write(sink);
      const source = new ByteSource(sink.take());
      assert.equal(Decimal.read(source).toString(), formatModel(a));
      assert.equal(source.left, 0);
    }),
  );
});

test('decimal: arbitrary bytes either decode to a usable number or are rejected', async () => {
  const shaped = fc.tuple(fc.nat(90), fc.nat(90), fc.uint8Array({ maxLength: 60 })).map(([precision, frac, digits]) => {
    return new Uint8Array([precision, frac, ...digits]);
  });
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array({ maxLength: 50 }), shaped), (bytes) => {
      let value: Decimal;
      try {
        value = Decimal.read(new ByteSource(bytes));
      } catch (error) {
        assert.ok(error instanceof QueryError);
        return;
      }
      const sink = new ByteSink();
      value.write(sink);
      assert.equal(Decimal.read(new ByteSource(sink.take())).compare(value), 0);
      assert.equal(addDecimals(value, subtractDecimals(Decimal.zero, value).value).value.isZero, true);
    }),
    { numRuns: 1000 },
  );
});

test('decimal: sums, differences, products and comparisons are exact', async () => {
  await fc.assert(
    fc.property(numbers, numbers, (a, b) => {
      const [first, second] = [decimalOf(a), decimalOf(b)];
      const { x, y, frac } = aligned(a, b);
      assert.equal(plain(addDecimals(first, second).value.toString()), plain(formatModel({ units: x + y, frac })));
      assert.equal(plain(subtractDecimals(first, second).value.toString()), plain(formatModel({ units: x - y, frac })));
      assert.equal(Math.sign(first.compare(second)), x < y ? -1 : x > y ? 1 : 0);
      const product = multiplyDecimals(first, second);
      if (product.loss !== 'none' || a.frac + b.frac > 30) return;
      assert.equal(
        plain(product.value.toString()),
        plain(formatModel({ units: a.units * b.units, frac: a.frac + b.frac })),
      );
    }),
  );
});

test('decimal: a quotient is truncated, and quotient and remainder reproduce the dividend', async () => {
  await fc.assert(
    fc.property(numbers, numbers, (a, b) => {
      const [first, second] = [decimalOf(a), decimalOf(b)];
      const quotient = divideDecimals(first, second, 4);
      const remainder = remainderOfDecimals(first, second);
      if (b.units === 0n) {
        assert.deepEqual([quotient, remainder], [undefined, undefined]);
        return;
      }
      const { x, y, frac } = aligned(a, b);
      assert.ok(quotient !== undefined && remainder !== undefined);
      if (quotient.loss === 'none') {
        const { value } = quotient;
        const units = (x * 10n ** BigInt(value.fracDigits)) / y;
        assert.equal(plain(value.toString()), plain(formatModel({ units, frac: value.fracDigits })));
        assert.ok(value.fracDigits >= a.frac + 4 || a.units === 0n);
      }
      if (remainder.loss === 'none')
        assert.equal(plain(remainder.value.toString()), plain(formatModel({ units: x % y, frac })));
    }),
  );
});

test('decimal: rounding agrees with integer arithmetic', async () => {
  await fc.assert(
    fc.property(numbers, fc.integer({ min: -30, max: 20 }), (a, digits) => {
      const value = decimalOf(a);
      const cut = a.frac - digits;
      const unit = 10n ** BigInt(Math.max(0, cut));
      const truncated = a.units / unit;
      const rest = a.units - truncated * unit;
      const isUp = cut > 0 && 2n * (rest < 0n ? -rest : rest) >= unit;
      const rounded = truncated + (isUp ? (a.units < 0n ? -1n : 1n) : 0n);
      for (const [rounding, units] of [
        ['half', rounded],
        ['truncate', truncated],
      ] as const) {
        const { value: given, loss } = roundDecimal(value, digits, rounding);
        assert.equal(loss, 'none');
        assert.equal(
          plain(given.toString()),
          plain(formatModel({ units: units * unit, frac: a.frac })),
          `${rounding} ${digits}`,
        );
      }
    }),
  );
});

test('decimal: shifting the point is equivalent to parsing an exponent', async () => {
  await fc.assert(
    fc.property(numbers, fc.integer({ min: -20, max: 20 }), (a, shift) => {
      const { value, loss } = shiftDecimal(decimalOf(a), shift);
      const written = parseDecimal(`${formatModel(a)}e${shift}`);
      assert.deepEqual([written?.value.toString(), written?.loss], [value.toString(), loss]);
      if (loss !== 'none') return;
      const units = shift > 0 ? a.units * 10n ** BigInt(shift) : a.units;
      assert.equal(plain(value.toString()), plain(formatModel({ units, frac: a.frac + Math.max(0, -shift) })));
    }),
  );
});

test('decimal: integers round-trip', async () => {
  await fc.assert(
    fc.property(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), (value) => {
      assert.deepEqual(intOfDecimal(decimalOfInt(value)), { value: intOf(value), loss: 'none' });
    }),
  );
  assert.deepEqual(intOfDecimal(decimalOfInt(2n ** 63n)), { value: 2n ** 63n - 1n, loss: 'overflow' });
});

test('decimal: a wide one becomes the nearest double, also next to the midpoint of two doubles', () => {
  const prng = new Prng(5);
  const digits = (count: number): string => Array.from({ length: count }, () => prng.int(0, 10)).join('');
  for (let i = 0; i < 20_000; i++) {
    // An odd integer of 54 bits is a midpoint, and so is its quotient by a power of two.
    const scale = prng.int(0, 20);
    const odd = (2n ** 53n + (BigInt(prng.u32()) << 20n) + 1n) * 5n ** BigInt(scale);
    const extra = prng.int(1, 36);
    const near = String(odd * 10n ** BigInt(extra) + prng.pick([-1n, 0n, 1n]));
    const magnitude = prng.chance(0.5)
      ? `${near.slice(0, -scale - extra)}.${near.slice(-scale - extra)}`
      : `0${digits(prng.int(0, 35))}.${'0'.repeat(prng.int(0, 10))}${digits(prng.int(0, 25))}`;
    const value = parseDecimal(`${prng.pick(['', '-'])}${magnitude}`)?.value as Decimal;
    assert.equal(realOfDecimal(value), Number(String(value)), String(value));
  }
});
