/** The regular expression functions. `../regexp/` runs a pattern without backtracking, so none takes exponential time. */

import { type Budget, ITEM_UNITS, later } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { compareSpans } from '@tessera/datum/byte-source';
import { collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import { ErrorNumber, type EvaluationError, evaluationError, QueryError } from '@tessera/datum/eval-error';
import type { EvalType } from '@tessera/datum/field-type';
import type { Int } from '@tessera/datum/int';
import { checkLimit } from '@tessera/datum/limits';
import { Span } from '@tessera/datum/span';
import { countCharacters } from '@tessera/datum/utf8';
import {
  type Arguments,
  defineList,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  type Result,
} from '../expression/function.ts';
import { RegexpMachine } from '../regexp/machine.ts';
import { type Pattern, parsePattern } from '../regexp/parser.ts';
import { compile, sizeOf } from '../regexp/program.ts';
import { PatternError } from '../regexp/scanner.ts';

function wrong(reason: string): EvaluationError {
  return evaluationError(ErrorNumber.regexp, reason);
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

function parse(pattern: Span, letters: Span, ignoresCase: boolean): Pattern {
  if (pattern.length === 0) throw wrong('Empty pattern is invalid in regexp');
  checkLimit('regexpBytes', Math.max(pattern.length, letters.length));
  letters.checkUtf8();
  const flags = flagsOf(letters.toString(), ignoresCase);
  try {
    pattern.checkUtf8();
    return parsePattern(pattern.toString(), flags);
  } catch (error) {
    if (!(error instanceof PatternError || error instanceof QueryError)) throw error;
    throw wrong(`Invalid regexp pattern: ${error.message}`);
  }
}

/** The work of compiling one instruction. */
const COMPILE_UNITS = 256;
/** The memory of one instruction and of its thread in a search. */
const INSTRUCTION_BYTES = 320;

const NO_LETTERS = new Span();

const areEqual = (a: Span, b: Span): boolean => compareSpans(a.bytes, a.start, a.end, b.bytes, b.start, b.end) === 0;
const copyOf = (text: Span): Span => new Span(new Uint8Array(text.view()));

/** Returns a compiler that keeps its latest pattern. `flagsAt` is the index of the `match_type` argument. */
function compilerOf(
  { args, returns, constant, budget }: FunctionCall,
  flagsAt: number,
  groups: number,
): (pattern: Span, letters: Span) => RegexpMachine {
  const { ignoresCase } = collationOf(returns);
  const constants = [constant(1), args.length > flagsAt ? constant(flagsAt) : NO_LETTERS.bytes];
  const isConstant = constants.every((value) => value instanceof Uint8Array);
  let latest: { pattern: Span; letters: Span; machine: RegexpMachine } | undefined;
  let heldBytes = 0;
  const hold = (bytes: number): void => {
    heldBytes += bytes;
    budget.hold(bytes);
  };
  const machineOf = (pattern: Span, letters: Span): RegexpMachine => {
    if (
      latest !== undefined &&
      (isConstant || (areEqual(pattern, latest.pattern) && areEqual(letters, latest.letters)))
    )
      return latest.machine;
    const parsed = parse(pattern, letters, ignoresCase);
    const size = sizeOf(parsed);
    checkLimit('regexpSize', size);
    budget.spend(COMPILE_UNITS * (8 + size));
    hold(size * INSTRUCTION_BYTES - heldBytes);
    latest = {
      pattern: copyOf(pattern),
      letters: copyOf(letters),
      machine: new RegexpMachine(compile(parsed), groups, budget, hold),
    };
    return latest.machine;
  };
  // TiKV rejects an invalid constant pattern with the plan. Once the slice is used up, compilation waits for a row.
  if (isConstant && !budget.spend(0)) machineOf(new Span(constants[0]), new Span(constants[1]));
  return machineOf;
}

/** Drops the characters before the 1-based position `from`. */
function skipTo(text: Span, from: Int): Span {
  if (from === 1) return text;
  const count = countCharacters(text.bytes, text.start, text.end);
  if (from < 1 || from > count) throw wrong(`Invalid pos: ${from} in regexp, count: ${count}`);
  return text.narrow(text.skipCharacters(text.start, Number(from) - 1), text.end);
}

const intAt = (values: Arguments, index: number, absent: number): Int => (values[index] ?? absent) as Int;

/**
 * `more` has the types of the arguments after the string and the pattern. The last one is the `match_type`. Any NULL
 * argument makes the result NULL. `groups` is the number of groups whose offsets the function needs.
 */
function regexpFunction<R extends EvalType>(
  more: readonly EvalType[],
  returns: R,
  groups: number,
  run: (machine: RegexpMachine, text: Span, values: Arguments, context: EvalContext) => Result<R>,
  least = 2,
): FunctionDefinition {
  const args: readonly EvalType[] = ['Bytes', 'Bytes', ...more];
  return defineList({ args, least }, returns, (call) => {
    const machineOf = compilerOf(call, args.length - 1, groups);
    return (context, values) => {
      const letters = values.length === args.length ? values[args.length - 1] : NO_LETTERS;
      if (values[0] === null || values[1] === null || letters === null) return null;
      const machine = machineOf(values[1] as Span, letters as Span);
      if (values.includes(null)) return null;
      (values[0] as Span).requireUtf8();
      return run(machine, values[0] as Span, values, context);
    };
  });
}

/** Returns a machine that is prepared for a position and an occurrence, which are the arguments from index `at` on. */
const begun = (machine: RegexpMachine, text: Span, values: Arguments, at: number): RegexpMachine =>
  machine.begin(skipTo(text, intAt(values, at, 1)), Number(intAt(values, at + 1, 1)));

function substr(machine: RegexpMachine, text: Span): Result<'Bytes'> {
  const isFound = machine.find();
  if (isFound === undefined) return later(substr, machine, text);
  return isFound ? text.narrow(machine.captures[0] as number, machine.captures[1] as number) : null;
}

/** `start` is the offset of the first character. */
function instr(machine: RegexpMachine, bytes: Uint8Array, start: number, option: Int): Result<'Int'> {
  if (option !== 0 && option !== 1) throw wrong(`Invalid regexp return option: ${option}`);
  const isFound = machine.find();
  if (isFound === undefined) return later(instr, machine, bytes, start, option);
  return isFound ? 1 + countCharacters(bytes, start, machine.captures[option] as number) : 0;
}

const BACKSLASH = 0x5c;
/** A replacement can refer only to the groups 0 to 9. */
const GROUPS_MAX = 10;

/**
 * An occurrence of 0 replaces all matches. In the replacement, `\0` to `\9` refer to groups, and any other backslash
 * is dropped. The text before the offset `done` is in `out`, and so is the replacement before `from`, unless that is -1.
 */
function replace(
  machine: RegexpMachine,
  values: Arguments,
  out: ByteSink,
  budget: Budget,
  done: number,
  from = -1,
): Result<'Bytes'> {
  const text = values[0] as Span;
  const { bytes, start, end } = values[2] as Span;
  const { captures } = machine;
  let last = done;
  for (let at = from; ; at = -1) {
    if (at < 0) {
      const isFound = machine.find();
      if (isFound === undefined) return later(replace, machine, values, out, budget, last);
      if (!isFound) break;
      out.raw(text.bytes, last, captures[0]);
      last = captures[1] as number;
      at = start;
    }
    while (at < end) {
      const before = out.length;
      const isEscaped = bytes[at] === BACKSLASH;
      if (isEscaped && ++at === end) break;
      const group = (bytes[at++] as number) - 0x30;
      if (!isEscaped || group < 0 || group > 9) out.u8(group + 0x30);
      else if ((captures[2 * group] ?? -1) === -1) throw wrong(`Substitution number is out of range: ${group}`);
      else out.raw(text.bytes, captures[2 * group], captures[2 * group + 1]);
      if (budget.spend((isEscaped ? ITEM_UNITS : 1) + out.length - before))
        return later(replace, machine, values, out, budget, last, at);
    }
    if (intAt(values, 4, 0) !== 0) break;
  }
  out.raw(text.bytes, last, text.end);
  return out;
}

const isLike = regexpFunction(['Bytes'], 'Int', 0, (machine, text) => machine.test(text));

export const regexpFunctions: FunctionTable = {
  RegexpSig: isLike,
  RegexpUTF8Sig: isLike,
  RegexpLikeSig: isLike,
  RegexpSubstrSig: regexpFunction(['Int', 'Int', 'Bytes'], 'Bytes', 1, (machine, text, values) =>
    substr(begun(machine, text, values, 2), text),
  ),
  RegexpInStrSig: regexpFunction(['Int', 'Int', 'Int', 'Bytes'], 'Int', 1, (machine, text, values) => {
    const { bytes, start } = text;
    return instr(begun(machine, text, values, 2), bytes, start, intAt(values, 4, 0));
  }),
  RegexpReplaceSig: regexpFunction(
    ['Bytes', 'Int', 'Int', 'Bytes'],
    'Bytes',
    GROUPS_MAX,
    (machine, text, values, context) => {
      const { start } = text;
      return replace(begun(machine, text, values, 3), values, context.newValue(), context.budget, start);
    },
    3,
  ),
};
