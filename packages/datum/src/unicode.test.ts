import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasOtherCase, isAssigned, lowerCase, upperCase } from './unicode.ts';

test('unicode: the case of a character is that of Unicode 17, whatever the runtime knows', () => {
  const mapped = (text: string, map: (character: number) => number): string =>
    String.fromCodePoint(...Array.from(text, (one) => map(one.codePointAt(0) as number)));
  assert.equal(mapped('aéßǆıῇᾠᾳƛɤ𐐨', upperCase), 'AÉßǄIῇᾨᾼ\ua7dc\ua7cb𐐀');
  assert.equal(mapped('AİẞΣᾨ\ua7cb\ua7dc\u{10d50}', lowerCase), 'aißσᾠɤƛ\u{10d70}');
});

test('unicode: the tables have the sizes of Unicode 17, and agree with the runtime where it maps a known character', () => {
  const counts = { assigned: 0, upper: 0, lower: 0 };
  for (let character = 0; character <= 0x10_ffff; character++) {
    if (!isAssigned(character)) continue;
    counts.assigned++;
    const [upper, lower] = [upperCase(character), lowerCase(character)];
    if (upper === character && lower === character) continue;
    counts.upper += Number(upper !== character);
    counts.lower += Number(lower !== character);
    const text = String.fromCodePoint(character);
    for (const [own, runtime] of [
      [upper, text.toUpperCase()],
      [lower, text.toLowerCase()],
    ] as const) {
      if ([...runtime].length === 1) assert.equal(String.fromCodePoint(own), runtime);
    }
  }
  assert.deepEqual(counts, { assigned: 299_382, upper: 1505, lower: 1488 });
});

test('unicode: every character that case folding makes equal to another has another case', () => {
  const known = Array.from({ length: 0x2_0000 }, (_, i) => i).filter(isAssigned);
  const cased = known.map((one) => String.fromCodePoint(one)).filter((one) => /\p{Changes_When_Casemapped}/v.test(one));
  const all = cased.join('');
  const others = cased.filter((one) => !hasOtherCase(one.codePointAt(0) as number));
  assert.ok(others.length > 0);
  assert.deepEqual(
    others.filter((one) => all.match(new RegExp(one, 'giv'))?.length !== 1),
    [],
  );
});
