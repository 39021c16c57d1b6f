/** Stores constant defaults with a table, for `createTable` and for imports, which also bring the constraints of a description. */

import { crc32 } from 'node:zlib';
import { offHeap } from '@tessera/base';
import type { TxnContext } from '@tessera/client-core';
import { readStored } from '../catalog/catalog.ts';
import { createLinked } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import type { Column } from '../definition/column.ts';
import { constraintsOf } from '../definition/constraints.ts';
import type { AnyDefinition } from '../definition/definition.ts';
import { Layout, type Omitted, type PlainRow } from '../definition/layout.ts';
import { columnsOf } from '../definition/stored-constraint.ts';
import { findNamed, type StoredTable } from '../definition/stored-table.ts';
import { constrained, tableOf } from '../definition/table-definition.ts';
import type { TableInfo } from '../definition/table-info.ts';
import { validateConstraints } from './constraint-audit.ts';
import { finalColumn } from './rewrite-states.ts';

/** A column that has a stored default keeps it. Functions and nulls are not stored. */
export function withDefaults(table: StoredTable, defaults: PlainRow): StoredTable {
  const constants = new Map(
    Object.entries(defaults)
      .filter(([_, value]) => value !== undefined && typeof value !== 'function')
      .map(([name, value]) => [findNamed(table.columns, name), value]),
  );
  const columns = table.columns.map((column) => {
    const { name, type } = column;
    if (!constants.has(column) || column.default !== undefined) return column;
    return finalColumn(column, { kind: 'add', name, type, default: constants.get(column) });
  });
  return { ...table, columns };
}

/** Creates a table as `table.describe()` has described it. Does nothing if the table exists. */
export async function createDescribed(
  client: TableClient,
  context: TxnContext,
  { definition, defaults = {}, constraints = [] }: Pick<TableInfo, 'definition' | 'defaults' | 'constraints'>,
): Promise<void> {
  const rules = constraints.map(({ name, rule }) => ({ name, rule }));
  const wanted = constrained(withDefaults(tableOf(definition), defaults), rules);
  const table = await client.transaction(
    async (txn) => (await readStored(txn, wanted.name)) ?? (await createLinked(txn, wanted)),
  );
  await validateConstraints(
    client,
    context,
    table,
    rules.map(({ name }) => name),
    {},
  );
}

/** What an upsert of a row would store. */
export interface CheckedRow {
  /** The stored form of the primary key, or undefined if it is generated. */
  readonly key: Uint8Array | undefined;
  /** The CRC-32 of the stored values, and of which columns are omitted. */
  readonly checksum: number;
  /** A column that the row omits, and that a new row requires. */
  readonly missing: string | undefined;
}

/**
 * Converts rows as a write does, without a database. `defaults` includes the stored ones. The function throws ConstraintError
 * if a row fails a check whose values are all known. They are not if the row omits one and `keeps` its stored value.
 */
export function rowCheckOf(
  { defaults, ...definition }: AnyDefinition,
  constraints: TableInfo['constraints'] = [],
): (row: PlainRow, keeps: boolean) => CheckedRow {
  const table = tableOf(definition);
  const stored = constraints.flatMap(({ name, rule }) => {
    const isNew = rule.kind === 'check' && !table.constraints?.some((own) => own.name === name);
    return isNew && columnsOf(rule).every((column) => findNamed(table.columns, column)) ? [{ name, rule }] : [];
  });
  const layout = new Layout(constrained(table, stored), undefined, defaults);
  const bound = constraintsOf(layout);
  const checks = bound.checks.map((check) => ({
    check,
    columns: columnsOf(check.rule).map((name) => layout.column(name)),
  }));
  return (row, keeps) => {
    const omitted: Omitted = { columns: [] };
    const values = layout.assign(undefined, layout.parseRow(row, omitted));
    const key = layout.valuesAt(layout.primary, values).includes(null) ? undefined : layout.handleOf(values);
    if (key !== undefined) layout.checkedKey(layout.rowKey(key));
    const isUnknown = (column: Column): boolean =>
      (keeps && key !== undefined) || layout.generators.has(column) || column === omitted.required;
    for (const { check, columns } of checks) {
      if (!omitted.columns.some((one) => columns.includes(one) && isUnknown(one)) && check.test(values) === false)
        throw bound.failedCheck(check, values);
    }
    const checksum = crc32(omitted.columns.map(({ id }) => id).join(), crc32(offHeap(layout.rowValue(values))));
    return { key, checksum, missing: omitted.required?.name };
  };
}
