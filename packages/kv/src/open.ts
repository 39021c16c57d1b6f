/** Opens a database in a directory, in memory or on a cluster. The server code is loaded only for the first two. */

import { setMaxListeners } from 'node:events';
import { describeError } from '@tessera/base';
import { type Client, type ConnectOptions, connect, InvalidArgumentError } from '@tessera/client';
import { chooseKeys } from '@tessera/client/api-version';
import { cursorStampOf, internalClientOf, keyLayoutOf, portsOf, sharedServicesOf } from '@tessera/client/extension';
import { applyProfile, defaultProfilePath, readProfile } from '@tessera/client/profile';
import type { ConsoleOptions } from '@tessera/embedded';
import { type Env, InlineHelpers, withScheduler } from '@tessera/env';
import { beforeExit, createApplicationEnv, holdProcess } from '@tessera/env/application';
import { warnProgram } from '@tessera/env/node';
import { Layout, namespacePrefix } from '@tessera/kv-format';
import { Database, SWEEP_MS_MAX } from './database.ts';
import { IdlePolls } from './idle-polls.ts';
import { type Location, parseLocation, profileLocation, USE_APP } from './location.ts';
import { LockLines } from './lock-lines.ts';
import {
  ANY,
  APP_NAME,
  checkArgument,
  checkOptions,
  DURATION,
  FLAG,
  FUNCTION,
  given,
  NAME,
  type Rules,
  rule,
  SIGNAL,
} from './options.ts';
import { AutoScope, type Context, type FailedJob } from './scope.ts';
import { sweep, untilExpiryMs } from './sweeper.ts';

/** Options of {@link open}. Those that apply only to a cluster or only to an embedded database are otherwise rejected. */
export interface OpenOptions {
  /**
   * The name of the application's namespace, which separates its entries, locks, queues, tables and migrations from
   * those of other applications in the database. Default: the namespace 'default', and the tables without a namespace.
   */
  readonly app?: string;
  /** Allows the app 'default', which shares its entries, locks and queues with the handles that have no `app`. */
  readonly sharesEntries?: boolean | undefined;
  /** The keyspace, which selects API V2. Default: 'DEFAULT' if the cluster or the directory uses that version. */
  readonly keyspace?: string;
  /** @internal Set by the shell for `--api-version 1`. */
  readonly staysWithV1?: boolean | undefined;
  /** The timeout of each request, including its retries. Default: 20 seconds. */
  readonly timeoutMs?: number | undefined;
  /**
   * How long old versions are kept before garbage collection, at least 10 minutes. That is the default of an embedded
   * database. A cluster is collected by this process only if the option is set, because it affects all its users.
   * `Infinity` keeps all versions. In a shared directory, the longest time of all open handles applies. The
   * directory records the value that was passed last, which then also applies to programs without the option.
   */
  readonly keepVersionsMs?: number | undefined;
  /**
   * The maximum time for which a transaction, listing or query holds garbage collection back. Default: 24 hours, or the
   * cluster's `gc.max-wait-time`, which also limits this option.
   */
  readonly maxGcHoldMs?: number | undefined;
  /** Rejects every other attempt to open the directory, instead of sharing the database with it. Default: false. */
  readonly exclusive?: boolean | undefined;
  /**
   * Runs the database of a shared directory in this process only while no handle without this option is open. Use it in
   * a process that may block its event loop, such as a queue worker. Default: false.
   */
  readonly preferAttached?: boolean | undefined;
  /** @internal Set by the shell, which must never restart the database of an application with its own `storeConfig`. */
  readonly keepsOwner?: boolean | undefined;
  /**
   * The path of a connection profile, which supplies the endpoints, credentials, keyspace and `app`. A URL and the
   * other options override its values. It cannot be combined with a directory.
   */
  readonly profile?: string | undefined;
  /** Enables TLS for the connections to a cluster. */
  readonly tls?: ConnectOptions['tls'] | undefined;
  /** The authentication token for a cluster, or a fast function that returns the current one. */
  readonly token?: string | (() => string) | undefined;
  /** Keys of the store's configuration file for an embedded database, such as `storage.block-cache.capacity`. */
  readonly storeConfig?: Readonly<Record<string, unknown>> | undefined;
  /**
   * Serves the web console of an embedded database, which keeps the process alive until `close`. `true` means
   * 127.0.0.1:2389, and prints the URL. Default: false.
   */
  readonly console?: boolean | ConsoleOptions | undefined;
  /** Receives the errors of background work, and those of queue handlers with their job. Default: a process warning. */
  readonly onError?: ((error: unknown, job?: FailedJob) => void) | undefined;
  /**
   * Creates OpenTelemetry spans for the calls on entries, locks, tables, transactions and jobs. It needs the package
   * `@opentelemetry/api`, and uses the SDK that the application has registered. Default: false.
   */
  readonly tracing?: boolean | undefined;
  /** Cancels the opening. */
  readonly signal?: AbortSignal | undefined;
  /** @internal Replaces Node's clock, disk and network, for tests. */
  readonly env?: Env | undefined;
}

