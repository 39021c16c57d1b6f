/**
 * Adds and drops constraints while the table is in use:
 *
 *   build its index --> validating --(wait for the leases of the table and its parents, verify the rows)--> ready
 *
 * Writers enforce a constraint from the state `validating` on. Once all of them do, no write adds a violation, so the rows
 * may be verified in batches, each in its own snapshot.
 */

import { runConcurrently } from '@tessera/base';
import type { CallOptions, Transaction, TxnContext } from '@tessera/client-core';
import { AbortedError, InvalidArgumentError } from '@tessera/client-core/errors';
import { changeTable, readExisting, readStored, writeStored } from '../catalog/catalog.ts';
import { readParentPrefixes } from '../catalog/linked-tables.ts';
import { awaitLeases, LiveTable } from '../catalog/live-table.ts';
import { inNextEpoch, linkParents, readParents, unlinkParents, withChild } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { missingIndex, servingIndex, withConstraint } from '../definition/constraint-definition.ts';
import { constraintsOf, isReversed, occupiesRange } from '../definition/constraints.ts';
import { Layout, type Values } from '../definition/layout.ts';
import { checkDependencies, isSameRule, parentNames } from '../definition/stored-constraint.ts';
import type { StoredConstraint, StoredTable } from '../definition/stored-table.ts';
import type { ConstraintError } from '../definition/table-errors.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { existIn, findOverlap, LOOKUPS_MAX, parentKeyOf } from '../write/constraint-reads.ts';
import { deleteIfExpired } from '../write/row-writer.ts';
import { type Batch, batchesOf } from './index-audit.ts';
import { addIndex } from './schema-owner.ts';

/** The first transition of a step that adds constraints. */
export interface ConstraintPlan {
  /** The table with the indexes that the constraints need. */
  readonly table: StoredTable;
  /** The constraints that are not ready. */
  readonly names: readonly string[];
}

/** Rejects with InvalidArgumentError if one of the constraints could not be added once its index is built. */
export async function planConstraints(
  txn: Transaction,
  before: StoredTable,
  wanted: readonly StoredConstraint[],
): Promise<ConstraintPlan> {
  if (wanted.length === 0) return { table: before, names: [] };
  let table = before;
  const names: string[] = [];
  for (const constraint of wanted) {
    const { name, rule } = constraint;
    const found = table.constraints?.find((one) => one.name === name);
    if (found !== undefined && !isSameRule(table, found.rule, rule)) {
      throw new InvalidArgumentError(
        `table ${table.name}: cannot add constraint ${name}, because a different one has this name; call dropConstraint() first`,
      );
    }
    if (found === undefined || found.validatingSince !== undefined) names.push(name);
    // An index that a definition has added now belongs to the migrations.
    const index = missingIndex(table, constraint) ?? servingIndex(table, rule);
    if (index !== undefined) table = addIndex(table, index);
  }
  const final = { ...table, constraints: wanted.map(({ name, rule }) => ({ name, rule })) };
  checkDependencies(final);
  for (const parent of await readParents(txn, final)) checkDependencies(withChild(parent, final));
  return { table, names };
}

/** Makes writers enforce those of `wanted` that the table lacks. Their indexes must be complete. */
export async function installConstraints(
  txn: Transaction,
  before: StoredTable,
  wanted: readonly StoredConstraint[],
): Promise<void> {
  const added = wanted.filter(({ name }) => !before.constraints?.some((one) => one.name === name));
  if (added.length === 0) return;
  let table = inNextEpoch(before);
  for (const { name, rule } of added) {
    if (missingIndex(table, { name, rule }) !== undefined)
      throw new InvalidArgumentError(`the index of constraint ${name} was dropped during its build`);
    table = withConstraint(table, { name, rule, validatingSince: table.epoch as number });
  }
  await writeStored(txn, table);
  await linkParents(txn, table);
}

/** Stores the table without these constraints, and returns it. Their indexes remain. */
export async function removeConstraints(
  txn: Transaction,
  before: StoredTable,
  names: readonly string[],
): Promise<StoredTable> {
  const { constraints: all = [], ...rest } = before;
  const constraints = all.filter(({ name }) => !names.includes(name));
  if (constraints.length === all.length) return before;
  const table = inNextEpoch({ ...rest, ...(constraints.length > 0 && { constraints }) });
  await writeStored(txn, table);
  await unlinkParents(txn, before, table);
  return table;
}

/** Resolves when no writer can commit with an earlier definition of the tables with these names. */
export async function awaitLeasesOf(client: TableClient, context: TxnContext, names: readonly string[]): Promise<void> {
  const snapshot = await client.snapshot();
  const wait = async (name: string): Promise<void> => {
    const table = await readStored(snapshot, name);
    if (table !== undefined) await awaitLeases(client, context, table.id);
  };
  await Promise.all([...new Set(names)].map(wait));
}

