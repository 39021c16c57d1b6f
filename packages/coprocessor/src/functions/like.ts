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
import { SHORT_BYTES_MAX } from '../columns/row-order.ts';
import { SubstringSearch } from '../data/substring-search.ts';
import { bound, type FunctionCall, type FunctionDefinition, type Kernel, withKernel } from '../expression/function.ts';

const UNDERSCORE = 0x5f;
const PERCENT = 0x25;
const REPLACEMENT_CHARACTER = 0xfffd;
/** The wildcards in a compiled pattern. All other units are non-negative. */
const ANY_ONE = -1;
const ANY_RUN = -2;
const END = -3;
const UNIT_WORK = 4;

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

/** The most steps that {@link isShortLike} may take for one string. */
const SHORT_STEPS_MAX = 128 * 1024;
const SHORT_UNITS = new Int32Array(SHORT_BYTES_MAX);

const isShort = (textBytes: number, pattern: Int32Array): boolean =>
  textBytes <= SHORT_BYTES_MAX && textBytes * pattern.length <= SHORT_STEPS_MAX;

/** Converts a short string to character classes in {@link SHORT_UNITS}, and returns their number. */
// HOT
function loadShortUnits(bytes: Uint8Array, start: number, end: number, { isBytewise, classOf }: Matching): number {
  let count = 0;
  for (let at = start; at < end; ) {
    const character = isBytewise ? (bytes[at] as number) : characterAt(bytes, at, end);
    at += isBytewise ? 1 : widthOf(character);
    SHORT_UNITS[count++] = classOf(character === INVALID ? REPLACEMENT_CHARACTER : character);
  }
  return count;
}

/** Matches without yielding. After a mismatch, the latest `%` takes one more unit. */
function isShortLike(
  text: Uint8Array | Int32Array,
  start: number,
  end: number,
  pattern: Int32Array,
  budget: Budget,
): boolean {
  let next = 0;
  let segment = -1;
  let segmentAt = 0;
  let steps = 0;
  for (let at = start; at < end; steps++) {
    const unit = next < pattern.length ? (pattern[next] as number) : END;
    if (unit === text[at] || unit === ANY_ONE) {
      next++;
      at++;
      continue;
    }
    if (unit === ANY_RUN) {
      segment = next + 1;
      if (segment === pattern.length) at = end;
    } else if (segment < 0) return false;
    else at = segmentAt + 1;
    next = segment;
    const first = next < pattern.length ? (pattern[next] as number) : END;
    if (first >= 0) while (at < end && text[at] !== first) at++;
    segmentAt = at;
  }
  budget.spend(steps);
  while (next < pattern.length && pattern[next] === ANY_RUN) next++;
  return next === pattern.length;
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

const escapeCodeOf = (value: bigint): number => Number(BigInt.asUintN(32, value));

const definition = bound(['Bytes', 'Bytes', 'Int'], 'Int', ({ returns, constant }) => {
  const matching = matchingOf(returns);
  const isConstant = constant(1) !== undefined && constant(2) !== undefined;
  let compiled: Int32Array | undefined;
  return function* ({ budget }, text, pattern, escapeCode) {
    const units = compiled ?? (yield* unitsOf(pattern, matching, budget, escapeCodeOf(escapeCode)));
    if (isConstant && compiled === undefined) {
      budget.hold(4 * pattern.length);
      compiled = units;
    }
    return (yield* isLike(yield* unitsOf(text, matching, budget), units, budget)) ? 1n : 0n;
  };
});

const BYTEWISE: Matching = { isBytewise: true, classOf: (byte) => byte };

function* kernelOf({ returns, constant, budget }: FunctionCall): Work<Kernel | undefined> {
  const [pattern, escapeValue] = [constant(1), constant(2)];
  if (!(pattern instanceof Uint8Array) || typeof escapeValue !== 'bigint' || pattern.length > SHORT_BYTES_MAX)
    return undefined;
  const matching = matchingOf(returns);
  const escapeCode = escapeCodeOf(escapeValue);
  let units = yield* unitsOf(pattern, matching, budget, escapeCode);
  // UTF-8 can be searched bytewise if characters match only themselves and no wildcard counts them.
  const isExact = returns.collate >= 0 || !collationOf(returns).ignoresCase;
  const isBytewise =
    matching.isBytewise ||
    (isExact && escapeCode < 0x80 && !units.includes(ANY_ONE) && !units.includes(REPLACEMENT_CHARACTER));
  if (isBytewise) units = yield* unitsOf(pattern, BYTEWISE, budget, escapeCode);
  budget.hold(4 * pattern.length);
  return (out, row, a, i) => {
    const text = a.sources[i] as Uint8Array;
    const start = a.starts[i] as number;
    const end = a.ends[i] as number;
    if (!isShort(end - start, units)) return false;
    if (isBytewise) return out.setTruth(row, isShortLike(text, start, end, units, budget));
    return out.setTruth(row, isShortLike(SHORT_UNITS, 0, loadShortUnits(text, start, end, matching), units, budget));
  };
}

export const like: FunctionDefinition = withKernel(definition, kernelOf);
