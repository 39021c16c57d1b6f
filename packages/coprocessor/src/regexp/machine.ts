/**
 * Runs a compiled pattern over valid UTF-8, as a Pike virtual machine (R. Cox, "Regular Expression Matching: the Virtual
 * Machine Approach"). A search costs at most the length of the string times the size of the program, and it can yield at
 * every character.
 *
 * Where no offsets are needed, a step depends only on the threads and on two characters, so the steps are cached as the
 * transitions of a deterministic automaton. That decides whether there is a match, and skips to where one may start.
 */
import { type Budget, ITEM_UNITS, resumable, type Work } from '@tessera/datum/budget';
import { Span } from '@tessera/datum/span';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { holdsAt, NEIGHBOR_KINDS, neighborBefore } from './assertions.ts';
import type { Assertion } from './parser.ts';
import { type Instruction, Op, type Program } from './program.ts';

/** A replacement can refer only to the groups 0 to 9. */
const GROUPS_MAX = 10;
const THREAD_UNITS = 4;
const END = -1;

/** A transition is a state, or one of these. */
const [UNKNOWN, MATCH, NO_MATCH] = [0, -1, -2];
/** The states 1 to this one have no threads. There is one for each kind of preceding character. */
const IDLE_MAX = NEIGHBOR_KINDS;
/** A state has a transition for each ASCII character, and one for the end of the string. */
const ROW = 0x81;
/** The cache is cleared when it has this size. A pattern of 100 characters needs about a quarter of it. */
const CACHE_BYTES_MAX = 256 * 1024;
const ENTRY_BYTES = 64;

/** The start and end offsets of each group in the buffer, or -1. Threads share these arrays, so they are never modified. */
export type Captures = readonly number[];
const NO_CAPTURES: Captures = [];

/** Threads in order of priority. */
class Threads {
  readonly pcs: number[] = [];
  readonly captures: Captures[] = [];
  count = 0;

  push(pc: number, captures: Captures): void {
    this.pcs[this.count] = pc;
    this.captures[this.count++] = captures;
  }
}

export class RegexpMachine {
  readonly #program: Program;
  readonly #budget: Budget;
  readonly #reserve: (bytes: number) => void;
  /** Whether every match starts at the start of the text. */
  readonly #isAnchored: boolean;
  readonly #hasAssertions: boolean;
  readonly #unset: Captures;
  /** For each instruction, the last step that reached it. */
  readonly #reached: Float64Array;
  #steps = 0;
  /** The threads before a step, those after it, and the alternatives that the step has yet to follow. */
  #current = new Threads();
  #next = new Threads();
  readonly #stack = new Threads();

  /** The instructions of the threads of each state, and the state for each such list and kind of preceding character. */
  #states: (readonly number[])[] = [];
  readonly #stateOfKey = new Map<string, number>();
  #transitions = new Int32Array(ROW * 2 * IDLE_MAX);
  /** The transitions for other characters. */
  readonly #wideTransitions = new Map<number, number>();
  #cacheBytes = 0;
  #reservedBytes = 0;

  /** The position of {@link test}. */
  #text = new Span();
  #at = 0;
  #state = 0;

  /** `reserve` charges the growth of the cache. */
  constructor(program: Program, budget: Budget, reserve: (bytes: number) => void) {
    const { instructions, start, groups } = program;
    this.#program = program;
    this.#budget = budget;
    this.#reserve = reserve;
    let first = instructions[start] as Instruction;
    while (first.op === Op.save) first = instructions[first.next] as Instruction;
    this.#isAnchored = first.assertion?.of === 'text' && first.assertion.isStart;
    this.#hasAssertions = instructions.some(({ op }) => op === Op.assert);
    this.#unset = Array.from({ length: 2 * Math.min(GROUPS_MAX, groups + 1) }, () => -1);
    this.#reached = new Float64Array(instructions.length);
    this.#clearCache();
  }

  /** Returns whether the text contains a match. */
  test(text: Span): boolean | Work<boolean> {
    this.#text = text;
    this.#at = text.start;
    this.#state = this.#idleAt(text, text.start);
    return resumable(this);
  }

