/** The case mappings of character sets. Each follows Unicode (`unicode.ts`), except for a list of letters. */
import { type CaseMapping, characterRanges, lowerCase, upperCase } from './unicode.ts';
import { cachedByCharacter } from './utf8.ts';

function except(unchanged: string, map: CaseMapping): CaseMapping {
  const isUnchanged = characterRanges(unchanged);
  return (character) => (isUnchanged(character) ? character : map(character));
}

/** Some letters exist in GBK in only one case. */
export const upperGbk: CaseMapping = cachedByCharacter(
  except('e0-e1 e8-ea ec-ed f2-f3 f9-fa fc 101 113 11b 12b 144 148 14d 16b 1ce 1d0 1d2 1d4 1d6 1d8 1da 1dc', upperCase),
);
export const lowerGbk: CaseMapping = cachedByCharacter(except('216a-216b', lowerCase));

/** MySQL's table for GB18030 does not map these letters. Most of them were added to Unicode after it was made. */
export const upperGb18030: CaseMapping = except(
  'b5 1c5 1c8 1cb 1f2 25c 261 265-266 26a 26c 282 287 29d-29e 3c2 3d0-3d6 3f0-3f1 3f3-3f5 527-52f 10d0-10ff 13f8-13fd ' +
    '1c80-1c88 1d79-1d8e 1e9b 1fbe 2c5f 2cf3 2d27-2d2d a661 a699-a69b a791-a7f6 ab53-abbf 104d8-104fb 10597-105bc ' +
    '10cc0-10cf2 118c0-118df 16e60-16e7f 1e922-1e943',
  upperCase,
);

/** Variant forms, which are treated as the regular letter that has the same uppercase form. */
const isVariant = characterRanges('b5 3c2 3d0-3d1 3d5-3d6 3f0-3f1 3f5 1e9b 1fbe');

export const lowerGb18030: CaseMapping = except(
  '37f 526-52e 10c7-10cd 13a0-13f5 1c90-1cbf 2c2f 2cf2 a660 a698-a69a a78d-a7f5 104b0-104d3 10570-10595 10c80-10cb2 ' +
    '118a0-118bf 16e40-16e5f 1e900-1e921',
  (character) => lowerCase(isVariant(character) ? upperCase(character) : character),
);
