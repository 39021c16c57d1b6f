/** `tessera store`: runs a store in this process. It accepts the flags and config file of TiKV. */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type Logger, silentLogger } from '@tessera/base';
import { createNodeEnv, descriptorsMax, nodeMemory, threadCpuSeconds } from '@tessera/env/node';
import {
  configFileEditor,
  createStore,
  defaultStoreConfig,
  machineOf,
  memoryLimit,
  openFilesMax,
  parseStoreConfig,
  type StoreConfig,
  sampleStoreConfig,
  stopLimitMs,
  validateSavedConfig,
} from '@tessera/store';
import { IDENT_FILE } from '@tessera/store/ident';
import { Command, Option } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseEndpoints, parseLabels, parseThreads } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { checkCertificates, given, metricsAddressOption, printConfigCheck, readConfigFile } from './config-file.ts';
import { lowLimitLaunch, memoryLaunch, missingSettings, relaunch } from './memory-launch.ts';
import { serve } from './serve.ts';
import { slowLogOf } from './server-log.ts';
import { shrink } from './shrink.ts';
import { StoreThreads, storeLayout, threadConfig, widenDiskPool } from './store-threads.ts';
import { markDirectory, rejectTikvDirectory } from './tikv-directory.ts';

interface StoreFlags {
  readonly config?: string;
  readonly addr?: string;
  readonly advertiseAddr?: string;
  readonly statusAddr?: string;
  readonly advertiseStatusAddr?: string;
  readonly dataDir?: string;
  readonly capacity?: string;
  /** Commander names an option with two long flags after the second one. */
  readonly pd?: string[];
  readonly labels?: Record<string, string>;
  readonly threads?: number | 'auto';
  readonly shrink?: boolean;
  readonly logLevel?: string;
  readonly logFile?: string;
  readonly smallCache?: true;
  readonly replace?: boolean;
  readonly configCheck?: boolean;
  readonly configInfo?: true | 'json';
  readonly printSampleConfig?: boolean;
}

const THREADS_MAX = 64;

/** The other names that TiKV accepts for its options. */
const ALIASES = { log: 'log-level', store: 'data-dir', 'pd-endpoint': 'pd-endpoints', label: 'labels' } as const;

export function storeCommand(): Command {
  const command = new Command('store')
    .description('run a store, the server that holds and replicates the data')
    .option('-C, --config <file>', 'config file in TOML, with the same keys as TiKV')
    .option('-A, --addr <address>', 'address to listen on for clients and other stores')
    .option('--advertise-addr <address>', 'address to advertise to clients and other stores')
    .option(
      '--status-addr <address>',
      'address of the HTTP status server, which also serves metrics; an empty value disables it',
    )
    .option('--advertise-status-addr <address>', 'status server address to advertise to the cluster')
    .option('-s, --data-dir <directory>', 'data directory of the store')
    .option('--capacity <size>', 'storage capacity of the process, such as 500GiB; 0 means the size of the disk')
    .option(
      '--pd-endpoints, --pd <addresses>',
      'comma-separated placement driver (PD) endpoints',
      (text, earlier: string[] = []) => (text === '' ? earlier : [...earlier, ...parseEndpoints(text)]),
    )
    .option(
      '--labels <labels>',
      'store labels for replica placement, such as zone=a,host=b',
      (text, earlier: StoreFlags['labels']) => ({ ...earlier, ...parseLabels(text) }),
    )
    .option(
      '--threads <count>',
      'number of stores to run in this process, each with its own thread and port, or auto to derive it from the cores and the memory (default: the stores in the data directory, or 1)',
      parseThreads(THREADS_MAX),
    )
    .option(
      '--shrink',
      'if the data directory has more stores than --threads, move their replicas to other stores and then delete them',
    )
    .option('-L, --log-level <level>', 'log level: debug, info, warn or error')
    .option('-f, --log-file <file>', 'write logs to this file instead of stderr')
    .option('--replace', 'if the data is beyond repair, move it aside and get it again from the other stores')
    .option('--config-check', 'validate the configuration and exit')
    .addOption(new Option('--config-info [format]', 'print the effective configuration and exit').choices(['json']))
    .option('--print-sample-config', 'print a sample config file with all keys and their defaults, and exit')
    .addOption(new Option('--small-cache', 'the playground shares its machine').hideHelp())
    .addOption(metricsAddressOption())
    .action(runStore);
  for (const [alias, name] of Object.entries(ALIASES)) {
    command.addOption(new Option(`--${alias} <value>`).hideHelp());
    command.on(`option:${alias}`, (value: string) => command.parseOptions([`--${name}`, value]));
  }
  return command;
}

