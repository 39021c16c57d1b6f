/**
 * Case mapping for GB18030. It follows Unicode, except for letters that MySQL's table does not map. Most of those were
 * added to Unicode after that table was made.
 */

/** Parses a list of hexadecimal code points and inclusive ranges into a membership test. */
function kept(ranges: string): (character: number) => boolean {
  const bounds = ranges.split(' ').map((range) => range.split('-').map((end) => Number.parseInt(end, 16)));
  return (character) =>
    character >= 0x80 && bounds.some(([from = 0, to = from]) => character >= from && character <= to);
}

const hasNoUpper = kept(
  'b5 19b 1c5 1c8 1cb 1f2 25c 261 264-266 26a 26c 282 287 29d-29e 3c2 3d0-3d6 3f0-3f1 3f3-3f5 527-52f 10d0-10ff 13f8-13fd ' +
    '1c80-1c8a 1d79-1d8e 1e9b 1fbe 2c5f 2cf3 2d27-2d2d a661 a699-a69b a791-a7f6 ab53-abbf 104d8-104fb 10597-105bc ' +
    '10cc0-10cf2 10d70-10d85 118c0-118df 16e60-16ed3 1e922-1e943',
);
const hasNoLower = kept(
  '37f 526-52e 10c7-10cd 13a0-13f5 1c89-1cbf 2c2f 2cf2 a660 a698-a69a a78d-a7f5 104b0-104d3 10570-10595 10c80-10cb2 ' +
    '10d50-10d65 118a0-118bf 16e40-16e5f 16ea0-16eb8 1e900-1e921',
);
/** Variant forms, which are treated as the regular letter that has the same uppercase form. */
const VARIANTS = Array.from('\u00b5\u03c2\u03d0\u03d1\u03d5\u03d6\u03f0\u03f1\u03f5\u1e9b\u1fbe');

/** Maps Greek vowels with an iota subscript to their single-character uppercase form. */
function titleCase(character: number): number {
  if (character >= 0x1f80 && character <= 0x1fa7) return character | 8;
  return character === 0x1fb3 || character === 0x1fc3 || character === 0x1ff3 ? character + 9 : character;
}

function single(text: string, character: number): number {
  const [first, second] = Array.from(text);
  return first === undefined || second !== undefined ? character : (first.codePointAt(0) as number);
}

export function upperGb18030(character: number): number {
  if (hasNoUpper(character)) return character;
  const upper = single(String.fromCodePoint(character).toUpperCase(), character);
  return upper === character ? titleCase(character) : upper;
}

export function lowerGb18030(character: number): number {
  if (hasNoLower(character)) return character;
  const text = String.fromCodePoint(character);
  if (character === 0x130) return 0x69;
  return single((VARIANTS.includes(text) ? text.toUpperCase() : text).toLowerCase(), character);
}