const OPEN: Rules<OpenOptions> = {
  app: APP_NAME,
  sharesEntries: FLAG,
  keyspace: NAME,
  staysWithV1: FLAG,
  timeoutMs: DURATION,
  maxGcHoldMs: (value) => (value === Infinity ? undefined : DURATION(value)),
  keepVersionsMs: (value) =>
    typeof value === 'number' && value >= KEEP_MS ? undefined : `at least ${KEEP_MS} (10 minutes)`,
  exclusive: FLAG,
  preferAttached: FLAG,
  keepsOwner: FLAG,
  profile: NAME,
  tls: ANY,
  token: rule(
    (value) => typeof value === 'function' || (typeof value === 'string' && value !== ''),
    'a string that is not empty, or a function',
  ),
  storeConfig: ANY,
  console: ANY,
  onError: FUNCTION,
  tracing: FLAG,
  signal: SIGNAL,
  env: ANY,
};
const CLUSTER_ONLY = ['profile', 'tls', 'token'] as const;
const EMBEDDED_ONLY = ['storeConfig', 'console', 'exclusive', 'preferAttached'] as const;
const KEEP_MS = 10 * 60_000;
/** With less memory, the store's own plan sizes the memtables of `:memory:`. */
const SMALL_MACHINE_BYTES = 2 * 1024 ** 3;

/**
 * Opens a database. `location` is a directory, which is created if necessary, `:memory:` for a database that is lost
 * when it closes, or the URL of a cluster's placement drivers, such as `tessera://pd1:2379,pd2:2379`.
 *
 * Any number of handles and processes on one machine can open the same directory.
 *
 * An idle database does not keep the process alive, and no acknowledged write is lost if the process exits without
 * calling `close`.
 */
