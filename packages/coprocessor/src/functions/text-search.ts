/** String search functions: LOCATE, INSTR, FIND_IN_SET, FIELD, STRCMP and LIKE. */

import { type Budget, finished, ITEM_UNITS, later, type Work } from '@tessera/datum/budget';
import { compareSpans } from '@tessera/datum/byte-source';
import { type Collation, CollationKey, collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import type { Int } from '@tessera/datum/int';
import { Span } from '@tessera/datum/span';
import { lowerCase } from '@tessera/datum/unicode';
import { countCharacters } from '@tessera/datum/utf8';
import { valueSink } from '@tessera/datum/value-writer';
import { indexOf, indexOfUnits } from '../data/substring-search.ts';
import {
  type Arguments,
  bound,
  define,
  defineList,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';
import { writeAsciiCase, writeCase } from './letter-case.ts';
import { like } from './like.ts';

/** Returns the 1-based byte position of `wanted`, or 0 if it does not occur at or after the position `from`. */
function byteIndex(text: Span, wanted: Span, from: Int): number {
  const at = from < 1 || from > text.length + 1 ? -1 : indexOf(text, wanted, text.start + Number(from) - 1);
  return at === -1 ? 0 : at - text.start + 1;
}

/** Returns the character position of `wanted` in valid UTF-8 whose first character has the position `from`, or 0. */
function characterIndex(text: Span, wanted: Span, from: number): number {
  const at = indexOf(text, wanted, text.start);
  return at === -1 ? 0 : from + countCharacters(text.bytes, text.start, at);
}

/** Like {@link characterIndex}, in lower case. */
function caselessIndex(context: EvalContext, text: Span, wanted: Span, from: number): number | Work<number> {
  if (!text.isAscii || !wanted.isAscii) return loweredIndex(text, wanted, from, context.budget);
  const { bytes, length } = writeAsciiCase(wanted, false, writeAsciiCase(text, false, context.newValue()));
  const at = indexOfUnits(bytes, 0, text.length, bytes, text.length, length);
  return at === -1 ? 0 : from + at;
}

function* loweredIndex(text: Span, wanted: Span, from: number, budget: Budget): Work<number> {
  return characterIndex(yield* lowered(text, budget), yield* lowered(wanted, budget), from);
}

function* lowered(text: Span, budget: Budget): Work<Span> {
  const out = yield* finished(writeCase(text, lowerCase, valueSink(budget), budget));
  return new Span(out.bytes, 0, out.length);
}

/** `from` is the 1-based character position at which the search starts. */
function locate({
  returns,
}: FunctionCall): (context: EvalContext, wanted: Span, text: Span, from?: Int) => number | Work<number> {
  const { ignoresCase } = collationOf(returns);
  return (context, wanted, text, from = 1) => {
    if (from < 1) return 0;
    wanted.checkUtf8();
    if (from > text.checkUtf8() + 1) return 0;
    text.start = text.skipCharacters(text.start, Number(from) - 1);
    return ignoresCase
      ? caselessIndex(context, text, wanted, Number(from))
      : characterIndex(text, wanted, Number(from));
  };
}

/** Returns the 1-based position of the first argument among the remaining arguments. */
function field(type: 'Int' | 'Real'): FunctionDefinition {
  return defineList({ rest: [type], least: 1 }, 'Int', () => (_, values) => {
    return values[0] === null ? 0 : Math.max(0, values.indexOf(values[0] as Int, 1));
  });
}

const compare = (collation: Collation, a: Span, b: Span): number =>
  collation.compare(a.bytes, a.start, a.end, b.bytes, b.start, b.end);

const COMMA = 0x2c;

/** The sort keys of the wanted string and of an element of the list. */
type Keys = Readonly<Record<'wanted' | 'other', CollationKey>>;

/** `first` is the position of the first element of `list`. This consumes `list`. */
function findInSet(collation: Collation, keys: Keys, list: Span, first: number, budget: Budget): number | Work<number> {
  const { bytes, end } = list;
  const { wanted, other } = keys;
  for (let index = first; list.start <= end; index++) {
    const from = list.start;
    let to = from;
    while (to < end && bytes[to] !== COMMA) to++;
    collation.buildKey(bytes, from, to, other, false);
    if (compareSpans(wanted.bytes, wanted.start, wanted.end, other.bytes, other.start, other.end) === 0) return index;
    list.start = to + 1;
    if (budget.spend(ITEM_UNITS + to - from)) return later(findInSet, collation, keys, list, index + 1, budget);
  }
  return 0;
}

function fieldOfText(collation: Collation, values: Arguments, first: number, budget: Budget): number | Work<number> {
  const value = values[0] as Span | null;
  for (let i = first; value !== null && i < values.length; i++) {
    const other = values[i] as Span | null;
    if (other !== null && compare(collation, value, other) === 0) return i;
    if (budget.spend(ITEM_UNITS + value.length + (other?.length ?? 0)))
      return later(fieldOfText, collation, values, i + 1, budget);
  }
  return 0;
}

export const textSearchFunctions: FunctionTable = {
  Locate2Args: define(['Bytes', 'Bytes'], 'Int', (_, wanted, text) => byteIndex(text, wanted, 1)),
  Locate3Args: define(['Bytes', 'Bytes', 'Int'], 'Int', (_, wanted, text, from) => byteIndex(text, wanted, from)),
  Locate2ArgsUTF8: bound(['Bytes', 'Bytes'], 'Int', locate),
  Locate3ArgsUTF8: bound(['Bytes', 'Bytes', 'Int'], 'Int', locate),
  Instr: define(['Bytes', 'Bytes'], 'Int', (_, text, wanted) => byteIndex(text, wanted, 1)),
  InstrUTF8: define(['Bytes', 'Bytes'], 'Int', (context, text, wanted) => caselessIndex(context, text, wanted, 1)),
  FindInSet: bound(['Bytes', 'Bytes'], 'Int', ({ returns, budget }) => {
    const collation = collationOf(returns);
    const keys = { wanted: new CollationKey(), other: new CollationKey() };
    return (_, { bytes, start, end }, list) => {
      if (list.length === 0) return 0;
      collation.buildKey(bytes, start, end, keys.wanted, false);
      return findInSet(collation, keys, list, 1, budget);
    };
  }),
  FieldInt: field('Int'),
  FieldReal: field('Real'),
  FieldString: defineList({ rest: ['Bytes'], least: 1 }, 'Int', ({ returns, budget }) => {
    const collation = collationOf(returns);
    return (_, values) => fieldOfText(collation, values, 1, budget);
  }),
  Strcmp: bound(['Bytes', 'Bytes'], 'Int', ({ returns }) => {
    const collation = collationOf(returns);
    return (_, a, b) => Math.sign(compare(collation, a, b));
  }),
  LikeSig: like,
};
