/**
 * Functions that extract substrings or build strings. Most have two signatures: one counts bytes, and the other
 * (`...UTF8`) counts characters.
 */

import { concatBytes, utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { LimitError } from '@tessera/datum/limits';
import { characterAt, checkedUtf8, countCharacters, isAscii, offsetOfCharacter, widthOf } from '@tessera/datum/utf8';
import { joinBytes, ValueWriter } from '@tessera/datum/value-writer';
import { TYPED, type Vector } from '../columns/vector.ts';
import { SubstringSearch } from '../data/substring-search.ts';
import { define, defineList, type FunctionDefinition, type FunctionTable, withKernel } from '../expression/function.ts';

const EMPTY = new Uint8Array(0);
const SPACE = 0x20;
/** Above this size, SPACE, LPAD and RPAD return NULL, and REPEAT fails. */
const BYTES_MAX = 16_777_216;
const REPEAT_MAX = 2n ** 31n - 1n;

/** What a signature counts in a string: bytes or characters. */
interface Units {
  /** Returns the string, or throws if it does not consist of such units. */
  of(bytes: Uint8Array): Uint8Array;
  length(text: Uint8Array): number;
  slice(text: Uint8Array, from: number, to: number): Uint8Array;
  /** The maximum size of one unit in bytes. */
  readonly size: number;
}

const bytesUnits: Units = {
  of: (bytes) => bytes,
  length: (text) => text.length,
  slice: (text, from, to) => text.subarray(from, to),
  size: 1,
};

const characterUnits: Units = {
  of: checkedUtf8,
  length: countCharacters,
  slice: (text, from, to) => {
    const rest = text.subarray(offsetOfCharacter(text, from));
    return rest.subarray(0, offsetOfCharacter(rest, to - from));
  },
  size: 4,
};

/** Returns `length` bytes that repeat `pattern`. */
function repeated(pattern: Uint8Array, length: number, budget: Budget): Uint8Array {
  budget.allocateValue(length);
  const bytes = new Uint8Array(length);
  bytes.set(pattern.subarray(0, length));
  for (let filled = pattern.length; filled < length; filled *= 2) bytes.copyWithin(filled, 0, filled);
  return bytes;
}

/** Converts a position to a number, and clamps it to the largest safe integer. */
function place(value: bigint): number {
  return Number(value > BigInt(Number.MAX_SAFE_INTEGER) ? BigInt(Number.MAX_SAFE_INTEGER) : value);
}

/** The kernel of SUBSTRING, LEFT and RIGHT, for strings in which every unit is one byte. */
function setSubstring(
  out: Vector,
  row: number,
  a: Vector,
  i: number,
  from: number,
  count: number,
  units: Units,
): boolean {
  const bytes = a.sources[i] as Uint8Array;
  const start = a.starts[i] as number;
  const end = a.ends[i] as number;
  if (units.size > 1 && !isAscii(bytes, start, end)) return false;
  const first = from > 0 ? start + from - 1 : end + from;
  if (count <= 0 || first < start || first >= end) return out.setBytes(row, EMPTY, 0, 0);
  return out.setBytes(row, bytes, first, Math.min(end, first + count));
}

function partsOf(units: Units) {
  const left = define(['Bytes', 'Int'], 'Bytes', (_, bytes, count) => {
    return count <= 0n ? EMPTY : units.slice(units.of(bytes), 0, place(count));
  });

  const right = define(['Bytes', 'Int'], 'Bytes', (_, bytes, count) => {
    if (count <= 0n) return EMPTY;
    const text = units.of(bytes);
    const length = units.length(text);
    return units.slice(text, Math.max(0, length - place(count)), length);
  });

  /** `from` is 1-based. A negative position counts from the end. */
  function substring(bytes: Uint8Array, from: bigint, count: bigint): Uint8Array {
    if (from === 0n || count <= 0n) return EMPTY;
    const text = units.of(bytes);
    const length = units.length(text);
    const start = from > 0n ? place(from) - 1 : length - place(-from);
    return start < 0 || start >= length ? EMPTY : units.slice(text, start, start + place(count));
  }

  function pad(side: 'left' | 'right'): FunctionDefinition {
    return define(['Bytes', 'Int', 'Bytes'], 'Bytes', ({ budget }, bytes, wanted, padding) => {
      if (wanted === 0n) return EMPTY;
      const text = units.of(bytes);
      const missing = place(wanted) - units.length(text);
      if (wanted < 0n || place(wanted) * units.size > BYTES_MAX || (padding.length === 0 && missing > 0)) return null;
      if (missing <= 0) return units.slice(text, 0, place(wanted));
      const one = units.of(padding);
      const rounds = Math.trunc(missing / units.length(one));
      const last = units.slice(one, 0, missing - rounds * units.length(one));
      const filled = repeated(padding, rounds * padding.length + last.length, budget);
      return joinBytes(side === 'left' ? [filled, bytes] : [bytes, filled], budget);
    });
  }

  const insert = define(['Bytes', 'Int', 'Int', 'Bytes'], 'Bytes', (_, bytes, from, count, added) => {
    const text = units.of(bytes);
    const length = units.length(text);
    units.of(added);
    if (from < 1n || from > BigInt(length)) return bytes;
    const start = place(from) - 1;
    const end = count < 0n ? length : Math.min(length, start + place(count));
    return concatBytes(units.slice(text, 0, start), added, units.slice(text, end, length));
  });

  return {
    left: withKernel(
      left,
      () => (out, row, a, i, b, j) => setSubstring(out, row, a, i, 1, b.numbers[j] as number, units),
    ),
    right: withKernel(right, () => (out, row, a, i, b, j) => {
      const count = Math.min(b.numbers[j] as number, a.payloadBytes(i));
      return setSubstring(out, row, a, i, -count, count, units);
    }),
    insert,
    padLeft: pad('left'),
    padRight: pad('right'),
    substring2: withKernel(
      define(['Bytes', 'Int'], 'Bytes', (_, bytes, from) => substring(bytes, from, BigInt(bytes.length))),
      () => (out, row, a, i, b, j) => setSubstring(out, row, a, i, b.numbers[j] as number, a.payloadBytes(i), units),
    ),
    substring3: withKernel(
      define(['Bytes', 'Int', 'Int'], 'Bytes', (_, bytes, from, count) => substring(bytes, from, count)),
      () => (out, row, a, i, b, j, args) => {
        const { states, numbers, mask } = args[2] as Vector;
        return (
          states[row & mask] === TYPED &&
          setSubstring(out, row, a, i, b.numbers[j] as number, numbers[row & mask] as number, units)
        );
      },
    ),
  };
}

const ofBytes = partsOf(bytesUnits);
const ofCharacters = partsOf(characterUnits);

const Side = { both: 1n, left: 2n, right: 3n } as const;

function startsWithAt(bytes: Uint8Array, at: number, pattern: Uint8Array): boolean {
  for (let i = 0; i < pattern.length; i++) if (bytes[at + i] !== pattern[i]) return false;
  return true;
}

function trim(bytes: Uint8Array, pattern: Uint8Array, side: bigint): Uint8Array {
  if (side < Side.both || side > Side.right) throw new QueryError(`invalid direction value: ${side}`);
  const { length } = pattern;
  if (length === 0) return bytes;
  let start = 0;
  let end = bytes.length;
  if (side !== Side.right) while (start + length <= end && startsWithAt(bytes, start, pattern)) start += length;
  if (side !== Side.left) while (end - length >= start && startsWithAt(bytes, end - length, pattern)) end -= length;
  return bytes.subarray(start, end);
}

const SPACES = new Uint8Array([SPACE]);
const trimSpaces = (side: bigint): FunctionDefinition =>
  define(['Bytes'], 'Bytes', (_, bytes) => trim(bytes, SPACES, side));

function* replace(bytes: Uint8Array, from: Uint8Array, to: Uint8Array, budget: Budget): Work<Uint8Array> {
  if (from.length === 0) return bytes;
  const search = new SubstringSearch(from, budget);
  let at = yield* search.find(bytes);
  if (at === -1) return bytes;
  const out = new ValueWriter(budget);
  let last = 0;
  for (; at !== -1; at = yield* search.find(bytes, last)) {
    out.bytes(bytes, last, at);
    out.bytes(to);
    last = at + from.length;
    if (budget.spend(2 * ITEM_UNITS)) yield;
  }
  out.bytes(bytes, last);
  return out.take();
}

const reversed = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes).reverse();

