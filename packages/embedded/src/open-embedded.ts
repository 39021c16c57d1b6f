/**
 * A placement driver, one store and their client in this process. They run the same code as in a cluster. The client
 * calls the store and the timestamp oracle directly, and everything else uses an in-memory network.
 *
 *   await using db = await openEmbedded('./data');
 *   await db.transaction(async (txn) => { ... });
 *
 * An acknowledged write is in the synced Raft log, so it survives `kill -9` and power loss. Only one process at a time
 * can open a directory.
 */
import { join } from 'node:path';
import { type Logger, silentLogger, TesseraError } from '@tessera/base';
import { type Client, type ConnectOptions, connect } from '@tessera/client';
import { OptionCheck } from '@tessera/client/option-check';
import { DiskError, type Env, makeDurableDirectory } from '@tessera/env';
import { MemoryNetwork } from '@tessera/env/memory';
import { createNodeEnv, nodeVariables, threadCpuSeconds, warnProgram } from '@tessera/env/node';
import { createPd, parsePdConfig } from '@tessera/pd';
import { createStore, parseStoreConfig, type Store } from '@tessera/store';
import { readIdent } from '@tessera/store/ident';
import { type ConsoleOptions, consoleOptionsOf, serveConsole } from './console-server.ts';
import { StartupHelpers } from './startup-helpers.ts';

/** Options of {@link openEmbedded}. With API V2, `keyspace` is created when it is first opened. */
export interface EmbeddedOptions extends Pick<ConnectOptions, 'timeoutMs' | 'maxInFlight' | 'keyspace' | 'signal'> {
  /**
   * The API version. Default: the version recorded in the directory, or 1 for a new directory. It cannot be changed
   * once the database contains data.
   */
  readonly apiVersion?: 1 | 2;
  /**
   * Allows raw values to expire (`storage.enable-ttl`). With API V1 this disables transactions, as in TiKV; API V2
   * always has TTL. Like `apiVersion`, it is recorded in the directory.
   */
  readonly enableTtl?: boolean;
  /**
   * How long old MVCC versions remain readable, at least 10 minutes. Older versions are garbage-collected
   * automatically. Default: all versions are kept until `gc` is called.
   */
  readonly keepVersionsMs?: number;
  /** Keys of the store's configuration file, such as `storage.block-cache.capacity`. */
  readonly storeConfig?: Readonly<Record<string, unknown>>;
  /**
   * Serves the web console until the database is closed. `true` means http://127.0.0.1:2389/dashboard. Default: false.
   */
  readonly console?: boolean | ConsoleOptions;
  /** Called when the store stops because of a fatal error, such as a failed fsync. The database is then closed. */
  readonly onFailure?: (error: Error) => void;
  /** Receives the log of the placement driver and the store. Default: nothing is logged. */
  readonly log?: Logger;
  /** Replaces Node's clock, disk and threads, for tests. */
  readonly env?: Env;
  /**
   * With 'grpc', the client sends every request over the in-memory network, as it would to a cluster. Tests use this to
   * compare the two transports. Default: the environment variable `TESSERA_TEST_TRANSPORT`, or 'direct'.
   *
   * @internal
   */
  readonly transport?: 'direct' | 'grpc';
}

/** The directory cannot be opened. `cause` is the underlying error. */
export class EmbeddedError extends TesseraError {
  override name = 'EmbeddedError';
  /** The code `Embedded:Locked` means that the directory is already open, in this or another process. */
  constructor(code: 'Embedded:Locked' | 'Embedded:Open', message: string, cause: unknown) {
    super(code, message, { cause });
  }
}

const OPTIONS = new OptionCheck<EmbeddedOptions>({
  timeoutMs: true,
  maxInFlight: true,
  keyspace: true,
  signal: true,
  apiVersion: true,
  enableTtl: true,
  keepVersionsMs: true,
  storeConfig: true,
  console: true,
  onFailure: true,
  log: true,
  env: true,
  transport: true,
});

// These addresses exist only on the database's own in-memory network.
const PD_ADDRESS = '127.0.0.1:2379';
const STORE_ADDRESS = '127.0.0.1:20160';
const STATUS_ADDRESS = '127.0.0.1:20180';

/** Where an embedded store differs from a store in a cluster, unless `storeConfig` overrides it. */
const STORE_DEFAULTS = {
  // Load-based splitting spreads a busy range over stores. With one store it would only prevent one-phase commits.
  'split.qps-threshold': Number.MAX_SAFE_INTEGER,
  'split.byte-threshold': Number.MAX_SAFE_INTEGER,
  // There is no follower that could need old entries.
  'raft-engine.memory-limit': '8MiB',
} as const;

/**
 * Opens the database in `directory`, and creates it if it does not exist. Closing the client closes the database.
 * Rejects with {@link EmbeddedError}, or with ConfigError for an invalid `storeConfig`, and leaves nothing running.
 */
