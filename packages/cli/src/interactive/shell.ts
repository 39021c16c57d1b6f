/** `tessera shell`: Node's REPL with an open database. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { start, writer } from 'node:repl';
import { inspect } from 'node:util';
import { TesseraError } from '@tessera/base';
import type { Database } from '@tessera/kv';
import { Command } from 'commander';
import { type AppFlags, appOption } from '../common/app-options.ts';
import { addCredentialOptions, applyProfile, type CredentialFlags } from '../common/connection-options.ts';
import { UsageError } from '../common/failure.ts';
import { explainMasterKey, readStoreConfig } from '../common/open-directory.ts';
import { storeConfigOption } from '../common/options.ts';
import { print, terminal } from '../common/terminal.ts';
import { tlsOptions, tokenOf } from '../ctl/session.ts';
import { given as defined } from '../server/config-file.ts';

interface ShellOptions extends CredentialFlags, AppFlags {
  readonly keyspace?: string;
  readonly create?: boolean;
  readonly storeConfig?: string;
  /** Only a profile sets these two. */
  readonly pd?: string;
  readonly apiVersion?: string;
}

const DEPTH = 6;
const BANNER = `The database is \`db\`. For example:
  await db.set(['users', 'ada'], { born: 1815 })
  await db.list({ prefix: ['users'], limit: 20 }).toArray()
Press Tab to complete a name, and Ctrl-D to exit.
`;

export function shellCommand(): Command {
  return addCredentialOptions(new Command('shell'))
    .description(
      'Open a JavaScript REPL with a database as `db`. Top-level await is supported. Piped input runs as one script.',
    )
    .argument(
      '[location]',
      'the directory of an embedded database, :memory:, or a cluster URL (default: the cluster of the profile, or tessera://127.0.0.1:2379)',
    )
    .addOption(appOption('data'))
    .option('--keyspace <name>', 'keyspace, which selects API V2')
    .option('--create', 'create the embedded database if the directory contains none')
    .addOption(storeConfigOption())
    .action(runShell);
}

async function runShell(given: string | undefined, flags: ShellOptions, command: Command): Promise<void> {
  const hosts = /^(?!file:)\w{2,}:\/\/([^/?]*)/.exec(given ?? '')?.[1];
  if (given === undefined || hosts !== undefined) await applyProfile(command, hosts?.split(','));
  else if (flags.profile !== undefined) {
    throw new UsageError(`--profile applies to a cluster and cannot be used with ${given}`);
  }
  const options = command.opts<ShellOptions>();
  const location = given ?? urlOf(options.pd ?? '127.0.0.1:2379');
  // A misspelled directory would otherwise look like an empty database.
  if (options.create !== true && !/^(?!file:)\w{2,}:\/\/|^:memory:$/.test(location)) {
    const marker = location.startsWith('file:') ? new URL(`${location}/store`) : join(location, 'store');
    if (!existsSync(marker)) {
      throw new UsageError(
        `there is no embedded database in ${location}: check the path, add --create, or use tessera://HOST:PORT for a cluster`,
      );
    }
  }
  const { open } = await import('@tessera/kv');
  const isNamed = /[?&]app=/.test(location);
  const app = isNamed && command.getOptionValueSource('app') !== 'cli' ? undefined : options.app;
  const inherited = options.keyspace ?? (options.apiVersion === '2' ? 'DEFAULT' : undefined);
  const keyspace =
    /[?&]keyspace=/.test(location) && command.getOptionValueSource('keyspace') !== 'cli' ? undefined : inherited;
  // Inspecting a database must not remove old versions that its application has chosen to keep.
  const keepVersionsMs = Infinity;
  const isCluster = given === undefined || hosts !== undefined;
  if (isCluster && options.storeConfig !== undefined) throw new UsageError('--store-config requires a directory');
  // The variable's token is meant for a cluster.
  const token = isCluster || options.tokenFile !== undefined ? tokenOf(options) : undefined;
  const credentials = defined({ tls: tlsOptions(options), token });
  await using db = await open(location, {
    ...defined({ app, keyspace }),
    staysWithV1: options.apiVersion === '1',
    keepVersionsMs,
    preferAttached: !isCluster,
    keepsOwner: true,
    ...credentials,
    ...(await readStoreConfig(options.storeConfig)),
  }).catch(explainMasterKey);
  await (process.stdin.isTTY ? interact(db) : runScript(db));
}

function urlOf(endpoints: string): string {
  return `${endpoints.startsWith('https:') ? 'https' : 'tessera'}://${endpoints.replace(/https?:\/\/|\//g, '')}`;
}

function interact(db: Database): Promise<void> {
  terminal.err(BANNER);
  const repl = start({ prompt: 'tessera> ', useGlobal: true });
  Object.defineProperty(repl.context, 'db', { value: db, enumerable: true });
  writer.options.depth = DEPTH;
  return new Promise((resolve) => repl.once('exit', resolve));
}

/**
 * Runs piped input as the body of an async function. A REPL would start each line without awaiting the previous one.
 */
async function runScript(db: Database): Promise<void> {
  const AsyncFunction = runScript.constructor as new (...parts: string[]) => (db: Database) => Promise<unknown>;
  const script = Buffer.from(await terminal.read()).toString();
  try {
    const result = await new AsyncFunction('db', script)(db);
    if (result !== undefined) print(inspect(result, { depth: DEPTH, maxArrayLength: null }));
  } catch (error) {
    throw new TesseraError('CLI:Script', `the script failed: ${String(error)}`);
  }
}
