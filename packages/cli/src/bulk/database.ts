/** Opens the database for the bulk commands: either a running cluster or an embedded database. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import type { Client } from '@tessera/client';
import { createNodeEnv } from '@tessera/env/node';
import type { Command } from 'commander';
import { connectDetecting, type KeyKind } from '../common/connect-detecting.ts';
import { addConnectionOptions, type CredentialFlags } from '../common/connection-options.ts';
import { UsageError } from '../common/failure.ts';
import { openDirectory } from '../common/open-directory.ts';
import { apiVersionOption, KEYSPACE_HELP, keysOf, parseEndpoints, storeConfigOption } from '../common/options.ts';
import { endAtOnce, stopSignal } from '../common/signals.ts';
import { timeoutOf, tlsOptions, tokenOf } from '../ctl/session.ts';

export const CONNECT_MS = 20_000;
/** The shutdown timeout after the first Ctrl-C. A forced exit is safe, because these commands also survive a crash. */
const STOP_LIMIT_MS = 20_000;

export interface DatabaseOptions extends CredentialFlags {
  readonly pd: string;
  readonly embedded?: string;
  readonly storeConfig?: string | undefined;
  readonly apiVersion?: string;
  readonly keyspace?: string;
  /** The request timeout in seconds. */
  readonly timeout?: string | undefined;
  /** Set by commands that load data. All other commands reject an `--embedded` database or keyspace that is missing. */
  readonly createIfMissing?: boolean;
  /** Set by commands that work on one data set. See {@link connectDetecting}. */
  readonly detectFor?: KeyKind | undefined;
  /** The settings of an `--embedded` database that does not exist yet. */
  readonly ifNew?: { readonly apiVersion: 1 | 2; readonly keyspace?: string; readonly enableTtl?: boolean } | undefined;
}

export function withDatabaseOptions(command: Command): Command {
  return addConnectionOptions(command)
    .option('--embedded <directory>', 'use an embedded database instead of a cluster')
    .addOption(storeConfigOption())
    .addOption(apiVersionOption())
    .option('--keyspace <name>', KEYSPACE_HELP)
    .option('--timeout <seconds>', 'request timeout in seconds; raise it if the stores are overloaded (default: 20)');
}

/**
 * Connects, runs `action`, and closes the client even if `action` fails. The first Ctrl-C aborts `signal`, and
 * `stopped` then tells the user how to continue.
 */
export async function withDatabase(
  options: DatabaseOptions,
  action: (client: Client, signal: AbortSignal) => Promise<void>,
  stopped = 'run the same command again to resume',
): Promise<void> {
  const signal = stopOnSignal(stopped);
  const client = await open(options);
  try {
    await action(client, signal);
    await client.drain();
  } finally {
    await client.close();
  }
}

/** Returns a signal that the first Ctrl-C aborts. `stopped` tells the user how to continue. */
export function stopOnSignal(stopped: string): AbortSignal {
  const stop = new AbortController();
  void stopSignal().then((signal) => {
    stop.abort(new UsageError(`stopped: ${stopped}`));
    // An unresponsive service, such as S3, must not keep the process from exiting.
    const end = (): void => {
      process.stderr.write(`tessera: timed out waiting for pending requests to stop; ${stopped}\n`);
      endAtOnce(signal);
    };
    setTimeout(end, STOP_LIMIT_MS).unref();
  });
  return stop.signal;
}

async function open(options: DatabaseOptions): Promise<Client> {
  const keys = keysOf(options);
  const timeoutMs = options.timeout === undefined ? CONNECT_MS : timeoutOf({ timeout: options.timeout });
  if (options.embedded !== undefined) {
    // Unless a flag specifies the API version, the database uses the one that its directory records.
    const isSpecified = options.apiVersion !== undefined || options.keyspace !== undefined;
    return await openDirectory(options.embedded, {
      ...(!existsSync(join(options.embedded, 'store')) && options.ifNew),
      ...(isSpecified && keys),
      timeoutMs,
      createIfMissing: options.createIfMissing,
      storeConfigFile: options.storeConfig,
      advice: 'check the path given to --embedded',
    });
  }
  const tls = tlsOptions(options);
  const token = tokenOf(options);
  return await connectDetecting(
    {
      pdEndpoints: parseEndpoints(options.pd),
      timeoutMs,
      name: 'tessera',
      ...keys,
      env: createNodeEnv({ log: silentLogger }),
      ...(tls && { tls }),
      ...(token !== undefined && { token }),
    },
    options.apiVersion === undefined ? options.detectFor : undefined,
  );
}
