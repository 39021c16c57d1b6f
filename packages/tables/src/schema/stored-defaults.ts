/** Applies a description of a table with stored defaults, which otherwise only migrations set. Imports use it. */
import { createStored, readStored } from '../catalog/catalog.ts';
import type { TableClient } from '../catalog/table-client.ts';
import type { AnyDefinition } from '../definition/definition.ts';
import { Layout, type PlainRow } from '../definition/layout.ts';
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

/** Converts rows as a write does, without a database. `defaults` includes the stored ones. */
export function rowCheckOf({ defaults, ...definition }: AnyDefinition): (row: PlainRow) => unknown {
  const layout = new Layout(tableOf(definition), undefined, defaults);
  return (row) => layout.parseRow(row);
}
