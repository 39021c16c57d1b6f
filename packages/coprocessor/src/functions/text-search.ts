/** String search functions: LOCATE, INSTR, FIND_IN_SET, FIELD, STRCMP and LIKE. */

import { fromUtf8, utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { compareSpans } from '@tessera/datum/byte-source';
import { type Collation, CollationKey, collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import type { Int } from '@tessera/datum/int';
import { Span } from '@tessera/datum/span';
import { countCharacters } from '@tessera/datum/utf8';
import { mapChunks, valueSink } from '@tessera/datum/value-writer';
import { indexOf, indexOfUnits } from '../data/substring-search.ts';
import {
  bound,
  define,
  defineList,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';
import { lowerCase, writeAsciiCase } from './letter-case.ts';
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

type Lowering = (text: Span, budget: Budget) => Work<Span>;

/** Like {@link characterIndex}, in lower case. `lower` converts a string that is not ASCII. */
function caselessIndex(
  context: EvalContext,
  text: Span,
  wanted: Span,
  from: number,
  lower: Lowering,
): number | Work<number> {
  if (!text.isAscii || !wanted.isAscii) return loweredIndex(text, wanted, from, lower, context.budget);
  const { bytes, length } = writeAsciiCase(wanted, false, writeAsciiCase(text, false, context.newValue()));
  const at = indexOfUnits(bytes, 0, text.length, bytes, text.length, length);
  return at === -1 ? 0 : from + at;
}

function* loweredIndex(text: Span, wanted: Span, from: number, lower: Lowering, budget: Budget): Work<number> {
  return characterIndex(yield* lower(text, budget), yield* lower(wanted, budget), from);
}

function* lowerEach(text: Span, budget: Budget): Work<Span> {
  const out = yield* mapChunks(text.view(), valueSink(budget), budget, (chunk) => lowerCase(fromUtf8(chunk)));
  return new Span(out.bytes, 0, out.length);
}

/** INSTR uses the full Unicode case mapping. That depends on neighboring characters, so it cannot run in chunks. */
function* lowerWhole(text: Span, budget: Budget): Work<Span> {
  budget.allocate(4 * text.length);
  const decoded = text.toString();
  if (budget.spend(text.length)) yield;
  const lower = decoded.toLowerCase();
  if (budget.spend(text.length)) yield;
  return new Span(utf8(lower));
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
      ? caselessIndex(context, text, wanted, Number(from), lowerEach)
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

/** `key` and `other` are reused for the wanted string and for the elements of the list. */
function* findInSet(
  collation: Collation,
  key: CollationKey,
  other: CollationKey,
  wanted: Span,
  { bytes, start, end }: Span,
  budget: Budget,
): Work<number> {
  collation.buildKey(wanted.bytes, wanted.start, wanted.end, key, false);
  for (let index = 1, from = start; from <= end; index++) {
    let to = from;
    while (to < end && bytes[to] !== COMMA) to++;
    collation.buildKey(bytes, from, to, other, false);
    if (compareSpans(key.bytes, key.start, key.end, other.bytes, other.start, other.end) === 0) return index;
    if (budget.spend(ITEM_UNITS + to - from)) yield;
    from = to + 1;
  }
  return 0;
}

function* fieldOfText(collation: Collation, values: readonly (Span | null)[], budget: Budget): Work<number> {
  const value = values[0] ?? null;
  for (let i = 1; value !== null && i < values.length; i++) {
    const other = values[i] ?? null;
    if (other !== null && compare(collation, value, other) === 0) return i;
    if (budget.spend(ITEM_UNITS + value.length + (other?.length ?? 0))) yield;
  }
  return 0;
}

export const textSearchFunctions: FunctionTable = {
  Locate2Args: define(['Bytes', 'Bytes'], 'Int', (_, wanted, text) => byteIndex(text, wanted, 1)),
  Locate3Args: define(['Bytes', 'Bytes', 'Int'], 'Int', (_, wanted, text, from) => byteIndex(text, wanted, from)),
  Locate2ArgsUTF8: bound(['Bytes', 'Bytes'], 'Int', locate),
  Locate3ArgsUTF8: bound(['Bytes', 'Bytes', 'Int'], 'Int', locate),
  Instr: define(['Bytes', 'Bytes'], 'Int', (_, text, wanted) => byteIndex(text, wanted, 1)),
  InstrUTF8: define(['Bytes', 'Bytes'], 'Int', (context, text, wanted) =>
    caselessIndex(context, text, wanted, 1, lowerWhole),
  ),
  FindInSet: bound(['Bytes', 'Bytes'], 'Int', ({ returns, budget }) => {
    const collation = collationOf(returns);
    const [key, other] = [new CollationKey(), new CollationKey()];
    return (_, wanted, list) => (list.length === 0 ? 0 : findInSet(collation, key, other, wanted, list, budget));
  }),
  FieldInt: field('Int'),
  FieldReal: field('Real'),
  FieldString: defineList({ rest: ['Bytes'], least: 1 }, 'Int', ({ returns, budget }) => {
    const collation = collationOf(returns);
    return (_, values) => fieldOfText(collation, values as readonly (Span | null)[], budget);
  }),
  Strcmp: bound(['Bytes', 'Bytes'], 'Int', ({ returns }) => {
    const collation = collationOf(returns);
    return (_, a, b) => Math.sign(compare(collation, a, b));
  }),
  LikeSig: like,
};
