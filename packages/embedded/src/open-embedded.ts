/**
 * A placement driver, one store and their client in this process. They run the same code as in a cluster. The client
 * calls the store and the timestamp oracle directly, and everything else uses an in-memory network.
 *
 *   await using db = await openEmbedded('./data');
 *   await db.transaction(async (txn) => { ... });
 *
 * An acknowledged write is in the synced Raft log, so it survives `kill -9` and power loss. With `exclusive: false`, the
 * servers may run in another handle or process instead (membership.ts).
 */

import { once } from 'node:events';
import { describeError, silentLogger, TesseraError } from '@tessera/base';
import { type Client, type ConnectOptions, connect, InvalidArgumentError } from '@tessera/client';
import { forgetSafePoint, revokeLeases, setLeaseHolders } from '@tessera/client/extension';
import { checkDirectoryName } from '@tessera/client-core/directory-name';
import { EmbeddedError } from '@tessera/client-core/embedded-error';
import { given, OptionCheck } from '@tessera/client-core/option-check';
import { DiskError, IdleMode, makeDurableDirectory, type Network, withScheduler } from '@tessera/env';
import { beforeExit, holdProcess } from '@tessera/env/application';
import { createNodeEnv, nodeVariables, warnProgram } from '@tessera/env/node';
import { PdHttpClient } from '@tessera/pd-client/http';
import { Collector } from './collector.ts';
import { consoleAddressOf, consoleOptionsOf, serveConsole, standByForConsole } from './console-server.ts';
import { checkNotForeign } from './foreign-directory.ts';
import { Membership } from './membership.ts';
import type { EmbeddedOptions } from './options.ts';
import { recordRetention } from './retention.ts';
import { absolutePath, PD_ADDRESS, type Servers } from './servers.ts';

const OPTIONS = new OptionCheck<EmbeddedOptions>({
  timeoutMs: true,
  maxInFlight: true,
  maxGcHoldMs: true,
  keyspace: true,
  signal: true,
  apiVersion: true,
  enableTtl: true,
  keepVersionsMs: true,
  recordsRetention: true,
  storeConfig: true,
  console: true,
  onFailure: true,
  onError: true,
  exclusive: true,
  preferAttached: true,
  keepsOwner: true,
  log: true,
  env: true,
  transport: true,
});

const PERMISSION_HINT =
  "; Node's permission model denies this operation. It disables fsync for all paths, and no write is durable without " +
  "fsync. Run without --permission, or open ':memory:'";
const PD_URL = `http://${PD_ADDRESS}`;
/** After a takeover, garbage collection waits until the other handles have attached and stated what they need. */
const REATTACH_MS = 5000;

/**
 * Opens the database in `directory`, and creates it if it does not exist. Closing the client closes the database.
 * Rejects with {@link EmbeddedError}, or with ConfigError for an invalid `storeConfig`, and leaves nothing running.
 */
export async function openEmbedded(directory: string, options: EmbeddedOptions = {}): Promise<Client> {
  checkDirectoryName('openEmbedded', directory);
  OPTIONS.check('openEmbedded', options);
  const consoleOptions = consoleOptionsOf(options.console);
  checkSharing(options);
  const isShared = options.exclusive === false;
  const ports = withScheduler(options.env ?? createNodeEnv({ log: options.log ?? silentLogger }));
  const idle = new IdleMode(ports.clock);
  const env = { ...ports, clock: idle.clock };
  const { timeoutMs, maxInFlight, keyspace, signal, transport = nodeVariables['TESSERA_TEST_TRANSPORT'] } = options;
  const { onError = (error) => env.log.warn?.('background work failed', { error: describeError(error) }) } = options;
  const parts = new AsyncDisposableStack();
  const failed = Promise.withResolvers<Error>();
  const connected = Promise.withResolvers<{ client: Client; collector: Collector }>();
  let opened: Client | undefined;
  const revokeOwnLeases = async (): Promise<void> => opened && (await revokeLeases(opened));
  try {
    signal?.throwIfAborted();
    await makeDurableDirectory(env.disk, directory);
    await checkNotForeign(env.disk, directory);
    const membership = new Membership(env, idle, absolutePath(env, directory), options, {
      onFailure: failed.resolve,
      onTakeover: () => void connected.promise.then(({ client, collector }) => collector.run(client, REATTACH_MS)),
      onOwnerGone: () => {
        if (opened !== undefined) forgetSafePoint(opened);
        void revokeOwnLeases();
      },
      revokeLeases: revokeOwnLeases,
    });
    parts.defer(() => membership.close());
    const { apiVersion, entryBytesMax, consoleAddress } = await membership.join();
    if (keyspace !== undefined && apiVersion !== 2)
      throw new InvalidArgumentError(`the option keyspace needs apiVersion: 2, but the database has version 1`);
    const { servers } = membership;
    // The owner of a shared directory may hand it over, so its client must not be tied to these servers.
    const fixed = isShared ? undefined : servers;
    const network = fixed?.network ?? membership.network;
    const isFirst = servers !== undefined && !membership.hasRequestedHandover;
    if (servers === undefined && apiVersion === 2 && keyspace !== undefined) await ensureKeyspace(network, keyspace);
    if (consoleOptions !== undefined) {
      const isServed =
        servers === undefined && consoleAddress !== undefined && consoleAddress === consoleAddressOf(consoleOptions);
      const listener = await (isServed ? standByForConsole : serveConsole)(env, network, PD_URL, consoleOptions);
      parts.defer(() => listener.close());
      // The console's charts need continuous samples.
      parts.use(idle.addDeadline(() => 0));
    }
    const collector = new Collector(env, membership, onError);
    parts.defer(() => collector.close());
    parts.use(idle.addDeadline(() => collector.prepareForIdle()));
    if (isFirst) await collector.recover();
    const client = await connect({
      pdEndpoints: [PD_ADDRESS],
      env: { ...env, network },
      isAlone: isFirst,
      ...(transport !== 'grpc' && { direct: directPath(fixed, membership, idle, entryBytesMax) }),
      onClose: () => parts.disposeAsync(),
      ...given({ timeoutMs, maxInFlight, maxGcHoldMs: options.maxGcHoldMs, apiVersion, keyspace, signal }),
    });
    // A database on a full disk must still open.
    if (options.keepVersionsMs !== undefined && options.recordsRetention !== false)
      await recordRetention(client, options.keepVersionsMs).catch(onError);
    // This runs before the last GC pass, which the log's checkpoint holds back.
    const flushLog = async (): Promise<void> => await membership.servers?.flushLog();
    parts.defer(flushLog);
    const closing = parts.adopt(new AbortController(), (controller) => controller.abort());
    if (env.disk.remote !== undefined) beforeExit(flushLog, closing.signal);
    setLeaseHolders(client, {
      isOnlyClient: () => membership.isAlone,
      revokeOthers: () => membership.revokeOtherLeases(),
    });
    // Node's own timers keep the process alive until `close`, which parked ticks would not.
    if (ports.clock.isRealTime === true) void holdProcess(once(closing.signal, 'abort'));
    opened = client;
    if (servers !== undefined) void collector.run(client, isFirst ? 0 : REATTACH_MS);
    connected.resolve({ client, collector });
    void failed.promise.then((error) => closeAfterFailure(client, error, options));
    return client;
  } catch (error) {
    await parts.disposeAsync().catch(onError);
    if (error instanceof EmbeddedError || isConfigError(error)) throw error;
    const hint = error instanceof DiskError && error.errno === 'ERR_ACCESS_DENIED' ? PERMISSION_HINT : '';
    throw new EmbeddedError('Embedded:Open', `cannot open ${directory}: ${(error as Error).message}${hint}`, error);
  }
}

