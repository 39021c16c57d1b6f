/** The regular expression functions. `../regexp/` runs a pattern without backtracking, so none takes exponential time. */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { compareSpans } from '@tessera/datum/byte-source';
import { collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import { ErrorNumber, EvaluationError, QueryError } from '@tessera/datum/eval-error';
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
const INSTRUCTION_BYTES = 256;

const NO_LETTERS = new Span();

const areEqual = (a: Span, b: Span): boolean => compareSpans(a.bytes, a.start, a.end, b.bytes, b.start, b.end) === 0;
const copyOf = (text: Span): Span => new Span(new Uint8Array(text.view()));

/** Returns a compiler that keeps its latest pattern. `flagsAt` is the index of the `match_type` argument. */
function compilerOf(
  { args, returns, constant, budget }: FunctionCall,
  flagsAt: number,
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
      machine: new RegexpMachine(compile(parsed), budget, hold),
    };
    return latest.machine;
  };
  // TiKV rejects an invalid constant pattern with the plan. Once the slice is used up, compilation waits for a row.
  if (isConstant && !budget.spend(0)) machineOf(new Span(constants[0]), new Span(constants[1]));
  return machineOf;
}

function* nth(machine: RegexpMachine, text: Span, occurrence: Int): Work<Captures | undefined> {
  let match = yield* machine.next(text, undefined);
  for (let left = Number(occurrence); left > 1 && match !== undefined; left--) match = yield* machine.next(text, match);
  return match;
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
 * argument makes the result NULL.
 */
function regexpFunction<R extends EvalType>(
  more: readonly EvalType[],
  returns: R,
  run: (machine: RegexpMachine, text: Span, values: Arguments, context: EvalContext) => Result<R>,
  least = 2,
): FunctionDefinition {
  const args: readonly EvalType[] = ['Bytes', 'Bytes', ...more];
  return defineList({ args, least }, returns, (call) => {
    const machineOf = compilerOf(call, args.length - 1);
    return (context, values) => {
      const letters = values.length === args.length ? values[args.length - 1] : NO_LETTERS;
      if (values[0] === null || values[1] === null || letters === null) return null;
      const machine = machineOf(values[1] as Span, letters as Span);
      if (values.includes(null)) return null;
      (values[0] as Span).checkUtf8();
      return run(machine, values[0] as Span, values, context);
    };
  });
}

function* substr(machine: RegexpMachine, text: Span, values: Arguments): Work<Span | null> {
  const match = yield* nth(machine, skipTo(text, intAt(values, 2, 1)), intAt(values, 3, 1));
  return match === undefined ? null : text.narrow(match[0] as number, match[1] as number);
}

function* instr(machine: RegexpMachine, text: Span, values: Arguments): Work<number> {
  const { bytes, start } = text;
  skipTo(text, intAt(values, 2, 1));
  const option = intAt(values, 4, 0);
  if (option !== 0 && option !== 1) throw wrong(`Invalid regexp return option: ${option}`);
  const match = yield* nth(machine, text, intAt(values, 3, 1));
  return match === undefined ? 0 : 1 + countCharacters(bytes, start, match[option] as number);
}

const BACKSLASH = 0x5c;

/**
 * An occurrence of 0 replaces all matches. In the replacement, `\0` to `\9` refer to groups, and any other backslash
 * is dropped.
 */
function* replace(machine: RegexpMachine, text: Span, values: Arguments, context: EvalContext): Work<ByteSink> {
  const { bytes, start, end } = values[2] as Span;
  const occurrence = intAt(values, 4, 0);
  const out = context.newValue();
  let last = text.start;
  let match = yield* nth(machine, skipTo(text, intAt(values, 3, 1)), occurrence);
  for (; match !== undefined; match = occurrence === 0 ? yield* machine.next(text, match) : undefined) {
    out.raw(text.bytes, last, match[0]);
    last = match[1] as number;
    for (let at = start; at < end; at++) {
      const before = out.length;
      const isEscaped = bytes[at] === BACKSLASH;
      if (isEscaped && ++at === end) break;
      const group = (bytes[at] as number) - 0x30;
      if (!isEscaped || group < 0 || group > 9) out.u8(bytes[at] as number);
      else if ((match[2 * group] ?? -1) === -1) throw wrong(`Substitution number is out of range: ${group}`);
      else out.raw(text.bytes, match[2 * group], match[2 * group + 1]);
      if (context.budget.spend((isEscaped ? ITEM_UNITS : 1) + out.length - before)) yield;
    }
  }
  return out.span(text.narrow(last, text.end));
}

const isLike = regexpFunction(['Bytes'], 'Int', (machine, text) => machine.test(text));

export const regexpFunctions: FunctionTable = {
  RegexpSig: isLike,
  RegexpUTF8Sig: isLike,
  RegexpLikeSig: isLike,
  RegexpSubstrSig: regexpFunction(['Int', 'Int', 'Bytes'], 'Bytes', substr),
  RegexpInStrSig: regexpFunction(['Int', 'Int', 'Int', 'Bytes'], 'Int', instr),
  RegexpReplaceSig: regexpFunction(['Bytes', 'Int', 'Int', 'Bytes'], 'Bytes', replace, 3),
};
