/**
 * Sends the console's requests to the gRPC and status ports of stores. PD contacts only registered stores, at their
 * registered addresses.
 */
import type { HttpUser } from '@tessera/access';
import { onBehalfOf } from '@tessera/access/cluster';
import { describeError, fromUtf8 } from '@tessera/base';
import type { SourceState } from '@tessera/dashboard/api';
import type { Env, HttpClientRequest, TlsOptions } from '@tessera/env';
import { GrpcClient } from '@tessera/grpc';
import type { StoreInfo, Stores } from '../cluster/stores.ts';
import { HttpError } from '../http/router.ts';
import type { Trust } from '../trust.ts';

/** The timeout is short because a user is waiting for the response. */
const TIMEOUT_MS = 5000;
/** Maximum response size. A store's flame graph takes a few hundred kilobytes. */
const MOST_BYTES = 16 * 2 ** 20;

export type StatusAnswer =
  | { readonly state: 'ok'; readonly json: unknown }
  | { readonly state: 'older' | 'unreachable'; readonly why: string };

export class StoreReach {
  readonly #env: Pick<Env, 'network' | 'clock' | 'tasks' | 'log'>;
  readonly #stores: Stores;
  readonly #tls: TlsOptions | undefined;
  /** The cluster token. */
  readonly #token: string | undefined;

  constructor(env: Pick<Env, 'network' | 'clock' | 'tasks' | 'log'>, stores: Stores, trust: Trust) {
    this.#env = env;
    this.#stores = stores;
    this.#tls = trust.tls?.clientOptions;
    this.#token = trust.clusterToken;
  }

  /** Returns the stores that are neither down nor removed. */
  living(): StoreInfo[] {
    return this.#stores.all().filter((store) => !['Tombstone', 'Down'].includes(this.#stores.stateName(store)));
  }

  /** Requests `path` from a store's status port. A 404 means that the store runs an older version. */
  async status(
    { meta }: StoreInfo,
    path: string,
    init: Pick<HttpClientRequest, 'method' | 'body'> = {},
  ): Promise<StatusAnswer> {
    if (meta.statusAddress === '') return { state: 'unreachable', why: 'the store has no status port' };
    const tls = this.#tls === undefined ? {} : { tls: this.#tls };
    const headers = this.#token === undefined ? {} : { headers: { authorization: `Bearer ${this.#token}` } };
    const url = `${this.#tls === undefined ? 'http' : 'https'}://${meta.statusAddress}${path}`;
    try {
      const { status, body } = await this.#env.network.request(url, {
        timeoutMs: TIMEOUT_MS,
        ...init,
        ...tls,
        ...headers,
      });
      if (status === 404) return { state: 'older', why: `the store does not support ${path.replace(/\?.*/s, '')}` };
      if (status !== 200) return { state: 'unreachable', why: `HTTP ${status}: ${fromUtf8(body).slice(0, 200)}` };
      if (body.length > MOST_BYTES)
        return { state: 'unreachable', why: `the response is too large (${body.length} bytes)` };
      return { state: 'ok', json: body.length === 0 ? undefined : JSON.parse(fromUtf8(body)) };
    } catch (error) {
      return { state: 'unreachable', why: describeError(error) };
    }
  }

  /** Requests `path` from all live stores in parallel. */
  async everyStatus(path: string): Promise<{ readonly source: SourceState; readonly json: unknown }[]> {
    return await Promise.all(
      this.living().map(async (store) => {
        const answer = await this.status(store, path);
        const storeId = store.meta.id;
        if (answer.state === 'ok') return { source: { storeId, state: answer.state }, json: answer.json };
        return { source: { storeId, ...answer }, json: undefined };
      }),
    );
  }

  /**
   * Opens connections for one console request. The stores enforce the permissions of `user`, or those of the cluster
   * token if there is no user.
   */
  open(user?: HttpUser): StoreConnections {
    const credentials = { token: this.#token, metadata: new Map(Object.entries(onBehalfOf(user))) };
    return new StoreConnections((storeId) => {
      const address = this.#stores.get(storeId)?.meta.address;
      if (address === undefined) throw new HttpError(503, `store ${storeId} is not known`);
      const { hostname, port } = new URL(`tcp://${address}`);
      const tls = this.#tls === undefined ? {} : { tls: this.#tls };
      const host = hostname.replace(/^\[(.*)\]$/, '$1');
      return new GrpcClient({
        ...this.#env,
        host,
        port: Number(port),
        connectTimeoutMs: TIMEOUT_MS,
        ...tls,
        ...credentials,
      });
    });
  }
}

export class StoreConnections implements Disposable {
  readonly #connect: (storeId: number) => GrpcClient;
  readonly #clients = new Map<number, GrpcClient>();

  constructor(connect: (storeId: number) => GrpcClient) {
    this.#connect = connect;
  }

  to(storeId: number): GrpcClient {
    let client = this.#clients.get(storeId);
    if (client === undefined) {
      client = this.#connect(storeId);
      this.#clients.set(storeId, client);
    }
    return client;
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.values()) client.close();
  }
}
