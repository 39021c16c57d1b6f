/**
 * Stand-ins for the stores of a large cluster: `node large-stores.ts PD,PD,...`. Each host has 16 stores,
 * and each store has its own connection to the PD leader. Like a real store, it sends a store heartbeat every 10 s,
 * probes PD twice a second, reports each of its regions once a minute and all of them on a new connection, and
 * executes commands. Every region has traffic, and one in a hundred is hot.
 *
 * The process prints a line when the stores have registered. The line `connect` on standard input starts them all at once,
 * and `disturb` restarts the first host,
 * which loses its leaders, and adds an empty host. Every line is answered with the number of commands executed so far.
 */
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { must, silentLogger } from '@tessera/base';
import { encodeStoreReport } from '@tessera/codec/store-report';
import { createNodeEnv } from '@tessera/env/node';
import { type ClientStream, GrpcClient } from '@tessera/grpc';
import type { LightRegion } from '@tessera/pd/testing';
import { PD, type RegionHeartbeatRequestInit } from '@tessera/proto/pdpb';
import { HOSTS, placeRegions, STORES, STORES_PER_HOST, ZONES } from './large-layout.ts';

const COMMAND_MS = 50;
/** As in `region-reporter.ts` of the store. */
const CLUSTER_REPORTS_PER_SECOND = 60_000;
const [endpoints = ''] = process.argv.slice(2);
const env = createNodeEnv({ log: silentLogger });
const ignore = (): void => undefined;
const connect = (address: string): GrpcClient =>
  new GrpcClient({ ...env, host: '127.0.0.1', port: Number(address.replace(/.*:/, '')) });
const members = endpoints.split(',').map(connect);
const header = { clusterId: (await members[0]?.unary(PD.GetMembers, {}))?.header?.clusterId ?? 0n };
const startSeconds = Math.floor(Date.now() / 1000);
const stores = new Map<number, Store>();
const regions = placeRegions();
let commands = 0;

let search: Promise<string> | undefined;
/** Resolves with the address of the PD leader once it serves. All stores share one search. */
function findLeader(): Promise<string> {
  const find = async (): Promise<string> => {
    for (; ; await pause(100)) {
      for (const [i, member] of members.entries()) {
        const url = (await member.unary(PD.GetMembers, {}).catch(ignore))?.leader?.clientUrls[0];
        if (url?.endsWith(endpoints.split(',')[i] ?? '') !== true) continue;
        if ((await member.unary(PD.IsBootstrapped, { header }).catch(ignore)) !== undefined) return url;
      }
    }
  };
  search ??= find().finally(() => {
    search = undefined;
  });
  return search;
}

/** Keeps its random phase. With `setInterval`, all stores that one pause of this process delays would stay in step. */
function every(intervalMs: number, task: () => void): void {
  let dueMs = performance.now() + Math.random() * intervalMs;
  const arm = (): void => {
    setTimeout(
      () => {
        task();
        dueMs += intervalMs * Math.max(1, Math.ceil((performance.now() - dueMs) / intervalMs));
        arm();
      },
      Math.max(1, Math.round(dueMs - performance.now())),
    );
  };
  arm();
}

class Store {
  readonly id = stores.size + 1;
  readonly host: string;
  readonly zone: string;
  readonly led = new Set<LightRegion>();
  #client: GrpcClient | undefined;
  #stream: ClientStream<RegionHeartbeatRequestInit> | undefined;
  /** The regions of the current minute that have not been reported, and the number that is due. */
  #round: LightRegion[] = [];
  #due = 0;
  /** The regions that have not been reported on the current connection. */
  #unreported: LightRegion[] = [];

  constructor(host: number) {
    this.host = `h${host}`;
    this.zone = `z${host % ZONES}`;
    stores.set(this.id, this);
  }

  get meta() {
    const own = Object.entries({ zone: this.zone, host: this.host }).map(([key, value]) => ({ key, value }));
    const labels = [...(STORES[this.id - 1]?.labels ?? own), { key: 'tessera-process', value: this.host }];
    const address = `127.0.0.1:${this.id}`;
    return { id: this.id, address, version: '8.5.0', labels };
  }

