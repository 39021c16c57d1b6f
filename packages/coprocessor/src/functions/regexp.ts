/** The regular expression functions. `../regexp/` runs a pattern without backtracking, so none takes exponential time. */

import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import { ErrorNumber, EvaluationError, QueryError } from '@tessera/datum/eval-error';
import type { EvalType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { checkedUtf8, countCharacters, offsetOfCharacter, strictText } from '@tessera/datum/utf8';
import type { Value } from '@tessera/datum/value';
import { ValueWriter } from '@tessera/datum/value-writer';
import { defineList, type FunctionCall, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { type Captures, RegexpMachine } from '../regexp/machine.ts';
import { type Pattern, parsePattern } from '../regexp/parser.ts';
import { compile, sizeOf } from '../regexp/program.ts';
import { PatternError } from '../regexp/scanner.ts';

function wrong(reason: string): EvaluationError {
  return new EvaluationError(ErrorNumber.regexp, reason);
}

function flagsOf(letters: string, ignoresCase: boolean): string {
  const flags = new Set(ignoresCase ? 'i' : '');
  for (const letter of letters) {
    if (letter === 'c') flags.delete('i');
    else if ('ims'.includes(letter)) flags.add(letter);
    else throw wrong(`Invalid match type: ${letter} in regexp`);
  }
  return [...flags].join('');
}

function parse(pattern: Uint8Array, letters: Uint8Array, ignoresCase: boolean): Pattern {
  if (pattern.length === 0) throw wrong('Empty pattern is invalid in regexp');
  checkLimit('regexpBytes', Math.max(pattern.length, letters.length));
  const flags = flagsOf(strictText(letters), ignoresCase);
  try {
    return parsePattern(strictText(pattern), flags);
  } catch (error) {
    if (!(error instanceof PatternError || error instanceof QueryError)) throw error;
    throw wrong(`Invalid regexp pattern: ${error.message}`);
  }
}

/** The work of compiling one instruction. */
const COMPILE_UNITS = 256;
/** The memory of one instruction and of its thread in a search. */
const INSTRUCTION_BYTES = 256;

type Compiled = (values: readonly (Value | null)[]) => RegexpMachine | null;

/** Compiles a constant pattern once for each request. `flagsAt` is the index of the `match_type` argument. */
function patternOf({ args, returns, constant, budget }: FunctionCall, flagsAt: number): Compiled {
  const { ignoresCase } = collationOf(returns);
  const constants = args.map((_, i) => constant(i) ?? null);
  const isConstant = constants[1] !== null && (args.length <= flagsAt || constants[flagsAt] !== null);
  let cached: RegexpMachine | undefined;
  const build: Compiled = (values) => {
    if (cached !== undefined) return cached;
    const pattern = values[1];
    const letters = args.length > flagsAt ? values[flagsAt] : new Uint8Array(0);
    if (!(pattern instanceof Uint8Array) || !(letters instanceof Uint8Array)) return null;
    const parsed = parse(pattern, letters, ignoresCase);
    const size = sizeOf(parsed);
    checkLimit('regexpSize', size);
    budget.spend(COMPILE_UNITS * (8 + size));
    if (isConstant) budget.hold(size * INSTRUCTION_BYTES);
    else budget.allocate(size * INSTRUCTION_BYTES);
    const machine = new RegexpMachine(compile(parsed));
    if (isConstant) cached = machine;
    return machine;
  };
  // TiKV rejects an invalid constant pattern with the plan. Once the slice is used up, compilation waits for a row.
  if (isConstant && !budget.spend(0)) build(constants);
  return build;
}

function* nth(
  machine: RegexpMachine,
  text: Uint8Array,
  occurrence: bigint,
  budget: Budget,
): Work<Captures | undefined> {
  let match = yield* machine.next(text, undefined, budget);
  for (let left = Number(occurrence); left > 1 && match !== undefined; left--)
    match = yield* machine.next(text, match, budget);
  return match;
}

/** Returns the byte offset of the 1-based character position `from`. */
function offsetOf(text: Uint8Array, from: bigint): number {
  if (from === 1n) return 0;
  const count = countCharacters(text);
  if (from < 1n || from > BigInt(count)) throw wrong(`Invalid pos: ${from} in regexp, count: ${count}`);
  return offsetOfCharacter(text, Number(from) - 1);
}

type Run = (machine: RegexpMachine, text: Uint8Array, rest: readonly Value[], budget: Budget) => Work<Value | null>;

interface Shape {
  /** The types of the arguments after the string and the pattern. */
  readonly more: readonly EvalType[];
  readonly least?: number;
  readonly returns: EvalType;
}

/** The last argument is the `match_type`. Any NULL argument makes the result NULL. */
function regexpFunction({ more, least = 2, returns }: Shape, run: Run): FunctionDefinition {
  const args: readonly EvalType[] = ['Bytes', 'Bytes', ...more];
  return defineList({ args, rest: ['Bytes'], least, most: args.length }, returns, (call) => {
    const pattern = patternOf(call, args.length - 1);
    return ({ budget }, values) => {
      if (values[0] === null) return null;
      const regexp = pattern(values);
      if (regexp === null || values.includes(null)) return null;
      return run(regexp, checkedUtf8(values[0] as Uint8Array), values.slice(2) as Value[], budget) as never;
    };
  });
}

const isLike = regexpFunction({ more: ['Bytes'], returns: 'Int' }, function* (machine, text, _, budget) {
  return (yield* machine.find(text, 0, false, budget)) === undefined ? 0n : 1n;
});

const substr: Run = function* (machine, text, [from = 1n, occurrence = 1n], budget) {
  const rest = text.subarray(offsetOf(text, from as bigint));
  const match = yield* nth(machine, rest, occurrence as bigint, budget);
  return match === undefined ? null : rest.subarray(match[0], match[1]);
};

const instr: Run = function* (machine, text, [from = 1n, occurrence = 1n, option = 0n], budget) {
  const rest = text.subarray(offsetOf(text, from as bigint));
  if (option !== 0n && option !== 1n) throw wrong(`Invalid regexp return option: ${option}`);
  const match = yield* nth(machine, rest, occurrence as bigint, budget);
  return match === undefined ? 0n : BigInt(countCharacters(rest.subarray(0, match[Number(option)]))) + (from as bigint);
};

const BACKSLASH = 0x5c;

/** Writes the replacement for one match. `\0` to `\9` refer to groups, and a final backslash is dropped. */
function* expand(
  replacement: Uint8Array,
  text: Uint8Array,
  match: Captures,
  out: ValueWriter,
  budget: Budget,
): Work<void> {
  let last = 0;
  for (let at = replacement.indexOf(BACKSLASH); at !== -1; at = replacement.indexOf(BACKSLASH, at + 2)) {
    out.bytes(replacement, last, at);
    last = at + 1;
    const group = (replacement[last] ?? 0) - 0x30;
    if (group >= 0 && group <= 9) {
      const start = match[2 * group] ?? -1;
      if (start === -1) throw wrong(`Substitution number is out of range: ${group}`);
      out.bytes(text, start, match[2 * group + 1]);
      last++;
    }
    if (budget.spend(ITEM_UNITS)) yield;
  }
  out.bytes(replacement, last);
}

/** An occurrence of 0 replaces all matches. */
const replace: Run = function* (machine, text, [replacement, from = 1n, occurrence = 0n], budget) {
  const offset = offsetOf(text, from as bigint);
  const rest = text.subarray(offset);
  const out = new ValueWriter(budget);
  out.bytes(text, 0, offset);
  let last = 0;
  let match = yield* nth(machine, rest, occurrence as bigint, budget);
  while (match !== undefined) {
    out.bytes(rest, last, match[0]);
    yield* expand(replacement as Uint8Array, rest, match, out, budget);
    last = match[1] as number;
    match = occurrence === 0n ? yield* machine.next(rest, match, budget) : undefined;
  }
  out.bytes(rest, last);
  return out.take();
};

export const regexpFunctions: FunctionTable = {
  RegexpSig: isLike,
  RegexpUTF8Sig: isLike,
  RegexpLikeSig: isLike,
  RegexpSubstrSig: regexpFunction({ more: ['Int', 'Int', 'Bytes'], returns: 'Bytes' }, substr),
  RegexpInStrSig: regexpFunction({ more: ['Int', 'Int', 'Int', 'Bytes'], returns: 'Int' }, instr),
  RegexpReplaceSig: regexpFunction({ more: ['Bytes', 'Int', 'Int', 'Bytes'], least: 3, returns: 'Bytes' }, replace),
};
