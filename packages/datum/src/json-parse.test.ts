import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { Budget, complete, finished, SLICE_UNITS } from './budget.ts';
import { type Json, JsonType } from './json.ts';
import { parseJsonText, tryParseJsonText } from './json-parse.ts';
import { Span } from './span.ts';

/** No string ends with a backslash: after such a key, V8's `JSON.parse` misreads keys with another escape in its place. */
const STRINGS = [
  '',
  'a',
  'ab',
  'b',
  '\\u0061',
  'é',
  '\\u00e9',
  '😀',
  '\\ud83d\\ude00',
  '\\uffff',
  '\\"',
  '\\\\z',
  '\\/\\n',
];
const SCALARS = ['true', 'false', 'null', '0', '-0', '-0.0', '1e3', '1.5E-7', '2e+30', '18446744073709551616'];
const SYNTAX_CHARACTERS = [...'{}[],:"\\.-+e0 \n\tx', ''];

function drawText(prng: Prng, depth: number): string {
  const space = () => prng.pick(['', '', ' ', '\r\n\t']);
  const string = () => `${space()}"${prng.pick(STRINGS)}${prng.pick(STRINGS)}"${space()}`;
  const digits = (least: number) => Array.from({ length: prng.int(least, 12) }, () => prng.int(0, 10)).join('');
  const items = (draw: () => string) =>
    Array.from({ length: prng.int(0, prng.pick([3, 14])) }, draw).join(',') + space();
  return prng.pick(
    [
      string,
      () => prng.pick(SCALARS),
      () => `${prng.pick(['', '-'])}${prng.int(1, 10)}${digits(0)}${prng.pick(['', `.${digits(1)}`])}`,
      () => `[${items(() => space() + drawText(prng, depth - 1))}]`,
      () => `{${items(() => `${string()}:${drawText(prng, depth - 1)}`)}}`,
    ].slice(depth === 3 ? 2 : 0, depth === 0 ? 3 : 5),
  )();
}

/** Also checks that the keys are sorted and unique, and that a container has no unused bytes. */
function plainOf(json: Json): unknown {
  if (json.type === JsonType.literal) return json.isNull ? null : json.isTrue;
  if (!json.isContainer) return json.isNumber ? json.number : json.text;
  const children = Array.from({ length: json.count }, (_, i) => json.child(i));
  const keys = json.type === JsonType.object ? children.map((_, i) => json.keySpan(i)) : [];
  const valueBytes = children.reduce((sum, child) => sum + 5 + (child.type === JsonType.literal ? 0 : child.length), 0);
  assert.equal(json.length, 8 + valueBytes + keys.reduce((sum, key) => sum + 6 + key.length, 0));
  for (let i = 1; i < keys.length; i++)
    assert.equal(Buffer.compare(json.keySpan(i - 1).view(), json.keySpan(i).view()), -1);
  if (json.type === JsonType.array) return children.map(plainOf);
  return Object.fromEntries(keys.map((key, i) => [key.toString(), plainOf(json.child(i))]));
}

/** The text is followed by bytes that would continue it. */
const spanOf = (text: string) => new Span(utf8(`[${text}1"]`), 1, 1 + utf8(text).length);

/** Returns undefined for invalid text. The binary format has no infinity and no unpaired surrogate. */
function expectedOf(text: string): unknown {
  const wellFormed = (value: unknown) => {
    if (typeof value === 'string') return value.toWellFormed();
    if (value === null || typeof value !== 'object' || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [key.toWellFormed(), member]));
  };
  try {
    return JSON.parse(text, (_, value) => wellFormed(value));
  } catch {
    return undefined;
  }
}

test('interleaved parsers agree with JSON.parse on drawn and damaged text', () => {
  const prng = new Prng(1);
  let invalid = 0;
  let pauses = 0;
  for (let round = 0; round < 1000; round++) {
    const running = Array.from({ length: 3 }, (_, i) => {
      const characters = [...drawText(prng, 3)];
      if (i > 0) characters.splice(prng.int(0, characters.length + 1), prng.int(0, 2), prng.pick(SYNTAX_CHARACTERS));
      const text = characters.join('');
      const budget = new Budget();
      const work = (function* () {
        return yield* finished(tryParseJsonText(spanOf(text), budget));
      })();
      return { text, budget, work };
    }).filter(({ text }) => !/\d[eE]\+?\d{3}/.test(text));
    while (running.length > 0) {
      const parser = prng.pick(running);
      const { text, budget, work } = parser;
      budget.beginSlice();
      budget.spend(SLICE_UNITS - prng.int(0, 500));
      const { done, value } = work.next();
      if (!done) {
        pauses++;
        continue;
      }
      running.splice(running.indexOf(parser), 1);
      assert.deepEqual(value === null ? undefined : plainOf(value), expectedOf(text), text);
      if (value !== null) assert.equal(budget.scratchBytes, 0);
      else assert.throws(() => complete(parseJsonText(spanOf(text), new Budget())), /Illegal Json text/);
      if (value === null) invalid++;
    }
  }
  assert.ok(invalid > 500 && pauses > 2000, `${invalid} invalid texts and ${pauses} pauses`);
});

test('an error names the line and the column', () => {
  const parse = (text: string) => () => complete(parseJsonText(spanOf(text), new Budget()));
  assert.throws(parse('{"é": 1,\n "b" 2}'), /expected `:`", line: 2, column: 6\)/);
  assert.throws(parse('[1, '), /EOF while parsing a value", line: 1, column: 4\)/);
  assert.throws(parse('[1e999]'), /number out of range/);
});