  /** Starts the periodic messages. */
  start(): void {
    every(10_000, () => this.#heartbeat());
    every(500, () => void this.#client?.unary(PD.IsBootstrapped, { header }).catch(ignore));
    every(1000, () => {
      this.#reportFirst();
      for (this.#due += this.led.size / 60; this.#due >= 1; this.#due--) {
        if (this.#round.length === 0) this.#round = [...this.led];
        const region = this.#round.pop();
        if (region !== undefined && this.led.has(region)) this.report(region);
      }
    });
  }

  async connect(): Promise<void> {
    this.#client?.close();
    this.#client = this.#stream = undefined;
    this.#client = connect(await findLeader());
    this.#stream = this.#client.stream(PD.RegionHeartbeat, {
      message: (order) => void setTimeout(() => changed(regions.execute(this.id, order), this), COMMAND_MS),
      end: () => void setTimeout(() => void this.connect(), 100),
    });
    this.#heartbeat();
    this.#unreported = [...this.led];
    this.#reportFirst();
  }

  #reportFirst(): void {
    for (const region of this.#unreported.splice(0, Math.ceil(CLUSTER_REPORTS_PER_SECOND / stores.size)))
      if (this.led.has(region)) this.report(region);
  }

  #heartbeat(): void {
    const endTimestamp = Math.floor(Date.now() / 1000);
    const counts = {
      requests: 50_000,
      regionErrors: 3,
      conflicts: 20,
      failures: 0,
      latencies: [0, 9000, 40_000, 1000],
    };
    const usage = { cpuMs: 5000, memoryBytes: 4e9, disk: undefined, release: '0.4.0', isEmbedded: false };
    const stats = {
      storeId: this.id,
      capacity: 1e12,
      available: 8e11,
      usedSize: 2e11,
      startTime: startSeconds,
      interval: { startTimestamp: endTimestamp - 10, endTimestamp },
      bytesWritten: 1e7,
      keysWritten: 1e4,
      opLatencies: encodeStoreReport({ load: { intervalMs: 10_000, ...counts, ...usage } }),
    };
    void this.#client?.unary(PD.StoreHeartbeat, { header, stats }).catch(ignore);
  }

  report(region: LightRegion): void {
    const endTimestamp = Math.floor(Date.now() / 1000);
    // The hot regions are spread evenly, and their load does not call for moves.
    const keysWritten = Math.floor(region.index / 1600) % 100 === 0 ? 3000 : 10 + (endTimestamp % 50);
    const interval = { startTimestamp: endTimestamp - 60, endTimestamp };
    const { region: meta, leader, term, approximateSize, approximateKeys } = regions.heartbeatOf(region);
    const bytesWritten = 200 * keysWritten;
    this.#stream?.send({
      header,
      region: meta,
      leader,
      term,
      approximateSize,
      approximateKeys,
      interval,
      keysWritten,
      bytesWritten,
    });
  }
}

function changed(region: LightRegion | undefined, formerLeader: Store): void {
  if (region === undefined) return;
  commands++;
  formerLeader.led.delete(region);
  const leader = must(stores.get(region.leader.storeId), 'the store of a leader');
  leader.led.add(region);
  leader.report(region);
}

async function addHost(host: number): Promise<Store[]> {
  const pd = connect(await findLeader());
  const added = Array.from({ length: STORES_PER_HOST }, () => new Store(host));
  const region = { id: 2000, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: 2001, storeId: 1 }] };
  if (host === 0) await pd.unary(PD.Bootstrap, { header, store: added[0]?.meta, region });
  await Promise.all(added.map((store) => pd.unary(PD.PutStore, { header, store: store.meta })));
  pd.close();
  return added;
}

async function startAll(started: readonly Store[]): Promise<void> {
  await Promise.all(started.map((store) => store.connect()));
  for (const store of started) store.start();
}

for (let host = 0; host < HOSTS - 1; host++) await addHost(host);
for (const region of regions.all) stores.get(region.leader.storeId)?.led.add(region);
console.log(commands);

for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'connect') await startAll([...stores.values()]);
  if (line === 'disturb') {
    const restarted = [...stores.values()].slice(0, STORES_PER_HOST);
    const orphaned = regions.failOver(new Set(restarted.map(({ id }) => id)));
    for (const store of restarted) store.led.clear();
    for (const region of orphaned) changed(region, restarted[0] as Store);
    commands -= orphaned.length;
    await startAll(await addHost(HOSTS - 1));
  }
  console.log(commands);
}
