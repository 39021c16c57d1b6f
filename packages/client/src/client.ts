/**
 * The cluster client. It connects to the placement driver (PD), and discovers regions and stores on demand.
 *
 *   const client = await connect({ pdEndpoints: ['127.0.0.1:2379'] });
 *   await client.raw.put('key', 'value');
 *   await client.close();
 */

import { silentLogger } from '@tessera/base';
import type { Change, RequestTrace, Transaction, Watch, WatchOptions } from '@tessera/client-core';
import {
  type BeginOptions,
  type Bytes,
  beginTransaction,
  CALL_OPTIONS,
  type CallOptions,
  collectGarbage,
  copyArgument,
  DirectConnection,
  deleteRange,
  EarlierWrites,
  GC_OPTIONS,
  GcHolds,
  type GcOptions,
  type GcResult,
  InternalClient,
  type KeySpace,
  RawClient,
  RESOLVE_LOCKS_OPTIONS,
  type ResolveLocksOptions,
  Router,
  type RunOptions,
  rangeToDelete,
  resolveLocks,
  type Snapshot,
  type SnapshotOptions,
  StoreConnection,
  strayCall,
  TXN_V1_KEYS,
  TxnContext,
  trackWrites,
  V1_KEYS,
  v2Keys,
  type WatchContext,
  watchTxn,
} from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { checkArgument, checkArity, FUNCTION, OptionCheck } from '@tessera/client-core/option-check';
import { type Env, type TlsOptions, withScheduler } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { type DirectStore, type Metadata, storeIdentity } from '@tessera/grpc';
import type { PdClient, TsoTime } from '@tessera/pd-client';
import { existingKeyspace } from '@tessera/pd-client';
import { RequestOrigin } from '@tessera/proto/kvrpcpb';
import type {
  AnyDefinition,
  ColumnName,
  Columns,
  MigrateOptions,
  Migration,
  MigrationInfo,
  MigrationScope,
  PrimaryKey,
  TableDefinition,
  TableInfo,
} from '@tessera/tables';
import type { AnyTable, Table } from '@tessera/tables/table';
import { ClientContext } from './client-context.ts';
import { type ClientParts, PARTS } from './client-parts.ts';
import { connectError, connectPd } from './connect-pd.ts';
import { applyProfile } from './profile.ts';
import { type TlsCertificates, tlsOptionsOf } from './tls-options.ts';

/** Options of {@link connect}. Only `pdEndpoints` is required, unless a profile supplies it. */
export interface ConnectOptions {
  /** The addresses of one or more placement driver (PD) members, as `host:port` or `http(s)://host:port`. */
  readonly pdEndpoints: readonly string[];
  /** The path of a connection profile. Its endpoints, credentials and keyspace are defaults for the other options. */
  readonly profile?: string;
  /** Enables TLS for every connection, with fixed certificates or with a `material` function that returns them. */
  readonly tls?: TlsOptions | TlsCertificates;
  /**
   * Authentication token for a cluster with `security.users` enabled. An invalid token fails immediately with
   * {@link RequestRejectedError} and is not retried.
   *
   * To rotate the token without reconnecting, pass a fast function that returns the current one.
   */
  readonly token?: string | (() => string);
  /** The API version of the stores (`storage.api-version`). Use 1 also for V1 with `enable-ttl`. Default: 1. */
  readonly apiVersion?: 1 | 2;
  /** The keyspace of all keys in API V2. Default: 'DEFAULT'. */
  readonly keyspace?: string;
  /** The default timeout of a call, including all retries. Default: 20 seconds. */
  readonly timeoutMs?: number;
  /** The maximum number of concurrent calls. Further calls reject with {@link OverloadedError}. Default: 100,000. */
  readonly maxInFlight?: number;
  /**
   * The maximum time for which a transaction, listing or query holds garbage collection back. Default: PD's
   * `gc.max-wait-time`, which also limits this option, or 24 hours under TiKV's PD.
   */
  readonly maxGcHoldMs?: number;
  /**
   * The location of the client in terms of the stores' labels, such as `{ zone: 'eu-1' }`. Reads with
   * `replicaRead: 'closest'` prefer the stores that have all of these labels.
   */
  readonly labels?: Readonly<Record<string, string>>;
  /** The client name in the statistics of the stores and PD, and in its GC hold. Default: 'tessera'. */
  readonly name?: string;
  /**
   * The resource group that requests are accounted to.
   * A call waits for the group's request units for up to half of its timeout.
   */
  readonly resourceGroup?: string;
  /**
   * Called with the server-side latency breakdown of each request. Tracing adds overhead, so use it for debugging only.
   * TiKV stores return no traces.
   */
  readonly onTrace?: (trace: RequestTrace) => void;
  /**
   * Set by the embedded database, whose first client this is: transactions that began before `connect` are resolved
   * without waiting for their TTL. The option has no effect on a cluster that is reached over a network.
   *
   * @internal
   */
  readonly isAlone?: boolean;
  /**
   * Set by the embedded database: its store and timestamp oracle, which the client then calls without gRPC.
   *
   * @internal
   */
  readonly direct?: {
    readonly store: DirectStore;
    readonly tso: (count: number) => bigint | undefined;
    readonly tsoTime?: () => TsoTime | undefined;
  };
  /**
   * Set by the console: gRPC metadata for every request to a store, which names the user on whose behalf it acts.
   *
   * @internal
   */
  readonly storeMetadata?: Metadata;
  /** Cancels the connection attempt. */
  readonly signal?: AbortSignal;
  /**
   * Set by the embedded database. Called when the client closes, before `close` resolves.
   *
   * @internal
   */
  readonly onClose?: () => Promise<void>;
  /** Replaces the clock, randomness and network, for tests and simulation. Default: those of Node, without logging. */
  readonly env?: ClientEnv;
}

