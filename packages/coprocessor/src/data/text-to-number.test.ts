import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { configOf, EvalContext, Flag } from '@tessera/datum/context';
import { Span } from '@tessera/datum/span';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import { decimalOfText, intOfText, plainNumberOf, realOfText, unsignedOfText } from './text-to-number.ts';

function contextWith(flags: number): EvalContext {
  const request = tipb.DAGRequest.decode(tipb.DAGRequest.encode({ flags }));
  return new EvalContext(configOf(request, { nowMs: () => 0, randomU32: () => 0 }));
}

const spanOf = (text: string): Span => new Span(utf8(text));

const WARN = Flag.truncateAsWarning | Flag.overflowAsWarning;
const I64_MAX = 2n ** 63n - 1n;

test('text to number: integers are rounded half away from zero', async () => {
  const parts = fc.record({
    units: fc.bigInt(-(10n ** 14n), 10n ** 14n),
    frac: fc.nat(10),
    exponent: fc.integer({ min: -8, max: 4 }),
  });
  await fc.assert(
    fc.property(parts, fc.boolean(), ({ units, frac, exponent }, isWritten) => {
      const digits = String(units < 0n ? -units : units).padStart(frac + 1, '0');
      const point = digits.length - frac;
      const plain = `${units < 0n ? '-' : ''}${digits.slice(0, point)}.${digits.slice(point)}`;
      const places = frac - (isWritten ? exponent : 0);
      const [scaled, unit] = [units * 10n ** BigInt(Math.max(0, -places)), 10n ** BigInt(Math.max(0, places))];
      const half = scaled < 0n ? -(unit / 2n) : unit / 2n;
      const context = contextWith(0);
      const text = spanOf(isWritten ? `${plain}e${exponent}` : plain);
      assert.equal(BigInt(intOfText(text, context)), (scaled + half) / unit);
      assert.equal(realOfText(text, context), Number(`${plain}e${isWritten ? exponent : 0}`));
      assert.equal(context.warningCount, 0);
    }),
  );
});

test('text to number: trailing characters count as truncation', () => {
  for (const [text, real] of [
    ['1.5x', 1.5],
    [' 7 8', 7],
    ['-2e', -2],
    ['3..4', 3],
    ['x', 0],
    ['', 0],
  ] as const) {
    const context = contextWith(WARN);
    assert.equal(realOfText(spanOf(text), context), real, text);
    assert.equal(context.warningCount, 1, text);
    assert.throws(() => realOfText(spanOf(text), contextWith(0)), { message: /Truncated incorrect INTEGER value/ });
    assert.equal(realOfText(spanOf(text), contextWith(Flag.ignoreTruncate)), real);
  }
});

test('text to number: invalid UTF-8 ends the string', () => {
  const context = contextWith(WARN);
  assert.equal(intOfText(new Span(Uint8Array.of(0x31, 0x32, 0xff, 0x33)), context), 12);
  assert.equal(context.warningCount, 1);
});

test('text to number: an integer that is out of range saturates', () => {
  const context = contextWith(WARN);
  assert.equal(intOfText(spanOf('9223372036854775807.5'), context), I64_MAX);
  assert.equal(intOfText(spanOf('-1e19'), context), -I64_MAX - 1n);
  assert.equal(unsignedOfText(spanOf('18446744073709551616'), context), 2n ** 64n - 1n);
  assert.equal(unsignedOfText(spanOf('-1'), context), 0);
  assert.equal(context.warningCount, 4);
  assert.equal(String(decimalOfText(spanOf('12.50 apples'), context)), '12.50');
});

test('text to number: a plain number has the value that JavaScript parses, and any other string has none', () => {
  const prng = new Prng(1);
  for (let i = 0; i < 20_000; i++) {
    const text = Array.from({ length: prng.int(0, 18) }, () =>
      prng.pick([...(prng.chance(0.9) ? '0123456789' : '-../:')]),
    ).join('');
    const mayHavePoint = prng.chance(0.7);
    const isPlain = (mayHavePoint ? /^-?\d*\.?\d+$/ : /^-?\d+$/).test(text) && text.replace('-', '').length <= 15;
    const span = new Span(utf8(`-${text}1`), 1, text.length + 1);
    assert.equal(plainNumberOf(span, mayHavePoint), isPlain ? Number(text) : Number.NaN, text);
  }
});
