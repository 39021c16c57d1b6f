/**
 * Connects the console to the data, through the same client that applications use. Each request gets a client of its
 * own, so no connection outlives a change of the user's permissions.
 */

import type { HttpUser } from '@tessera/access';
import { onBehalfOf } from '@tessera/access/cluster';
import {
  type Client,
  ClientError,
  connect,
  InvalidArgumentError,
  KeyLockedError,
  RequestRejectedError,
  TransactionError,
} from '@tessera/client';
import { detectStorageApi } from '@tessera/client/api-version';
import { keyLayoutOf, sharedServicesOf } from '@tessera/client/extension';
import type { RawApi } from '@tessera/codec';
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import type { Reader } from '@tessera/kv-format';
import { HttpError, type PdServiceHost } from '@tessera/pd/service-host';

/** The timeout is short because a user is waiting for the response. */
const TIMEOUT_MS = 5000;

export class ConsoleClients {
  readonly #pd: PdServiceHost;

  readonly #open = new Set<Client>();
  /** The last detected API version, and the store processes that it applies to. */
  #detected: { readonly api: RawApi; readonly processes: string } | undefined;

  constructor(pd: PdServiceHost) {
    this.#pd = pd;

    pd.closing.addEventListener('abort', () => {
      for (const client of this.#open) void client.close();
    });
  }

  /**
   * Runs `work` with a client, and converts the client's errors to {@link HttpError}. The stores enforce the
   * permissions of `user`, or those of the cluster token if there is no user. `keyspace` is undefined under API V1.
   */
  async use<T>(
    user: HttpUser | undefined,
    keyspace: number | undefined,
    work: (client: Client) => Promise<T>,
  ): Promise<T> {
    const { keyspaces, closing } = this.#pd;
    const name = keyspace === undefined ? undefined : keyspaces.byId(keyspace)?.name;
    if (keyspace !== undefined && name === undefined) throw new HttpError(404, `keyspace ${keyspace} does not exist`);
    try {
      const client = await connect({
        ...this.#pd.clientOptions(),
        name: 'console',

        timeoutMs: TIMEOUT_MS,
        signal: closing,
        storeMetadata: new Map(Object.entries(onBehalfOf(user))),
        ...(name !== undefined && { apiVersion: 2, keyspace: name }),
      });
      this.#open.add(client);
      try {
        return await work(client);
      } finally {
        await client[Symbol.asyncDispose]();
        this.#open.delete(client);
      }
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      throw new HttpError(statusOf(error), error.message);
    }
  }

  /**
   * Returns the API version of the stores. It changes only when they restart, and is cached until then, because the
   * detection would otherwise appear in the console's own error chart.
   */
  async storageApi(): Promise<RawApi> {
    const processes = this.#pd.cluster.stores
      .all()
      .map(({ meta }) => `${meta.id}@${meta.startTimestamp}`)
      .join();
    if (this.#detected?.processes !== processes)
      this.#detected = { api: await this.use(undefined, undefined, detectStorageApi), processes };
    return this.#detected.api;
  }

  /** Returns the seconds until a raw key expires, or 0 if it never does. */
  async rawTtlSeconds(client: Client, key: Uint8Array): Promise<number> {
    // `RawGetKeyTTL` crashes a TiKV store that runs without TTL.
    const hasTtl = keyLayoutOf(client).keyspaceId !== undefined || (await this.storageApi()) === 'V1ttl';
    return hasTtl ? ((await client.raw.getTtl(key)) ?? 0) : 0;
  }
}

/** Returns a snapshot, and the time by which entries expire and jobs are due in it. */
export async function readerOf(client: Client): Promise<Reader> {
  const source = await client.snapshot();
  return { source, nowMs: sharedServicesOf(client).clock.steadyMs(source.ts) };
}

function statusOf(error: Error): number {
  // Within BatchCommands, a denial is an ordinary error of the command and has no status code.
  if (PERMISSION_DENIED.isIn(error.message)) return 403;
  if (error instanceof InvalidArgumentError) return 400;
  if (error instanceof TransactionError || error instanceof KeyLockedError) return 409;
  return error instanceof RequestRejectedError ? 502 : 503;
}