function reverseCharacters(bytes: Uint8Array): Uint8Array {
  const out = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; ) {
    const width = widthOf(characterAt(bytes, at));
    for (let to = bytes.length - at - width, end = at + width; at < end; ) out[to++] = bytes[at++] as number;
  }
  return out;
}

/**
 * Returns the part before the nth delimiter. A negative count returns the part after the nth delimiter from the end.
 */
function* substringIndex(bytes: Uint8Array, delimiter: Uint8Array, count: bigint, budget: Budget): Work<Uint8Array> {
  if (count === 0n || delimiter.length === 0) return EMPTY;
  const isForward = count > 0n;
  const text = isForward ? bytes : reversed(bytes);
  const search = new SubstringSearch(isForward ? delimiter : reversed(delimiter), budget);
  let at = -delimiter.length;
  for (let left = Math.abs(Number(count)); left > 0; left--) {
    at = yield* search.find(text, at + delimiter.length);
    if (at === -1) return bytes;
    if (budget.spend(ITEM_UNITS)) yield;
  }
  return isForward ? bytes.subarray(0, at) : bytes.subarray(bytes.length - at);
}

const isText = (value: unknown): value is Uint8Array => value instanceof Uint8Array;

function joined(separator: Uint8Array, texts: readonly Uint8Array[], budget: Budget): Uint8Array {
  return joinBytes(
    texts.flatMap((text, i) => (i === 0 ? [text] : [separator, text])),
    budget,
  );
}

