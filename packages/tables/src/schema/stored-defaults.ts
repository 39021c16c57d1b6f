/** Applies a description of a table with stored defaults, which otherwise only migrations set. Imports use it. */
import { crc32 } from 'node:zlib';
import { createStored, readStored } from '../catalog/catalog.ts';
import type { TableClient } from '../catalog/table-client.ts';
import type { AnyDefinition } from '../definition/definition.ts';
import { Layout, type Omitted, type PlainRow } from '../definition/layout.ts';
import { tableOf } from '../definition/table-definition.ts';
import { finalColumn } from './rewrite-states.ts';

/** Does nothing if the table exists. */
export async function createWithDefaults(
  client: TableClient,
  definition: AnyDefinition,
  defaults: Readonly<Record<string, unknown>>,
): Promise<void> {
  const table = tableOf(definition);
  const columns = table.columns.map((column) => {
    const { name, type } = column;
    return Object.hasOwn(defaults, name)
      ? finalColumn(column, { kind: 'add', name, type, default: defaults[name] })
      : column;
  });
  await client.transaction(async (txn) => {
    if ((await readStored(txn, table.name)) === undefined) await createStored(txn, { ...table, columns });
  });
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