export function open(location: string | URL, options?: OpenOptions): Promise<Database>;
/** Opens the cluster of a connection profile: `options.profile`, or else the environment variable `TESSERA_PROFILE`. */
export function open(options?: OpenOptions): Promise<Database>;
export async function open(...args: readonly unknown[]): Promise<Database> {
  // `open(undefined)` is usually an unset variable. It is an error, and does not select the profile.
  const hasLocation = args.length > 0 && Object.prototype.toString.call(args[0]) !== '[object Object]';
  if (!hasLocation && args.length > 1) parseLocation(args[0] as string);
  const [options = {}] = args.slice(hasLocation ? 1 : 0) as OpenOptions[];
  const former = ['namespace', 'tableNamespace'].find((name) => Object.hasOwn(options ?? {}, name));
  if (former !== undefined) throw new InvalidArgumentError(`open: there is no option "${former}"; ${USE_APP}`);
  checkOptions('open', options, OPEN);
  const target = hasLocation ? parseLocation(args[0] as string | URL) : profileLocation(options.profile);
  checkApplicable(target, options);
  const app = await appOf(target, options);
  const namespace = app ?? 'default';
  const layout = new Layout(namespace);
  const endpoint = target.kind === 'cluster' ? target.endpoints?.[0] : undefined;
  const tracer = options.tracing
    ? new (await import('./opentelemetry.ts')).OpenTelemetryTracer(namespace, endpoint)
    : undefined;
  const env = withScheduler(options.env ?? createApplicationEnv(target.kind !== 'cluster'));
  const report = reporter(options.onError);
  const { client, hasEntries } = await holdProcess(
    target.kind === 'cluster'
      ? openCluster(target, env, options, namespace)
      : openLocal(target, env, options, report).then((local) => ({ client: local, hasEntries: true })),
  );
  const closing = new AbortController();
  // Each held lock and job listens to the signal.
  setMaxListeners(0, closing.signal);
  const { clock } = portsOf(client);
  const scope: AutoScope = new AutoScope({
    client,
    internal: internalClientOf(client),
    services: sharedServicesOf(client),
    stamp: cursorStampOf(client),
    layout,
    clock,
    closing: closing.signal,
    report,
    consumers: new Set(),
    idlePolls: new IdlePolls(clock, () => scope.reader()),
    lockLines: new LockLines(),
    tracer,
  });
  const { sweeper } = scope.context.services;
  sweeper.reportTo(report);
  if (hasEntries) sweeper.schedule('entries', { run: () => sweep(scope), untilDueMs: () => untilExpiryMs(scope) });
  await holdProcess(sweeper.finishFirstRun('entries'));
  if (options.env === undefined) beforeExit(() => sweeper.finishAll(SWEEP_MS_MAX), closing.signal);
  const { keepVersionsMs: keepMs = Infinity } = options;
  if (target.kind === 'cluster' && keepMs < Infinity) {
    sweeper.schedule('gc', { run: () => client.gc({ keepMs }), intervalMs: KEEP_MS });
  }
  if (options.console) {
    void holdProcess(new Promise((resolve) => closing.signal.addEventListener('abort', resolve)));
  }
  return new Database(scope, closing, app, target.kind === 'memory');
}

/** Ignoring one of these options could leave data unencrypted, or hide that the location is the wrong one. */
function checkApplicable({ kind }: Location, options: OpenOptions): void {
  const name = (kind === 'cluster' ? EMBEDDED_ONLY : CLUSTER_ONLY).find((each) => options[each]);
  if (name === undefined) return;
  const [needed, given] = kind === 'cluster' ? ['a local database', 'a cluster'] : ['a cluster', 'a local database'];
  throw new InvalidArgumentError(`open: the option ${name} is for ${needed}, so it cannot be used with ${given}`);
}

/** The `app` of a profile applies unless the caller names another. */
async function appOf(target: Location, options: OpenOptions): Promise<string | undefined> {
  const named = setting('app', target, options);
  const usesVariable = target.kind === 'cluster' && target.endpoints === undefined;
  const profile = options.profile ?? (usesVariable ? defaultProfilePath() : undefined);
  const app = named ?? (profile === undefined ? undefined : (await readProfile(profile)).app);
  if (app !== undefined) checkArgument('open', 'app', app, APP_NAME);
  if ((app === 'default') !== (options.sharesEntries === true)) {
    throw new InvalidArgumentError(
      app === 'default'
        ? "open: the app 'default' would share its entries with every handle that has no app; choose another name, or " +
            'pass { sharesEntries: true } if that is intended'
        : "open: the option sharesEntries is only for the app 'default'",
    );
  }
  return app;
}

function setting(name: 'app' | 'keyspace', target: Location, options: OpenOptions): string | undefined {
  const inUrl = target.kind === 'cluster' ? target[name] : undefined;
  if (inUrl === undefined || (options[name] ?? inUrl) === inUrl) return inUrl ?? options[name];
  throw new InvalidArgumentError(
    `open: the URL has ${name} "${inUrl}", but the option is "${options[name]}"; remove one`,
  );
}

function commonOptions(target: Location, options: OpenOptions) {
  const { timeoutMs, maxGcHoldMs, signal } = options;
  const keyspace = setting('keyspace', target, options);
  return given({
    timeoutMs,
    maxGcHoldMs,
    signal,
    keyspace,
    apiVersion: keyspace === undefined ? undefined : (2 as const),
  });
}

