/**
 * The client of a cluster: finds the placement driver, then regions and stores as calls need them.
 *
 *   const client = await connect({ pdEndpoints: ['127.0.0.1:2379'] });
 *   await client.raw.put('key', 'value');
 *   await client.close();
 */
import { silentLogger } from '@tessera/base';
import type { Env, TlsOptions } from '@tessera/env';
import { createNodeEnv, warnProgram } from '@tessera/env/node';
import type { PdClient } from '@tessera/pd-client';
import { ClientWorld } from './client-world.ts';
import { connectError, connectPd } from './connect-pd.ts';
import { copyArgument } from './copy-argument.ts';
import { InvalidArgumentError } from './errors.ts';
import { type KeySpace, TXN_V1_KEYS, V1_KEYS, v2Keys } from './key-space.ts';
import { GC_OPTIONS, SNAPSHOT_OPTIONS } from './known-options.ts';
import { OptionCheck } from './option-check.ts';
import { RawClient } from './raw-client.ts';
import type { Bytes } from './raw-options.ts';
import type { RequestTrace } from './request-trace.ts';
import { type CallOptions, Router } from './router.ts';
import { StoreConnection } from './store-connection.ts';
import type { Columns, PrimaryKey, TableDefinition } from './table/definition.ts';
import type { Table } from './table/table.ts';
import {
  collectGarbage,
  deleteRange,
  type GcOptions,
  type GcResult,
  type ResolveLocksOptions,
  resolveLocks,
  worldOf,
} from './txn/gc.ts';
import { type RunOptions, runTransaction } from './txn/run-transaction.ts';
import { Snapshot } from './txn/snapshot.ts';
import { Transaction } from './txn/transaction.ts';
import { type BeginOptions, extraOf, rangeOf, readingOf, type SnapshotOptions } from './txn/txn-options.ts';
import { TxnWorld } from './txn/txn-world.ts';
import type { Change } from './watch/change.ts';
import { type WatchWorld, watchTxn } from './watch/open-watch.ts';
import type { Watch, WatchOptions } from './watch/watch.ts';

/** Only `pdEndpoints` is needed. */
export interface ConnectOptions {
  /** `host:port` or `http(s)://host:port` of any members of the placement driver. */
  readonly pdEndpoints: readonly string[];
  /** Present: every connection is TLS. */
  readonly tls?: TlsOptions;
  /**
   * Authentication token for a cluster with `security.users` enabled. An invalid token fails immediately with
   * {@link RequestRejectedError} and is not retried.
   */
  readonly token?: string;
  /** The API version of the stores (`storage.api-version`): 1, also with `enable-ttl`, or 2. Default 1. */
  readonly apiVersion?: 1 | 2;
  /** API V2: the keyspace all keys are in. Default 'DEFAULT'. */
  readonly keyspace?: string;
  /** How long a call may take with all its retries, unless it says otherwise. Default 20 s. */
  readonly timeoutMs?: number;
  /** More calls reject with OverloadedError. Default 100,000. */
  readonly maxInFlight?: number;
  /** Shown in the stores' and PD's statistics. Default 'tessera'. */
  readonly name?: string;
  /** The resource group that requests count for. The client does not wait for the group's request units. */
  readonly resourceGroup?: string;
  /**
   * Called with the server-side latency breakdown of each request. Tracing adds overhead, so use it for debugging only.
   * TiKV stores return no traces.
   */
  readonly onTrace?: (trace: RequestTrace) => void;
  /**
   * Set by the embedded database, whose only client this is: transactions that began before `connect` are resolved
   * without waiting for their TTL. The option has no effect on a cluster that is reached over a network.
   *
   * @internal
   */
  readonly isAlone?: boolean;
  /** Stops connecting. */
  readonly signal?: AbortSignal;
  /**
   * Set by the embedded database. Called when the client closes, before `close` resolves.
   *
   * @internal
   */
  readonly onClose?: () => Promise<void>;
  /** Time, randomness and the network; tests and the simulator bring their own. Default: Node's, without logs. */
  readonly env?: ClientEnv;
}

/** The world as the client sees it. */
export type ClientEnv = Pick<Env, 'clock' | 'random' | 'network' | 'tasks' | 'log'>;

