/**
 * Authentication and authorization in a store. The store polls PD for the user list every second, so a revoked token
 * stops working soon. While PD is unreachable, the last list remains in effect.
 */
import type { Access, GrpcGate, HttpGate } from '@tessera/access';
import type { ClusterTokens } from '@tessera/access/cluster';
import { describeError, type Logger, reportUnexpected } from '@tessera/base';
import type { Clock, Env, Timer } from '@tessera/env';
import type { Credentials } from '@tessera/grpc';
import { type PdClient, PdError } from '@tessera/pd-client';
import { UserList } from '@tessera/proto/tesserapb';
import type { StoreConfig } from '../../config/items.ts';
import { StoreError } from '../common/store-ident.ts';
import type { StoreCalls } from './store-calls.ts';

const POLL_MS = 1000;
/** Timeout of the fetch for an unknown token. It is short because other new tokens queue behind it. */
const LOOK_MS = 500;

interface UsersOptions {
  readonly env: Env;
  readonly config: StoreConfig;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly credentials: Credentials;
  readonly clusterTokens: ClusterTokens | undefined;
  /** Repeats the first fetch while PD is unreachable. */
  retry(fetch: (abortable: { readonly signal: AbortSignal }) => Promise<void>): Promise<void>;
}

export class Users {
  readonly grpc: GrpcGate;
  readonly http: HttpGate;
  readonly stores: StoreCalls;
  readonly #access: Access;
  readonly #pd: PdClient;
  readonly #clock: Clock;
  readonly #log: Logger;
  #revision = 0;
  #isSilent = false;
  #timer: Timer | undefined;
  #closed = false;

  /** Resolves once the user list has been fetched, or with undefined if `security.users` is off. */
  static async open({
    env,
    config,
    log,
    pd,
    credentials,
    clusterTokens,
    retry,
  }: UsersOptions): Promise<Users | undefined> {
    if (!config['security.users']) return undefined;
    const { Access, GrpcGate, HttpGate, STORE_ROUTES, storeRules } = await import('@tessera/access');
    const { StoreCalls, TxnScreen } = await import('./txn-screen.ts');
    const clusterNames = config['security.cluster-cn'];
    const refreshUsers = (): Promise<boolean> =>
      users.#fetch({ timeoutMs: LOOK_MS }).then(
        () => true,
        (error: unknown) => reportUnexpected(log, error, PdError) ?? false,
      );
    const access = new Access({ ...env, log, clusterTokens, clusterNames, refreshUsers });
    const stores = new StoreCalls({ env, log, pd, credentials });
    const screen = new TxnScreen(stores, pd, env.tasks);
    const grpc = new GrpcGate(access, storeRules(config['storage.api-version'] === 1), screen);
    const users: Users = new Users(access, grpc, new HttpGate(access, STORE_ROUTES), stores, pd, env.clock, log);
    try {
      await retry((abortable) => users.#fetch(abortable));
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'unimplemented') throw error;
      throw new StoreError(
        'KV:Config:Invalid',
        'security.users requires a Tessera PD, but this PD does not implement the user service',
      );
    }
    users.#fetchLater();
    return users;
  }

  private constructor(
    access: Access,
    grpc: GrpcGate,
    http: HttpGate,
    stores: StoreCalls,
    pd: PdClient,
    clock: Clock,
    log: Logger,
  ) {
    this.#access = access;
    this.grpc = grpc;
    this.http = http;
    this.stores = stores;
    this.#pd = pd;
    this.#clock = clock;
    this.#log = log;
  }

  async #fetch(options: { readonly signal?: AbortSignal; readonly timeoutMs?: number } = {}): Promise<void> {
    const { revision, users } = await this.#pd.call(UserList.Get, { revision: this.#revision }, options);
    if (revision === this.#revision) return;
    this.#access.update(users);
    this.#revision = revision;
  }

  #fetchLater(): void {
    if (this.#closed) return;
    this.#timer = this.#clock.setTimer(POLL_MS, () => {
      this.#fetch()
        .then(
          () => {
            this.#isSilent = false;
          },
          (error: unknown) => {
            if (!this.#isSilent && !this.#closed) {
              this.#log.warn?.('failed to fetch the user list from PD; the last list remains in effect', {
                error: describeError(error),
              });
            }
            this.#isSilent = true;
          },
        )
        .finally(() => this.#fetchLater());
    });
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.stores.close();
  }
}
