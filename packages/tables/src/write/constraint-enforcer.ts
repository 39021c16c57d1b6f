/**
 * Enforces the stored constraints on the staged changes of one write. Deletions first cascade through the referencing
 * tables. References and exclusions are then judged on the final state, so the order of the rows in a call does not matter.
 */

import { compareBytes, latin1, runConcurrently, successor } from '@tessera/base';
import type { CallOptions, KvPair, Snapshot, StoreRange, Transaction } from '@tessera/client-core';
import { childrenOf, knownParentsOf, parentsOf } from '../catalog/linked-tables.ts';
import { type LiveTable, schemaChanged } from '../catalog/live-table.ts';
import {
  constraintsOf,
  type ExclusionConstraint,
  haveSameValues,
  type KeyedConstraint,
  occupiesRange,
  overlaps,
  type ReferenceConstraint,
} from '../definition/constraints.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import {
  findOrphan,
  findOverlap,
  handleIn,
  LOOKUPS_MAX,
  type NewReference,
  OverlapLookups,
  pendingIn,
} from './constraint-reads.ts';
import type { PendingState } from './pending-state.ts';
import { evictionOf, type RowChange, type RowOutcome, SKIP, type WriteResult } from './row-change.ts';

/** The number of children that are scanned, and then changed, together. */
const CHILD_BATCH_ROWS = 256; // DRAWN: 1, 3

/** The write that is being enforced. */
export interface StagedWrite {
  readonly txn: Transaction;
  readonly state: PendingState;
  readonly nowMs: number;
  readonly options: CallOptions;
  /** Adds changes to `state`, without enforcing constraints on them. */
  stage(table: LiveTable, changes: readonly RowChange[]): Promise<WriteResult>;
}

/** The rows of `child` that reference one of the deleted `parents`, which are primary keys. */
interface Dependents {
  readonly child: LiveTable;
  readonly layout: Layout;
  readonly reference: ReferenceConstraint;
  readonly parents: readonly Values[];
}

/** A row that the write stores. */
interface Written {
  readonly before: Values | undefined;
  readonly after: Values;
}

export class ConstraintEnforcer {
  readonly #write: StagedWrite;
  /** The primary keys of deleted rows whose children have not been visited yet. */
  readonly #deleted: { readonly table: LiveTable; readonly layout: Layout; readonly keys: Values[] }[] = [];
  /** The rows that were written under each layout, by latin1 key. */
  readonly #written = new Map<Layout, { readonly table: LiveTable; readonly rows: Map<string, Written> }>();
  readonly #cascaded: Uint8Array[] = [];

  constructor(write: StagedWrite) {
    this.#write = write;
  }

  /** Returns {@link WriteResult.cascaded}. Rejects with ConstraintError. */
  async enforce(table: LiveTable, result: WriteResult): Promise<Uint8Array[]> {
    for (const { after } of result.outcomes) if (after !== undefined) constraintsOf(result.layout).checkRow(after);
    this.#note(table, result);
    const hasCascades = this.#deleted.length > 0;
    if (hasCascades) await this.#cascade();
    for (const [layout, { table: own, rows }] of this.#written) {
      const written = hasCascades ? this.#finalRows(layout, rows) : [...rows.values()];
      await checkNewReferences(this.#write, own, layout, written);
      for (const exclusion of constraintsOf(layout).exclusions)
        await this.#checkOverlaps(own, layout, exclusion, written);
    }
    return this.#cascaded;
  }

  #note(table: LiveTable, { layout, outcomes }: WriteResult): void {
    const keys: Values[] = [];
    for (const { before, after } of outcomes) {
      if (after === undefined) {
        if (before !== undefined && layout.isReferenced) keys.push(layout.valuesAt(layout.primary, before));
        continue;
      }
      const { rows } = this.#written.getOrInsertComputed(layout, () => ({ table, rows: new Map() }));
      const name = latin1(layout.rowKey(layout.handleOf(after)));
      rows.set(name, { before: rows.has(name) ? rows.get(name)?.before : before, after });
    }
    if (keys.length > 0) this.#deleted.push({ table, layout, keys });
  }

