/**
 * Runs a compiled pattern over valid UTF-8, as a Pike virtual machine (R. Cox, "Regular Expression Matching: the Virtual
 * Machine Approach"). A search costs at most the length of the string times the size of the program, and it can yield at
 * every character.
 *
 * Where no offsets are needed, a step depends only on the threads and on two characters, so the steps are cached as the
 * transitions of a deterministic automaton. That decides whether there is a match, and skips to where one may start.
 * Anchored states, which start no new threads, then find the end of a short match.
 */
import { type Budget, ITEM_UNITS, resumable, type Work } from '@tessera/datum/budget';
import { Span } from '@tessera/datum/span';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { holdsAt, NEIGHBOR_KINDS, neighborBefore } from './assertions.ts';
import type { Assertion } from './parser.ts';
import { type Instruction, Op, type Program } from './program.ts';

const THREAD_UNITS = 4;
const END = -1;

/** A transition is a state, or one of these. */
const [UNKNOWN, MATCH, NO_MATCH] = [0, -1, -2];
/** The states 1 to this one have no threads. There is one for each kind of preceding character. */
const IDLE_MAX = NEIGHBOR_KINDS;
/** A state has a transition for each ASCII character, and one for the end of the string. */
const ROW = 0x81;
/**
 * The transition of an anchored state is one more than twice the next state, which is 0 without threads. It is one more
 * again if a match ends before the character.
 */
const anchoredTransition = (next: number, isMatch: boolean): number => 1 + 2 * next + Number(isMatch);
/** An attempt that is longer, or that uses up the slice, is left to the threads, which can yield. */
const ANCHORED_BYTES_MAX = 256;
/** The cache is cleared when it has this size. A pattern of 100 characters needs about a quarter of it. */
const CACHE_BYTES_MAX = 256 * 1024;
const ENTRY_BYTES = 64;
const WIDE_BITS = 12;
const NO_TRANSITIONS = new Int32Array(0);
const wideSlotOf = (key: number): number => 2 * (Math.imul(key, 0x9e37_79b1) >>> (32 - WIDE_BITS));

/** Threads in order of priority. Each has an instruction, and a row of `captures`. */
class Threads {
  readonly pcs: Int32Array;
  readonly captures: Int32Array;
  count = 0;

  constructor(capacity: number, width: number) {
    this.pcs = new Int32Array(capacity);
    this.captures = new Int32Array(capacity * width);
  }

  push(pc: number, captures: Int32Array): void {
    for (let i = 0; i < captures.length; i++) this.captures[this.count * captures.length + i] = captures[i] as number;
    this.pcs[this.count++] = pc;
  }
}

export class RegexpMachine {
  /** The start and end offsets in the buffer of each group of the last match, or -1. */
  readonly captures: Int32Array;
  readonly #program: Program;
  readonly #budget: Budget;
  readonly #reserve: (bytes: number) => void;
  /** Whether every match starts at the start of the text. */
  readonly #startsAtTextStart: boolean;
  readonly #hasAssertions: boolean;
  /** The captures of the thread that a step follows. */
  readonly #followed: Int32Array;
  /** For each instruction, the last step that reached it. */
  readonly #reached: Float64Array;
  #steps = 0;
  /** The threads before a step, and those after it. */
  #current: Threads;
  #next: Threads;
  /** Pairs for what a step has yet to do: an alternative to follow, or an inverted slot and the offset to restore in it. */
  readonly #stack: Int32Array;

  /** The instructions of the threads of each state, and the state for each such list and kind of preceding character. */
  #states: (readonly number[])[] = [];
  readonly #stateOfKey = new Map<string, number>();
  /** The first anchored state for each idle state, or 0. */
  readonly #anchoredStarts = new Int32Array(1 + IDLE_MAX);
  #transitions = new Int32Array(ROW * 2 * IDLE_MAX);
  /** Some transitions for other characters, each after its state and character. A collision replaces one. */
  #wideTransitions = NO_TRANSITIONS;
  #cacheBytes = 0;
  #reservedBytes = 0;

  /** The position of {@link test} or {@link find}. */
  #text = new Span();
  #at = 0;
  #state = 0;
  /** For {@link find}: the matches to skip, the end of the previous one or -1, and whether `captures` has a candidate. */
  #skipped = 0;
  #previousEnd = -1;
  #hasCandidate = false;

