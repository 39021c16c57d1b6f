/**
 * LIKE. The pattern is split at each `%` into segments. The first segment must match at the start of the string and the
 * last at its end. Each segment in between is matched at its leftmost position, which never needs backtracking.
 *
 * The cost is linear unless a middle segment contains `_`. Such a segment is tried at every position, with yields.
 */
import type { Budget, Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import type { FieldType } from '@tessera/datum/field-type';
import { characterAt, INVALID, widthOf } from '@tessera/datum/utf8';
import { SubstringSearch } from '../data/substring-search.ts';
import { bound, type FunctionDefinition } from '../expression/function.ts';

const UNDERSCORE = 0x5f;
const PERCENT = 0x25;
const REPLACEMENT_CHARACTER = 0xfffd;
/** The wildcards in a compiled pattern. All other units are non-negative. */
const ANY_ONE = -1;
const ANY_RUN = -2;
const UNIT_WORK = 4;
const SHORT_TEXT_BYTES = 256;

interface Matching {
  readonly isBytewise: boolean;
  readonly classOf: (character: number) => number;
}

function matchingOf(returns: FieldType): Matching {
  const collation = collationOf(returns);
  // Clusters that use the old collation framework compare code points, whatever the collation.
  if (returns.collate >= 0) return { isBytewise: false, classOf: (character) => character };
  return { isBytewise: collation.like === 'bytes', classOf: (character) => collation.likeClass(character) };
}

/** Converts a string to character classes. With an `escapeCode`, the string is a pattern and may contain wildcards. */
function* unitsOf(
  bytes: Uint8Array,
  { isBytewise, classOf }: Matching,
  budget: Budget,
  escapeCode?: number,
): Work<Int32Array> {
  budget.allocate(4 * bytes.length);
  const units = new Int32Array(bytes.length);
  let count = 0;
  let isLiteral = escapeCode === undefined;
  for (let at = 0; at < bytes.length; ) {
    const decoded = isBytewise ? (bytes[at] as number) : characterAt(bytes, at);
    at += isBytewise ? 1 : widthOf(decoded);
    const character = decoded === INVALID ? REPLACEMENT_CHARACTER : decoded;
    if (isLiteral) {
      units[count++] = classOf(character);
      isLiteral = escapeCode === undefined;
    } else if (character === escapeCode) {
      // An escape character at the end of the pattern stands for itself.
      if (at < bytes.length) isLiteral = true;
      else units[count++] = classOf(character);
    } else units[count++] = character === PERCENT ? ANY_RUN : character === UNDERSCORE ? ANY_ONE : classOf(character);
    if (budget.spend(UNIT_WORK)) yield;
  }
  return count === units.length ? units : units.subarray(0, count);
}

/** Converts a short string without yielding, into a buffer that is reused for the next row. */
// HOT
function shortUnitsOf(bytes: Uint8Array, { isBytewise, classOf }: Matching, units: Int32Array): Int32Array {
  let count = 0;
  for (let at = 0; at < bytes.length; ) {
    const character = isBytewise ? (bytes[at] as number) : characterAt(bytes, at);
    at += isBytewise ? 1 : widthOf(character);
    units[count++] = classOf(character === INVALID ? REPLACEMENT_CHARACTER : character);
  }
  return units.subarray(0, count);
}

/** Returns how many units of `pattern[start, end)` match the string from `at` on. */
function matchedLength(text: Int32Array, at: number, pattern: Int32Array, start: number, end: number): number {
  let i = start;
  while (i < end && (pattern[i] === ANY_ONE || pattern[i] === text[at + i - start])) i++;
  return i - start;
}

/** Segments up to this length are tried at every position, which is faster than preparing a search. */
const SHORT_SEGMENT = 8;

function* isLike(text: Int32Array, pattern: Int32Array, budget: Budget): Work<boolean> {
  const firstRun = pattern.indexOf(ANY_RUN);
  if (firstRun === -1)
    return text.length === pattern.length && matchedLength(text, 0, pattern, 0, text.length) === text.length;
  const lastRun = pattern.lastIndexOf(ANY_RUN);
  const tail = pattern.length - lastRun - 1;
  const textEnd = text.length - tail;
  if (textEnd < firstRun || matchedLength(text, 0, pattern, 0, firstRun) < firstRun) return false;
  if (matchedLength(text, textEnd, pattern, lastRun + 1, pattern.length) < tail) return false;
  let at = firstRun;
  for (let start = firstRun + 1; start < lastRun; ) {
    const end = pattern.indexOf(ANY_RUN, start);
    const length = end - start;
    if (length > SHORT_SEGMENT && !pattern.subarray(start, end).includes(ANY_ONE)) {
      at = yield* new SubstringSearch(pattern.subarray(start, end), budget).find(text, at);
    } else {
      for (; at + length <= textEnd; at++) {
        if (pattern[start] !== ANY_ONE && length > 0 && pattern[start] !== text[at]) continue;
        const matched = matchedLength(text, at, pattern, start, end);
        if (budget.spend(UNIT_WORK + matched)) yield;
        if (matched === length) break;
      }
    }
    if (at === -1 || at + length > textEnd) return false;
    at += length;
    start = end + 1;
    if (budget.spend(UNIT_WORK)) yield;
  }
  return true;
}

export const like: FunctionDefinition = bound(['Bytes', 'Bytes', 'Int'], 'Int', ({ returns, constant }) => {
  const matching = matchingOf(returns);
  const isConstant = constant(1) !== undefined && constant(2) !== undefined;
  let compiled: Int32Array | undefined;
  let buffer: Int32Array | undefined;
  return function* ({ budget }, text, pattern, escapeCode) {
    const units = compiled ?? (yield* unitsOf(pattern, matching, budget, Number(BigInt.asUintN(32, escapeCode))));
    if (isConstant && compiled === undefined) {
      budget.hold(4 * pattern.length);
      compiled = units;
    }
    if (buffer === undefined) {
      budget.hold(4 * SHORT_TEXT_BYTES);
      buffer = new Int32Array(SHORT_TEXT_BYTES);
    }
    const textUnits =
      text.length <= SHORT_TEXT_BYTES ? shortUnitsOf(text, matching, buffer) : yield* unitsOf(text, matching, budget);
    return (yield* isLike(textUnits, units, budget)) ? 1n : 0n;
  };
});
