/**
 * Runs a program that re2js has compiled over UTF-8 bytes, as a Pike virtual machine (R. Cox, "Regular Expression
 * Matching: the Virtual Machine Approach"). A search costs at most the length of the string times the size of the
 * program. The library's own matchers have the same bound, but they cannot yield.
 */
import { utf8 } from '@tessera/base';
import type { Budget, Work } from '@tessera/datum/budget';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import type { RE2JS } from 're2js';

/** The library's instruction format, which is that of Go's `regexp/syntax`. A test compares the two matchers. */
interface Instruction {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  readonly runes: Int32Array;
  matchRune(character: number): boolean;
}

interface Compiled {
  readonly prog: { readonly inst: readonly Instruction[]; readonly start: number };
  /** The assertions that must hold where a match starts. */
  readonly cond: number;
  /** The literal with which every match starts. */
  readonly prefix: string;
}

const Op = {
  alt: 1,
  altMatch: 2,
  capture: 3,
  assert: 4,
  fail: 5,
  match: 6,
  nop: 7,
  rune: 8,
  rune1: 9,
  any: 10,
  anyButNewline: 11,
} as const;
const Assertion = {
  lineStart: 1,
  lineEnd: 2,
  textStart: 4,
  textEnd: 8,
  wordBoundary: 16,
  notWordBoundary: 32,
} as const;
const NEWLINE = 0x0a;
/** A replacement can refer only to the groups 0 to 9. */
const GROUPS_MAX = 10;
/** The native substring search is linear only for a short needle. */
const PREFIX_BYTES_MAX = 16;
const INSTRUCTION_BYTES = 256;
const THREAD_UNITS = 4;

function isWordByte(byte = 0): boolean {
  return (byte >= 0x30 && byte <= 0x39) || ((byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a) || byte === 0x5f;
}

function assertionsAt(text: Uint8Array, at: number): number {
  const before = at === 0 ? undefined : text[at - 1];
  const after = at < text.length ? text[at] : undefined;
  let flags: number = isWordByte(before) === isWordByte(after) ? Assertion.notWordBoundary : Assertion.wordBoundary;
  if (before === undefined) flags |= Assertion.textStart | Assertion.lineStart;
  else if (before === NEWLINE) flags |= Assertion.lineStart;
  if (after === undefined) flags |= Assertion.textEnd | Assertion.lineEnd;
  else if (after === NEWLINE) flags |= Assertion.lineEnd;
  return flags;
}

/** The start and end offsets of each group, or -1. Threads share these arrays, so they are never modified. */
export type Captures = readonly number[];

/** The threads at one position, in order of priority. */
interface Threads {
  readonly instructions: Instruction[];
  readonly captures: Captures[];
  count: number;
}

export class RegexpMachine {
  /** The approximate memory of the program and of a search. */
  readonly bytes: number;
  readonly #compiled: Compiled;
  readonly #prefix: Uint8Array;
  readonly #unset: Captures;
  /** For each instruction, the last generation that reached it. Each position of each search is one generation. */
  readonly #reached: Float64Array;
  #generation = 0;
  #visits = 0;

  constructor(regexp: RE2JS) {
    this.#compiled = regexp.re2() as unknown as Compiled;
    const { inst } = this.#compiled.prog;
    this.#prefix = utf8(this.#compiled.prefix).subarray(0, PREFIX_BYTES_MAX);
    this.#unset = Array.from({ length: 2 * Math.min(GROUPS_MAX, regexp.groupCount() + 1) }, () => -1);
    this.#reached = new Float64Array(inst.length);
    this.bytes = inst.length * INSTRUCTION_BYTES;
    for (const runes of new Set(inst.map((instruction) => instruction.runes))) this.bytes += 4 * runes.length;
  }

  /**
   * Finds the leftmost match that starts at or after `from` in valid UTF-8. Without `needsOffsets`, the search stops as
   * soon as it knows that there is a match, and the returned offsets are meaningless.
   */
  *find(text: Uint8Array, from: number, needsOffsets: boolean, budget: Budget): Work<Captures | undefined> {
    const { prog, cond } = this.#compiled;
    const isAnchored = (cond & Assertion.textStart) !== 0;
    let current: Threads = { instructions: [], captures: [], count: 0 };
    let next: Threads = { instructions: [], captures: [], count: 0 };
    let best: Captures | undefined;
    for (let at = from; ; ) {
      if (current.count === 0) {
        if (best !== undefined || (isAnchored && at > 0)) return best;
        if (this.#prefix.length > 0) {
          const found = Buffer.prototype.indexOf.call(text, this.#prefix, at) as number;
          budget.spend((found === -1 ? text.length : found) - at);
          if (found === -1) return undefined;
          at = found;
        }
        this.#generation++;
      }
      if (best === undefined) this.#add(current, prog.start, needsOffsets ? this.#unset.with(0, at) : [], text, at);
      const character = at < text.length ? characterAt(text, at) : -1;
      const after = at + widthOf(character);
      this.#generation++;
      for (let i = 0; i < current.count; i++) {
        const instruction = current.instructions[i] as Instruction;
        const captures = current.captures[i] as Captures;
        if (instruction.op === Op.match) {
          if (!needsOffsets) return captures;
          // The remaining threads have a lower priority than this match.
          best = captures.with(1, at);
          break;
        }
        if (character !== -1 && accepts(instruction, character))
          this.#add(next, instruction.out, captures, text, after);
      }
      const units = THREAD_UNITS * (1 + this.#visits);
      this.#visits = 0;
      if (budget.spend(units)) yield;
      if (character === -1) return best;
      [current, next] = [next, current];
      next.count = 0;
      at = after;
    }
  }

  /** Adds the threads that are reachable from an instruction without consuming a character. */
  #add(threads: Threads, start: number, startCaptures: Captures, text: Uint8Array, at: number): void {
    const { inst } = this.#compiled.prog;
    let alternatives: [pc: number, captures: Captures][] | undefined;
    let pc = start;
    let captures = startCaptures;
    for (;;) {
      // Instruction 0 always fails.
      while (pc !== 0 && this.#reached[pc] !== this.#generation) {
        this.#reached[pc] = this.#generation;
        this.#visits++;
        const instruction = inst[pc] as Instruction;
        const { op, arg } = instruction;
        pc = instruction.out;
        if (op === Op.alt || op === Op.altMatch) (alternatives ??= []).push([arg, captures]);
        else if (op === Op.capture) captures = arg < captures.length ? captures.with(arg, at) : captures;
        else if (op === Op.assert) pc = (arg & ~assertionsAt(text, at)) === 0 ? pc : 0;
        else if (op === Op.fail) pc = 0;
        else if (op !== Op.nop) {
          threads.instructions[threads.count] = instruction;
          threads.captures[threads.count++] = captures;
          pc = 0;
        }
      }
      const alternative = alternatives?.pop();
      if (alternative === undefined) return;
      [pc, captures] = alternative;
    }
  }
}

function accepts(instruction: Instruction, character: number): boolean {
  switch (instruction.op) {
    case Op.rune1:
      return character === instruction.runes[0];
    case Op.any:
      return true;
    case Op.anyButNewline:
      return character !== NEWLINE;
    default:
      return instruction.matchRune(character);
  }
}
