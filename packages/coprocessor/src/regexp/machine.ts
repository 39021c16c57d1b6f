/**
 * Runs a compiled pattern over UTF-8 bytes, as a Pike virtual machine (R. Cox, "Regular Expression
 * Matching: the Virtual Machine Approach"). A search costs at most the length of the string times the size of the
 * program, and it can yield at every character.
 */
import { utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { holdsAt } from './assertions.ts';
import type { Assertion } from './parser.ts';
import { type Instruction, Op, type Program } from './program.ts';

/** A replacement can refer only to the groups 0 to 9. */
const GROUPS_MAX = 10;
/** The native substring search is linear only for a short needle. */
const PREFIX_BYTES_MAX = 16;
const THREAD_UNITS = 4;

/** The start and end offsets of each group, or -1. Threads share these arrays, so they are never modified. */
export type Captures = readonly number[];

/** The threads at one position, in order of priority. */
interface Threads {
  readonly instructions: Instruction[];
  readonly captures: Captures[];
  count: number;
}

export class RegexpMachine {
  readonly #program: Program;
  /** The literal with which every match starts. */
  readonly #prefix: Uint8Array;
  /** Whether every match starts at the start of the text. */
  readonly #isAnchored: boolean;
  readonly #unset: Captures;
  /** For each instruction, the last generation that reached it. Each position of each search is one generation. */
  readonly #reached: Float64Array;
  #generation = 0;
  #visits = 0;

  constructor(program: Program) {
    const { instructions, start, groups } = program;
    this.#program = program;
    let prefix = '';
    let instruction = instructions[start] as Instruction;
    while (prefix.length < PREFIX_BYTES_MAX && (instruction.op === Op.save || instruction.op === Op.character)) {
      if (instruction.op === Op.character) prefix += String.fromCodePoint(instruction.arg);
      instruction = instructions[instruction.next] as Instruction;
    }
    this.#prefix = utf8(prefix).subarray(0, PREFIX_BYTES_MAX);
    this.#isAnchored = instruction.assertion?.of === 'text' && instruction.assertion.isStart;
    this.#unset = Array.from({ length: 2 * Math.min(GROUPS_MAX, groups + 1) }, () => -1);
    this.#reached = new Float64Array(instructions.length);
  }

  /** Finds the match that follows `previous`, or the first match. An empty match never touches the previous one. */
  *next(text: Uint8Array, previous: Captures | undefined, budget: Budget): Work<Captures | undefined> {
    const end = previous?.[1];
    if (budget.spend(ITEM_UNITS)) yield;
    const match = yield* this.find(text, end ?? 0, true, budget);
    if (end === undefined || match?.[1] !== end) return match;
    return end === text.length
      ? undefined
      : yield* this.find(text, end + widthOf(characterAt(text, end)), true, budget);
  }

  /**
   * Finds the leftmost match that starts at or after `from` in valid UTF-8. Without `needsOffsets`, the search stops as
   * soon as it knows that there is a match, and the returned offsets are meaningless.
   */
  *find(text: Uint8Array, from: number, needsOffsets: boolean, budget: Budget): Work<Captures | undefined> {
    const { start } = this.#program;
    let current: Threads = { instructions: [], captures: [], count: 0 };
    let next: Threads = { instructions: [], captures: [], count: 0 };
    let best: Captures | undefined;
    for (let at = from; ; ) {
      if (current.count === 0) {
        if (best !== undefined || (this.#isAnchored && at > 0)) return best;
        if (this.#prefix.length > 0) {
          const found = Buffer.prototype.indexOf.call(text, this.#prefix, at) as number;
          budget.spend((found === -1 ? text.length : found) - at);
          if (found === -1) return undefined;
          at = found;
        }
        this.#generation++;
      }
      if (best === undefined) this.#add(current, start, needsOffsets ? this.#unset.with(0, at) : [], text, at);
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
          this.#add(next, instruction.next, captures, text, after);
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
    const { instructions } = this.#program;
    let alternatives: [pc: number, captures: Captures][] | undefined;
    let pc = start;
    let captures = startCaptures;
    for (;;) {
      while (this.#reached[pc] !== this.#generation) {
        this.#reached[pc] = this.#generation;
        this.#visits++;
        const instruction = instructions[pc] as Instruction;
        const { op, arg } = instruction;
        if (op === Op.split) (alternatives ??= []).push([arg, captures]);
        else if (op === Op.save) captures = arg < captures.length ? captures.with(arg, at) : captures;
        else if (op !== Op.assert) {
          threads.instructions[threads.count] = instruction;
          threads.captures[threads.count++] = captures;
          break;
        } else if (!holdsAt(instruction.assertion as Assertion, text, at)) break;
        pc = instruction.next;
      }
      const alternative = alternatives?.pop();
      if (alternative === undefined) return;
      [pc, captures] = alternative;
    }
  }
}

function accepts({ set, arg }: Instruction, character: number): boolean {
  return set === undefined ? character === arg : set.has(character);
}
