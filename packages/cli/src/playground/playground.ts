/**
 * `tessera playground`: runs a local cluster for development and tests. PD runs in this process by default, and each
 * store runs in a child process, so that it can be killed and restarted like a real one.
 *
 * If a default port is in use, the playground picks another one. If an explicitly given port is in use, it fails.
 * Without `--data-dir`, the data is stored in a temporary directory that is removed on exit.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { plural } from '@tessera/base';
import type { Env } from '@tessera/env';
import { Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseCount, parsePort } from '../common/options.ts';
import { print } from '../common/terminal.ts';
import { type Server, serve } from '../server/serve.ts';
import type { PlaygroundFlags } from './playground-flags.ts';

const STORES_MAX = 16;
const PDS_MAX = 7;
/** The shutdown timeout. It leaves time to stop PD after the stores have used up their own timeout. */
const STOP_LIMIT_MS = 25_000;

export function playgroundCommand(): Command {
  return new Command('playground')
    .description('run a local cluster for development and tests, with a placement driver (PD) and stores')
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--stores <count>', 'number of stores; each runs in its own process', parseCount(STORES_MAX), 3)
    .option(
      '--pds <count>',
      'number of PD members; if there are several, each runs in its own process',
      parseCount(PDS_MAX),
      1,
    )
    .option('--pd-port <port>', 'client port of PD; 0 picks a free port', parsePort, 2379)
    .option(
      '--store-port <port>',
      'port of the first store; further stores use consecutive ports; 0 picks free ports',
      parsePort,
      20160,
    )
    .option('--status-port <port>', 'HTTP status port of the first store; 0 picks free ports', parsePort, 20180)
    .option(
      '--data-dir <directory>',
      'directory for persistent data (default: a temporary directory that is removed on exit)',
    )
    .option('--enable-ttl', 'enable time to live (TTL) for raw keys (API V1TTL)')
    .addOption(
      new Option('--api-version <version>', 'API version of the stores; version 2 supports keyspaces')
        .choices(['1', '2'])
        .default('1'),
    )
    .addOption(
      // TiDB needs transactions, which API V1TTL does not have.
      new Option('--tidb <path>', 'also run this tidb-server binary on the cluster').conflicts('enableTtl'),
    )
    .option('--tidb-port <port>', 'SQL port of TiDB; 0 picks a free port', parsePort, 4000)
    .option('-L, --log-level <level>', 'log level: debug, info, warn or error', 'warn')
    .option(
      '--log-file <file>',
      'write logs to this file instead of stderr; each store appends its number to the file name',
    )
    .action(runPlayground);
}

async function runPlayground(given: PlaygroundFlags, command: Command): Promise<void> {
  const isNamed = (option: string): boolean => command.getOptionValueSource(option) !== 'default';
  if (isNamed('tidbPort') && given.tidb === undefined) throw new UsageError('--tidb-port requires --tidb');
  const named = given.dataDir === undefined ? undefined : resolve(given.dataDir);
  const count = plural(given.stores, 'store');
  const pds = given.pds === 1 ? 'a placement driver' : `a placement driver of ${given.pds} members`;
  print(`Tessera playground: starting ${pds} and ${count}, data in ${named ?? 'a temporary directory'}`);
  // The server modules take half a second to load, so they are imported after the first line is printed.
  const { startCluster, logLevelOf } = await import('./playground-cluster.ts');
  const flags = { ...given, logLevel: logLevelOf(given.logLevel) };
  const dataDir = named ?? mkdtempSync(join(tmpdir(), 'tessera-playground-'));
  const { defaultPdConfig } = await import('@tessera/pd');
  const log = defaultPdConfig({ 'log.level': flags.logLevel, 'log.file.filename': flags.logFile ?? '' });
  try {
    const start = (env: Env, signal: AbortSignal): Promise<Server> =>
      startCluster({ env, signal, flags, dataDir, isNamed });
    await serve('playground', log, start, STOP_LIMIT_MS);
  } finally {
    if (named === undefined) rmSync(dataDir, { recursive: true, force: true });
  }
  print('stopped');
}