/** The system interfaces that the client uses. */
export type ClientEnv = Pick<Env, 'clock' | 'random' | 'network' | 'tasks' | 'log'> &
  Partial<Pick<Env, 'memory' | 'describeProcess'>>;

/** The retry budget that client-go uses for one raw operation. */
const DEFAULT_TIMEOUT_MS = 20_000;
/** The transaction of a migration competes with a running application, and its failure prevents a start. */
const MIGRATION_ATTEMPTS = 50;
const DEFAULT_KEYSPACE = 'DEFAULT';
const CONNECT_OPTIONS = new OptionCheck<ConnectOptions>({
  pdEndpoints: true,
  profile: true,
  tls: true,
  token: true,
  apiVersion: true,
  keyspace: true,
  timeoutMs: true,
  maxInFlight: true,
  maxGcHoldMs: (value) => (typeof value === 'number' && value > 0 ? undefined : 'a positive number of milliseconds'),
  labels: (value) =>
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.values(value).every((one) => typeof one === 'string')
      ? undefined
      : "an object of strings, such as { zone: 'eu-1' }",
  name: true,
  resourceGroup: true,
  onTrace: true,
  isAlone: true,
  direct: true,
  storeMetadata: true,
  signal: true,
  onClose: true,
  env: true,
});

/**
 * Connects to a cluster. Without `pdEndpoints` and `profile`, it uses the profile that the environment variable
 * `TESSERA_PROFILE` names. Waits up to `timeoutMs` for a PD leader, and rejects with {@link ClientError}.
 */
