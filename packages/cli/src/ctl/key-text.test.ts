import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { fromHex, utf8 } from '@tessera/base';
import * as fc from 'fast-check';
import { isUtf8Locale, terminal } from '../common/terminal.ts';
import { escapeBytes, jsonKey, readKey, readValue, unescapeBytes } from './key-text.ts';

const original = { ...terminal };
afterEach(() => Object.assign(terminal, original));

const hex = (text: string): Uint8Array => fromHex(text) as Uint8Array;

test('escaped: printable text is unchanged, and other bytes use the escapes of tikv-ctl', () => {
  for (const [bytes, shown] of [
    [utf8('user/1 "é" ключ 漢字'), 'user/1 "é" ключ 漢字'],
    [utf8('a\\b'), 'a\\\\b'],
    [utf8('a\n\r\t\u0001\u001b[2J'), 'a\\n\\r\\t\\001\\033[2J'],
    [utf8(' a b '), '\\040a b\\040'],
    [utf8('a\u00a0b\u202ec'), 'a\\302\\240b\\342\\200\\256c'],
    [hex('7A748000000000000001FF'), 'zt\\200\\000\\000\\000\\000\\000\\000\\001\\377'],
    [utf8('\ufffd'), '\ufffd'],
  ] as const) {
    assert.equal(escapeBytes(bytes), shown);
    assert.deepEqual(unescapeBytes(shown), new Uint8Array(bytes));
  }
  assert.deepEqual(unescapeBytes('\\xfF\\"\\\''), hex('FF2227'));
});

test('escaped: arbitrary bytes round-trip, also on an ASCII terminal', async () => {
  const bytes = fc.oneof(fc.uint8Array({ maxLength: 12 }), fc.string({ unit: 'binary' }).map(utf8));
  await fc.assert(
    fc.property(bytes, fc.boolean(), (value, asciiOnly) => {
      terminal.asciiOnly = asciiOnly;
      const shown = escapeBytes(value);
      assert.deepEqual(unescapeBytes(shown), new Uint8Array(value));
      // biome-ignore lint/suspicious/noControlCharactersInRegex: they must not reach a terminal
      assert.doesNotMatch(shown, asciiOnly ? /[^ -~]/ : /[\u0000-\u001f\u007f-\u009f]|^ | $/);
    }),
  );
});

test('escaped: an invalid escape is rejected with advice', () => {
  for (const wrong of ['\\', '\\q', '\\8', '\\400', '\\x1', 'a\\01']) {
    assert.throws(() => unescapeBytes(wrong), {
      name: 'UsageError',
      message: /is not a valid escape: write \\\\ for a backslash/,
    });
  }
});

test('JSON: text stays text, binary data uses a separate hex field, and an option forces one form', () => {
  assert.deepEqual(jsonKey('key', utf8('a\\\u0001'), {}), { key: 'a\\\u0001' });
  assert.deepEqual(jsonKey('key', hex('00FF'), {}), { keyHex: '00FF' });
  assert.deepEqual(jsonKey('key', utf8('a'), { hex: true }), { key: '61' });
  assert.deepEqual(jsonKey('key', hex('00FF'), { escaped: true }), { key: '\\000\\377' });
});

test('arguments: plain, hex or escaped, or from standard input', async () => {
  assert.deepEqual(await readKey('a\\001', {}), utf8('a\\001'));
  assert.deepEqual(await readKey('a\\001', { escaped: true }), hex('6101'));
  assert.deepEqual(await readKey('6101', { hex: true }), hex('6101'));
  await assert.rejects(readKey('61f', { hex: true }), { name: 'UsageError', message: '"61f" is not hex' });
  await assert.rejects(readKey('a', { hex: true, escaped: true }), /--hex cannot be combined with --escaped/);
  await assert.rejects(readKey('a\ufffd', {}), /contains bytes that are not UTF-8/);
  const input = (bytes: Uint8Array): void => {
    terminal.read = async () => bytes;
  };
  input(hex('FF000D0A'));
  assert.deepEqual(await readValue('-', {}), hex('FF000D0A'));
  assert.deepEqual(await readKey('-', {}), hex('FF00'));
  input(utf8('6101\r\n'));
  assert.deepEqual(await readValue('-', { hex: true }), hex('6101'));
  input(utf8('\ufeffa\\001\n'));
  assert.deepEqual(await readValue('-', { escaped: true }), hex('6101'));
  input(Buffer.from('\ufeffa', 'utf16le'));
  await assert.rejects(readValue('-', { escaped: true }), /standard input:1: the file is not UTF-8/);
});

test('locale: the first variable that is set determines the encoding, and the default is UTF-8', () => {
  assert.equal(isUtf8Locale({}), true);
  assert.equal(isUtf8Locale({ LANG: 'de_DE.utf8' }), true);
  assert.equal(isUtf8Locale({ LANG: 'de_DE.UTF-8', LC_ALL: 'C' }), false);
  assert.equal(isUtf8Locale({ LANG: 'C', LC_CTYPE: 'C.UTF-8', LC_ALL: '' }), true);
});
