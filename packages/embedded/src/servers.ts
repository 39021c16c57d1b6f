/** The placement driver and the store that the owner of a directory runs, on an in-memory network of their own. */

import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ignoreFault } from '@tessera/base';
import { connect } from '@tessera/client';
import { given } from '@tessera/client-core/option-check';
import { type Env, endsWithin, sleep } from '@tessera/env';
import { MemoryNetwork } from '@tessera/env/memory';
import { threadCpuSeconds, warnProgram } from '@tessera/env/node';
import { loadManagement, type Pd, type PdConfig, parsePdConfig } from '@tessera/pd/core';
import { assemblePd } from '@tessera/pd-services/assemble';
import { createEmbeddedStore, parseStoreConfig, type Store, type StoreConfig } from '@tessera/store/embedded';
import { readIdent } from '@tessera/store/ident';
import { consoleAddressOf } from './console-server.ts';
import { encryptExisting, pdEncryptionOf } from './encryption.ts';
import type { EmbeddedOptions } from './options.ts';
import type { Settings } from './protocol.ts';
import { StartupHelpers } from './startup-helpers.ts';

// These addresses exist only on the database's own in-memory network.
export const PD_ADDRESS = '127.0.0.1:2379';
const STORE_ADDRESS = '127.0.0.1:20160';
const STATUS_ADDRESS = '127.0.0.1:20180';
const DAY_MS = 86_400_000;
/** After this time, closing abandons the flush of a log backup. The next opening catches up. */
const LOG_FLUSH_MS_MAX = 10_000;
/** A split delays the checkpoint briefly. The lock of an undecided transaction delays it for too long to wait. */
const [LOG_RETRIES_MAX, LOG_RETRY_MS] = [3, 50];

/** Where an embedded store differs from a store in a cluster, unless `storeConfig` overrides it. */
const STORE_DEFAULTS = {
  // Load-based splitting spreads a busy range over stores. With one store it would only prevent one-phase commits.
  'split.qps-threshold': Number.MAX_SAFE_INTEGER,
  'split.byte-threshold': Number.MAX_SAFE_INTEGER,
  'split.region-cpu-overload-threshold-ratio': 0,
  // The memory of the machine belongs to the application.
  'storage.block-cache.auto-size': false,
  // There is no follower that could need old entries.
  'raft-engine.memory-limit': '8MiB',
  // Each write occupies one of the four threads that the application has for file operations.
  'raft-engine.max-concurrent-writes': 1,
  // Compression would cost the application's thread more than the shorter writes save, and the log is soon truncated.
  'raft-engine.batch-compression-threshold': '0KiB',
  // Garbage in blob files counts toward the bound on the directory's size.
  'rocksdb.defaultcf.titan.discardable-ratio': 0.25,
} as const;

export interface Servers {
  readonly network: MemoryNetwork;
  readonly pd: Pd;
  readonly store: Store;
  readonly settings: Settings;
  /** Resolves if the store or PD stops because of a fatal error. */
  readonly failed: Promise<Error>;
  /** Makes a log backup complete up to now, unless its storage fails or hangs. */
  flushLog(): Promise<void>;
  close(): Promise<void>;
}

/** The caller must own `directory`. A failed start leaves nothing running. */
export async function startServers(outer: Env, directory: string, options: EmbeddedOptions): Promise<Servers> {
  const helpers = new StartupHelpers(outer);
  const network = new MemoryNetwork(outer.tasks, outer.memory);
  const env: Env = { ...outer, helpers, network };
  await using parts = new AsyncDisposableStack();
  const recorded = (await readIdent(env.disk, join(directory, 'store')))?.api;
  let apiVersion = options.apiVersion ?? (recorded === 'V2' ? 2 : 1);
  const storeOptions = (): EmbeddedOptions => {
    const enableTtl = options.enableTtl ?? (apiVersion === 2 || recorded === 'V1ttl');
    return { ...options, apiVersion, enableTtl };
  };
  const encryption = await pdEncryptionOf(env, directory, storeConfigOf(env, directory, storeOptions()));
  const pd = await assemblePd(
    env,
    pdConfigOf(directory, { ...options, apiVersion }, encryption),
    { isEmbedded: true, marksSnapshots: true, splitsDefaultKeyspace: apiVersion === 2 },
    // Keyspaces need the schedulers from the start, because those split the regions at their boundaries.
    { load: loadManagement, isDeferred: apiVersion !== 2 },
  );
  parts.defer(() => pd.close());
  options.signal?.throwIfAborted();
  // The store would wait forever for a PD that has failed.
  const starting = new AbortController();
  void pd.stopped.then((error) => error && starting.abort(error));
  const signal = options.signal === undefined ? starting.signal : AbortSignal.any([options.signal, starting.signal]);
  const start = (): Promise<StartedStore> => startStore(env, directory, { ...storeOptions(), signal });
  let { store, config, hasHiddenV1Data } = await start();
  // A release before `SINCE.apiVersionCheck` switched this directory to API V2. An application that does not request V2
  // expects its V1 data.
  if (hasHiddenV1Data && options.apiVersion === undefined && options.keyspace === undefined) {
    await store.close();
    apiVersion = 1;
    ({ store, config } = await start());
  }
  parts.defer(() => store.close());
  if (hasHiddenV1Data) {
    warnProgram(
      `${directory} contains data of both API versions and is now open with version ${apiVersion}; ` +
        `to read the other data, open it with apiVersion ${apiVersion === 1 ? 2 : 1}`,
    );
  }
  const settings: Settings = {
    clusterId: pd.clusterId.toString(),
    apiVersion,
    enableTtl: config['storage.enable-ttl'],
    storeConfig: withAbsolutePaths(env, options.storeConfig),
    entryBytesMax: store.direct.entryBytesMax,
    consoleAddress: consoleAddressOf(options.console),
  };
  const failed = new Promise<Error>((fail) => {
    void store.stopped.then(fail);
    void pd.stopped.then((error) => error && fail(error));
  });
  helpers.isServing = true;
  parts.use(await encryptExisting(env, directory, store));
  const running = parts.move();
  const close = (): Promise<void> => {
    helpers.isServing = false;
    return running.disposeAsync();
  };
  const flushLog = async (): Promise<void> => {
    await endsWithin(
      env.clock,
      LOG_FLUSH_MS_MAX,
      Promise.race([completeLog(env, store, settings).catch(ignoreFault), failed]),
    );
  };
  return { network, pd, store, settings, failed, flushLog, close };
}