export async function openEmbedded(directory: string, options: EmbeddedOptions = {}): Promise<Client> {
  OPTIONS.check('openEmbedded', options);
  const consoleOptions = consoleOptionsOf(options.console);
  const outer = options.env ?? createNodeEnv({ log: options.log ?? silentLogger });
  const helpers = new StartupHelpers(outer);
  const env: Env = { ...outer, helpers, network: new MemoryNetwork(outer.tasks, outer.memory) };
  await using parts = new AsyncDisposableStack();
  try {
    const { signal } = options;
    signal?.throwIfAborted();
    await takeDirectory(env, directory, parts);
    const { keepVersionsMs, keyspace } = options;
    const recorded = (await readIdent(env.disk, join(directory, 'store')))?.api;
    let apiVersion = options.apiVersion ?? (recorded === 'V2' ? 2 : 1);
    const pdConfig = parsePdConfig('', {
      'data-dir': join(directory, 'pd'),
      'client-urls': `http://${PD_ADDRESS}`,
      'gc.enable': keepVersionsMs !== undefined,
      ...(keepVersionsMs === undefined ? {} : { 'gc.life-time': keepVersionsMs }),
      ...given({ 'dashboard.allowed-hosts': consoleOptions?.allowedHosts }),
      // There is no operator who could create the keyspace.
      ...(apiVersion === 2 && keyspace !== undefined ? { 'keyspace.pre-alloc': [keyspace] } : {}),
    });
    const pd = await createPd(env, pdConfig, { isEmbedded: true });
    parts.defer(() => pd.close());
    signal?.throwIfAborted();
    const start = (version: 1 | 2): Promise<StartedStore> =>
      startStore(env, directory, options, version, options.enableTtl ?? (version === 2 || recorded === 'V1ttl'));
    let { store, hasHiddenV1Data } = await start(apiVersion);
    // Version 0.2.0 switched this directory to API V2. An application that does not request V2 expects its V1 data.
    if (hasHiddenV1Data && options.apiVersion === undefined && keyspace === undefined) {
      await store.close();
      apiVersion = 1;
      ({ store } = await start(apiVersion));
    }
    parts.defer(() => store.close());
    if (hasHiddenV1Data) {
      warnProgram(
        `${directory} contains data of both API versions and is now open with version ${apiVersion}; ` +
          `to read the other data, open it with apiVersion ${apiVersion === 1 ? 2 : 1}`,
      );
    }
    if (consoleOptions !== undefined) {
      const listener = await serveConsole(outer.network, env.network, pd.clientUrl, consoleOptions);
      parts.defer(() => listener.close());
    }
    const { timeoutMs, maxInFlight, transport = nodeVariables['TESSERA_TEST_TRANSPORT'] } = options;
    helpers.isServing = true;
    parts.defer(() => {
      helpers.isServing = false;
    });
    const running = parts.move();
    const client = await connect({
      pdEndpoints: [PD_ADDRESS],
      env,
      isAlone: true,
      ...(transport !== 'grpc' && { direct: { store: store.direct, tso: pd.tryTimestamps } }),
      onClose: () => running.disposeAsync(),
      ...given({ timeoutMs, maxInFlight, apiVersion, keyspace, signal }),
    }).catch(async (error: unknown) => {
      await running.disposeAsync();
      throw error;
    });
    void store.stopped.then((error) => {
      options.onFailure?.(error);
      void client.close();
    });
    return client;
  } catch (error) {
    if (error instanceof EmbeddedError || isConfigError(error)) throw error;
    throw new EmbeddedError('Embedded:Open', `cannot open ${directory}: ${(error as Error).message}`, error);
  }
}

interface StartedStore {
  readonly store: Store;
  readonly hasHiddenV1Data: boolean;
}

async function startStore(
  env: Env,
  directory: string,
  { storeConfig, signal, console }: EmbeddedOptions,
  apiVersion: 1 | 2,
  enableTtl: boolean,
): Promise<StartedStore> {
  const hasConsole = Boolean(console);
  const settings = {
    ...STORE_DEFAULTS,
    ...storeConfig,
    'server.addr': STORE_ADDRESS,
    'server.status-addr': hasConsole ? STATUS_ADDRESS : '',
    'storage.data-dir': join(directory, 'store'),
    'storage.enable-ttl': enableTtl,
    'storage.api-version': apiVersion,
    'pd.endpoints': [PD_ADDRESS],
  };
  const config = parseStoreConfig('', settings, { memoryBytes: env.memory?.totalBytes });
  let hasHiddenV1Data = false;
  const onHiddenV1Data = (): void => {
    hasHiddenV1Data = true;
  };
  const store = await createStore(env, config, {
    processMetrics: false,
    embedded: { onHiddenV1Data, hasConsole },
    ...(hasConsole && { cpuSeconds: threadCpuSeconds }),
    ...given({ signal }),
  });
  return { store, hasHiddenV1Data };
}

async function takeDirectory({ disk }: Env, directory: string, parts: AsyncDisposableStack): Promise<void> {
  await makeDurableDirectory(disk, directory);
  try {
    const lock = await disk.lock(directory);
    parts.defer(() => lock.release());
  } catch (error) {
    if (!(error instanceof DiskError) || error.errno !== 'ELOCKED') throw error;
    throw new EmbeddedError(
      'Embedded:Locked',
      `${directory} is already open in this or another process; close it there first`,
      error,
    );
  }
}

function isConfigError(error: unknown): boolean {
  return error instanceof TesseraError && error.name === 'ConfigError';
}

function given<T extends object>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}
