import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readToml, TomlFault } from './toml.ts';

test('TOML: a syntax error has a line number and a hint', () => {
  for (const [line, problem] of [
    ['level = \u201cinfo\u201d', /^\u201c is a typographic quotation mark: write "$/],
    [
      'level\u00a0= "info"',
      /^a no-break space \(U\+00A0\) is not allowed outside quotes: replace it with a plain space$/,
    ],
    ['level = "info"\u00a0', /^a no-break space/],
    ['gr\u00f6\u00dfe = 1', /^\u00f6 \(U\+00F6\) must be in quotes$/],
    ['```toml', /^this line is a Markdown code fence: remove it$/],
    ['level = info', /^a string must be quoted: level = "info"$/],
    ['data-dir = /var/lib/tikv', /^a string must be quoted: data-dir = "\/var\/lib\/tikv"$/],
    ['level = "info', /^the closing " is missing$/],
    ['level: "info"', /^use = instead of : between a key and its value$/],
    ['dir = "C:\\data\\Store"', /^a backslash in "\.\.\." starts an escape sequence/],
    ['level = "info"\n[a]\nb = 1\n[a]', /redefine|already|duplicate/i],
    ['level = ', /./],
  ] as const) {
    assert.throws(
      () => readToml(`# a comment\r\n${line}\r\nnext = 1\r\n`),
      (error) => {
        assert.ok(error instanceof TomlFault);
        assert.match(error.message, problem);
        assert.doesNotMatch(error.message, /\n/);
        if (!line.includes('\n')) assert.equal(error.line, 2, line);
        return true;
      },
    );
  }
});

test('TOML: what is in quotes or a comment may be anything', () => {
  assert.deepEqual({ ...readToml('a = "\u201cx\u00a0y\u201d" # \u2018\u00a0\u2019') }, { a: '\u201cx\u00a0y\u201d' });
});

test('TOML: deep nesting is reported with its line instead of overflowing the stack', () => {
  const path = `${'a.'.repeat(20_000)}a`;
  for (const line of [`${path} = 1`, `[${path}]`, `a = ${'['.repeat(20_000)}`, `a = ${'{a='.repeat(20_000)}`]) {
    assert.throws(() => readToml(`b = 1\n${line}\n`), { name: 'TomlFault', line: 2, message: /nested/ });
  }
});
