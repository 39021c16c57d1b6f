/**
 * Letter case and assigned characters as TiDB knows them. SQL functions use these instead of the runtime's Unicode data,
 * which changes with the version of Node.js, so that a filter gives the same result in TiDB and in every store.
 */
import { ASSIGNED, LOWERCASE, UPPERCASE } from './unicode-data.ts';

/** Maps each character to exactly one character. For example, `ß` has no uppercase form. */
export type CaseMapping = (character: number) => number;

function parseRange(text: string): [first: number, last: number] {
  const [first = 0, last = first] = text.split('-').map((end) => Number.parseInt(end, 16));
  return [first, last];
}

function mappingOf(data: string): CaseMapping {
  let changed: Map<number, number> | undefined;
  const parse = (): Map<number, number> => {
    const map = new Map<number, number>();
    for (const entry of data.trim().split(/\s+/)) {
      const [range = '', target = ''] = entry.split(':');
      const [first, last] = parseRange(range);
      const distance = Number.parseInt(target, 16) - first;
      for (let one = first; one <= last; one += range.endsWith('/2') ? 2 : 1) map.set(one, one + distance);
    }
    return map;
  };
  return (character) => (changed ??= parse()).get(character) ?? character;
}

export const upperCase: CaseMapping = mappingOf(UPPERCASE);
export const lowerCase: CaseMapping = mappingOf(LOWERCASE);

/** These have no other case of their own, but case folding makes each equal to another character, such as `ß` to `ẞ`. */
const ONLY_FOLDED = new Set([0xdf, 0x390, 0x3b0, 0x1fd3, 0x1fe3, 0xfb05, 0xfb06]);

/** Whether a character has another form that differs only in case. */
export function hasOtherCase(character: number): boolean {
  return upperCase(character) !== character || lowerCase(character) !== character || ONLY_FOLDED.has(character);
}

/** Returns a membership test for a sorted list of hexadecimal code points and inclusive ranges, such as `b5 1c5-1c8`. */
export function characterRanges(data: string): (character: number) => boolean {
  let ranges: (readonly [number, number])[] | undefined;
  return (character) => {
    ranges ??= data.trim().split(/\s+/).map(parseRange);
    let [low, high] = [0, ranges.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((ranges[middle]?.[1] as number) < character) low = middle + 1;
      else high = middle;
    }
    return (ranges[low]?.[0] ?? Number.POSITIVE_INFINITY) <= character;
  };
}

export const isAssigned: (character: number) => boolean = characterRanges(ASSIGNED);
