/** `tessera ctl`: administers a running cluster and reads and writes raw keys, using the public client. */
import { Command, Option } from 'commander';
import { addConnectionOptions } from '../common/connection-options.ts';
import { apiVersionOption, KEYSPACE_HELP, storeConfigOption } from '../common/options.ts';
import { addSubcommands, type Subcommands } from '../common/subcommands.ts';
import { checkGlobalOptions, isOffline } from './global-options.ts';

const SUBCOMMANDS: Subcommands = {
  doctor: async () => (await import('./doctor.ts')).doctorCommand(),
  wait: async () => (await import('./wait.ts')).waitCommand(),
  events: async () => (await import('./doctor.ts')).eventsCommand(),
  member: async () => (await import('./member.ts')).memberCommand(),
  store: async () => (await import('./store.ts')).storeCommand(),
  region: async () => (await import('./region.ts')).regionCommand(),
  operator: async () => (await import('./operator.ts')).operatorCommand(),
  scheduler: async () => (await import('./scheduler.ts')).schedulerCommand(),
  config: async () => (await import('./settings.ts')).configCommand(),
  'replication-mode': async () => (await import('./replication-mode.ts')).replicationModeCommand(),
  balance: async () => (await import('./balance.ts')).balanceCommand(),
  raw: async () => (await import('./raw.ts')).rawCommand(),
  table: async () => (await import('./table.ts')).tableCommand(),
  queue: async () => (await import('./queue.ts')).queueCommand(),
  trace: async () => (await import('./trace.ts')).traceCommand(),
  watch: async () => (await import('./watch.ts')).watchCommand(),
  unsafe: async () => (await import('./unsafe.ts')).unsafeCommand(),
  flashback: async () => (await import('./flashback.ts')).flashbackCommand(),
  'reset-ts': async () => (await import('./flashback.ts')).resetTsCommand(),
  keyspace: async () => (await import('./keyspace.ts')).keyspaceCommand(),
  user: async () => (await import('./user.ts')).userCommand(),
  'hold-regions': async () => (await import('./flashback.ts')).holdRegionsCommand(),
  'recover-volumes': async () => (await import('./flashback.ts')).recoverVolumesCommand(),
  tso: async () => (await import('./tso.ts')).tsoCommand(),
  sst: async () => (await import('./files.ts')).sstCommand(),
  blob: async () => (await import('./files.ts')).blobCommand(),
  manifest: async () => (await import('./files.ts')).manifestCommand(),
  'slow-log': async () => (await import('./slow-log.ts')).slowLogCommand(),
  'raft-log': async () => (await import('./files.ts')).raftLogCommand(),
  'encryption-status': async () => (await import('./encryption-status.ts')).encryptionStatusCommand(),
  'encryption-meta': async () => (await import('./files.ts')).encryptionMetaCommand(),
};

/** `argv` holds the arguments after `ctl`. */
export function ctlCommand(argv: readonly string[]): Promise<Command> {
  const ctl = addConnectionOptions(new Command('ctl'), (command) => !isOffline(command))
    .description('administer a cluster, read and write raw keys, and inspect the data files of a store')
    .option('--embedded <directory>', 'use an embedded database instead of a cluster')
    .addOption(storeConfigOption())
    .addOption(new Option('--format <format>', 'output format').choices(['table', 'json']).default('table'))
    .option('--json', 'short for --format json')
    .option('--timeout <seconds>', 'request timeout in seconds', '10')
    .addOption(apiVersionOption())
    .option('--keyspace <name>', KEYSPACE_HELP)
    .hook('preAction', checkGlobalOptions);
  return addSubcommands(ctl, SUBCOMMANDS, argv);
}
