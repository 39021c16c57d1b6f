/**
 * Groups rows and aggregates each group. Simple aggregation has one group, hash aggregation groups equal keys in any
 * order, and stream aggregation groups consecutive rows of a sorted source.
 */

import { ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { newColumn } from '@tessera/datum/column';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import type * as tipb from '@tessera/proto/tipb';
import type { Aggregate, AggregateState } from '../aggregates/aggregate.ts';
import { buildAggregate } from '../aggregates/index.ts';
import { Batch, firstRows } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import type { Vector } from '../expression/vector.ts';
import { rowBytes } from '../expression/vector.ts';
import type { Executor } from './executor.ts';
import { GroupKeys } from './group-keys.ts';

/** Finished groups are returned with the batch in which they ended, so stream aggregation uses TiKV's batch size. */
const SORTED_ROWS = 1024;
const SOURCE_ROWS = 512;

interface Group {
  readonly keys: readonly (Value | null)[];
  readonly states: readonly AggregateState[];
  /** The memory held for the group, excluding the input values that its states keep. */
  readonly bytes: number;
}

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
  readonly #keys: readonly Expression[];
  readonly #groupKeys: GroupKeys;
  readonly #isSorted: boolean;
  #pageGroups: number;
  readonly #found = new Map<string | number, Group>();
  readonly #groups: Group[] = [];

  constructor(plan: tipb.Aggregation, source: Executor, context: EvalContext, options: AggregationOptions) {
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    this.#aggregates = plan.aggFunc.map((one) => buildAggregate(one, source.schema, this.#context));
    this.#keys = plan.groupBy.map((one) => buildExpression(one, source.schema, this.#context));
    this.#groupKeys = new GroupKeys(this.#keys.map(({ type }) => type));
    this.schema = [...this.#aggregates.flatMap(({ columns }) => columns), ...this.#keys.map(({ type }) => type)];
    this.#isSorted = options.isSorted && this.#keys.length > 0;
    this.#pageGroups = options.pageGroups;
  }

  *nextBatch(): Work<Batch> {
    const batch = yield* this.#source.nextBatch(this.#isSorted ? SORTED_ROWS : SOURCE_ROWS);
    if (batch.rows.length > 0) yield* this.#add(batch);
    const isPage = this.#pageGroups > 0 && this.#groups.length >= this.#pageGroups;
    const isEnd = batch.isLast || isPage;
    // In stream aggregation, the last group may continue in the next batch.
    const done = isEnd ? this.#groups.length : this.#isSorted ? Math.max(0, this.#groups.length - 1) : 0;
    if (done > 0 && !isEnd) this.#pageGroups = Math.max(0, this.#pageGroups - done);
    const result = yield* this.#result(this.#groups.splice(0, done));
    this.#outer.collect(this.#context);
    return new Batch(this.schema, result, firstRows(done), isEnd, batch.isPage || (isPage && !batch.isLast));
  }

  *#add(batch: Batch): Work<void> {
    const context = this.#context;
    const { budget } = context;
    const keys = yield* evaluateAll(this.#keys, context, batch);
    const args = yield* evaluateAll(
      this.#aggregates.map(({ argument }) => argument),
      context,
      batch,
    );
    if (keys.length === 0) {
      yield* this.#addAll(args, batch.rows.length);
      return;
    }
    for (let i = 0; i < batch.rows.length; i++) {
      const keyBytes = rowBytes(keys, i);
      checkLimit('argumentBytes', keyBytes);
      const { states } = this.#isSorted ? this.#next(keys, i) : this.#find(keys, i);
      if (budget.spend(ITEM_UNITS + keyBytes)) yield;
      for (let s = 0; s < states.length; s++) {
        const value = (args[s] as Vector).get(i);
        (states[s] as AggregateState).add(value, context);
        if (budget.spend(ITEM_UNITS + payloadBytes(value))) yield;
      }
    }
  }

  /** Adds all rows to the single group of an aggregation without GROUP BY. */
  *#addAll(args: readonly Vector[], count: number): Work<void> {
    const context = this.#context;
    const { states } = this.#groups[0] ?? this.#begin([], 0);
    for (const [s, state] of states.entries()) {
      const values = args[s] as Vector;
      if (state.addMany !== undefined) {
        state.addMany(values, count, context);
        if (context.budget.spend(4 * count)) yield;
        continue;
      }
      for (let i = 0; i < count; i++) {
        const value = values.get(i);
        state.add(value, context);
        if (context.budget.spend(ITEM_UNITS + payloadBytes(value))) yield;
      }
    }
  }

  #begin(keys: readonly Vector[], row: number): Group {
    // Hash aggregation stores the keys twice: as values, and as the key of the hash table.
    const bytes = (this.#isSorted ? 1 : 2) * rowBytes(keys, row) + OBJECT_BYTES * (2 + this.#aggregates.length);
    this.#context.budget.hold(bytes);
    const group = {
      keys: keys.map((key) => key.get(row)),
      states: this.#aggregates.map((aggregate) => aggregate.begin()),
      bytes,
    };
    this.#groups.push(group);
    return group;
  }

  #find(keys: readonly Vector[], row: number): Group {
    const key = this.#groupKeys.keyOf(keys, row);
    let group = this.#found.get(key);
    if (group === undefined) this.#found.set(key, (group = this.#begin(keys, row)));
    return group;
  }

  #next(keys: readonly Vector[], row: number): Group {
    const last = this.#groups.at(-1);
    return last !== undefined && this.#groupKeys.areEqual(last.keys, keys, row) ? last : this.#begin(keys, row);
  }

  /** Converts finished groups to columns. Their memory then belongs to the batch. */
  *#result(groups: readonly Group[]): Work<ReturnType<typeof newColumn>[]> {
    const { budget } = this.#context;
    const columns = this.schema.map(({ evalType }) => newColumn(evalType, groups.length));
    for (const { states, keys, bytes } of groups) {
      let at = 0;
      let heldBytes = bytes;
      for (const state of states) {
        heldBytes += state.heldBytes ?? 0;
        for (const value of state.result()) columns[at++]?.push(value);
      }
      for (const key of keys) columns[at++]?.push(key);
      budget.hold(-heldBytes);
      budget.holdForBatch(heldBytes);
      if (budget.spend(ITEM_UNITS * (1 + at))) yield;
    }
    return columns;
  }
}
