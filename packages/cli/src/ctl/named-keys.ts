/** Translates the names of namespaces and tables to key prefixes, for grants and placement rules. */
import { concatBytes, utf8 } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { UsageError } from '../common/failure.ts';
import type { PdApi } from './pd-api.ts';
import { connectTo } from './session.ts';

/** Returns the prefix of all entries, locks and queues in a namespace of the key-value API. */
export async function namespaceKeys(name: string): Promise<Uint8Array> {
  if (name === '') throw new UsageError('the name of a namespace cannot be empty');
  return (await import('@tessera/kv-format')).namespacePrefix(name);
}

export interface TableKeys {
  /** The prefix of the table's rows, indexes and sequence. */
  readonly data: Uint8Array;
  /** The key of the table's definition, which every client of the table reads. */
  readonly definition: Uint8Array;
}

export async function tableKeys(api: PdApi, name: string): Promise<TableKeys> {
  const { DEFINITION_PREFIX, readStored, tableHint } = await import('@tessera/client/catalog');
  await using client = await connectTo(api.target);
  const table = await readStored(await client.snapshot(), name);
  if (table === undefined) {
    throw new UsageError(
      `there is no table "${name}": create it first, or list the tables with ${api.commandLine('table', 'list')}${await tableHint(client, name)}`,
    );
  }
  return { data: tablePrefix(table.id), definition: concatBytes(DEFINITION_PREFIX, utf8(name)) };
}
