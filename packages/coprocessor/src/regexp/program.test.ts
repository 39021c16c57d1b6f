import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CharacterSet } from './program.ts';

test('regexp: a class has the characters and the letter case of Unicode 17, whatever the runtime knows', () => {
  for (const [source, ignoresCase, character, expected] of [
    ['\\p{Lu}', false, 0xa7cb, true],
    ['[^\\p{L}]', false, 0x378, true],
    ['\\p{Cn}', false, 0x378, true],
    ['[\\u{378}\\p{N}]', false, 0x378, true],
    ['\\p{Lo}', false, 0x295, true],
    ['\\u{264}', true, 0xa7cb, true],
    ['\\u{a7cb}', true, 0x264, true],
    ['\\u{1e9e}', true, 0xdf, true],
    ['k', true, 0x212a, true],
  ] as const) {
    assert.equal(new CharacterSet(source, ignoresCase).has(character), expected, `${source} ${character.toString(16)}`);
  }
});
