/**
 * Connections to stores, by store ID. Addresses come from PD. After a lost connection or a StoreNotMatch error, the
 * address is refreshed in the background while the old one remains in use, so that a restarted store is reachable even
 * when PD is down. If the address has changed, the old connection is retired: it accepts no new calls and closes after
 * its last response, or with the client.
 */

import { type Endpoint, type PdClient, PdError, parseEndpoint } from '@tessera/pd-client';
import * as metapb from '@tessera/proto/metapb';
import type { LookupFailed } from './region-loader.ts';
import type { StoreTransport } from './store-transport.ts';

interface Entry {
  address: string;
  connection: StoreTransport;
}

export class StoreCache {
  readonly #pd: PdClient;
  readonly #open: (endpoint: Endpoint, storeId: number) => StoreTransport;
  readonly #failed: LookupFailed;
  readonly #entries = new Map<number, Entry>();
  readonly #resolving = new Map<number, Promise<StoreTransport | undefined>>();
  readonly #labels: readonly (readonly [key: string, value: string])[];
  readonly #closeIds = new Set<number>();
  /** The connections to former addresses, which may still wait for responses. */
  #retired: StoreTransport[] = [];
  #closed = false;

  constructor(
    pd: PdClient,
    open: (endpoint: Endpoint, storeId: number) => StoreTransport,
    failed: LookupFailed,
    labels: Readonly<Record<string, string>> = {},
  ) {
    this.#labels = Object.entries(labels);
    this.#failed = failed;
    this.#pd = pd;
    this.#open = open;
  }

  /** Returns the cached connection. If there is none, call {@link resolve}. */
  connection(storeId: number): StoreTransport | undefined {
    return this.#entries.get(storeId)?.connection;
  }

  /** Whether the store had all of the client's labels at its last lookup. No store is close to a client without labels. */
  isClose(storeId: number): boolean {
    return this.#closeIds.has(storeId);
  }

  /** Resolves to undefined if the store has been removed. Rejects with PdError if PD is unavailable. */
  resolve(storeId: number): Promise<StoreTransport | undefined> {
    let pending = this.#resolving.get(storeId);
    if (pending === undefined) {
      pending = this.#resolve(storeId).finally(() => this.#resolving.delete(storeId));
      this.#resolving.set(storeId, pending);
    }
    return pending;
  }

  /** Refreshes the store's address in the background, because it may have changed. */
  suspect(storeId: number): void {
    // A failure leaves the cache unchanged. The next call that needs the store triggers another refresh.
    if (this.#entries.has(storeId)) this.resolve(storeId).catch(this.#failed);
  }

  /** Looks up the store's address in the background, unless it is known. */
  prefetch(storeId: number): void {
    if (!this.#entries.has(storeId)) this.resolve(storeId).catch(this.#failed);
  }

  close(): void {
    this.#closed = true;
    for (const { connection } of this.#entries.values()) connection.close();
    for (const connection of this.#retired.splice(0)) connection.close();
    this.#entries.clear();
  }

  async #resolve(storeId: number): Promise<StoreTransport | undefined> {
    const endpoint = await this.#endpoint(storeId);
    const entry = this.#entries.get(storeId);
    if (this.#closed || entry?.address === endpoint?.address) return entry?.connection;
    if (entry !== undefined) {
      entry.connection.retire();
      this.#retired = [...this.#retired, entry.connection].filter(({ isOpen }) => isOpen);
    }
    this.#entries.delete(storeId);
    if (endpoint === undefined) return undefined;
    const connection = this.#open(endpoint, storeId);
    this.#entries.set(storeId, { address: endpoint.address, connection });
    return connection;
  }

  async #endpoint(storeId: number): Promise<Endpoint | undefined> {
    try {
      const { store } = await this.#pd.getStore(storeId);
      const matches = this.#labels.every(([key, value]) =>
        store.labels.some((one) => one.key === key && one.value === value),
      );
      if (matches && this.#labels.length > 0) this.#closeIds.add(storeId);
      else this.#closeIds.delete(storeId);
      return store.state === metapb.StoreState.Tombstone ? undefined : parseEndpoint(store.address);
    } catch (error) {
      // PD returns "invalid store ID" for unknown stores.
      if (error instanceof PdError && error.kind === 'refused') return undefined;
      throw error;
    }
  }
}
