/** Finds the table that a command line names. */
import type { AnyTable, Client, TableInfo } from '@tessera/client';
import { tablesIn } from '@tessera/client/extension';
import { UsageError } from './failure.ts';

/** Lists the tables in the namespace of the table `name`, whose user may list no others. */
export async function tablesNear(client: Client, name: string): Promise<TableInfo[]> {
  const prefix = name.slice(0, name.indexOf('/') + 1);
  return (await tablesIn(client, prefix)).map((table) => ({ ...table, name: prefix + table.name }));
}

/** Rejects with a UsageError that lists the tables if there is none with this name. */
export async function existingTable(client: Client, name: string): Promise<AnyTable> {
  const names = (await tablesNear(client, name)).map((table) => table.name);
  if (names.includes(name)) return await client.table(name);
  throw new UsageError(
    `table "${name}" does not exist; the tables are: ${names.join(', ') || 'none'}. Create it first, or pass --definition to import`,
  );
}