/** Returns the settings for which flags override the file. */
function overridesOf(flags: StoreFlags): Readonly<Record<string, unknown>> {
  return given({
    'server.addr': flags.addr,
    'server.advertise-addr': flags.advertiseAddr,
    'server.status-addr': flags.statusAddr,
    'server.advertise-status-addr': flags.advertiseStatusAddr,
    'storage.data-dir': flags.dataDir,
    'storage.block-cache.auto-size': flags.smallCache && false,
    'raftstore.capacity': flags.capacity,
    'pd.endpoints': flags.pd?.length === 0 ? undefined : flags.pd,
    'server.labels': flags.labels,
    'log.level': flags.logLevel,
    'log.file.filename': flags.logFile,
  });
}

function storeConfig(flags: StoreFlags): StoreConfig {
  return parseStoreConfig(readConfigFile(flags.config), overridesOf(flags), {
    file: flags.config,
    memoryBytes: nodeMemory(1).totalBytes,
  });
}

/** Caps `rocksdb.max-open-files` at half the descriptor limit. The rest is for sockets and files being written. */
function withinDescriptors(config: StoreConfig, log: Logger): StoreConfig {
  const wanted = openFilesMax(config);
  const most = Math.floor((descriptorsMax() ?? Number.POSITIVE_INFINITY) / 2);
  if (wanted <= most) return config;
  // Lowering the default value does not warrant a warning.
  const report = wanted === defaultStoreConfig()['rocksdb.max-open-files'] ? log.info : log.warn;
  report?.call(log, 'lowered rocksdb.max-open-files to half of the file descriptor limit (ulimit -n)', {
    wanted,
    most,
  });
  return { ...config, 'rocksdb.max-open-files': most };
}

async function runStore(flags: StoreFlags): Promise<void> {
  if (flags.printSampleConfig === true) return print(sampleStoreConfig());
  const wanted = storeConfig(flags);
  const expiries = checkCertificates(wanted);
  if (flags.configInfo !== undefined && flags.configCheck !== true) return print(json(wanted));
  // TiUP checks the configuration before it restarts a store, so a TiKV store that it would replace keeps running.
  rejectTikvDirectory(wanted['storage.data-dir'], wanted['raft-engine.dir']);
  const { totalBytes } = nodeMemory(1);
  const machine = { cores: availableParallelism(), memoryBytes: memoryLimit(wanted, totalBytes) };
  const dataDir = wanted['storage.data-dir'];
  if (flags.shrink === true && typeof flags.threads !== 'number')
    throw new UsageError('--shrink needs the number of stores to keep: add --threads with a number');
  const hasStore = (name: string): boolean => existsSync(join(dataDir, name, IDENT_FILE));
  const layout = storeLayout(flags.threads, machine, hasStore, flags.shrink);
  const usesThreads = layout.count > 1 || !layout.isFirstInRoot;
  if (flags.configCheck === true) {
    const env = createNodeEnv({ log: silentLogger, loops: layout.count, profiles: true });
    // The stores of a process have equal shares, and the last one has the highest ports.
    const config = usesThreads ? threadConfig(wanted, layout.count - 1, layout) : wanted;
    const { ignoredKeys, unkeptPromises } = validateSavedConfig(config, machineOf(env));
    return printConfigCheck(ignoredKeys, { expiries, unkept: unkeptPromises });
  }
  // TiUP passes the empty value to the check. A store that started with it might join the wrong cluster.
  if (flags.pd?.length === 0) throw new UsageError('--pd is empty: specify the endpoints of PD, or omit the option');
  // The launch could not know that `--threads auto` means a single store here.
  const single = layout.count === 1 ? memoryLaunch(['store']) : undefined;
  const missing =
    lowLimitLaunch(machine.memoryBytes, process.env) ??
    (single && missingSettings(single, process.env, process.execArgv));
  if (missing !== undefined) relaunch(missing);
  widenDiskPool(layout.count);
  const options = {
    replace: flags.replace === true,
    ...given({ configPath: flags.config }),
    overriddenKeys: Object.keys(overridesOf(flags)),
  };
  await serve(
    'store',
    wanted,
    async (env, signal, logs) => {
      await markDirectory(env, 'store', dataDir);
      const config = withinDescriptors(wanted, env.log);
      if (usesThreads) {
        const saveConfig =
          flags.config === undefined ? undefined : configFileEditor(env.disk, flags.config, totalBytes);
        const threads = await StoreThreads.start(config, layout, options, { logs, saveConfig }, signal);
        for (const { id, address, statusAddress } of threads.stores) {
          print(`ready: store ${id} ${address}, status ${statusAddress}`);
        }
        if (flags.shrink === true) void shrink(env, config, threads.extraStores, signal);
        return threads;
      }
      const store = await createStore(env, config, {
        ...options,
        signal,
        cpuSeconds: threadCpuSeconds,
        ...slowLogOf(config, logs.writerOf),
      });
      print(`ready: store ${store.id} ${store.address}, status ${store.statusAddress}`);
      // A crash may have interrupted the deletion of the last directory.
      if (flags.shrink === true) void shrink(env, config, [], signal);
      return store;
    },
    stopLimitMs(wanted['server.graceful-shutdown-timeout']),
  );
}