  /** Continues {@link test}. */
  // HOT
  advance(): boolean | undefined {
    const text = this.#text;
    const { bytes, end } = text;
    for (let at = this.#at, state = this.#state; ; ) {
      const transitions = this.#transitions;
      let next = UNKNOWN;
      for (; at < end && (bytes[at] as number) < 0x80; at++, state = next) {
        next = transitions[ROW * state + (bytes[at] as number)] as number;
        if (next <= UNKNOWN) break;
      }
      const character = at < end ? characterAt(bytes, at, end) : END;
      state = this.#transition(state, text, at, character);
      if (state < 0) return state === MATCH;
      this.#state = state;
      this.#at = at += widthOf(character);
      if (this.#budget.spend(THREAD_UNITS)) return undefined;
    }
  }

  /** Finds the match that follows `previous`, or the first match. An empty match never touches the previous one. */
  *next(text: Span, previous: Captures | undefined): Work<Captures | undefined> {
    const previousEnd = previous?.[1];
    let best: Captures | undefined;
    this.#current.count = 0;
    this.#budget.spend(ITEM_UNITS);
    for (let at = previousEnd ?? text.start; ; ) {
      if (this.#budget.spend(1)) yield;
      const character = at < text.end ? characterAt(text.bytes, at, text.end) : END;
      const state = this.#current.count > 0 ? MATCH : this.#transition(this.#idleAt(text, at), text, at, character);
      if (state === NO_MATCH) return undefined;
      if (state === MATCH || state > IDLE_MAX) {
        if (best === undefined) this.#current.push(this.#program.start, this.#unset.with(0, at));
        best = this.#step(text, at, character)?.with(1, at) ?? best;
      }
      if (best !== undefined && this.#current.count === 0) {
        if (best[1] !== previousEnd) return best;
        best = undefined;
        if (previousEnd === text.end) return undefined;
        at = (previousEnd as number) + widthOf(characterAt(text.bytes, previousEnd as number, text.end));
      } else if (character === END) return undefined;
      else at += widthOf(character);
    }
  }

  /**
   * Moves the current threads over the character at an offset. If one of them matches before that character, this drops the
   * threads of a lower priority and returns its captures.
   */
  #step(text: Span, at: number, character: number): Captures | undefined {
    const { instructions } = this.#program;
    const current = this.#current;
    const next = this.#next;
    const stack = this.#stack;
    const step = ++this.#steps;
    this.#current = next;
    this.#next = current;
    next.count = stack.count = 0;
    for (let i = current.count - 1; i >= 0; i--) stack.push(current.pcs[i] as number, current.captures[i] as Captures);
    while (stack.count > 0) {
      let captures = stack.captures[--stack.count] as Captures;
      for (let pc = stack.pcs[stack.count] as number; this.#reached[pc] !== step; ) {
        this.#reached[pc] = step;
        this.#budget.spend(THREAD_UNITS);
        const instruction = instructions[pc] as Instruction;
        const { op, arg, set } = instruction;
        pc = instruction.next;
        if (op === Op.match) return captures;
        if (op === Op.split) stack.push(arg, captures);
        else if (op === Op.save) captures = arg < captures.length ? captures.with(arg, at) : captures;
        else if (op !== Op.assert) {
          if (character !== END && (set === undefined ? character === arg : set.has(character)))
            next.push(pc, captures);
          break;
        } else if (!holdsAt(instruction.assertion as Assertion, text, at)) break;
      }
    }
    return undefined;
  }

  #idleAt(text: Span, at: number): number {
    return 1 + (this.#hasAssertions ? neighborBefore(text, at) : 0);
  }

  /** Returns the state after the character at an offset. Afterward there are no current threads. */
  #transition(state: number, text: Span, at: number, character: number): number {
    const isWide = character >= 0x80;
    const index = isWide ? (state << 21) | character : ROW * state + (character === END ? 0x80 : character);
    const known = isWide ? this.#wideTransitions.get(index) : this.#transitions[index];
    if (known !== undefined && known !== UNKNOWN) return known;
    const isFull = this.#cacheBytes >= CACHE_BYTES_MAX;
    this.#current.count = 0;
    for (const pc of this.#states[state] as readonly number[]) this.#current.push(pc, NO_CAPTURES);
    this.#current.push(this.#program.start, NO_CAPTURES);
    const isMatch = this.#step(text, at, character) !== undefined;
    const pcs = this.#current.pcs.slice(0, this.#current.count);
    this.#current.count = 0;
    if (isFull) this.#clearCache();
    const isOver = character === END || (this.#isAnchored && pcs.length === 0);
    const next = isMatch ? MATCH : isOver ? NO_MATCH : this.#stateOf(pcs, this.#idleAt(text, at + widthOf(character)));
    if (isWide && !isFull) this.#wideTransitions.set(index, next);
    else if (!isFull) this.#transitions[index] = next;
    this.#charge(isWide ? ENTRY_BYTES : 0);
    return next;
  }

  #stateOf(pcs: readonly number[], idle: number): number {
    if (pcs.length === 0) return idle;
    const key = `${idle}:${pcs}`;
    this.#budget.spend(ITEM_UNITS + 2 * key.length);
    const known = this.#stateOfKey.get(key);
    if (known !== undefined) return known;
    this.#stateOfKey.set(key, this.#states.length);
    this.#charge(8 * (ROW + pcs.length) + key.length + ENTRY_BYTES);
    if (ROW * this.#states.push(pcs) > this.#transitions.length) {
      const larger = new Int32Array(2 * this.#transitions.length);
      larger.set(this.#transitions);
      this.#transitions = larger;
    }
    return this.#states.length - 1;
  }

  #charge(bytes: number): void {
    this.#cacheBytes += bytes;
    if (this.#cacheBytes <= this.#reservedBytes) return;
    this.#reserve(this.#cacheBytes - this.#reservedBytes);
    this.#reservedBytes = this.#cacheBytes;
  }

  #clearCache(): void {
    this.#states = Array.from({ length: 1 + IDLE_MAX }, () => []);
    this.#stateOfKey.clear();
    this.#transitions.fill(UNKNOWN);
    this.#wideTransitions.clear();
    this.#cacheBytes = 0;
  }
}
