import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inflateSync } from 'node:zlib';
import { fromUtf8, utf8 } from '@tessera/base';
import { SLICE_UNITS } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { parseJson, textOfJson } from '@tessera/datum/index';
import { Json, JsonType } from '@tessera/datum/json';
import { LimitError } from '@tessera/datum/limits';
import { Span } from '@tessera/datum/span';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import * as fc from 'fast-check';
import { indexOf, lastIndexOf } from '../data/substring-search.ts';
import {
  adversarialArguments,
  type MeasureOptions,
  measure,
  nestedArrays,
  supportedSignatures,
  sweptCalls,
} from '../testing/function-sweep.ts';

type Argument = Value | string;
const valuesOf = (args: readonly Argument[]): Value[] => args.map((arg) => (typeof arg === 'string' ? utf8(arg) : arg));

/** Returns strings and JSON as text. */
function call(name: string, args: readonly Argument[], options?: MeasureOptions): unknown {
  const { result } = measure(name, valuesOf(args), options);
  if (result instanceof QueryError) throw result;
  return result instanceof Uint8Array ? fromUtf8(result) : result instanceof Json ? textOfJson(result) : result;
}

const N = 200_000;
const a = (count: number): string => 'a'.repeat(count);

test('functions: every signature returns, fails cleanly or yields, and reserves the memory of its result', () => {
  const samples = adversarialArguments(4096);
  const signatures = supportedSignatures();
  assert.equal(signatures.length, 510);
  for (const name of signatures) {
    for (const { label, values, type } of sweptCalls(name, samples, 1)) {
      const { result, inputBytes, sliceUnitsMax, reservedBytesMax } = measure(name, values, { type, slicesMax: 3 });
      const outputBytes = result === undefined || result instanceof QueryError ? 0 : payloadBytes(result);
      // A slice may overrun by one pass over the arguments and the result. UNCOMPRESS charges its worst case.
      const passes = name === 'Uncompress' ? 1100 : 70;
      assert.ok(
        sliceUnitsMax <= SLICE_UNITS + passes * (inputBytes + outputBytes) + 16_384,
        `${label}: ${sliceUnitsMax} units in a slice`,
      );
      assert.ok(reservedBytesMax + 32 * 1024 >= outputBytes, label);
    }
  }
});

test('functions: ten times the input costs about ten times the work', () => {
  const almost = (n: number): string => `${a(n / 20)}b${a(n / 20)}`;
  const array = (n: number): Json => parseJson(`[${'0,'.repeat(n / 10)}0]`);
  const calls: Readonly<Record<string, (n: number) => Argument[]>> = {
    LikeSig: (n) => [a(n), `%${almost(n)}%`, 92n],
    Locate2Args: (n) => [almost(n), a(n)],
    Locate2ArgsUTF8: (n) => [almost(n), a(n)],
    InstrUTF8: (n) => [a(n), almost(n)],
    SubstringIndex: (n) => [a(n), almost(n), -1n],
    Replace: (n) => [a(n), 'a', 'bb'],
    FindInSet: (n) => [a(n), 'a,'.repeat(n / 2)],
    RegexpLikeSig: (n) => [a(10 * n), '^(a+)+b'],
    RegexpReplaceSig: (n) => [a(n), 'a', 'bb'],
    StrToDateDate: (n) => ['May'.repeat(n / 10), '%M'.repeat(n / 10)],
    JsonMergeSig: (n) => Array.from({ length: n / 100 }, (_, i) => parseJson(`{"k${i}":1}`)),
    JsonExtractSig: (n) => [nestedArrays(n / 10), '$**[0]**[0]**[1]'],
    JsonSetSig: (n) => [array(n), '$[1]', array(n)],
  };
  for (const [name, args] of Object.entries(calls)) {
    const [small = 0, large = 0] = [2000, 20_000].map(
      (n) => measure(name, valuesOf(args(n)), { type: { collate: -45 } }).units,
    );
    assert.ok(large > 5 * small && large < 15 * small, `${name}: ${small} and ${large} units`);
  }
});

test('functions: a call with a quadratic worst case yields after every slice', () => {
  const numbers = Array.from({ length: 2000 }, (_, i) => i);
  const calls: Readonly<Record<string, Argument[]>> = {
    LikeSig: [a(20_000), `%${'a_'.repeat(1000)}b%`, 92n],
    RegexpLikeSig: [a(20_000), '(a|aa){1,2000}[bc]'],
    RegexpInStrSig: [a(20_000), '(a|aa){1,200}[bc]'],
    RegexpReplaceSig: [a(20_000), 'a.*b|a', ''],
    JsonContainsSig: [parseJson(`[${numbers}]`), parseJson(`[${numbers}]`)],
    JsonDepthSig: [nestedArrays(64, 2)],
    // Only short constants are hashed.
    InString: [`${a(20_000)} `, ...numbers.map((i) => `${i}${a(2000)}`)],
  };
  for (const [name, args] of Object.entries(calls)) {
    const { result, sliceUnitsMax } = measure(name, valuesOf(args), { slicesMax: 20 });
    assert.equal(result, undefined, name);
    assert.ok(sliceUnitsMax < 2 * SLICE_UNITS, `${name}: ${sliceUnitsMax} units in a slice`);
  }
});

