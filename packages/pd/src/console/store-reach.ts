/**
 * Sends the console's requests to the gRPC and status ports of stores. PD contacts only registered stores, at their
 * registered addresses.
 */

import { describeError, TesseraError } from '@tessera/base';
import type { SourceState } from '@tessera/dashboard/api';
import type { Env } from '@tessera/env';
import { type Credentials, GrpcClient, storeIdentity } from '@tessera/grpc';
import { type HttpOptions, requestHttp } from '@tessera/pd-client/http';
import type { WaitForEntry } from '@tessera/proto/deadlock';
import { Tikv } from '@tessera/proto/tikvpb';
import type { StoreInfo, Stores } from '../cluster/stores.ts';
import type { Trust } from '../trust.ts';

/** The timeout is short because a user is waiting for the response. */
const TIMEOUT_MS = 5000;
const LOCK_WAITS_TIMEOUT_MS = 3000;
/** Maximum response size. A store's flame graph takes a few hundred kilobytes. */
const BYTES_MAX = 16 * 2 ** 20;

export type StatusResponse =
  { readonly state: 'ok'; readonly json: unknown } | { readonly state: 'older' | 'unreachable'; readonly why: string };

export class StoreReach {
  readonly #env: Pick<Env, 'network' | 'clock' | 'tasks' | 'log'>;
  /** The certificate of this member and the cluster token. */
  readonly #credentials: Credentials;
  readonly #stores: Stores;

  constructor(env: Pick<Env, 'network' | 'clock' | 'tasks' | 'log'>, stores: Stores, trust: Trust) {
    this.#env = env;
    this.#stores = stores;
    this.#credentials = { tls: trust.tls?.clientOptions, token: trust.clusterToken };
  }

  /** Returns the stores that are neither down nor removed. */
  living(): StoreInfo[] {
    return this.#stores.all().filter((store) => !['Tombstone', 'Down'].includes(this.#stores.stateName(store)));
  }

  /** Requests `path` from a store's status port. A 404 means that the store runs an older version. */
  async status(
    { meta }: StoreInfo,
    path: string,
    init: Pick<HttpOptions, 'method' | 'body'> = {},
  ): Promise<StatusResponse> {
    if (meta.statusAddress === '') return { state: 'unreachable', why: 'the store has no status port' };
    const options = { ...this.#credentials, ...init, timeoutMs: TIMEOUT_MS };
    try {
      const { status, text } = await requestHttp(this.#env.network, meta.statusAddress, path, options);
      if (status === 404) return { state: 'older', why: `the store does not support ${path.replace(/\?.*/s, '')}` };
      if (status !== 200) return { state: 'unreachable', why: `HTTP ${status}: ${text.slice(0, 200)}` };
      if (text.length > BYTES_MAX)
        return { state: 'unreachable', why: `the response is too large (${text.length} characters)` };
      return { state: 'ok', json: text === '' ? undefined : JSON.parse(text) };
    } catch (error) {
      if (!(error instanceof TesseraError || error instanceof SyntaxError)) throw error;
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

  /** Returns the transactions that are waiting for a lock on a store. */
  async lockWaits({ meta }: StoreInfo): Promise<readonly WaitForEntry[]> {
    const { hostname, port } = new URL(`tcp://${meta.address}`);
    const address = {
      host: hostname.replace(/^\[(.*)\]$/, '$1'),
      port: Number(port),
      addressee: storeIdentity(meta.id),
    };
    const client = new GrpcClient({ ...this.#env, ...address, ...this.#credentials, connectTimeoutMs: TIMEOUT_MS });
    try {
      return (await client.unary(Tikv.GetLockWaitInfo, {}, { timeoutMs: LOCK_WAITS_TIMEOUT_MS })).entries;
    } finally {
      client.close();
    }
  }
}
