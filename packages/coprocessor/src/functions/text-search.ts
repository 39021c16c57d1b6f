/** String search functions: LOCATE, INSTR, FIND_IN_SET, FIELD, STRCMP and LIKE. */

import { utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { checkedUtf8, countCharacters, decodeUtf8, offsetOfCharacter } from '@tessera/datum/utf8';
import type { Value } from '@tessera/datum/value';
import { mapChunks } from '@tessera/datum/value-writer';
import { SubstringSearch } from '../data/substring-search.ts';
import { bound, define, defineList, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { lowerCase } from './letter-case.ts';
import { like } from './like.ts';

/** Returns the 1-based byte position of `wanted`, or 0 if it does not occur. */
function* byteIndex(text: Uint8Array, wanted: Uint8Array, budget: Budget, from = 0): Work<bigint> {
  return BigInt((yield* new SubstringSearch(wanted, budget).find(text, from)) + 1);
}

/** Returns the 1-based character position of `wanted` in valid UTF-8, or 0 if it does not occur. */
function* characterIndex(text: Uint8Array, wanted: Uint8Array, budget: Budget): Work<bigint> {
  const at = yield* new SubstringSearch(wanted, budget).find(text);
  return at === -1 ? 0n : BigInt(countCharacters(text.subarray(0, at)) + 1);
}

/** `from` is the 1-based character position at which the search starts. */
function locate(
  type: FieldType,
): (context: EvalContext, wanted: Uint8Array, text: Uint8Array, from?: bigint) => Work<bigint> {
  const { ignoresCase } = collationOf(type);
  const lower = (chunk: Uint8Array): Uint8Array => utf8(lowerCase(decodeUtf8(chunk)));
  return function* ({ budget }, wanted, text, from = 1n) {
    if (from < 1n) return 0n;
    checkedUtf8(wanted);
    if (from > BigInt(countCharacters(checkedUtf8(text))) + 1n) return 0n;
    const rest = text.subarray(offsetOfCharacter(text, Number(from) - 1));
    const index = ignoresCase
      ? yield* characterIndex(yield* mapChunks(rest, budget, lower), yield* mapChunks(wanted, budget, lower), budget)
      : yield* characterIndex(rest, wanted, budget);
    return index === 0n ? 0n : from + index - 1n;
  };
}

/** INSTR uses the full Unicode case mapping. That depends on neighboring characters, so it cannot run in chunks. */
function* lowerWhole(text: Uint8Array, budget: Budget): Work<Uint8Array> {
  budget.allocate(4 * text.length);
  const decoded = decodeUtf8(text);
  if (budget.spend(text.length)) yield;
  const lower = decoded.toLowerCase();
  if (budget.spend(text.length)) yield;
  return utf8(lower);
}

/** Returns the 1-based position of the first argument among the remaining arguments. */
function field(type: 'Int' | 'Real'): FunctionDefinition {
  return defineList({ rest: [type], least: 1 }, 'Int', () => (_, [value, ...others]) => {
    return value === null ? 0n : BigInt(others.indexOf(value as Value) + 1);
  });
}

const COMMA = 0x2c;

export const textSearchFunctions: FunctionTable = {
  Locate2Args: define(['Bytes', 'Bytes'], 'Int', ({ budget }, wanted, text) => byteIndex(text, wanted, budget)),
  Locate3Args: define(['Bytes', 'Bytes', 'Int'], 'Int', ({ budget }, wanted, text, from) => {
    return from < 1n || from > BigInt(text.length) + 1n ? 0n : byteIndex(text, wanted, budget, Number(from) - 1);
  }),
  Locate2ArgsUTF8: bound(['Bytes', 'Bytes'], 'Int', ({ returns }) => locate(returns)),
  Locate3ArgsUTF8: bound(['Bytes', 'Bytes', 'Int'], 'Int', ({ returns }) => locate(returns)),
  Instr: define(['Bytes', 'Bytes'], 'Int', ({ budget }, text, wanted) => byteIndex(text, wanted, budget)),
  InstrUTF8: define(['Bytes', 'Bytes'], 'Int', function* ({ budget }, text, wanted) {
    return yield* characterIndex(yield* lowerWhole(text, budget), yield* lowerWhole(wanted, budget), budget);
  }),
  FindInSet: bound(['Bytes', 'Bytes'], 'Int', ({ returns }) => {
    const collation = collationOf(returns);
    return function* ({ budget }, wanted, list) {
      if (list.length === 0) return 0n;
      const key = collation.sortKey(wanted);
      let start = 0;
      for (let index = 1n; ; index++) {
        const comma = list.indexOf(COMMA, start);
        const one = list.subarray(start, comma === -1 ? list.length : comma);
        if (budget.spend(ITEM_UNITS + one.length)) yield;
        if (Buffer.compare(collation.sortKey(one), key) === 0) return index;
        if (comma === -1) return 0n;
        start = comma + 1;
      }
    };
  }),
  FieldInt: field('Int'),
  FieldReal: field('Real'),
  FieldString: defineList({ rest: ['Bytes'], least: 1 }, 'Int', ({ returns }) => {
    const collation = collationOf(returns);
    return function* ({ budget }, values) {
      const [value, ...others] = values as readonly (Uint8Array | null)[];
      if (value === null || value === undefined) return 0n;
      for (const [i, other] of others.entries()) {
        if (other === null) continue;
        if (collation.compare(value, other) === 0) return BigInt(i + 1);
        if (budget.spend(ITEM_UNITS + value.length + other.length)) yield;
      }
      return 0n;
    };
  }),
  Strcmp: bound(['Bytes', 'Bytes'], 'Int', ({ returns }) => {
    const collation = collationOf(returns);
    return (_, a, b) => BigInt(Math.sign(collation.compare(a, b)));
  }),
  LikeSig: like,
};
