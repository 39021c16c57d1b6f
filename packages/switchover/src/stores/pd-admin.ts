/** The part of PD's HTTP API that a migration uses. TiKV's PD and Tessera's PD both serve it. */

import { type BulkCluster, Retry } from '@tessera/backup/cluster';
import { parseSize } from '@tessera/base';
import { callHttp, requestPd } from '@tessera/client/channels';
import { SwitchoverError } from '../switchover-error.ts';

const TIMEOUT_MS = 10_000;
/** PD's responses with status 500 that mean that it cannot serve yet. Others reject the request. */
const NOT_READY = /not leader|no leader|redirect|not bootstrapped|not started|etcd/i;

export type Implementation = 'tikv' | 'tessera';

export const IMPLEMENTATION_NAMES: Readonly<Record<Implementation, string>> = { tikv: 'TiKV', tessera: 'Tessera' };

/** Determines from its registration with PD what a store runs. */
export type IdentifyStore = (store: { readonly address: string; readonly gitHash: string }) => Implementation;

export interface StoreWeights {
  readonly leader: number;
  readonly region: number;
}

export interface StoreInfo {
  readonly id: number;
  readonly address: string;
  readonly statusAddress: string;
  readonly implementation: Implementation;
  readonly version: string;
  /** `Up`, `Disconnected`, `Down`, or `Offline` while the store is being drained. */
  readonly state: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly regions: number;
  readonly usedBytes: number;
  readonly availableBytes: number;
  readonly weights: StoreWeights;
}

interface StoreJson {
  readonly store: {
    readonly id: number;
    readonly address: string;
    readonly status_address?: string;
    readonly git_hash?: string;
    readonly version?: string;
    readonly state_name: string;
    readonly labels?: readonly { readonly key: string; readonly value: string }[];
  };
  readonly status: {
    readonly region_count?: number;
    readonly used_size?: string;
    readonly available?: string;
    readonly leader_weight?: number;
    readonly region_weight?: number;
  };
}

/** A configuration as `GET /config` returns it, with dotted keys such as `storage.api-version`. */
export type Settings = ReadonlyMap<string, unknown>;

export interface PlacementRule {
  readonly group_id: string;
  readonly id: string;
  readonly count: number;
  readonly label_constraints?: readonly { readonly key: string; readonly op: string; readonly values?: string[] }[];
}

export class PdAdmin {
  readonly #cluster: BulkCluster;
  readonly #identify: IdentifyStore;
  readonly #signal: AbortSignal | undefined;

  constructor(cluster: BulkCluster, identify: IdentifyStore, signal: AbortSignal | undefined) {
    this.#cluster = cluster;
    this.#identify = identify;
    this.#signal = signal;
  }

  /** Returns all stores except tombstones, ordered by ID. */
  async stores(): Promise<StoreInfo[]> {
    const { stores } = await this.#request<{ stores: readonly StoreJson[] | null }>('GET', '/stores');
    const infos = (stores ?? []).map(({ store, status }) => ({
      id: store.id,
      address: store.address,
      statusAddress: store.status_address ?? '',
      implementation: this.#identify({ address: store.address, gitHash: store.git_hash ?? '' }),
      version: store.version ?? '',
      state: store.state_name,
      labels: new Map((store.labels ?? []).map(({ key, value }) => [key, value])),
      regions: status.region_count ?? 0,
      usedBytes: parseSize(status.used_size ?? '0') ?? 0,
      availableBytes: parseSize(status.available ?? '0') ?? 0,
      weights: { leader: status.leader_weight ?? 0, region: status.region_weight ?? 0 },
    }));
    return infos.filter(({ state }) => state !== 'Tombstone').sort((a, b) => a.id - b.id);
  }

  /** Returns whether PD has removed the store. An operator may already have deleted the tombstone's record. */
  async isRemoved(storeId: number): Promise<boolean> {
    return !(await this.stores()).some(({ id }) => id === storeId);
  }

  async settings(): Promise<Settings> {
    return new Map(flatten(await this.#request('GET', '/config')));
  }

  /** Changes keys of the `schedule` section, which are given without that prefix. */
  async changeSchedule(values: Readonly<Record<string, number>>): Promise<void> {
    if (Object.keys(values).length > 0) await this.#request('POST', '/config', values);
  }

  async placementRules(): Promise<readonly PlacementRule[]> {
    return (await this.#request<PlacementRule[] | null>('GET', '/config/rules')) ?? [];
  }

  async setWeights(storeId: number, weights: StoreWeights): Promise<void> {
    await this.#request('POST', `/store/${storeId}/weight`, weights);
  }

  async startDraining(storeId: number): Promise<void> {
    await this.#request('DELETE', `/store/${storeId}`);
  }

  /** Does nothing if the store has already become a tombstone. */
  async cancelDraining(storeId: number): Promise<void> {
    try {
      await this.#request('POST', `/store/${storeId}/state?state=Up`);
    } catch (error) {
      if (!(await this.isRemoved(storeId))) throw error;
    }
  }

  /** Returns the metrics of a store in Prometheus's text format. */
  metricsOf({ statusAddress }: StoreInfo): Promise<string> {
    return this.#readStatus(statusAddress, '/metrics');
  }

  async #readStatus(statusAddress: string, path: string): Promise<string> {
    if (statusAddress === '') throw new Error('it has no status port');
    const { status, text } = await callHttp(this.#cluster.client, statusAddress, path, { timeoutMs: TIMEOUT_MS });
    if (status !== 200) throw new Error(`${statusAddress} returned HTTP ${status}`);
    return text;
  }

  /** Reads the configuration from the status port of a store. Rejects if that is not possible. */
  async settingsOf({ address, statusAddress }: StoreInfo): Promise<Settings> {
    const settings = new Map(flatten(JSON.parse(await this.#readStatus(statusAddress, '/config?full=true'))));
    // The default status address is a loopback address, at which another store may be listening on this machine.
    const reached = settings.get('server.advertise-addr') || settings.get('server.addr') || address;
    if (reached !== address) throw new Error(`the store at ${reached} responded at ${statusAddress}`);
    return settings;
  }

  /** Sends an idempotent request to the PD leader, and repeats it while PD is unavailable. */
  #request<T>(method: string, path: string, body?: unknown): Promise<T> {
    const what = `${method} /pd/api/v1${path}`;
    const attempt = async (): Promise<T> => {
      const { status, text } = await requestPd(
        this.#cluster.client,
        method,
        `/pd/api/v1${path}`,
        body,
        TIMEOUT_MS,
      ).catch((error: unknown) => Promise.reject(new Retry(error)));
      if (status >= 200 && status < 300) return JSON.parse(text) as T;
      if (status > 500 || (status === 500 && NOT_READY.test(text))) throw new Retry(`HTTP ${status}: ${text}`);
      throw new SwitchoverError('Migration:Refused', `PD rejected ${what} with HTTP ${status}: ${text}`);
    };
    return this.#cluster.retrying(`PD did not respond to ${what}`, attempt, this.#signal);
  }
}

function flatten(value: unknown, path = ''): [key: string, value: unknown][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[path, value]];
  return Object.entries(value).flatMap(([key, item]) => flatten(item, path === '' ? key : `${path}.${key}`));
}