function checkSharing(options: EmbeddedOptions): void {
  for (const name of ['exclusive', 'preferAttached'] as const) {
    if (typeof (options[name] ?? true) === 'boolean') continue;
    throw new InvalidArgumentError(`openEmbedded: ${name} must be true or false, not "${String(options[name])}"`);
  }
  if (options.preferAttached === true && options.exclusive !== false) {
    throw new InvalidArgumentError('preferAttached needs a shared directory; pass exclusive: false');
  }
}

/** Without fixed `servers`, the direct path declines every request while the handle is not the owner. */
function directPath(
  servers: Servers | undefined,
  membership: Membership,
  idle: IdleMode,
  entryBytesMax: number,
): NonNullable<ConnectOptions['direct']> {
  if (servers !== undefined)
    return { store: servers.store.direct, tso: servers.pd.tryTimestamps, tsoTime: servers.pd.tsoTime };
  // An attached handle does not wait for the owner to wake it, because it must notice if the owner is unresponsive.
  const serversForRequest = (): Servers | undefined => {
    idle.wake();
    return membership.servers;
  };
  return {
    tso: (count) => serversForRequest()?.pd.tryTimestamps(count),
    tsoTime: () => membership.servers?.pd.tsoTime(),
    store: {
      entryBytesMax,
      get writeMemory() {
        return membership.servers?.store.direct.writeMemory;
      },
      call: (method, request, receiver, sizeBytes) =>
        serversForRequest()?.store.direct.call(method, request, receiver, sizeBytes) ?? false,
      get: (context, key, ts) =>
        membership.servers === undefined ? 'declined' : membership.servers.store.direct.get(context, key, ts),
      getAll: (context, keys, ts, take) => membership.servers?.store.direct.getAll(context, keys, ts, take) ?? false,
      scan: (context, scan, ts) => membership.servers?.store.direct.scan(context, scan, ts) ?? 'declined',
    },
  };
}

/** A request can fail because the owner has changed, or because another handle has just created the keyspace. */
const KEYSPACE_ATTEMPTS = 5;
const KEYSPACE_TIMEOUT_MS = 30_000;
const KEYSPACES_PATH = '/pd/api/v2/keyspaces';

async function ensureKeyspace(network: Network, name: string): Promise<void> {
  const pd = new PdHttpClient(network, [PD_URL], () => ({ timeoutMs: KEYSPACE_TIMEOUT_MS }));
  for (let attempt = 1; ; attempt++) {
    try {
      if ((await pd.request('GET', `${KEYSPACES_PATH}/${encodeURIComponent(name)}`)).status === 200) return;
      const { status, text } = await pd.request('POST', KEYSPACES_PATH, { name });
      if (status === 200) return;
      throw new Error(`cannot create keyspace "${name}": ${text}`);
    } catch (error) {
      if (attempt === KEYSPACE_ATTEMPTS) throw error;
    }
  }
}

/** Never rejects, because an unhandled rejection would end the application. */
async function closeAfterFailure(client: Client, error: Error, { onFailure }: EmbeddedOptions): Promise<void> {
  const notify = async (): Promise<void> => onFailure?.(error);
  // The application receives a failure to close from its own call of `close`.
  const [notified] = await Promise.allSettled([notify(), client.close()]);
  if (notified.status === 'rejected') warnProgram(`the callback onFailure failed: ${describeError(notified.reason)}`);
}

function isConfigError(error: unknown): boolean {
  return error instanceof TesseraError && error.name === 'ConfigError';
}