/** client-go's budget of retries for one raw operation. */
const DEFAULT_TIMEOUT_MS = 20_000;
const DEFAULT_KEYSPACE = 'DEFAULT';
const CONNECT_OPTIONS = new OptionCheck<ConnectOptions>({
  pdEndpoints: true,
  tls: true,
  token: true,
  apiVersion: true,
  keyspace: true,
  timeoutMs: true,
  maxInFlight: true,
  name: true,
  resourceGroup: true,
  onTrace: true,
  isAlone: true,
  signal: true,
  onClose: true,
  env: true,
});

/** Rejects with {@link ClientError}; waits up to `timeoutMs` for a placement driver with a leader. */
export async function connect(options: ConnectOptions): Promise<Client> {
  CONNECT_OPTIONS.check('connect', options);
  const { name = 'tessera', timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const env = options.env ?? createNodeEnv({ log: silentLogger });
  const { apiVersion = 1, keyspace = DEFAULT_KEYSPACE } = options;
  if (apiVersion === 1 && keyspace !== DEFAULT_KEYSPACE) {
    // No error: programs for the first release were served like this, and their data lies there.
    const reason = 'with version 1 all clients share one space of keys';
    warnProgram(`keyspace "${keyspace}" needs apiVersion: 2 and is left aside; ${reason}`);
  }
  const pd = await connectPd(env, { ...options, name, timeoutMs });
  try {
    const keySpaces = apiVersion === 2 ? await loadKeySpaces(pd, keyspace) : V1_KEY_SPACES;
    const aloneSince = options.isAlone === true && (await isInProcess(env)) ? await pd.getTimestamp() : 0n;
    return new Client(env, pd, keySpaces, { ...options, timeoutMs, name, aloneSince });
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
  /** API V2. */
  readonly keyspaceId: number | undefined;
}

const V1_KEY_SPACES: KeySpaces = { raw: V1_KEYS, txn: TXN_V1_KEYS, keyspaceId: undefined };

async function loadKeySpaces(pd: PdClient, name: string): Promise<KeySpaces> {
  const { keyspace } = await pd.loadKeyspace(name);
  const keyspaceId = keyspace?.kind === 'id' ? keyspace.value : 0;
  return { raw: v2Keys('raw', keyspaceId), txn: v2Keys('txn', keyspaceId), keyspaceId };
}

/** A connected client; made by {@link connect}. Safe to share: one per process is enough. */
export class Client {
  /** Pairs without transactions. */
  readonly raw: RawClient;
  /** The placement driver, for what this client has no method for. Closed with the client. */
  readonly pd: PdClient;
  /** @internal What other packages build on. */
  readonly world: ClientWorld;
  readonly #router: Router;
  readonly #txn: TxnWorld;
  readonly #watching: WatchWorld;
  readonly #onClose: () => Promise<void>;
  #closing: Promise<void> | undefined;

  constructor(
    env: ClientEnv,
    pd: PdClient,
    keySpaces: KeySpaces,
    options: Pick<ConnectOptions, 'tls' | 'token' | 'maxInFlight' | 'onClose' | 'onTrace' | 'resourceGroup'> & {
      readonly timeoutMs: number;
      readonly name: string;
      readonly aloneSince: bigint;
    },
  ) {
    const { clusterId } = pd;
    const { raw, txn, keyspaceId } = keySpaces;
    const credentials = { tls: options.tls, token: options.token };
    this.pd = pd;
    this.world = new ClientWorld(env, credentials, keyspaceId);
    this.#onClose = options.onClose ?? (async () => {});
    const { onTrace, resourceGroup } = options;
    const grouped = resourceGroup && { resourceControlContext: { resourceGroupName: resourceGroup } };
    const traceId = onTrace === undefined ? 0n : BigInt(env.random.u32()) + 1n;
    const traced = onTrace && { traceContext: { remoteParentSpans: [{ traceId, spanId: 0n }] } };
    this.#router = new Router(env, {
      pd,
      context: { clusterId, apiVersion: raw.apiVersion, requestSource: options.name, ...traced, ...grouped },
      timeoutMs: options.timeoutMs,
      maxInFlight: options.maxInFlight,
      openStore: ({ host, port }, sink) =>
        new StoreConnection(env, { host, port, ...credentials }, sink, onTrace && { traceId, onTrace }),
    });
    this.#txn = new TxnWorld(env, pd, this.#router, txn, keyspaceId, options.aloneSince);
    this.#watching = { env, router: this.#router, txn: this.#txn };
    this.raw = new RawClient(this.#router, raw, this.#watching);
    // Whoever meets them ends them, too. But watches only wait for them.
    const end = () => this.resolveLocks({ allKeyspaces: true });
    if (options.aloneSince > 0n) void this.#txn.background.run('end transactions from before', end);
  }

  /** As the placement driver gave it. */
  get clusterId(): bigint {
    return this.pd.clusterId;
  }

  /** Calls that have not settled. */
  get inFlight(): number {
    return this.#router.inFlight;
  }

  // Transactions: keys of transactions and raw keys are different worlds, do not mix them in one range.

  /** Begins a transaction at this moment. End it with `commit` or `rollback`, or hold it with `await using`. */
  async begin(options: BeginOptions = {}): Promise<Transaction> {
    return new Transaction(this.#txn, await this.#txn.timestamp(this.#txn.operation('begin', options)), options);
  }

  /**
   * Runs `work` in a transaction and commits it; runs it again, from the beginning, when another transaction was faster (up to
   * `maxAttempts` times). `work` must not have effects outside of its transaction. An error it throws rolls back and is thrown.
   */
  transaction<T>(work: (txn: Transaction) => Promise<T>, options: RunOptions = {}): Promise<T> {
    return runTransaction(this.#txn, () => this.begin(options), work, options);
  }

  /** Reads as of `ts`; without it, of this moment. */
  async snapshot(ts?: bigint, options: SnapshotOptions & CallOptions = {}): Promise<Snapshot> {
    if (ts !== undefined && typeof ts !== 'bigint') {
      throw new InvalidArgumentError(
        `a snapshot takes a timestamp (a bigint) and then options, not ${typeof ts} first`,
      );
    }
    SNAPSHOT_OPTIONS.check('snapshot', options);
    const readTs = ts ?? (await this.#txn.timestamp(this.#txn.operation('snapshot', options)));
    return new Snapshot(this.#txn, readTs, extraOf(options), readingOf(options));
  }

  /**
   * Opens a table, and makes it the first time: rows with typed columns, kept and read in transactions, and asked for by conditions that
   * the stores check. Rejects with {@link TableChangedError} when the table is defined differently.
   */
  async table<const C extends Columns, const P extends PrimaryKey<C>>(
    definition: TableDefinition<C, P>,
  ): Promise<Table<C, P>> {
    const copy = copyArgument(definition) as TableDefinition<C, P>;
    // An application that uses no tables does not load their code.
    const { openTable } = await import('./table/table.ts');
    return await openTable(this, this.#txn, copy);
  }

  /**
   * Changes that transactions commit, in that order, over all regions: from now on, or from any moment that is not garbage yet.
   *
   *   for await (const change of client.watch({ prefix: 'user/' })) cache.apply(change);
   */
  watch(options: WatchOptions = {}): Watch<Change> {
    return watchTxn(this.#watching, options);
  }

  /** Deletes all versions in `[start, end)` at once, outside of any transaction. The end must be given. */
  async deleteRange(start: Bytes, end: Bytes, options: CallOptions = {}): Promise<void> {
    if (end.length === 0) throw new InvalidArgumentError('deleteRange needs an end');
    await deleteRange(this.#txn, rangeOf(this.#txn.keys, { start, end }), options);
  }

  /** Lets old versions be collected, after resolving the locks that transactions left. */
  async gc(options: GcOptions = {}): Promise<GcResult> {
    GC_OPTIONS.check('gc', options);
    return await collectGarbage(this.#txn, options);
  }

  /** Ends transactions whose clients are gone, as a reader does who meets their locks. The answer is how many locks there were. */
  async resolveLocks({ allKeyspaces = false, ...options }: ResolveLocksOptions = {}): Promise<number> {
    const operation = this.#txn.operation('resolveLocks', options);
    const world = allKeyspaces ? worldOf(this.#txn, undefined) : this.#txn;
    const now = await this.#txn.timestamp(operation);
    const { resolvedLocks } = await resolveLocks(world, world.keys, now, operation);
    return resolvedLocks;
  }

  // The end

  /** Resolves when nothing goes on in the background: committed transactions have no locks left behind. */
  drain(): Promise<void> {
    return this.#txn.background.drain();
  }

  /** Open calls reject at once, what goes on in the background stops. Idempotent; nothing of this client is alive afterwards. */
  close(): Promise<void> {
    if (this.#closing === undefined) {
      this.#txn.background.close();
      this.#router.close();
      this.pd.close();
      this.#closing = this.#onClose();
    }
    return this.#closing;
  }

  [Symbol.dispose](): void {
    void this.close();
  }

  /** `await using`: finishes what goes on in the background, then closes. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.drain();
    await this.close();
  }
}
