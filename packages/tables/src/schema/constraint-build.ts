/**
 * Adds and drops constraints while the table is in use:
 *
 *   build its index --> validating --(wait for the leases of the table and its parents, verify the rows)--> ready
 *
 * Writers enforce a constraint from the state `validating` on. Once all of them do, no write adds a violation, so the rows
 * may be verified in batches, each in its own snapshot.
 */

import type { Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { writeStored } from '../catalog/catalog.ts';
import { inNextEpoch, linkParents, readParents, unlinkParents, withChild } from '../catalog/references.ts';
import { missingIndex, servingIndex, withConstraint } from '../definition/constraint-definition.ts';
import { checkDependencies, isSameRule } from '../definition/stored-constraint.ts';
import type { StoredConstraint, StoredTable } from '../definition/stored-table.ts';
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
