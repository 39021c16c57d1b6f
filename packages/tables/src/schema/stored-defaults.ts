/** Stores constant defaults with a table, for `createTable` and for imports, which also bring the constraints of a description. */
import { crc32 } from 'node:zlib';
import type { TxnContext } from '@tessera/client-core';
import { readStored } from '../catalog/catalog.ts';
import { createLinked } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import type { AnyDefinition } from '../definition/definition.ts';
import { Layout, type Omitted, type PlainRow } from '../definition/layout.ts';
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

/** Converts rows as a write does, without a database. `defaults` includes the stored ones. */
export function rowCheckOf({ defaults, ...definition }: AnyDefinition): (row: PlainRow) => CheckedRow {
  const layout = new Layout(tableOf(definition), undefined, defaults);
  return (row) => {
    const omitted: Omitted = { columns: [] };
    const values = layout.assign(undefined, layout.parseRow(row, omitted));
    const key = layout.valuesAt(layout.primary, values).includes(null) ? undefined : layout.handleOf(values);
    if (key !== undefined) layout.checkedKey(layout.rowKey(key));
    const checksum = crc32(omitted.columns.map(({ id }) => id).join(), crc32(layout.rowValue(values)));
    return { key, checksum, missing: omitted.required?.name };
  };
}