export const textPartFunctions: FunctionTable = {
  Left: ofBytes.left,
  LeftUTF8: ofCharacters.left,
  Right: ofBytes.right,
  RightUTF8: ofCharacters.right,
  Substring2Args: ofBytes.substring2,
  Substring2ArgsUTF8: ofCharacters.substring2,
  Substring3Args: ofBytes.substring3,
  Substring3ArgsUTF8: ofCharacters.substring3,
  Insert: ofBytes.insert,
  InsertUTF8: ofCharacters.insert,
  Lpad: ofBytes.padLeft,
  LpadUTF8: ofCharacters.padLeft,
  Rpad: ofBytes.padRight,
  RpadUTF8: ofCharacters.padRight,
  LTrim: trimSpaces(Side.left),
  RTrim: trimSpaces(Side.right),
  Trim1Arg: trimSpaces(Side.both),
  Trim2Args: define(['Bytes', 'Bytes'], 'Bytes', (_, bytes, pattern) => trim(bytes, pattern, Side.both)),
  Trim3Args: define(['Bytes', 'Bytes', 'Int'], 'Bytes', (_, bytes, pattern, side) => trim(bytes, pattern, side)),
  Reverse: define(['Bytes'], 'Bytes', (_, bytes) => reversed(bytes)),
  ReverseUTF8: define(['Bytes'], 'Bytes', (_, bytes) => reverseCharacters(checkedUtf8(bytes))),
  Replace: define(['Bytes', 'Bytes', 'Bytes'], 'Bytes', ({ budget }, bytes, from, to) =>
    replace(bytes, from, to, budget),
  ),
  SubstringIndex: define(['Bytes', 'Bytes', 'Int'], 'Bytes', ({ budget }, bytes, by, count) =>
    substringIndex(bytes, by, count, budget),
  ),
  Repeat: define(['Bytes', 'Int'], 'Bytes', ({ budget }, bytes, count) => {
    if (count <= 0n || bytes.length === 0) return EMPTY;
    const times = Number(count > REPEAT_MAX ? REPEAT_MAX : count);
    if (times * bytes.length > BYTES_MAX)
      throw new LimitError(
        `the result of REPEAT() would have ${times * bytes.length} bytes, and the maximum is ${BYTES_MAX}; use a smaller count`,
      );
    return repeated(bytes, times * bytes.length, budget);
  }),
  Space: define(['Int'], 'Bytes', ({ budget }, count) => {
    return count > BigInt(BYTES_MAX) ? null : repeated(SPACES, Math.max(0, Number(count)), budget);
  }),
  Concat: defineList(
    { rest: ['Bytes'], least: 1 },
    'Bytes',
    () =>
      ({ budget }, values) =>
        values.every(isText) ? joinBytes(values, budget) : null,
  ),
  ConcatWS: defineList(
    { rest: ['Bytes'], least: 2 },
    'Bytes',
    () =>
      ({ budget }, [separator, ...texts]) =>
        isText(separator) ? joined(separator, texts.filter(isText), budget) : null,
  ),
  MakeSet: defineList({ args: ['Int'], rest: ['Bytes'], least: 2 }, 'Bytes', () => ({ budget }, [mask, ...texts]) => {
    if (typeof mask !== 'bigint') return null;
    return joined(
      utf8(','),
      texts.filter((text, i) => isText(text) && ((mask >> BigInt(i)) & 1n) === 1n) as Uint8Array[],
      budget,
    );
  }),
  Elt: defineList({ args: ['Int'], rest: ['Bytes'], least: 2 }, 'Bytes', () => (_, [index, ...texts]) => {
    const found = typeof index === 'bigint' && index > 0n ? texts[Number(index) - 1] : undefined;
    return isText(found) ? found : null;
  }),
};
