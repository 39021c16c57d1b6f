/** Verifies stored rows against constraints, for those that are being added (`constraint-build.ts`) and for `table.check()`. */
import { runConcurrently } from '@tessera/base';
import type { CallOptions, TxnContext } from '@tessera/client-core';
import { AbortedError } from '@tessera/client-core/errors';
import { changeTable, readExisting, readStored } from '../catalog/catalog.ts';
import { readParentPrefixes } from '../catalog/linked-tables.ts';
import { awaitLeases, LiveTable } from '../catalog/live-table.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { constraintsOf, isReversed, occupiesRange } from '../definition/constraints.ts';
import { Layout, type Values } from '../definition/layout.ts';
import { parentNames } from '../definition/stored-constraint.ts';
import type { StoredConstraint, StoredTable } from '../definition/stored-table.ts';
import type { ConstraintError } from '../definition/table-errors.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { existIn, findOverlap, LOOKUPS_MAX, parentKeyOf } from '../write/constraint-reads.ts';
import { deleteIfExpired } from '../write/row-writer.ts';
import { type Batch, batchesOf } from './index-audit.ts';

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
