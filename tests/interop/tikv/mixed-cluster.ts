/** A PD and stores of both implementations, each a process on the loopback interface. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Implementation } from '@tessera/switchover';
import { MAIN } from '../../integration/program.ts';
import type { RegionView } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { Server } from '../../support/process.ts';

const PD_CONFIG = '[schedule]\nmerge-schedule-limit = 7\nmax-merge-region-keys = 1\nmax-merge-region-size = 1\n';
/** Small regions and logs, so that a few megabytes cause splits and snapshots. */
const STORE_CONFIG = `
coprocessor.region-split-size = "1MiB"
coprocessor.region-max-size = "2MiB"
raftstore.capacity = "20GiB"
raftstore.pd-heartbeat-tick-interval = "10s"
raftstore.pd-store-heartbeat-tick-interval = "5s"
raftstore.split-region-check-tick-interval = "5s"
raftstore.region-split-check-diff = "64KiB"
raftstore.raft-log-gc-count-limit = 200
storage.block-cache.capacity = "64MiB"
storage.reserve-space = "0KiB"
storage.reserve-raft-space = "0KiB"
`;
/**
 * TiKV refuses to start unless the file descriptor limit exceeds `max-open-files`. The other settings slow down its
 * self-monitoring, which otherwise takes most of the CPU time of an unoptimized build.
 */
const TIKV_CONFIG = `
rocksdb.max-open-files = 4096
raftdb.max-open-files = 1024
server.stats-concurrency = 0
server.inspect-network-interval = "5s"
raftstore.inspect-interval = "5s"
resource-control.enabled = false
resource-metering.precision = "10s"
log-backup.enable = false
cdc.min-ts-interval = "10s"
`;

export interface MixedClusterOptions {
  readonly directory: string;
  /** The path of `tikv-server`. */
  readonly tikv: string;
  /** The path of TiKV's `pd-server`. Tessera's PD is used if it is undefined. */
  readonly pd: string | undefined;
  /** The first of the 30 ports that the cluster may use. */
  readonly firstPort: number;
  /** Further settings of every store, as lines with dotted keys. */
  readonly settings: string;
}

export interface MixedStore {
  readonly id: number;
  readonly implementation: Implementation;
  readonly server: Server;
}

interface StoreJson {
  readonly store: { readonly id: number; readonly address: string; readonly state_name: string };
  readonly status: { readonly available?: string };
}

export class MixedCluster {
  readonly pd: Server;
  /** The stores that have not been retired. */
  stores: readonly MixedStore[] = [];
  readonly #options: MixedClusterOptions;
  readonly #servers: Server[] = [];

  constructor(options: MixedClusterOptions) {
    this.#options = options;
    const { directory, pd, firstPort: port } = options;
    const program = pd === undefined ? [process.execPath, MAIN, 'pd'] : [pd];
    const urls = ['--client-urls', `http://127.0.0.1:${port}`, '--peer-urls', `http://127.0.0.1:${port + 1}`];
    this.pd = new Server(directory, 'pd', port, [
      ...program,
      ...urls,
      ...this.#config('pd', PD_CONFIG),
      '--data-dir',
      join(directory, 'pd'),
    ]);
    this.#servers.push(this.pd);
    this.pd.start();
  }

  #config(name: string, text: string): string[] {
    const file = join(this.#options.directory, `${name}.toml`);
    writeFileSync(file, text);
    return ['--config', file];
  }

  async addStores(implementation: Implementation, count: number): Promise<void> {
    const { directory, tikv, firstPort, settings } = this.#options;
    const isTikv = implementation === 'tikv';
    await this.until('PD is serving', async () => (await this.request('GET', 'members')) !== undefined);
    const servers = Array.from({ length: count }, () => {
      const name = `${implementation}-${this.#servers.length}`;
      const port = firstPort + 2 * this.#servers.length;
      const server = new Server(directory, name, port, [
        ...(isTikv ? [tikv] : [process.execPath, MAIN, 'store']),
        ...['--pd-endpoints', this.pd.address, '--addr', `127.0.0.1:${port}`, '--status-addr', `127.0.0.1:${port + 1}`],
        ...this.#config(name, `${STORE_CONFIG}${settings}${isTikv ? TIKV_CONFIG : ''}`),
        ...['--data-dir', join(directory, name)],
      ]);
      this.#servers.push(server);
      server.start();
      return server;
    });
    for (const server of servers) {
      const id = await this.until(`${server.name} has sent a heartbeat`, async () => {
        const found = (await this.#listStores()).find(({ store }) => store.address === server.address);
        return found?.store.state_name === 'Up' && found.status.available !== '0B' && found.store.id;
      });
      this.stores = [...this.stores, { id, implementation, server }];
    }
    // By default, PD moves only 15 replicas per minute and store.
    await this.request('POST', 'stores/limit', { rate: 600 });
  }

  /** Kills the stores that PD has removed. */
  async retireTombstones(): Promise<void> {
    const ids = (await this.#listStores()).map(({ store }) => store.id);
    for (const { id, server } of this.stores) if (!ids.includes(id)) await server.exit('SIGKILL');
    this.stores = this.stores.filter(({ id }) => ids.includes(id));
  }

  async #listStores(): Promise<readonly StoreJson[]> {
    return (await this.request<{ stores: readonly StoreJson[] }>('GET', 'stores')).stores;
  }

  async regions(): Promise<readonly RegionView[]> {
    return (await this.request<{ regions: readonly RegionView[] | null }>('GET', 'regions')).regions ?? [];
  }

  /** Waits until every region has a leader and three voters that are up to date. */
  async replicated(): Promise<void> {
    const isHealthy = ({ leader, peers = [], pending_peers: pending = [] }: RegionView): boolean =>
      leader?.store_id !== undefined && pending.length === 0 && peers.length === 3 && peers.every(isVoter);
    await this.until('every region has three replicas', async () => {
      const regions = await this.regions();
      return regions.length > 0 && regions.every(isHealthy);
    });
  }

  /** Makes `store` the leader of all regions in which it has a voter. */
  async lead(store: MixedStore): Promise<void> {
    await this.until(`${store.server.name} leads its regions`, async () => {
      const regions = (await this.regions()).filter(
        ({ leader, peers = [] }) =>
          leader?.store_id !== store.id && peers.some((peer) => peer.store_id === store.id && isVoter(peer)),
      );
      for (const { id } of regions) {
        const operator = { name: 'transfer-leader', region_id: id, to_store_id: store.id };
        // PD rejects an operator for a region that already has one.
        await this.request('POST', 'operators', operator).catch(() => {});
      }
      return regions.length === 0;
    });
  }

  async request<T>(method: string, path: string, body?: unknown): Promise<T> {
    const init = {
      method,
      signal: AbortSignal.timeout(30_000),
      ...(body !== undefined && { body: JSON.stringify(body) }),
    };
    const response = await fetch(`http://${this.pd.address}/pd/api/v1/${path}`, init);
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as T;
  }

  /** Polls until `probe` returns something other than false. Fails at once if a server crashes. */
  async until<T>(what: string, probe: () => Promise<T | false>): Promise<T> {
    this.checkAlive();
    return await eventually(probe, { what, pauseMs: 1000, needs: this.#servers });
  }

  checkAlive(): void {
    for (const server of this.#servers) server.checkAlive();
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.exit('SIGKILL')));
  }
}

function isVoter({ role_name: role = 'Voter' }: { readonly role_name?: string }): boolean {
  return role === 'Voter';
}
