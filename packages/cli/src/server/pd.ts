/** `tessera pd`: runs one PD member in this process. It accepts the flags and config file of TiKV's PD. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '@tessera/base';
import {
  dataDirectoryOf,
  ignoredKeys,
  type PdConfig,
  parsePdConfig,
  samplePdConfig,
  unkeptPromisesOf,
  validatePdConfig,
} from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { Command, type ParseOptionsResult } from 'commander';
import { UsageError } from '../common/failure.ts';
import { impliedCommand } from '../common/server-names.ts';
import { print } from '../common/terminal.ts';
import { checkCertificates, given, metricsAddressOption, printConfigCheck, readConfigFile } from './config-file.ts';
import { serve } from './serve.ts';
import { markDirectory, rejectTikvDirectory } from './tikv-directory.ts';

interface PdFlags {
  readonly config?: string;
  readonly name?: string;
  readonly dataDir?: string;
  readonly clientUrls?: string;
  readonly advertiseClientUrls?: string;
  readonly peerUrls?: string;
  readonly advertisePeerUrls?: string;
  readonly initialCluster?: string;
  readonly initialClusterState?: string;
  readonly join?: string;
  readonly forceNewCluster?: boolean;
  readonly rebuildFrom?: string;
  readonly rebuildKeyspaces?: string;
  readonly takeOver?: string;
  readonly logLevel?: string;
  readonly logFile?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly configCheck?: boolean;
  readonly printSampleConfig?: boolean;
}

/** Accepts the command lines of TiKV's PD, whose switches can also be written as `--name=true` and `--name=false`. */
class PdCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    if (this.parent?.args[1] === 'services') throw noMicroservices('the command "services"');
    const plain = args.flatMap((word) => {
      const [, name = '', value] = /^(.*)=(true|false)$/.exec(word) ?? [];
      if (!this.options.some((option) => option.long === name && option.isBoolean())) return [word];
      return value === 'true' ? [name] : [];
    });
    return super.parseOptions(plain);
  }
}

function noMicroservices(cause: string): UsageError {
  return new UsageError(
    `${cause} selects PD's microservice mode, which Tessera does not have: deploy PD as one service`,
  );
}

export function pdCommand(): Command {
  return new PdCommand('pd')
    .description('run a placement driver (PD), which manages cluster metadata, timestamps and scheduling')
    .option('--config <file>', "config file in TOML, with the same keys as TiKV's PD")
    .option('--name <name>', 'name of this PD member')
    .option('--data-dir <directory>', 'data directory of this PD member')
    .option('--client-urls <url>', 'URL to listen on for client traffic, such as http://127.0.0.1:2379')
    .option('--advertise-client-urls <url>', 'client URL to advertise to clients and stores')
    .option('--peer-urls <url>', 'URL to listen on for traffic from other PD members')
    .option('--advertise-peer-urls <url>', 'peer URL to advertise to other PD members')
    .option('--initial-cluster <members>', 'comma-separated name=url list of the members that bootstrap the cluster')
    .option(
      '--initial-cluster-state <state>',
      'initial cluster state: new, or existing for a member that was added through the etcd API',
    )
    .option('--join <urls>', 'client URLs of an existing PD cluster to join on the first start')
    .option(
      '--force-new-cluster',
      "recover from PD quorum loss by starting a one-member cluster from this member's data",
    )
    .option(
      '--rebuild-from <stores>',
      'rebuild a PD that is lost entirely from these running stores, given as host:port',
    )
    .option('--rebuild-keyspaces <keyspaces>', 'comma-separated name=id list of the keyspaces, for --rebuild-from')
    .option('--take-over <urls>', 'stand by to replace TiKV\'s PD at these client URLs; see "tessera migrate pd"')
    .option('-L, --log-level <level>', 'log level: debug, info, warn or error')
    .option('--log-file <file>', 'write logs to this file instead of stderr')
    .option('--cacert <file>', 'CA certificate (PEM); the server then accepts only TLS connections')
    .option('--cert <file>', 'TLS certificate of the server (PEM)')
    .option('--key <file>', 'private key of the TLS certificate (PEM)')
    .option('--config-check', 'validate the configuration and exit')
    .option('--print-sample-config', 'print a sample config file with all keys and their defaults, and exit')
    .addOption(metricsAddressOption())
    .action(runPd);
}

function pdConfig(flags: PdFlags): PdConfig {
  const changes = given({
    name: flags.name,
    'data-dir': flags.dataDir,
    'client-urls': flags.clientUrls,
    'advertise-client-urls': flags.advertiseClientUrls,
    'peer-urls': flags.peerUrls,
    'advertise-peer-urls': flags.advertisePeerUrls,
    'initial-cluster': flags.initialCluster,
    'initial-cluster-state': flags.initialClusterState,
    join: flags.join,
    'force-new-cluster': flags.forceNewCluster,
    'rebuild-from': flags.rebuildFrom,
    'rebuild-keyspaces': flags.rebuildKeyspaces,
    'take-over': flags.takeOver,
    'log.level': flags.logLevel,
    'log.file.filename': flags.logFile,
    'security.cacert-path': flags.cacert,
    'security.cert-path': flags.cert,
    'security.key-path': flags.key,
  });
  return parsePdConfig(readConfigFile(flags.config), changes, { file: flags.config });
}

/**
 * The start script of TiDB Operator 1.x takes a directory without `member/wal` for that of a new member. It then waits
 * for its discovery service, which may tell the member to found a cluster.
 */
function markAsMember(directory: string, log: Logger): void {
  try {
    mkdirSync(join(directory, 'member/wal'), { recursive: true });
  } catch (error) {
    log.warn?.('failed to create member/wal, by which TiDB Operator recognizes a member', { error });
  }
}

async function runPd(flags: PdFlags): Promise<void> {
  if (flags.printSampleConfig === true) return print(samplePdConfig());
  if (process.env['PD_SERVICE_MODE']?.toLowerCase() === 'api') throw noMicroservices('PD_SERVICE_MODE=api');
  const config = validatePdConfig(pdConfig(flags));
  const expiries = checkCertificates(config);
  const directory = dataDirectoryOf(config);
  rejectTikvDirectory(directory);
  if (flags.configCheck === true)
    return printConfigCheck(ignoredKeys(config), { expiries, unkept: unkeptPromisesOf(config) });
  await serve('pd', config, async (env, signal) => {
    await markDirectory(env, 'pd', directory);
    const pd = await createPd(env, config, { signal, marksSnapshots: true });
    if (impliedCommand(process.argv[1]) === 'pd') markAsMember(directory, env.log);
    print(`ready: pd ${pd.clientUrl}, cluster ${pd.clusterId}`);
    return pd;
  });
}
