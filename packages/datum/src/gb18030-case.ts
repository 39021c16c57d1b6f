/**
 * Case mapping for GB18030. It follows Unicode, except for letters that MySQL's table does not map. Most of those were
 * added to Unicode after that table was made.
 */
import { characterRanges, lowerCase, upperCase } from './unicode.ts';

const hasNoUpper = characterRanges(
  'b5 1c5 1c8 1cb 1f2 25c 261 265-266 26a 26c 282 287 29d-29e 3c2 3d0-3d6 3f0-3f1 3f3-3f5 527-52f 10d0-10ff 13f8-13fd ' +
    '1c80-1c88 1d79-1d8e 1e9b 1fbe 2c5f 2cf3 2d27-2d2d a661 a699-a69b a791-a7f6 ab53-abbf 104d8-104fb 10597-105bc ' +
    '10cc0-10cf2 118c0-118df 16e60-16e7f 1e922-1e943',
);
const hasNoLower = characterRanges(
  '37f 526-52e 10c7-10cd 13a0-13f5 1c90-1cbf 2c2f 2cf2 a660 a698-a69a a78d-a7f5 104b0-104d3 10570-10595 10c80-10cb2 ' +
    '118a0-118bf 16e40-16e5f 1e900-1e921',
);
/** Variant forms, which are treated as the regular letter that has the same uppercase form. */
const isVariant = characterRanges('b5 3c2 3d0-3d1 3d5-3d6 3f0-3f1 3f5 1e9b 1fbe');

export function upperGb18030(character: number): number {
  return hasNoUpper(character) ? character : upperCase(character);
}

export function lowerGb18030(character: number): number {
  if (hasNoLower(character)) return character;
  return lowerCase(isVariant(character) ? upperCase(character) : character);
}
