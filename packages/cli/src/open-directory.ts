/** How commands open the directory of an embedded database. They share it with any application that has it open. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describeError } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { EmbeddedOptions } from '@tessera/embedded';
import { UsageError } from './failure.ts';

export interface DirectoryOptions extends EmbeddedOptions {
  /** Creates a missing database or keyspace. By default it is an error, so that a misspelled name is noticed. */
  readonly createIfMissing?: boolean | undefined;
  /** What the error for a missing database advises. */
  readonly advice?: string;
}

export async function openDirectory(directory: string, options: DirectoryOptions = {}): Promise<Client> {
  const { createIfMissing = false, advice = 'check the path', ...embedded } = options;
  const { openEmbedded } = await import('@tessera/embedded');
  if (!createIfMissing) checkDatabaseExists(directory, advice);
  const { keyspace } = embedded;
  if (!createIfMissing && keyspace !== undefined) {
    await using database = await openEmbedded(directory, { apiVersion: 2, exclusive: false });
    await database.pd.loadKeyspace(keyspace).catch((error: unknown) => {
      throw new UsageError(`cannot open keyspace "${keyspace}" in ${directory}: ${describeError(error)}`);
    });
  }
  return await openEmbedded(directory, { exclusive: false, ...embedded });
}

function checkDatabaseExists(directory: string, advice: string): void {
  if (existsSync(join(directory, 'pd')) && existsSync(join(directory, 'store'))) return;
  throw new UsageError(`there is no embedded database in ${directory}: ${advice}`);
}
