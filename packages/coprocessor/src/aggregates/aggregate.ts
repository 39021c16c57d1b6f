/** The interface of an aggregate function: its result columns, its argument, and one state for each group. */
import { assert } from '@tessera/base';
import { OBJECT_BYTES } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { leaveBuffer, takeBuffer } from '../columns/spare-buffers.ts';
import { ROW_BYTES, Vector } from '../columns/vector.ts';
import type { Expression } from '../expression/expression.ts';

/** The states of all open groups of one function. Groups are numbered from 0. */
export interface GroupStates {
  /** The memory of one group, excluding an input value that it keeps. */
  readonly groupBytes: number;
  /** Adds a state for the next group. */
  begin(): void;
  /** Adds the value with the masked index `at`, which may be NULL. */
  add(group: number, values: Vector, at: number, context: EvalContext): void;
  /**
   * Adds the rows from `rows[from]` on while that is cheap, and returns the index of the first one that needs
   * {@link add}. `groups` has the group of each index, and is undefined if there is only one.
   */
  addRun?(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number;
  /** Writes one value to each result column from `offset` on, and returns the memory held for a kept input value. */
  write(group: number, columns: readonly Vector[], offset: number): number;
  /** Removes the first groups. At most one remains, and it becomes group 0. */
  remove(count: number): void;
}

export interface Aggregate {
  readonly columns: readonly FieldType[];
  readonly argument: Expression;
  readonly states: GroupStates;
}

/** An array of this size is allocated on the heap. */
const FIRST_NUMBERS = 8;

/** States that consist of a few doubles, in one array. A new state is all zeros. */
export abstract class NumberStates implements GroupStates {
  readonly groupBytes: number;
  protected numbers: Float64Array = new Float64Array(FIRST_NUMBERS);
  readonly #width: number;
  #used = 0;

  constructor(width: number) {
    this.#width = width;
    this.groupBytes = 16 * width + ROW_BYTES;
  }

  abstract add(group: number, values: Vector, at: number, context: EvalContext): void;
  abstract write(group: number, columns: readonly Vector[], offset: number): number;

  begin(): void {
    this.#used += this.#width;
    if (this.#used <= this.numbers.length) return;
    const grown = new Float64Array(takeBuffer(8 * Math.max(512, 2 * this.numbers.length)));
    grown.set(this.numbers);
    leaveBuffer(this.numbers);
    this.numbers = grown;
  }

  remove(count: number): void {
    const removed = count * this.#width;
    if (removed < this.#used) this.numbers.copyWithin(0, removed, this.#used).fill(0, this.#used - removed, this.#used);
    else {
      leaveBuffer(this.numbers);
      this.numbers = new Float64Array(FIRST_NUMBERS);
    }
    this.#used -= removed;
  }
}

/** States that are one value each, as the rows of a vector. A new state is NULL. */
export abstract class VectorStates implements GroupStates {
  readonly groupBytes: number = 2 * ROW_BYTES;
  protected kept: Vector;
  #count = 0;

  constructor(kind: EvalType) {
    this.kept = new Vector(kind, FIRST_NUMBERS);
  }

  abstract add(group: number, values: Vector, at: number, context: EvalContext): void;

  begin(): void {
    this.kept = this.kept.withSpaceFor(this.#count);
    this.kept.setNull(this.#count++);
  }

  write(group: number, columns: readonly Vector[], offset: number): number {
    (columns[offset] as Vector).copy(group, this.kept, group);
    return 0;
  }

  remove(count: number): void {
    const { kept } = this;
    this.#count -= count;
    assert(this.#count === 0 || this.#count === 1, 'at most one group remains open');
    this.kept = new Vector(kept.kind, FIRST_NUMBERS);
    if (this.#count > 0) this.kept.copy(0, kept, count);
    if (kept.size > FIRST_NUMBERS) kept.release();
  }
}

/** The state of one group, for a function whose states are objects. */
export interface AggregateState {
  add(values: Vector, at: number, context: EvalContext): void;
  write(columns: readonly Vector[], offset: number, row: number): void;
}

export class ObjectStates implements GroupStates {
  readonly groupBytes: number = OBJECT_BYTES;
  readonly #create: () => AggregateState;
  readonly #states: AggregateState[] = [];

  constructor(create: () => AggregateState) {
    this.#create = create;
  }

  begin(): void {
    this.#states.push(this.#create());
  }

  add(group: number, values: Vector, at: number, context: EvalContext): void {
    (this.#states[group] as AggregateState).add(values, at, context);
  }

  write(group: number, columns: readonly Vector[], offset: number): number {
    (this.#states[group] as AggregateState).write(columns, offset, group);
    return 0;
  }

  remove(count: number): void {
    this.#states.splice(0, count);
  }
}
