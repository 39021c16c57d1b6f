/** Translates the names of namespaces and tables to key prefixes, for grants and placement rules. */
import { concatBytes, describeError, utf8 } from '@tessera/base';
import { CATALOG_ID, DEFINITION_PREFIX, definitionsPrefix, tableBlockPrefix, tablePrefix } from '@tessera/codec';
import { UsageError } from '../common/failure.ts';
import { terminal } from '../common/terminal.ts';
import type { PdApi } from './pd-api.ts';
import { connectTo } from './session.ts';

/** Returns the prefix of all entries, locks and queues in a namespace of the key-value API. */
export async function namespaceKeys(name: string): Promise<Uint8Array> {
  if (name === '') throw new UsageError('the name of a namespace cannot be empty');
  return (await import('@tessera/kv-format')).namespacePrefix(name);
}

/**
 * Returns the prefixes of the definitions and the rows of a namespace's tables, including those that are created later.
 * It works without stores, but only they know the tables whose IDs are outside the namespace's block.
 */
export async function namespaceTableKeys(api: PdApi, name: string): Promise<Uint8Array[]> {
  // Such a namespace cannot have tables, and `a/b/` would be a part of the definitions of `a`.
  if (name.includes('/')) return [];
  const prefixes = [definitionsPrefix(name), tableBlockPrefix(name)];
  if ((await api.stores().catch(() => [])).length === 0) return prefixes;
  try {
    const { lastSharedId, readBlock, storedTables } = await import('@tessera/tables/catalog');
    await using client = await connectTo(api.target);
    const snapshot = await client.snapshot();
    const { namespace: owner } = await readBlock(snapshot, name);
    if (owner !== name) return withoutTables(name, owner);
    const [lastId, tables] = [await lastSharedId(snapshot), await storedTables(client, {})];
    const isOwn = (table: { readonly name: string }): boolean => table.name.startsWith(`${name}/`);
    // The namespace's user writes these definitions, so an ID counts only if it cannot be another table's.
    const foreignIds = new Set(tables.flatMap((table) => (isOwn(table) ? [] : [table.id])));
    const outside = tables.filter((table) => isOwn(table) && table.id > CATALOG_ID && table.id <= lastId);
    return [...prefixes, ...outside.flatMap(({ id }) => (foreignIds.has(id) ? [] : [tablePrefix(id)]))];
  } catch (error) {
    terminal.err(
      `warning: the grant may lack existing tables of the namespace "${name}", because they could not be listed: ${describeError(error)}\n`,
    );
    return prefixes;
  }
}

/** Reports that two namespaces hash to one block of table IDs, which only the first one may be granted. */
export function withoutTables(name: string, owner: string): [] {
  terminal.err(
    `warning: the grant covers no tables, because the namespace "${name}" would share its table IDs with "${owner}"; choose another name, or add --read-table or --write-table\n`,
  );
  return [];
}

export interface TableKeys {
  /** The prefix of the table's rows, indexes and sequence. */
  readonly data: Uint8Array;
  /** The key of the table's definition, which every client of the table reads. */
  readonly definition: Uint8Array;
}

export async function tableKeys(api: PdApi, name: string): Promise<TableKeys> {
  const { readStored, tableHint } = await import('@tessera/tables/catalog');
  await using client = await connectTo(api.target);
  const table = await readStored(await client.snapshot(), name);
  if (table === undefined) {
    throw new UsageError(
      `there is no table "${name}": create it first, or list the tables with ${api.commandLine('table', 'list')}${await tableHint(client, name)}`,
    );
  }
  return { data: tablePrefix(table.id), definition: concatBytes(DEFINITION_PREFIX, utf8(name)) };
}