test('functions: values of 200 KB give the right results', () => {
  const same = (name: string, args: readonly Argument[], expected: unknown): void =>
    assert.ok(call(name, args) === expected, name);
  same('Lpad', ['x', BigInt(N), 'a'], `${a(N - 1)}x`);
  same('RpadUTF8', ['x', BigInt(N), '\u00e4b'], `x${'\u00e4b'.repeat(N / 2 - 1)}\u00e4`);
  same('Replace', [a(N), 'a', 'bc'], 'bc'.repeat(N));
  same('RegexpReplaceSig', [a(N), '(a)', '\\1c'], 'ac'.repeat(N));
  same('UpperUTF8', ['a\u00e4\u4e2d'.repeat(N / 6)], 'A\u00c4\u4e2d'.repeat(N / 6));
  same('LikeSig', [a(N), `%${a(20_000)}b`, 92n], 0n);
  same('LikeSig', [`${a(N)}ba`, `%${a(20_000)}b%`, 92n], 1n);
  same('CastStringAsInt', [`${'0'.repeat(N)}42`], 42n);
  same('Conv', [`${'0'.repeat(N)}42`, 10n, 16n], '2A');
  same('JsonDepthSig', [parseJson(`[${'0,'.repeat(N)}0]`)], 2n);
  const depth = 16_000;
  const deep = nestedArrays(depth);
  same('JsonDepthSig', [deep], BigInt(depth + 1));
  same('CastJsonAsString', [deep], `${'['.repeat(depth)}null${']'.repeat(depth)}`);
  same('LTJson', [deep, nestedArrays(depth, 1, 1)], 1n);
  same('JsonExtractSig', [deep, `$${'[0]'.repeat(depth - 1)}`], '[null]');
  same('JsonContainsSig', [deep, parseJson('null')], 1n);
  const text = utf8(Array.from({ length: 60_000 }, (_, i) => i).join());
  assert.ok(inflateSync((measure('Compress', [text]).result as Uint8Array).subarray(4)).equals(text));
  const chinese = utf8('a\u4e2d\u6587'.repeat(3000));
  for (const charset of ['gbk', 'gb18030']) {
    const encoded = measure('ToBinary', [chinese], { type: { charset } }).result as Uint8Array;
    assert.equal(encoded.length, 15_000);
    assert.deepEqual(measure('FromBinary', [encoded], { type: { charset } }).result, chinese);
  }
});

test('functions: an argument beyond a limit fails with an error that names the limit', () => {
  const large = new Uint8Array(12 * 2 ** 20);
  for (const [name, args, message] of [
    ['Concat', [large, large, large], /size of a computed value in bytes is 37748736, and the maximum is 33554432/],
    ['Replace', ['aaa', 'a', large], /size of a computed value/],
    ['GreatestString', Array.from({ length: 11 }, () => large), /size of the arguments/],
    ['Strcmp', [large, large.with(-1, 1)], /size of a string in bytes for this collation/],
    ['CastStringAsJson', ['['.repeat(N)], /nesting depth of JSON text/],
    ['JsonDepthSig', [nestedArrays(100_002)], /nesting depth of a JSON value/],
    ['RegexpLikeSig', ['a', `(${a(1000)}){1000}`], /expanded size of a regular expression/],
    ['RegexpLikeSig', ['a', a(N)], /regular expression size/],
  ] as const) {
    assert.throws(
      () => call(name, args, { type: { collate: -45 } }),
      (error) => error instanceof LimitError && message.test(error.message),
      name,
    );
  }
});

test('functions: binary JSON that contains itself or shares bytes is rejected', () => {
  const cyclic = new Json(JsonType.array, Uint8Array.of(1, 0, 0, 0, 13, 0, 0, 0, JsonType.array, 0, 0, 0, 0));
  assert.throws(() => call('JsonDepthSig', [cyclic]), /overlaps the header/);
  const longer = new Json(JsonType.array, Uint8Array.of(...nestedArrays(64, 2).value, 0));
  assert.throws(() => call('EQJson', [nestedArrays(64, 2), longer]), /elements of a JSON array overlap/);
});

const strings = (maxLength: number, ...units: string[]): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...units), maxLength, size: 'max' });

test('substring search: it agrees with indexOf for short and long needles', async () => {
  await fc.assert(
    fc.property(
      strings(200, 'aaaa', 'aaaa', 'a', 'b'),
      fc.nat(500),
      fc.nat(40),
      fc.nat(10),
      (text, start, length, skip) => {
        const needle = text.slice(start, start + length);
        const from = Math.min(skip, text.length);
        const [haystack, wanted] = [text, needle].map((one) => new Span(utf8(`${one}a`), 0, one.length)) as [
          Span,
          Span,
        ];
        assert.equal(indexOf(haystack, wanted, from), text.indexOf(needle, from));
        assert.equal(
          lastIndexOf(haystack, wanted, text.length - from),
          text.slice(0, text.length - from).lastIndexOf(needle),
        );
      },
    ),
    { numRuns: 500 },
  );
});

test('LIKE: it agrees with the equivalent regular expression', async () => {
  const long = a(9);
  await fc.assert(
    fc.property(
      strings(6, 'a', '\u00e4', '%', long),
      strings(5, 'a', '\u00e4', '%', '%', '_', '\\%', long),
      (text, pattern) => {
        const source = pattern.replace(/\\%|[%_]/g, (token) => ({ '%': '.*', _: '.' })[token] ?? '%');
        assert.equal(call('LikeSig', [text, pattern, 92n]), new RegExp(`^${source}$`).test(text) ? 1n : 0n);
      },
    ),
    { numRuns: 1000 },
  );
});

test('NOT: a JSON value is false if it compares as equal to zero', () => {
  const texts = ['0', '-0.0', '1e-17', '1e-3', 'false', 'null', '"0"', '[]'];
  assert.deepEqual(
    texts.map((text) => call('UnaryNotJSON', [parseJson(text)])),
    [1n, 1n, 1n, 0n, 0n, 0n, 0n, 0n],
  );
});