async function completeLog(env: Env, store: Store, { apiVersion }: Settings): Promise<void> {
  for (let retries = 0; (await store.flushLog()) && retries < LOG_RETRIES_MAX; retries++) {
    // The application's client may have closed before it had committed its secondary keys.
    await using client = await connect({ pdEndpoints: [PD_ADDRESS], env, apiVersion });
    await client.resolveLocks({ allKeyspaces: true });
    await sleep(env.clock, LOG_RETRY_MS);
  }
}

function pdConfigOf(
  directory: string,
  { apiVersion, keyspace, keepVersionsMs, maxGcHoldMs = 0 }: EmbeddedOptions,
  encryption: Record<string, unknown> = {},
): PdConfig {
  return parsePdConfig('', {
    ...encryption,
    'data-dir': join(directory, 'pd'),
    'client-urls': `http://${PD_ADDRESS}`,
    // PD validates and displays the time, but its own collector stays off (see collector.ts).
    ...(keepVersionsMs !== Infinity && given({ 'gc.life-time': keepVersionsMs })),
    // The client enforces its own limit, which PD's default must not shorten.
    ...(maxGcHoldMs > DAY_MS && { 'gc.max-wait-time': Math.ceil(Math.min(maxGcHoldMs, 36_500 * DAY_MS)) }),
    // There is no operator who could create the keyspace.
    ...(apiVersion === 2 && keyspace !== undefined ? { 'keyspace.pre-alloc': [keyspace] } : {}),
  });
}

/** Whether a console or `ctl` may inspect the store. In a shared directory, they can attach at any time. */
function isInspected({ console, exclusive }: EmbeddedOptions): boolean {
  return Boolean(console) || exclusive === false;
}

function storeConfigOf(env: Env, directory: string, options: EmbeddedOptions): StoreConfig {
  const settings = {
    ...STORE_DEFAULTS,
    ...withAbsolutePaths(env, options.storeConfig),
    'server.addr': STORE_ADDRESS,
    'server.status-addr': isInspected(options) ? STATUS_ADDRESS : '',
    'storage.data-dir': join(directory, 'store'),
    'storage.enable-ttl': options.enableTtl,
    'storage.api-version': options.apiVersion,
    'pd.endpoints': [PD_ADDRESS],
  };
  return parseStoreConfig('', settings, { memoryBytes: env.memory?.totalBytes });
}

/** The working directory may change, and the process that takes over may have another. An in-memory disk has none. */
export function absolutePath({ disk }: Env, path: string): string {
  return disk.remote === undefined ? path : resolve(path);
}

export function withAbsolutePaths(env: Env, storeConfig: EmbeddedOptions['storeConfig']): Record<string, unknown> {
  const entries = Object.entries(storeConfig ?? {}).map(([key, value]) => {
    const isPath = /[.-](path|dir|file|filename)$/.test(key) && typeof value === 'string' && value !== '';
    return [key, isPath ? absolutePath(env, value) : value];
  });
  return Object.fromEntries(entries);
}

interface StartedStore {
  readonly store: Store;
  readonly config: StoreConfig;
  readonly hasHiddenV1Data: boolean;
}

async function startStore(env: Env, directory: string, options: EmbeddedOptions): Promise<StartedStore> {
  const { signal } = options;
  const hasConsole = isInspected(options);
  const config = storeConfigOf(env, directory, options);
  let hasHiddenV1Data = false;
  const onHiddenV1Data = (): void => {
    hasHiddenV1Data = true;
  };
  const store = await createEmbeddedStore(env, config, {
    processMetrics: false,
    embedded: { onHiddenV1Data, hasConsole },
    ...(hasConsole && { cpuSeconds: threadCpuSeconds }),
    ...given({ signal }),
  });
  return { store, config, hasHiddenV1Data };
}

/** An option that the running servers do not honor. */
export interface Conflict {
  readonly description: string;
  /** The key of `storeConfig`, if a restart of the servers can change it. */
  readonly key?: string;
}

/** Throws ConfigError for options with which no servers could be started. */
export function conflictsWith(running: Settings, env: Env, directory: string, options: EmbeddedOptions): Conflict[] {
  for (const name of ['apiVersion', 'enableTtl'] as const) {
    if ((options[name] ?? running[name]) === running[name]) continue;
    return [{ description: `${name} ${running[name]}, not ${options[name]}` }];
  }
  pdConfigOf(directory, options);
  const keys = Object.keys(options.storeConfig ?? {}) as (keyof StoreConfig)[];
  if (keys.length === 0) return [];
  const actual = storeConfigOf(env, directory, running);
  const wanted = storeConfigOf(env, directory, {
    ...running,
    storeConfig: { ...running.storeConfig, ...options.storeConfig },
  });
  // The description omits the values, which may be secrets.
  return keys
    .filter((key) => !isDeepStrictEqual(actual[key], wanted[key]))
    .map((key) => ({ key, description: `another value of storeConfig['${key}']` }));
}