  /** The machine captures up to `groupsMax` groups, including the whole match. `reserve` charges the growth of the cache. */
  constructor(program: Program, groupsMax: number, budget: Budget, reserve: (bytes: number) => void) {
    const { instructions, start, groups } = program;
    this.#program = program;
    this.#budget = budget;
    this.#reserve = reserve;
    let first = instructions[start] as Instruction;
    while (first.op === Op.save) first = instructions[first.next] as Instruction;
    this.#startsAtTextStart = first.assertion?.of === 'text' && first.assertion.isStart;
    this.#hasAssertions = instructions.some(({ op }) => op === Op.assert);
    const width = 2 * Math.min(groupsMax, groups + 1);
    this.captures = new Int32Array(width);
    this.#followed = new Int32Array(width);
    this.#current = new Threads(instructions.length + 1, width);
    this.#next = new Threads(instructions.length + 1, width);
    this.#stack = new Int32Array(2 * instructions.length);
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
    for (let at = this.#at, state = this.#state; ;) {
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

  /** Prepares {@link find} for the match with a 1-based number. */
  begin(text: Span, occurrence: number): this {
    this.#text = text;
    this.#at = text.start;
    this.#skipped = occurrence - 1;
    this.#previousEnd = -1;
    this.#hasCandidate = false;
    this.#current.count = 0;
    return this;
  }

  /**
   * Finds the next match and sets {@link captures}. An empty match never touches the previous one. If this returns undefined,
   * the slice is used up, and the next call continues.
   */
  // HOT
  find(): boolean | undefined {
    const text = this.#text;
    const { bytes, end } = text;
    const { captures } = this;
    while (this.#at <= end) {
      const at = this.#current.count > 0 ? this.#at : this.#skipIdle(text, this.#at);
      const character = at < end ? characterAt(bytes, at, end) : END;
      const state = this.#current.count > 0 ? MATCH : this.#transition(this.#idleAt(text, at), text, at, character);
      if (state === NO_MATCH) return false;
      const mayMatch = state === MATCH || state > IDLE_MAX;
      if (mayMatch && this.#current.count === 0 && this.#matchesAt(text, at)) this.#hasCandidate = true;
      else if (mayMatch) {
        if (!this.#hasCandidate) this.#startThread(at);
        if (this.#step(text, at, character)) this.#hasCandidate = true;
      }
      this.#at = at + widthOf(character);
      if (this.#hasCandidate && this.#current.count === 0) {
        const matchEnd = captures[1] as number;
        const touches = matchEnd === this.#previousEnd;
        this.#hasCandidate = false;
        this.#previousEnd = matchEnd;
        this.#at = touches ? matchEnd + (matchEnd < end ? widthOf(characterAt(bytes, matchEnd, end)) : 1) : matchEnd;
        this.#budget.spend(ITEM_UNITS);
        if (!touches && this.#skipped-- <= 0) return true;
      }
      if (this.#budget.spend(1)) return undefined;
    }
    return false;
  }

  /** Skips the characters at which the cache knows that no match starts. */
  #skipIdle(text: Span, from: number): number {
    const { bytes, end } = text;
    const transitions = this.#transitions;
    let at = from;
    for (let state = this.#idleAt(text, at); at < end;) {
      const character = characterAt(bytes, at, end);
      state = character < 0x80 ? (transitions[ROW * state + character] as number) : this.#wide(state, character);
      if (state <= UNKNOWN || state > IDLE_MAX) break;
      at += widthOf(character);
    }
    this.#budget.spend(at - from);
    return at;
  }

  /** Sets {@link captures} if they have no groups, and a short match starts at the offset. */
  #matchesAt(text: Span, start: number): boolean {
    if (this.captures.length > 2) return false;
    const { bytes, end } = text;
    const idle = this.#idleAt(text, start);
    let state = (this.#anchoredStarts[idle] ||= this.#stateOf([this.#program.start], -idle));
    let matchEnd = -1;
    let at = start;
    while (state !== 0 && at - start < ANCHORED_BYTES_MAX && !this.#budget.spend(1)) {
      const character = at < end ? characterAt(bytes, at, end) : END;
      const transition = this.#transition(state, text, at, character, true) - 1;
      if ((transition & 1) === 1) matchEnd = at;
      state = transition >> 1;
      at += widthOf(character);
    }
    if (state !== 0 || matchEnd < 0) return false;
    this.captures[0] = start;
    this.captures[1] = matchEnd;
    return true;
  }

  #startThread(at: number): void {
    const followed = this.#followed;
    for (let i = 0; i < followed.length; i++) followed[i] = i === 0 ? at : -1;
    this.#current.push(this.#program.start, followed);
  }

  /**
   * Moves the current threads over the character at an offset. If one of them matches before that character, this drops the
   * threads of a lower priority, sets {@link captures} and returns true.
   */
  #step(text: Span, at: number, character: number): boolean {
    const current = this.#current;
    const followed = this.#followed;
    const { length: width } = followed;
    this.#current = this.#next;
    this.#next = current;
    this.#current.count = 0;
    this.#steps++;
    for (let thread = 0; thread < current.count; thread++) {
      for (let i = 0; i < width; i++) followed[i] = current.captures[thread * width + i] as number;
      if (!this.#follow(current.pcs[thread] as number, text, at, character)) continue;
      for (let i = 0; i < width; i++) this.captures[i] = i === 1 ? at : (followed[i] as number);
      return true;
    }
    return false;
  }

  /** Follows a thread and its alternatives in order of priority, and returns whether one of them matches. */
  #follow(first: number, text: Span, at: number, character: number): boolean {
    const { instructions } = this.#program;
    const followed = this.#followed;
    const stack = this.#stack;
    const reached = this.#reached;
    const step = this.#steps;
    for (let pc = first, top = 0; ; pc = stack[top] as number) {
      while (reached[pc] !== step) {
        reached[pc] = step;
        this.#budget.spend(THREAD_UNITS + followed.length);
        const instruction = instructions[pc] as Instruction;
        const { op, arg, set } = instruction;
        pc = instruction.next;
        if (op === Op.match) return true;
        if (op === Op.split) {
          stack[top] = arg;
          top += 2;
        } else if (op === Op.save) {
          if (arg >= followed.length) continue;
          stack[top++] = ~arg;
          stack[top++] = followed[arg] as number;
          followed[arg] = at;
        } else if (op !== Op.assert) {
          if (character !== END && (set === undefined ? character === arg : set.has(character)))
            this.#current.push(pc, followed);
          break;
        } else if (!holdsAt(instruction.assertion as Assertion, text, at)) break;
      }
      for (top -= 2; top >= 0 && (stack[top] as number) < 0; top -= 2)
        followed[~(stack[top] as number)] = stack[top + 1] as number;
      if (top < 0) return false;
    }
  }

  #idleAt(text: Span, at: number): number {
    return 1 + (this.#hasAssertions ? neighborBefore(text, at) : 0);
  }

  /** Returns the state after the character at an offset. Afterward there are no current threads. */
  #transition(state: number, text: Span, at: number, character: number, isAnchored = false): number {
    const key = character >= 0x80 ? (state << 21) | character : ROW * state + (character === END ? 0x80 : character);
    const known = character < 0x80 ? this.#transitions[key] : this.#wide(state, character);
    return known || this.#learn(state, text, at, character, key, isAnchored);
  }

  /** Returns the cached transition for a character that is not ASCII. */
  #wide(state: number, character: number): number {
    const key = (state << 21) | character;
    const wide = this.#wideTransitions;
    return wide.length > 0 && wide[wideSlotOf(key)] === key ? (wide[wideSlotOf(key) + 1] as number) : UNKNOWN;
  }

  #learn(state: number, text: Span, at: number, character: number, key: number, isAnchored: boolean): number {
    const isFull = this.#cacheBytes >= CACHE_BYTES_MAX;
    this.#current.count = 0;
    for (const pc of this.#states[state] as readonly number[]) this.#current.push(pc, this.#followed);
    if (!isAnchored) this.#current.push(this.#program.start, this.#followed);
    const isMatch = this.#step(text, at, character);
    const pcs = Array.from(this.#current.pcs.subarray(0, this.#current.count));
    this.#current.count = 0;
    if (isFull) this.#clearCache();
    const isOver = character === END || (this.#startsAtTextStart && pcs.length === 0);
    const idle = isOver ? 0 : this.#idleAt(text, at + widthOf(character));
    let next: number;
    if (isAnchored) next = anchoredTransition(pcs.length === 0 ? 0 : this.#stateOf(pcs, -idle), isMatch);
    else next = isMatch ? MATCH : isOver ? NO_MATCH : this.#stateOf(pcs, idle);
    if (character >= 0x80 && this.#wideTransitions.length === 0)
      this.#charge((this.#wideTransitions = new Int32Array(2 << WIDE_BITS)).byteLength);
    if (!isFull && character >= 0x80) this.#wideTransitions.set([key, next], wideSlotOf(key));
    else if (!isFull) this.#transitions[key] = next;
    return next;
  }

  /** `idle` is negated for an anchored state. */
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
    this.#anchoredStarts.fill(0);
    this.#transitions.fill(UNKNOWN);
    this.#wideTransitions = NO_TRANSITIONS;
    this.#cacheBytes = 0;
  }
}
