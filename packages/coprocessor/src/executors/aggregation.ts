/**
 * Groups rows and aggregates each group. Simple aggregation has one group, hash aggregation groups equal keys in any
 * order, and stream aggregation groups consecutive rows of a sorted source.
 */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { Slab } from '@tessera/datum/slab';
import type * as tipb from '@tessera/proto/tipb';
import type { Aggregate, GroupStates } from '../aggregates/aggregate.ts';
import { buildAggregate } from '../aggregates/index.ts';
import { GroupTable } from '../columns/group-table.ts';
import { RunDetector } from '../columns/run-detector.ts';
import { ROW_BYTES, rowBytes, SHORT_BYTES_MAX, Vector } from '../columns/vector.ts';
import { Batch, emptyBatch, firstRows } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import type { Executor } from './executor.ts';

/** Finished groups are returned with the batch in which they ended, so stream aggregation uses TiKV's batch size. */
const SORTED_ROWS = 1024;
const SOURCE_ROWS = 512;

/** The work of finding the group of a row for each code or sorted key, and of updating one state. */
const CODE_UNITS = 4;
const KEY_UNITS = 8;
const STATE_UNITS = 8;

export interface AggregationOptions {
  /** Whether rows with equal keys are consecutive. If so, a group is finished when the next one begins. */
  readonly isSorted: boolean;
  /** The number of groups after which a page ends. 0 disables paging. */
  readonly pageGroups: number;
}