export async function connect(given: Partial<ConnectOptions> = {}): Promise<Client> {
  const isObject = typeof given === 'object' && given !== null && !Array.isArray(given);
  // An application that sets `pdEndpoints` to undefined by mistake must not reach the variable's cluster.
  const usesProfile = isObject && (given.profile !== undefined || !('pdEndpoints' in given));
  const options = usesProfile ? await applyProfile(given) : (given as ConnectOptions);
  if (typeof options?.pdEndpoints !== 'object' || options.pdEndpoints === null) {
    throw new InvalidArgumentError("connect needs a list of PD endpoints, as in { pdEndpoints: ['127.0.0.1:2379'] }");
  }
  CONNECT_OPTIONS.check('connect', options);
  const { name = 'tessera', timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const env = withScheduler(options.env ?? createNodeEnv({ log: silentLogger }));
  const { apiVersion = 1, keyspace = DEFAULT_KEYSPACE } = options;
  if (apiVersion === 1 && options.keyspace !== undefined) {
    throw new InvalidArgumentError(
      `connect: keyspace "${keyspace}" needs apiVersion: 2, because in API version 1 all clients share the same keys`,
    );
  }
  const tls = tlsOptionsOf(options.tls);
  const { tso: directTso, tsoTime: directTsoTime } = options.direct ?? {};
  const pd = await connectPd(env, { ...options, tls, name, timeoutMs, directTso, directTsoTime });
  try {
    const keySpaces = apiVersion === 2 ? await loadKeySpaces(pd, keyspace) : V1_KEY_SPACES;
    const aloneSince =
      options.isAlone === true && (options.direct !== undefined || (await isInProcess(env)))
        ? await pd.getTimestamp()
        : 0n;
    return new Client(env, pd, keySpaces, {
      ...options,
      timeoutMs,
      name,
      aloneSince,
      directStore: options.direct?.store,
    });
  } catch (error) {
    pd.close();
    throw connectError(error);
  }
}

/** Whether the cluster runs inside this process, where no other process can reach it. */
async function isInProcess({ network }: ClientEnv): Promise<boolean> {
  const { MemoryNetwork } = await import('@tessera/env/memory');
  return network instanceof MemoryNetwork;
}

interface KeySpaces {
  readonly raw: KeySpace;
  readonly txn: KeySpace;
  /** The keyspace ID in API V2, otherwise undefined. */
  readonly keyspaceId: number | undefined;
}

const V1_KEY_SPACES: KeySpaces = { raw: V1_KEYS, txn: TXN_V1_KEYS, keyspaceId: undefined };

async function loadKeySpaces(pd: PdClient, name: string): Promise<KeySpaces> {
  const { keyspace } = await existingKeyspace(pd, name);
  return keySpacesOf(keyspace?.kind === 'id' ? keyspace.value : 0);
}

function keySpacesOf(keyspaceId: number | undefined): KeySpaces {
  if (keyspaceId === undefined) return V1_KEY_SPACES;
  return { raw: v2Keys('raw', keyspaceId), txn: v2Keys('txn', keyspaceId), keyspaceId };
}

/** A connected client, returned by {@link connect}. It is safe for concurrent use, so one per process is enough. */
export class Client {
  /** The raw key-value API, which reads and writes without transactions. */
  readonly raw: RawClient;
  /** The PD client, for operations that this class has no method for. It is closed together with this client. */
  readonly pd: PdClient;
  /** @internal Only `extension.ts` reads this. */
  readonly [PARTS]: ClientParts<Client>;
  readonly #router: Router;
  readonly #txn: TxnContext;
  readonly #watching: WatchContext;
  readonly #onClose: () => Promise<void>;
  /** The routers by API version, which this client shares with the clients of its other keyspaces. */
  readonly #routers: Map<number, Router>;
  /** The GC holds by keyspace ID, which this client shares with all clients that are derived from it. */
  readonly #holds: Map<number | undefined, GcHolds>;

  readonly #ownsPd: boolean;
  #closing: Promise<void> | undefined;

  static {
    trackWrites(Client.prototype, ['transaction', 'deleteRange'], (client) => client.#txn.core.guard.current);
  }

  constructor(
    env: ClientEnv,
    pd: PdClient,
    keySpaces: KeySpaces,
    options: Pick<ConnectOptions, 'tls' | 'token' | 'maxInFlight' | 'onClose' | 'onTrace' | 'resourceGroup'> & {
      readonly timeoutMs: number;
      readonly name: string;
      readonly labels?: ConnectOptions['labels'];
      readonly aloneSince: bigint;
      readonly maxGcHoldMs?: number;
      /** @internal */
      readonly directStore?: DirectStore | undefined;
      /** @internal */
      readonly storeMetadata?: Metadata;
      /** @internal */
      readonly passesRangeFences?: boolean;
      /** @internal */
      readonly routers?: Map<number, Router>;
      /** @internal */
      readonly holds?: Map<number | undefined, GcHolds>;
    },
  ) {
    const { clusterId } = pd;
    const { raw, txn, keyspaceId } = keySpaces;
    const credentials = { tls: tlsOptionsOf(options.tls), token: options.token, metadata: options.storeMetadata };
    this.pd = pd;

    this.#onClose = options.onClose ?? (async () => {});
    const { onTrace, resourceGroup, directStore } = options;
    const grouped = resourceGroup && { resourceControlContext: { resourceGroupName: resourceGroup } };
    const traceId = onTrace === undefined ? 0n : BigInt(env.random.u32()) + 1n;
    const traced = onTrace && { traceContext: { remoteParentSpans: [{ traceId, spanId: 0n }] } };
    this.#routers = options.routers ?? new Map();
    this.#ownsPd = options.routers === undefined;

    this.#router =
      this.#routers.get(raw.apiVersion) ??
      new Router(env, {
        pd,
        context: {
          clusterId,
          apiVersion: raw.apiVersion,
          requestSource: options.name,
          requestOrigin: RequestOrigin.RequestOriginTessera,
          ...(options.passesRangeFences && { passesRangeFences: true }),
          ...traced,
          ...grouped,
        },
        timeoutMs: options.timeoutMs,
        maxInFlight: options.maxInFlight,
        resourceGroup,
        labels: options.labels,
        directStore,
        openStore: ({ host, port }, sink, storeId) => {
          const address = { host, port, addressee: storeIdentity(storeId), ...credentials };
          const openGrpc = (): StoreConnection =>
            new StoreConnection(env, address, sink, onTrace && { traceId, onTrace });
          return directStore === undefined ? openGrpc() : new DirectConnection(env.tasks, directStore, sink, openGrpc);
        },
      });
    this.#routers.set(raw.apiVersion, this.#router);
    this.#holds = options.holds ?? new Map();
    const holds = this.#holds.get(keyspaceId) ?? new GcHolds(env, pd, keyspaceId, options);
    this.#holds.set(keyspaceId, holds);
    this.#txn = new TxnContext(env, pd, this.#router, txn, keyspaceId, options.aloneSince, holds);

    this.#watching = { env, router: this.#router, txn: this.#txn };
    this[PARTS] = {
      context: new ClientContext(env, credentials, keyspaceId, options),
      watching: this.#watching,
      internal: Object.assign(new InternalClient(this.#txn), { watch: this.watch.bind(this) }),
      derive: (id, changes) =>
        new Client(env, pd, keySpacesOf(id), {
          ...options,
          ...changes,
          holds: this.#holds,
          routers: changes ? new Map() : this.#routers,
        }),
    };
    this.raw = new RawClient(this.#router, raw, this.#watching);
    // Readers and writers would resolve leftover locks on demand, but watches only wait for them.
    const end = () => this.resolveLocks({ allKeyspaces: true });
    if (options.aloneSince > 0n && this.#ownsPd) void this.#txn.background.run('resolve leftover locks', end);
  }

  /** @internal For tests. Tessera's packages use `extension.ts`. */
  get context(): ClientContext {
    return this[PARTS].context;
  }

  /** The cluster ID reported by PD. */
  get clusterId(): bigint {
    return this.pd.clusterId;
  }

  /** The number of calls in flight. */
  get inFlight(): number {
    return this.#router.inFlight + this.raw.waiting;
  }

  // Transactions. Their keys are separate from raw keys.

  /** Begins a transaction at the current timestamp. Finish it with `commit` or `rollback`, or use `await using`. */
  async begin(options: BeginOptions = {}): Promise<Transaction> {
    this.#txn.core.guard.check('begin');
    return await beginTransaction(this.#txn, options, undefined, EarlierWrites.now(this.#txn));
  }

  /**
   * Runs `work` in a transaction and commits it. After a write conflict or another retryable error, `work` runs again
   * in a new transaction, up to `maxAttempts` times, so it must have no side effects outside the transaction. If `work`
   * throws any other error, the transaction is rolled back and the error is rethrown. While `work` runs, its other calls
   * on this client are rejected, unless they are made in {@link Transaction.outside}.
   */
  async transaction<T>(work: (txn: Transaction) => Promise<T>, options: RunOptions = {}): Promise<T> {
    checkArgument('transaction', 'the first argument', work, FUNCTION);
    this.#txn.core.guard.check('transaction');
    return await this[PARTS].internal.transaction((txn) => txn.runCallback(() => work(txn)), options ?? {}, true);
  }

  /**
   * Returns a read-only snapshot at the timestamp `ts`, or at the current timestamp if `ts` is undefined. Rejects with
   * {@link InvalidArgumentError} if `ts` is in the future.
   */
  snapshot(ts?: bigint, options: SnapshotOptions & CallOptions = {}): Promise<Snapshot> {
    if (this.#txn.core.guard.current !== undefined) return Promise.reject(strayCall('snapshot'));
    return this[PARTS].internal.snapshot(ts, options);
  }

  /** Opens an existing table with its stored definition, for migrations and tools. Opening it writes nothing. */
  table(name: string, options?: CallOptions): Promise<AnyTable>;
  /**
   * Opens a table, and creates it if it does not exist. A table has typed columns, is read and written in transactions,
   * and pushes filters down to the stores. Rejects with {@link TableChangedError} if the stored definition is
   * incompatible.
   */
  table<const C extends Columns, const P extends PrimaryKey<C>, O extends ColumnName<C> = never>(
    definition: TableDefinition<C, P, O>,
    options?: CallOptions,
  ): Promise<Table<C, P, O>>;
  async table(definition: object | string, options?: CallOptions): Promise<unknown> {
    const copy = copyArgument(definition) as AnyDefinition | string;
    // An application that uses no tables does not load their code.
    const { openTable } = await import('@tessera/tables/table');
    return await openTable(this[PARTS].internal, this.#txn, copy, options);
  }

  /** Lists all tables by name, each with its stored definition and the state of its indexes. */
  async tables(options?: CallOptions): Promise<TableInfo[]> {
    const { listTables } = await import('@tessera/tables/table');
    return await listTables(this[PARTS].internal, this.#txn, options);
  }

  /**
   * Applies the migrations that the database has not recorded yet, in the order of the list, and returns the names of
   * those that this call has completed. Each step applies exactly once, so every process may call it at startup.
   * Rejects with {@link MigrationError}.
   */
  async migrate(migrations: readonly Migration[], options?: MigrateOptions): Promise<string[]> {
    checkArity('migrate', arguments, 2);
    this.#txn.core.guard.check('migrate');
    const scope: MigrationScope<Transaction> = {
      prefix: '',
      transact: (work) => this.transaction((txn) => work(txn, txn), { maxAttempts: MIGRATION_ATTEMPTS }),
    };
    const { migrate } = await import('@tessera/tables/migrate');
    return await migrate(this[PARTS].internal, this.#txn, scope, migrations, options);
  }

  /** Lists the migrations that have been applied or begun, in that order. */
  async migrations(): Promise<MigrationInfo[]> {
    checkArity('migrations', arguments, 0);
    const { listMigrations } = await import('@tessera/tables/migrate');
    return await listMigrations(this[PARTS].internal, this.#txn, '');
  }

  /**
   * Streams committed changes in commit order across all regions. The watch starts at the current time, or at any
   * earlier timestamp that has not been garbage-collected.
   *
   *   for await (const change of client.watch({ prefix: 'user/' })) cache.apply(change);
   */
  watch(options: WatchOptions = {}): Watch<Change> {
    return watchTxn(this.#watching, options);
  }

  /**
   * Destroys all versions of the keys in `[start, end)`. `end` must not be empty. A transaction that touches the range
   * is wholly before the deletion, wholly after it, or fails with a retryable error.
   */
  async deleteRange(start: Bytes, end: Bytes, options: CallOptions = {}): Promise<void> {
    CALL_OPTIONS.check('deleteRange', options);
    this.#txn.core.guard.check('deleteRange');
    await deleteRange(this.#txn, rangeToDelete(this.#txn.keys, start, end), options);
  }

  /** Resolves old locks and advances the GC safe point, so that the stores can garbage-collect old versions. */
  async gc(options: GcOptions = {}): Promise<GcResult> {
    GC_OPTIONS.check('gc', options);
    return await collectGarbage(this.#txn, this.#txnIn(options.keyspaceId), options);
  }

  /** Resolves the locks of finished or abandoned transactions, as a reader would, and returns how many it resolved. */
  async resolveLocks(options: ResolveLocksOptions = {}): Promise<number> {
    RESOLVE_LOCKS_OPTIONS.check('resolveLocks', options);
    const operation = this.#txn.operation('resolveLocks', options);
    const context = options.allKeyspaces ? this.#txnIn(undefined) : this.#txn;
    const now = await this.#txn.timestamp(operation);
    const { resolvedLocks } = await resolveLocks(context, context.keys, now, operation);
    return resolvedLocks;
  }

  #txnIn(keyspaceId: number | undefined): TxnContext {
    const { context, derive } = this[PARTS];
    return keyspaceId === context.keyspaceId ? this.#txn : derive(keyspaceId).#txn;
  }

  // Shutdown

  /** Waits for all background work, after which this client's committed transactions hold no more locks. */
  drain(): Promise<void> {
    return this.#txn.background.drain();
  }

  /** Closes the client. Pending calls reject immediately and background work stops. Calling it again has no effect. */
  close(): Promise<void> {
    if (this.#closing === undefined) {
      this.#txn.background.close();
      for (const router of this.#routers.values()) router.close();
      this.#closing = this.#closePd();
    }
    return this.#closing;
  }

  /** Returns the request units and the GC holds to PD first, if the client has any. */
  async #closePd(): Promise<void> {
    const returns: Promise<unknown>[] = [...this.#routers.values()].flatMap(({ units }) => units?.close() ?? []);
    if (this.#ownsPd) returns.push(...[...this.#holds.values()].flatMap((holds) => holds.close() ?? []));
    if (returns.length > 0) await Promise.all(returns);
    if (!this.#ownsPd) return;
    this.pd.close();
    await this.#onClose();
  }

  [Symbol.dispose](): void {
    void this.close();
  }

  /** Waits for background work and then closes the client. Called by `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.drain();
    await this.close();
  }
}