  /** One cascade may delete a row in which another has set null, so such rows are checked only at the end. */
  #finalRows(layout: Layout, rows: ReadonlyMap<string, Written>): Written[] {
    return [...rows.values()].flatMap(({ before, after: first }) => {
      const key = layout.rowKey(layout.handleOf(first));
      const value = this.#write.state.get(key);
      if (value === undefined) return [];
      const after = layout.readRow(key, value);
      constraintsOf(layout).checkRow(after);
      return [{ before, after }];
    });
  }

  /** A child restricts a deletion only if no cascade deletes it, so those references come last. */
  async #cascade(): Promise<void> {
    const restricting: Dependents[] = [];
    for (let next = this.#deleted.pop(); next !== undefined; next = this.#deleted.pop()) {
      for (const dependents of await this.#dependentsOf(next.table, next.layout, next.keys)) {
        if (dependents.reference.onDelete === 'restrict') restricting.push(dependents);
        else await this.#detach(dependents);
      }
    }
    for (const dependents of restricting) await this.#detach(dependents);
  }

  async #dependentsOf(table: LiveTable, parent: Layout, parents: readonly Values[]): Promise<Dependents[]> {
    const { options } = this.#write;
    const all: Dependents[] = [];
    try {
      for (const child of await childrenOf(table, parent, options)) {
        const layout = await child.layout(options);
        for (const reference of constraintsOf(layout).references)
          if (reference.parent === table.name) all.push({ child, layout, reference, parents });
      }
    } catch (error) {
      // The child was dropped or renamed during the lease on its parent.
      if (error instanceof TableChangedError && (await table.refresh(options)) !== parent)
        throw schemaChanged(table.name);
      throw error;
    }
    return all;
  }

  /** Applies `onDelete` to the children. An expired child is always deleted, because a longer TTL would bring it back. */
  async #detach(dependents: Dependents): Promise<void> {
    const { child, layout, reference, parents } = dependents;
    const deleted = new Set(parents.map((key) => latin1(layout.keyPrefix(reference.index, key))));
    const after: RowChange['after'] = (current, before) => {
      if (before === undefined) return undefined;
      const own = constraintsOf(current).references.find(({ name }) => name === reference.name);
      if (own === undefined) throw schemaChanged(child.name);
      // A pessimistic transaction gets the newest version of the row, which may reference another parent.
      const values = current.valuesAt(own.columns, before);
      if (values.includes(null) || !deleted.has(latin1(current.keyPrefix(own.index, values)))) return SKIP;
      if (own.onDelete === 'restrict') throw constraintsOf(current).restricted(own, before);
      if (own.onDelete === 'cascade') return undefined;
      return before.map((value, i) => (own.columns.some((one) => one.place === i && one.isNullable) ? null : value));
    };
    for await (const handles of this.#childHandles(dependents)) {
      const changes = handles.map((handle) => ({ handle, after }));
      const result = await this.#write.stage(child, changes);
      this.#note(child, result);
      if (!layout.isReferenced) continue;
      for (const [i, { before, after: left }] of result.outcomes.entries())
        if (before !== undefined && left === undefined) this.#cascaded.push(layout.rowKey(handles[i] as Uint8Array));
    }
  }

  /** Yields batches of the rows that have an entry for one of the parents, in the snapshot or in the transaction. */
  async *#childHandles({ child, layout, reference, parents }: Dependents): AsyncGenerator<Uint8Array[]> {
    const { txn, state } = this.#write;
    const view = { ...txn.validatedView(undefined), staged: state.staged };
    const options = { ...view.options, ...this.#write.options };
    await this.#checkComplete(child, layout, reference, view.snapshot);
    const ranges = parents.map((key) => rangeOfPrefix(layout.keyPrefix(reference.index, key)));
    const found: Uint8Array[] = [];
    const add = (pair: KvPair): void => {
      const handle = handleIn(layout, reference, pair);
      const pending = pendingIn(view, layout.rowKey(handle));
      if (pending === undefined || pending.value !== undefined) found.push(handle);
    };
    for (const range of ranges)
      for (const { key, value } of view.writes?.within(range) ?? []) if (value) add({ key, value });
    const scan = async (range: StoreRange): Promise<void> => {
      const keyOnly = reference.index?.isUnique !== true;
      const pairs = await Array.fromAsync(
        view.snapshot.scan({ ...options, ...range, keyOnly, limit: CHILD_BATCH_ROWS }),
      );
      for (const pair of pairs) add(pair);
      if (pairs.length === CHILD_BATCH_ROWS)
        ranges.push({ start: successor((pairs.at(-1) as KvPair).key), end: range.end });
    };
    while (ranges.length > 0) {
      await runConcurrently(ranges.splice(-LOOKUPS_MAX), LOOKUPS_MAX, scan);
      while (found.length >= (ranges.length === 0 ? 1 : CHILD_BATCH_ROWS)) yield found.splice(0, CHILD_BATCH_ROWS);
    }
  }

  /** A transaction that began before the index of a constraint was built cannot enforce it. */
  async #checkComplete(
    table: LiveTable,
    layout: Layout,
    { index }: KeyedConstraint,
    snapshot: Snapshot,
  ): Promise<void> {
    if (index === undefined) return;
    const complete = await table.completeIndexes(layout, snapshot, this.#write.options);
    if (!complete.includes(index)) throw schemaChanged(table.name);
  }

  async #checkOverlaps(
    table: LiveTable,
    layout: Layout,
    exclusion: ExclusionConstraint,
    written: readonly Written[],
  ): Promise<void> {
    const { txn, state, nowMs } = this.#write;
    const { index, group, start, end } = exclusion;
    const isUnchanged = ({ before, after }: Written): boolean =>
      before !== undefined && occupiesRange(exclusion, before) && haveSameValues([...group, start, end], before, after);
    let rows = written
      .filter((one) => occupiesRange(exclusion, one.after) && !isUnchanged(one))
      .map(({ after }) => ({ after, key: layout.keyPrefix(index, layout.valuesAt([...group, start], after)) }))
      .sort((a, b) => compareBytes(a.key, b.key))
      .map(({ after }) => after);
    if (rows.length === 0) return;
    for (const [i, row] of rows.entries()) {
      const previous = rows[i - 1];
      if (previous && overlaps(exclusion, row, previous)) throw constraintsOf(layout).overlap(exclusion, row, previous);
    }
    const lookups = OverlapLookups.of(txn);
    const own = txn.validatedView(lookups);
    const view = { ...own, staged: state.staged, options: { ...own.options, ...this.#write.options } };
    await this.#checkComplete(table, layout, exclusion, view.snapshot);
    while (rows.length > 0) {
      const blocked: { readonly row: Values; readonly other: Values }[] = [];
      await runConcurrently(rows, LOOKUPS_MAX, async (row) => {
        const other = await findOverlap(view, layout, exclusion, row);
        if (other === undefined) lookups.add(view, layout, exclusion, row, true);
        else blocked.push({ row, other });
      });
      // An expired row gives up its range as it does its unique values: it is deleted.
      const expired = blocked.flatMap(({ other }) => (layout.isExpired(other, nowMs) ? [layout.handleOf(other)] : []));
      if (expired.length > 0) await this.#write.stage(table, expired.map(evictionOf));
      for (const { row, other } of blocked) {
        const pending = pendingIn(view, layout.rowKey(layout.handleOf(other)));
        if (pending !== undefined && pending.value === undefined) continue;
        lookups.add(view, layout, exclusion, row, false);
        throw constraintsOf(layout).overlap(exclusion, row, other);
      }
      rows = blocked.map(({ row }) => row);
    }
  }
}

/** Rejects with ConstraintError unless the rows that have begun to reference a parent find it. */
export async function checkNewReferences(
  { txn, state, options }: Pick<StagedWrite, 'txn' | 'options'> & { readonly state?: PendingState },
  table: LiveTable,
  layout: Layout,
  written: readonly Written[],
): Promise<void> {
  const added = newReferences(layout, written);
  if (added.length === 0) return;
  const orphan = await findOrphan(txn, layout, await parentsOf(table, layout, options), added, state?.staged, options);
  if (orphan !== undefined) throw constraintsOf(layout).orphan(orphan.reference, orphan.row);
}

/** Looks up the parents that {@link checkNewReferences} will need, for a call that is waiting for its turn. */
export async function readParentsAhead(
  txn: Transaction,
  layout: Layout,
  outcomes: readonly RowOutcome[],
  options: CallOptions,
): Promise<void> {
  const prefixes = knownParentsOf(layout);
  const written = outcomes.flatMap(({ before, after }) => (after === undefined ? [] : [{ before, after }]));
  if (prefixes !== undefined)
    await findOrphan(txn, layout, prefixes, newReferences(layout, written), undefined, options);
}

function newReferences(layout: Layout, written: readonly Written[]): NewReference[] {
  return written.flatMap(({ before, after: row }) =>
    constraintsOf(layout).references.flatMap((reference) =>
      before !== undefined && haveSameValues(reference.columns, before, row) ? [] : [{ reference, row }],
    ),
  );
}