/**
 * Verifies the rows for those of the constraints `names` that are validating, and makes them ready. Rejects with
 * ConstraintError for the first row that violates one. Any number of clients may do this at the same time.
 */
export async function validateConstraints(
  client: TableClient,
  context: TxnContext,
  table: StoredTable,
  names: readonly string[],
  { signal }: CallOptions,
): Promise<void> {
  const pending = (table.constraints ?? []).filter(
    (one) => one.validatingSince !== undefined && names.includes(one.name),
  );
  if (pending.length === 0) return;
  const isPending = ({ name, validatingSince }: StoredConstraint): boolean =>
    pending.some((one) => one.name === name && one.validatingSince === validatingSince);
  await awaitLeasesOf(client, context, [table.name, ...parentNames({ ...table, constraints: pending })]);
  const live = new LiveTable(client, context, table);
  for await (const batch of batchesOf(client, rangeOfPrefix(live.cachedLayout.rowPrefix))) {
    if (signal?.aborted === true)
      throw new AbortedError('the validation of a constraint was aborted', { cause: signal.reason });
    for (let { snapshot, pairs } = batch; ;) {
      const violations = await auditConstraints(context, table, { snapshot, pairs }, isPending);
      if (violations.length === 0) break;
      // An expired row would reappear with a longer TTL, so it is deleted. Nothing is if it was renewed in the meantime.
      const lasting = violations.find(({ expired }) => expired === undefined);
      if (lasting !== undefined) throw lasting.error;
      const handles = violations.map(({ expired }) => expired as Uint8Array);
      const nowMs = context.core.clock.calendarMs(snapshot.ts);
      await client.transaction((own) => deleteIfExpired(own, live, handles, nowMs, context.core.newBatchSizer()));
      snapshot = await client.snapshot();
      const values = await snapshot.batchGet(pairs.map(({ key }) => key));
      pairs = pairs.flatMap(({ key }, i) => (values[i] === undefined ? [] : [{ key, value: values[i] }]));
    }
  }
  await changeTable(client, table, (before) => {
    const constraints = before.constraints?.map((one) => {
      const { validatingSince: _, ...ready } = one;
      return isPending(one) ? ready : one;
    });
    return { ...before, ...(constraints && { constraints }) };
  });
}

export interface Violation {
  readonly error: ConstraintError;
  /** The handle of an expired row without which there would be no violation. */
  readonly expired: Uint8Array | undefined;
}

/** Tests a batch of rows against some of the constraints that the table has in the snapshot of the batch. */
export async function auditConstraints(
  context: TxnContext,
  { name, id }: StoredTable,
  { snapshot, pairs }: Batch,
  isWanted: (constraint: StoredConstraint) => boolean,
): Promise<Violation[]> {
  const stored = await readExisting(snapshot, name, id);
  const table = { ...stored, constraints: (stored.constraints ?? []).filter(isWanted) };
  const layout = new Layout(table);
  const constraints = constraintsOf(layout);
  const nowMs = context.core.clock.calendarMs(snapshot.ts);
  const rows = pairs.map(({ key, value }) => layout.readRow(key, value));
  const violations: Violation[] = [];
  const report = (error: ConstraintError, ...involved: Values[]): void => {
    const expired = involved.find((row) => layout.isExpired(row, nowMs));
    violations.push({ error, expired: expired && layout.handleOf(expired) });
  };
  for (const check of constraints.checks)
    for (const row of rows) if (check.test(row) === false) report(constraints.failedCheck(check, row), row);
  const prefixes = await readParentPrefixes(snapshot, table, {});
  for (const reference of constraints.references) {
    const prefix = prefixes.get(reference.parent);
    const children = rows.filter((row) => !layout.valuesAt(reference.columns, row).includes(null));
    const keys = prefix ? children.map((row) => parentKeyOf(layout, reference, prefix, row) as Uint8Array) : [];
    const found = await existIn(snapshot, keys, {});
    for (const [i, row] of children.entries()) if (found[i] !== true) report(constraints.orphan(reference, row), row);
  }
  for (const exclusion of constraints.exclusions) {
    const others = new Map<Values, Values | undefined>();
    await runConcurrently(rows, LOOKUPS_MAX, async (row) => {
      if (occupiesRange(exclusion, row))
        others.set(row, await findOverlap({ snapshot, options: {} }, layout, exclusion, row));
    });
    for (const row of rows) {
      const other = others.get(row);
      if (other !== undefined) report(constraints.overlap(exclusion, row, other), row, other);
      else if (isReversed(exclusion, row)) report(constraints.reversed(exclusion, row), row);
    }
  }
  return violations;
}