async function openCluster(
  target: Location & { readonly kind: 'cluster' },
  env: Env,
  options: OpenOptions,
  namespace: string,
): Promise<{ client: Client; hasEntries: boolean }> {
  const { profile, tls, token, signal } = options;
  const pdEndpoints = target.endpoints;
  const named = { env, ...commonOptions(target, options), ...given({ pdEndpoints, profile, tls, token }) };
  const connection = profile === undefined && pdEndpoints !== undefined ? named : await applyProfile(named, true);
  const client = await connect(connection);
  if (keyLayoutOf(client).apiVersion === 2 || options.staysWithV1 === true) return { client, hasEntries: true };
  const choice = await chooseKeys(client, namespacePrefix(namespace), given({ signal })).catch(async (error) => {
    await client.close();
    throw error;
  });
  if (choice === 'DEFAULT') {
    await client.close();
    return { client: await connect({ ...connection, apiVersion: 2 }), hasEntries: true };
  }
  if (choice === 'V1 in V2') {
    warnProgram(
      'open: the cluster uses API V2, but this handle uses keys of API V1, because the cluster has such keys or the ' +
        "user's role names them. Tables work there, but entries, locks and queues need the option keyspace, such as " +
        "'DEFAULT', and a keyspace has its own tables",
    );
  }
  return { client, hasEntries: choice === 'V1' };
}

async function openLocal(
  target: Exclude<Location, { readonly kind: 'cluster' }>,
  env: Env,
  options: OpenOptions,
  report: (error: unknown) => void,
): Promise<Client> {
  const { storeConfig, keepVersionsMs = KEEP_MS, exclusive = false, preferAttached = false } = options;
  const { openEmbedded } = await import('@tessera/embedded');
  const embedded = {
    ...commonOptions(target, options),
    ...given({ storeConfig, console: options.console, keepsOwner: options.keepsOwner }),
    keepVersionsMs,
    recordsRetention: options.keepVersionsMs !== undefined && options.keepsOwner !== true,
    onFailure: report,
    onError: report,
  };
  if (target.kind === 'directory')
    return await openEmbedded(target.path, { ...embedded, env, exclusive, preferAttached });
  const { MemoryDisk } = await import('@tessera/env/memory');
  // Worker threads cannot reach an in-memory disk.
  const inMemory = {
    ...env,
    disk: new MemoryDisk({ clock: env.clock, isVolatile: true }),
    helpers: new InlineHelpers(env.tasks),
  };
  const isSized = Object.keys(storeConfig ?? {}).some((key) => /memory|write-buffer/.test(key));
  const memoryConfig = {
    // The reserve for a full disk is a file, which would only take memory.
    'storage.reserve-space': '0KiB',
    // The allocator keeps much of what a flush on this thread has used.
    ...(!isSized &&
      (env.memory?.totalBytes ?? 0) >= SMALL_MACHINE_BYTES && { 'rocksdb.defaultcf.write-buffer-size': '16MiB' }),
    ...storeConfig,
  };
  return await openEmbedded('/memory', { ...embedded, storeConfig: memoryConfig, env: inMemory });
}

/** Background loops call the result, so it never throws. */
function reporter(onError: OpenOptions['onError']): Context['report'] {
  const warn = (error: unknown, job?: FailedJob): void => {
    const what = job === undefined ? 'background work' : `job ${job.id} of the queue "${job.queue}"`;
    warnProgram(`${what} failed: ${describeError(error)}; pass onError to open() to handle such errors`);
  };
  return (error, job) => {
    const report = onError ?? warn;
    try {
      // The callback may be an async function, or one that prints all its arguments.
      const result = job === undefined ? report(error) : report(error, summaryOf(job));
      Promise.resolve(result).catch(warn);
    } catch (thrown) {
      warn(thrown);
    }
  };
}

function summaryOf({ id, queue, value, attempt }: FailedJob): FailedJob {
  return { id, queue, value, attempt };
}