export class Aggregation implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #aggregates: readonly Aggregate[];
  readonly #arguments: readonly Expression[];
  readonly #keys: readonly Expression[];
  /** Sorted rows are grouped by their runs, and all others by a hash table. */
  readonly #runs: RunDetector | undefined;
  readonly #table: GroupTable | undefined;
  #pageGroups: number;
  /** The number of open groups. For each of them, there is a state of each aggregate and a value of each key. */
  #groups = 0;
  readonly #states: readonly GroupStates[];
  readonly #stateBytes: number;
  #keyValues: Vector[] = [];
  readonly #slab = new Slab();
  /** The memory held for all open groups and for the last one, excluding the input values that their states keep. */
  #heldBytes = 0;
  #lastBytes = 0;
  /** The group of each selected row of the current batch. */
  #groupOf = new Int32Array(0);

  constructor(plan: tipb.Aggregation, source: Executor, context: EvalContext, options: AggregationOptions) {
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    this.#aggregates = plan.aggFunc.map((one) => buildAggregate(one, source.schema, this.#context));
    this.#arguments = this.#aggregates.map(({ argument }) => argument);
    this.#states = this.#aggregates.map(({ states }) => states);
    this.#stateBytes = this.#states.reduce((bytes, { groupBytes }) => bytes + groupBytes, 0);
    this.#keys = plan.groupBy.map((one) => buildExpression(one, source.schema, this.#context));
    const types = this.#keys.map(({ type }) => type);
    this.#runs = options.isSorted && types.length > 0 ? new RunDetector(types, context.budget) : undefined;
    this.#table = options.isSorted || types.length === 0 ? undefined : new GroupTable(types, context.budget);
    this.schema = this.#aggregates.flatMap(({ columns }) => columns).concat(types);
    this.#pageGroups = options.pageGroups;
  }

  *nextBatch(): Work<Batch> {
    const isSorted = this.#runs !== undefined;
    const batch = yield* this.#source.nextBatch(isSorted ? SORTED_ROWS : SOURCE_ROWS);
    if (batch.rows.length > 0) yield* this.#add(batch);
    batch.release();
    const isFull = this.#pageGroups > 0 && this.#groups >= this.#pageGroups;
    const isEnd = batch.isLast || isFull;
    const isPage = batch.isPage || (isFull && !batch.isLast);
    // In stream aggregation, the last group may continue in the next batch.
    const done = isEnd ? this.#groups : isSorted ? Math.max(0, this.#groups - 1) : 0;
    if (done > 0 && !isEnd) this.#pageGroups = Math.max(0, this.#pageGroups - done);
    this.#outer.collect(this.#context);
    if (done === 0) return emptyBatch(this.schema, isEnd, isPage);
    this.#table?.clear();
    const columns = yield* this.#takeGroups(done);
    return new Batch(this.schema, columns, firstRows(done), isEnd, isPage, [...columns]);
  }

  *#add(batch: Batch): Work<void> {
    const context = this.#context;
    const { budget } = context;
    const { rows } = batch;
    const keys = yield* evaluateAll(this.#keys, context, batch);
    const args = yield* evaluateAll(this.#arguments, context, batch);
    if (keys.length > 0) {
      if (this.#groupOf.length < rows.length) this.#groupOf = new Int32Array(rows.length);
      const table = this.#table;
      if (table !== undefined) yield* table.load(keys, rows);
      for (let i = 0; i < rows.length;) {
        i = table === undefined ? this.#findRuns(keys, rows, i) : this.#findGroups(table, keys, rows, i);
        if (budget.spend(0)) yield;
      }
      this.#runs?.endBatch(keys);
    } else if (this.#groups === 0) this.#beginGroup(keys, 0);
    for (let s = 0; s < args.length; s++) {
      for (let i = 0; i < rows.length;) {
        i = this.#update(this.#states[s] as GroupStates, args[s] as Vector, rows, i);
        if (budget.spend(0)) yield;
      }
    }
  }

  /** Assigns the rows from index `from` on to their groups. Returns the index at which the slice was used up. */
  // HOT
  #findGroups(table: GroupTable, keys: readonly Vector[], rows: Int32Array, from: number): number {
    const { budget } = this.#context;
    const groupOf = this.#groupOf;
    for (let i = from; i < rows.length; i++) {
      const row = rows[i] as number;
      const group = table.groupOf(row);
      if (group === this.#groups) this.#beginGroup(keys, row);
      groupOf[i] = group;
      if (budget.spend(CODE_UNITS * keys.length)) return i + 1;
    }
    return rows.length;
  }

  /** Like {@link #findGroups}, for sorted rows. */
  #findRuns(keys: readonly Vector[], rows: Int32Array, from: number): number {
    const { budget } = this.#context;
    const runs = this.#runs as RunDetector;
    for (let i = from; i < rows.length; i++) {
      const row = rows[i] as number;
      const bytes = rowBytes(keys, row);
      if (bytes > SHORT_BYTES_MAX) checkLimit('argumentBytes', bytes);
      if (!runs.continues(keys, row)) {
        runs.begin(keys, row);
        this.#beginGroup(keys, row);
      }
      this.#groupOf[i] = this.#groups - 1;
      if (budget.spend(KEY_UNITS * keys.length + bytes)) return i + 1;
    }
    return rows.length;
  }

  #update(states: GroupStates, values: Vector, rows: Int32Array, from: number): number {
    const context = this.#context;
    const { budget } = context;
    const { mask } = values;
    const groupOf = this.#keys.length > 0 ? this.#groupOf : undefined;
    for (let i = from; i < rows.length; i++) {
      const next = states.addRun?.(groupOf, values, rows, i) ?? i;
      if (next > i && (budget.spend(2 * (next - i)) || next === rows.length)) return next;
      i = next;
      states.add(groupOf === undefined ? 0 : (groupOf[i] as number), values, (rows[i] as number) & mask, context);
      if (budget.spend(STATE_UNITS)) return i + 1;
    }
    return rows.length;
  }

  #beginGroup(keys: readonly Vector[], row: number): void {
    const { budget } = this.#context;
    let bytes = this.#stateBytes;
    for (let k = 0; k < keys.length; k++) bytes += 2 * ROW_BYTES + (keys[k] as Vector).keptBytes(row);
    budget.hold(bytes);
    budget.spend(ITEM_UNITS * (1 + this.#aggregates.length) + (bytes >> 3));
    this.#heldBytes += bytes;
    this.#lastBytes = bytes;
    const group = this.#groups++;
    for (let k = 0; k < keys.length; k++) {
      const key = keys[k] as Vector;
      const values = (this.#keyValues[k] = this.#keyValues[k]?.withSpaceFor(group) ?? Vector.take(key.kind, 8));
      values.keep(group, key, row, this.#slab);
    }
    for (const states of this.#states) states.begin();
  }

  /** Converts all groups, or all but the last one, to columns. Their memory then belongs to the batch. */
  *#takeGroups(count: number): Work<Vector[]> {
    const { budget } = this.#context;
    const columns: Vector[] = [];
    const openBytes = count < this.#groups ? this.#lastBytes : 0;
    let bytes = this.#heldBytes - openBytes;
    this.#heldBytes = openBytes;
    for (const aggregate of this.#aggregates) {
      const offset = columns.length;
      for (const { evalType } of aggregate.columns) columns.push(Vector.take(evalType, count));

      for (let group = 0; group < count; group++) {
        bytes += aggregate.states.write(group, columns, offset);
        if (budget.spend(ITEM_UNITS)) yield;
      }
      aggregate.states.remove(count);
    }
    const keys = this.#keyValues;
    this.#groups -= count;
    this.#keyValues = this.#groups === 0 ? [] : keys.map(({ kind }) => Vector.take(kind, 8));
    for (const [k, open] of this.#keyValues.entries()) open.copy(0, keys[k] as Vector, count);
    budget.hold(-bytes);
    budget.holdForBatch(bytes);
    return columns.concat(keys);
  }
}
