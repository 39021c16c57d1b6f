/** How commands open the directory of an embedded database. They share it with any application, and let that own it. */
import { existsSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { describeError, hasCause, TesseraError } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { EmbeddedOptions } from '@tessera/embedded';
import { readConfigFile } from '../server/config-file.ts';
import { UsageError } from './failure.ts';

export interface DirectoryOptions extends EmbeddedOptions {
  /** Creates a missing database or keyspace. By default it is an error, so that a misspelled name is noticed. */
  readonly createIfMissing?: boolean | undefined;
  /** What the error for a missing database advises. */
  readonly advice?: string;
  /** The value of `--store-config`. */
  readonly storeConfigFile?: string | undefined;
}

export async function openDirectory(directory: string, options: DirectoryOptions = {}): Promise<Client> {
  const { createIfMissing = false, advice = 'check the path', storeConfigFile, ...embedded } = options;
  if (!createIfMissing) checkDatabaseExists(directory, advice);
  const shared = {
    exclusive: false,
    preferAttached: embedded.exclusive !== true,
    keepsOwner: true,
    ...(await readStoreConfig(storeConfigFile)),
  };
  const { openEmbedded } = await import('@tessera/embedded');
  const { keyspace } = embedded;
  if (!createIfMissing && keyspace !== undefined) {
    await using database = await openEmbedded(directory, { apiVersion: 2, ...shared }).catch(explainMasterKey);
    const { existingKeyspace } = await import('@tessera/pd-client');
    await existingKeyspace(database.pd, keyspace).catch((error: unknown) => {
      throw new UsageError(`cannot open keyspace "${keyspace}" in ${directory}: ${describeError(error)}`);
    });
  }
  return await openEmbedded(directory, { ...shared, ...embedded }).catch(explainMasterKey);
}

/** Reads the file of `--store-config` into the option `storeConfig`, which has only the keys that the file sets. */
export async function readStoreConfig(file: string | undefined): Promise<Pick<EmbeddedOptions, 'storeConfig'>> {
  if (file === undefined) return {};
  const { parseStoreConfig } = await import('@tessera/store');
  const config = parseStoreConfig(readConfigFile(file), {}, { file, memoryBytes: totalmem() });
  return {
    storeConfig: Object.fromEntries(config.configuredKeys.map((key) => [key, config[key as keyof typeof config]])),
  };
}

const MASTER_KEY_CODES = ['KV:Encryption:WrongMasterKey', 'KV:Encryption:BothMasterKeyFail'];

/** Rethrows an error of opening. If the master key is missing or wrong, it adds how a command receives one. */
export function explainMasterKey(error: unknown): never {
  if (!(error instanceof TesseraError) || !hasCause(error, TesseraError, ({ code }) => MASTER_KEY_CODES.includes(code)))
    throw error;
  const advice = 'Pass the encryption settings of the application in a TOML file with --store-config.';
  throw new TesseraError(error.code, `${error.message}\n${advice}`);
}

function checkDatabaseExists(directory: string, advice: string): void {
  if (existsSync(join(directory, 'pd')) && existsSync(join(directory, 'store'))) return;
  throw new UsageError(`there is no embedded database in ${directory}: ${advice}`);
}
