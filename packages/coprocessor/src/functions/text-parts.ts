/**
 * Functions that extract substrings or build strings. Most have two signatures: one counts bytes, and the other
 * (`...UTF8`) counts characters.
 */

import { type Budget, ITEM_UNITS, later, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { QueryError } from '@tessera/datum/eval-error';
import type { Int } from '@tessera/datum/int';
import { LimitError } from '@tessera/datum/limits';
import { Span } from '@tessera/datum/span';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { Vector } from '../columns/vector.ts';
import { indexOf, lastIndexOf, matchesAt } from '../data/substring-search.ts';
import {
  define,
  defineList,
  defineOnRows,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';

const EMPTY = new Span();
const SPACE = new Span(Uint8Array.of(0x20));
const COMMA = Vector.constant('Bytes', Uint8Array.of(0x2c));
/** Above this size, SPACE, LPAD and RPAD return NULL, and REPEAT fails. */
const BYTES_MAX = 16_777_216;
const REPEAT_MAX = 2 ** 31 - 1;

/** Appends `size` bytes that repeat `pattern`. */
function repeat(pattern: Span, size: number, out: ByteSink): ByteSink {
  const start = out.length;
  out.reserve(size);
  out.raw(pattern.bytes, pattern.start, Math.min(pattern.end, pattern.start + size));
  while (out.length < start + size)
    out.raw(out.bytes, start, start + Math.min(out.length - start, start + size - out.length));
  return out;
}

/** Returns the offset of the unit with an index, or the end. `length` is the number of units in the string. */
function offsetOf(text: Span, length: number, index: number): number {
  if (index >= length) return text.end;
  return length === text.length ? text.start + index : text.skipCharacters(text.start, index);
}

const slice = (text: Span, length: number, from: number, to: number): Span =>
  text.narrow(offsetOf(text, length, from), offsetOf(text, length, to));

function partsOf(suffix: '' | 'UTF8'): FunctionTable {
  const isUtf8 = suffix === 'UTF8';
  /** Returns the number of units, or throws if the string does not consist of such units. */
  const lengthOf = (text: Span): number => (isUtf8 ? text.checkUtf8() : text.length);

  /** `from` is 1-based. A negative position counts from the end. */
  function substring(text: Span, from: Int, count: Int): Span {
    if (from === 0 || count <= 0) return EMPTY;
    const length = lengthOf(text);
    const start = from > 0 ? Number(from) - 1 : length + Number(from);
    return start < 0 ? EMPTY : slice(text, length, start, start + Number(count));
  }

  const pad = (isLeft: boolean): FunctionDefinition =>
    define(['Bytes', 'Int', 'Bytes'], 'Bytes', (context, text, wanted, padding) => {
      if (wanted === 0) return EMPTY;
      const length = lengthOf(text);
      const missing = Number(wanted) - length;
      if (wanted < 0 || wanted > BYTES_MAX / (isUtf8 ? 4 : 1) || (padding.length === 0 && missing > 0)) return null;
      if (missing <= 0) return slice(text, length, 0, Number(wanted));
      const round = lengthOf(padding);
      const size =
        Math.trunc(missing / round) * padding.length + offsetOf(padding, round, missing % round) - padding.start;
      return isLeft
        ? repeat(padding, size, context.newValue()).span(text)
        : repeat(padding, size, context.newValue().span(text));
    });

  return {
    [`Left${suffix}`]: define(['Bytes', 'Int'], 'Bytes', (_, text, count) => substring(text, 1, count)),
    [`Right${suffix}`]: define(['Bytes', 'Int'], 'Bytes', (_, text, count) => {
      if (count <= 0) return EMPTY;
      const length = lengthOf(text);
      return slice(text, length, Math.max(0, length - Number(count)), length);
    }),
    [`Substring2Args${suffix}`]: define(['Bytes', 'Int'], 'Bytes', (_, text, from) =>
      substring(text, from, text.length),
    ),
    [`Substring3Args${suffix}`]: define(['Bytes', 'Int', 'Int'], 'Bytes', (_, text, from, count) =>
      substring(text, from, count),
    ),
    [`Insert${suffix}`]: define(['Bytes', 'Int', 'Int', 'Bytes'], 'Bytes', (context, text, from, count, added) => {
      const length = lengthOf(text);
      lengthOf(added);
      if (from < 1 || from > length) return text;
      const end = offsetOf(text, length, count < 0 ? length : Number(from) - 1 + Number(count));
      const out = context.newValue();
      out.raw(text.bytes, text.start, offsetOf(text, length, Number(from) - 1));
      return out.span(added).span(text.narrow(end, text.end));
    }),
    [`Lpad${suffix}`]: pad(true),
    [`Rpad${suffix}`]: pad(false),
    [`Reverse${suffix}`]: define(['Bytes'], 'Bytes', (context, text) => {
      const isBytewise = lengthOf(text) === text.length;
      const out = context.newValue().span(text);
      for (let at = text.start; at < text.end;) {
        const end = at + (isBytewise ? 1 : widthOf(characterAt(text.bytes, at)));
        for (let to = text.end - end; at < end;) out.bytes[to++] = text.bytes[at++] as number;
      }
      return out;
    }),
  };
}

const Side = { both: 1, left: 2, right: 3 } as const;

function trim(text: Span, { bytes, start, end, length }: Span, side: Int): Span {
  if (side < Side.both || side > Side.right) throw new QueryError(`invalid direction value: ${side}`);
  if (length === 0) return text;
  while (side !== Side.right && length <= text.length && matchesAt(text.bytes, text.start, bytes, start, end))
    text.start += length;
  while (side !== Side.left && length <= text.length && matchesAt(text.bytes, text.end - length, bytes, start, end))
    text.end -= length;
  return text;
}

type Text = Span | ByteSink;

/** This consumes `text`. `from` must not be empty. */
function replace(text: Span, from: Span, to: Span, out: ByteSink, budget: Budget): Text | Work<Text> {
  for (let at = indexOf(text, from, text.start); at !== -1; at = indexOf(text, from, text.start)) {
    out.raw(text.bytes, text.start, at);
    out.span(to);
    text.start = at + from.length;
    if (budget.spend(ITEM_UNITS + to.length)) return later(replace, text, from, to, out, budget);
  }
  return out.length === 0 ? text : out.span(text);
}

/**
 * Returns the part before the nth delimiter. A negative count returns the part after the nth delimiter from the end.
 */
function substringIndex(text: Span, delimiter: Span, count: Int): Span {
  const { length } = delimiter;
  if (count === 0 || length === 0) return EMPTY;
  let at = count > 0 ? text.start - length : text.end;
  for (let left = Math.abs(Number(count)); left > 0; left--) {
    at = count > 0 ? indexOf(text, delimiter, at + length) : lastIndexOf(text, delimiter, at);
    if (at === -1) return text;
  }
  return count > 0 ? text.narrow(text.start, at) : text.narrow(at + length, text.end);
}

/** Appends a string that is not NULL. */
function append(strings: Vector, row: number, out: ByteSink): void {
  const at = row & strings.mask;
  out.raw(strings.sources[at] as Uint8Array, strings.starts[at] as number, strings.ends[at] as number);
}

/** Joins the strings after the first argument. It skips NULLs, and those whose bit in `mask` is not set. */
function join(args: readonly Vector[], row: number, separator: Vector, mask: Int, out: ByteSink): ByteSink {
  for (let i = 1, bits = mask, count = 0; i < args.length; i++) {
    const isSet = typeof bits === 'number' ? (bits & 1) === 1 : (bits & 1n) === 1n;
    if (bits !== -1) bits = typeof bits === 'number' ? Math.floor(bits / 2) : bits >> 1n;
    if (!isSet || (args[i] as Vector).isNull(row)) continue;
    if (count++ > 0) append(separator, row, out);
    append(args[i] as Vector, row, out);
  }
  return out;
}

export const textPartFunctions: FunctionTable = {
  ...partsOf(''),
  ...partsOf('UTF8'),
  LTrim: define(['Bytes'], 'Bytes', (_, text) => trim(text, SPACE, Side.left)),
  RTrim: define(['Bytes'], 'Bytes', (_, text) => trim(text, SPACE, Side.right)),
  Trim1Arg: define(['Bytes'], 'Bytes', (_, text) => trim(text, SPACE, Side.both)),
  Trim2Args: define(['Bytes', 'Bytes'], 'Bytes', (_, text, pattern) => trim(text, pattern, Side.both)),
  Trim3Args: define(['Bytes', 'Bytes', 'Int'], 'Bytes', (_, text, pattern, side) => trim(text, pattern, side)),
  Replace: define(['Bytes', 'Bytes', 'Bytes'], 'Bytes', (context, text, from, to) => {
    return from.length === 0 ? text : replace(text, from, to, context.newValue(), context.budget);
  }),
  SubstringIndex: define(['Bytes', 'Bytes', 'Int'], 'Bytes', (_, text, by, count) => substringIndex(text, by, count)),
  Repeat: define(['Bytes', 'Int'], 'Bytes', (context, text, count) => {
    const size = Math.max(0, Math.min(Number(count), REPEAT_MAX)) * text.length;
    if (size > BYTES_MAX)
      throw new LimitError(
        `the result of REPEAT() would have ${size} bytes, and the maximum is ${BYTES_MAX}; use a smaller count`,
      );
    return repeat(text, size, context.newValue());
  }),
  Space: define(['Int'], 'Bytes', (context, count) => {
    return count > BYTES_MAX ? null : repeat(SPACE, Math.max(0, Number(count)), context.newValue());
  }),
  Concat: defineOnRows({ rest: ['Bytes'], least: 1 }, 'Bytes', () => (context, args, row) => {
    for (let i = 0; i < args.length; i++) if ((args[i] as Vector).isNull(row)) return null;
    const out = context.newValue();
    for (let i = 0; i < args.length; i++) append(args[i] as Vector, row, out);
    return out;
  }),
  ConcatWS: defineOnRows({ rest: ['Bytes'], least: 2 }, 'Bytes', () => (context, args, row) => {
    const separator = args[0] as Vector;
    return separator.isNull(row) ? null : join(args, row, separator, -1, context.newValue());
  }),
  MakeSet: defineOnRows({ args: ['Int'], rest: ['Bytes'], least: 2 }, 'Bytes', () => (context, args, row) => {
    const bits = args[0] as Vector;
    return bits.isNull(row) ? null : join(args, row, COMMA, bits.int(row & bits.mask), context.newValue());
  }),
  Elt: defineList({ args: ['Int'], rest: ['Bytes'], least: 2 }, 'Bytes', () => (_, values) => {
    const index = Number(values[0]);
    return index > 0 && index < values.length ? (values[index] as Span | null) : null;
  }),
};
