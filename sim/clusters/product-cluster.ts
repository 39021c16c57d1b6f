/**
 * A whole-product run: the real PD, stores and client, over gRPC on the simulated network. PD decides on replicas,
 * leader transfers and splits. The plan only requests them.
 */

import { concatBytes, must, Prng, silentLogger, utf8 } from '@tessera/base';
import type { ClientEnv } from '@tessera/client';
import { type Client, connect } from '@tessera/client';
import { encodeBytes, keyspacePrefix } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { countedTasks } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import type { StoreConfig } from '@tessera/store';
import { CheckFailure } from '../checks/check-failure.ts';
import { checkCover, type StoreView } from '../checks/checkers.ts';
import { isJoint } from '../faults/operators.ts';
import { LeaderChecks } from '../pd/leader-checks.ts';
import { MemberClients } from '../pd/member-clients.ts';
import { PdLoad } from '../pd/pd-load.ts';
import { Caches } from '../raw/caches.ts';
import { ClientKv } from '../raw/client-kv.ts';
import { SPLIT_KEYS, Workload } from '../raw/workload.ts';
import type { Load } from '../runner/load.ts';
import type { Order } from '../runner/plan.ts';
import { drawSettings, type Settings } from '../runner/settings.ts';
import { CLIENTS, type RunOptions, Simulation } from '../runner/simulation.ts';
import type { LoadName, Scenario } from '../scenarios/scenario.ts';
import { SCENARIOS } from '../scenarios/scenarios.ts';
import { Fleet, machineOfClient } from '../txn/fleet.ts';
import { createLoad } from '../txn/loads.ts';
import { dumpLeaders } from '../txn/mvcc-dump.ts';
import type { TxnLoad } from '../txn/txn-load.ts';
import { SharedPlace } from '../world/shared-place.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import { SimInternet } from '../world/sim-internet.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';
import {
  memberConfig,
  type NodeOptions,
  PD_PORT,
  ProductPd,
  ProductStore,
  pdEndpoints,
  pdMachines,
  StoreRegistry,
} from './product-nodes.ts';
import { denyMemory } from './scarce-memory.ts';
import { slownessOf, useWires, windowConfig, wiresOf } from './wires.ts';

const CLIENT_ID = 200;
const WITHOUT_TXNS: ReadonlySet<LoadName> = new Set(['raw', 'pd', 'caches']);
const REPLICAS = 3;
/** The time allowed for resolving the locks of crashed clients and for garbage collection. */
const SETTLE_SECONDS = 90;
/** A short call timeout lets a client make further calls within a run. */
const CALL_MS = 3000;

export class ProductCluster extends Simulation<ProductStore> {
  protected override readonly slowness = slownessOf(wiresOf(this.options.seed, this.scenario));
  protected override readonly pds: readonly ProductPd[];
  readonly #internet: SimInternet;
  readonly #registry = new StoreRegistry();
  readonly #place: SharedPlace | undefined;
  readonly #settings: Settings;
  readonly #clientEnv: ClientEnv;
  readonly #clientProcess: SimProcess;
  #client: Client | undefined;
  #fleet: Fleet | undefined;
  #txns: TxnLoad | undefined;
  #members: PdLoad | undefined;
  #caches: Caches | undefined;
  #workload: Load | undefined;
  readonly #storeChanges: Partial<StoreConfig>;
  readonly #counts = { orders: 0, done: 0 };

  constructor(options: RunOptions) {
    super(options, othersOf(options));
    const { setup, scenario, scheduler } = this;
    this.#storeChanges = WITHOUT_TXNS.has(scenario.load) ? {} : drawTxnConfig(setup);
    // Each store runs its compaction filter independently.
    this.#place = scenario.load === 'logs' ? new SharedPlace() : undefined;
    const collects = scenario.load === 'collector' && this.#storeChanges['gc.enable-compaction-filter'] === true;
    if (collects) this.checkers.families = [CF.lock];
    this.#internet = new SimInternet(scheduler, this.links, new Prng(setup.u32()));
    this.#settings = drawSettings(setup, scenario);
    const leaders = new LeaderChecks(this.trace, (failure) => this.fail(failure));
    this.pds = pdMachines(scenario.pds).map((id) => {
      const changes = {
        'replication.max-replicas': replicasOf(scenario),
        'schedule.patrol-region-interval': 10,
        'schedule.max-store-down-time': 600_000,
        ...(scenario.merges ? { 'schedule.merge-schedule-limit': 8, 'schedule.split-merge-interval': 1000 } : {}),
        ...(scenario.storeGroupSize && { 'schedule.max-store-group-size': scenario.storeGroupSize }),
        ...memberConfig(id, scenario.pds),
      };
      return new ProductPd(this.#nodeOptions(id), changes, leaders.observer(id));
    });
    const count = setup.int(scenario.stores[0], scenario.stores[1] + 1);
    for (let id = 1; id <= count; id++) this.#addStore(id);
    this.#clientProcess = new SimProcess(scheduler);
    const clock = new SimClock(new MachineClock(scheduler, 1, 0), this.#clientProcess);
    const tasks = countedTasks((task) => this.#clientProcess.after(0, 'task', task));
    const network = this.#internet.networkOf(CLIENT_ID, this.#clientProcess);
    this.#clientEnv = { clock, tasks, network, random: new Prng(setup.u32()), log: silentLogger };
  }

  protected override get workload(): Load {
    return must(this.#workload, 'the client is connected');
  }

  #nodeOptions(id: number): NodeOptions {
    const failed = (node: SimMachine, error: unknown): void => this.machineFailed(node, error);
    return { ...this.machineOptions(id), internet: this.#internet, failed };
  }

  #addStore(id: number): void {
    const { setup, scenario } = this;
    const changes = {
      ...windowConfig(wiresOf(this.options.seed, scenario)),
      ...(scenario.apiVersion === 2 ? { 'storage.api-version': 2, 'storage.enable-ttl': true } : {}),
      'raftstore.pd-heartbeat-tick-interval': setup.pick([500, 2000]),
      'raftstore.pd-store-heartbeat-tick-interval': setup.pick([500, 2000]),
      'server.graceful-shutdown-timeout': 2000,
      ...(scenario.merges ? { 'raftstore.merge-check-tick-interval': 200 } : {}),
      ...this.#storeChanges,
    };
    const { mutant } = this.options;
    // Garbage collection writes up to 32 KiB at once, far below any entry size limit that a real config allows.
    const entries = this.scenario.load === 'collector' ? { entryBytesMax: 64 * 1024 } : {};
    const sizes = { ...this.#settings, raftstore: { ...this.#settings.raftstore, ...entries, ...mutant?.config } };
    const options = { ...this.#nodeOptions(id), pds: pdEndpoints(this.scenario.pds), place: this.#place };
    this.stores.set(id, new ProductStore(options, changes, sizes, this.checkers.observer(id)));
  }

  override async run(): Promise<string> {
    const stop = this.#registry.watch();
    const restoreWires = useWires(wiresOf(this.options.seed, this.scenario));
    const restoreMemory = denyMemory(this.options.seed, this.scenario.memoryDenials ?? 0);
    try {
      return await super.run();
    } finally {
      restoreMemory();
      stop();
      restoreWires();
    }
  }

  protected override async bringUp(): Promise<void> {
    this.checkers.stores = () => this.stores.values();
    for (const pd of this.pds) this.start(pd);
    for (const store of this.stores.values()) this.start(store);
    const { apiVersion, load, pds } = this.scenario;
    const endpoints = { pdEndpoints: pdEndpoints(pds) };
    this.#client = await this.wait(connect({ ...endpoints, env: this.#clientEnv, timeoutMs: CALL_MS, apiVersion }));
    if (load === 'raw') this.#workload = new Workload(new ClientKv(this.#client), this.scenario);
    else if (load === 'pd') this.#workload = this.#askMembers();
    else if (load === 'caches') this.#workload = this.#caches = new Caches(this.#client);
    else this.#workload = this.#bringTransactions(endpoints);
    await this.rest('the cluster does not begin');
  }

  #askMembers(): PdLoad {
    const hosts = pdMachines(this.scenario.pds).map(hostOf);
    const clusterId = must(this.pds.find((pd) => pd.up)?.clusterId, 'a client is connected');
    const clients = new MemberClients(this.#clientEnv, hosts);
    this.#members = new PdLoad(clients, clusterId, () => this.scheduler.nowMs);
    return this.#members;
  }

  #bringTransactions(endpoints: { readonly pdEndpoints: readonly string[] }): TxnLoad {
    const { scheduler, setup, scenario } = this;
    const calm = Object.keys(scenario.faults).length === 0;
    const eager = !calm && setup.chance(0.3);
    const prng = new Prng(setup.u32());
    const fleet = new Fleet({ scheduler, internet: this.#internet, prng, ...endpoints, calm, eager });
    this.#fleet = fleet;
    this.#txns = createLoad(scenario.load, {
      fleet,
      calm,
      config: this.#storeChanges,
      seed: setup.u32(),
      place: this.#place,
    });
    return this.#txns;
  }

  /** Waits until only the committed versions of transactions remain. */
  protected override async inspect(): Promise<void> {
    const load = this.#txns;
    if (load === undefined) return;
    for (let second = 0; ; second++) {
      const dump = await this.wait(dumpLeaders(this.stores.values()));
      const left = dump === undefined ? 'regions are on the move' : load.unsettled(dump);
      if (dump !== undefined && left === undefined) {
        load.inspect(dump);
        return;
      }
      if (second === SETTLE_SECONDS) throw new CheckFailure('liveness', `after ${second} s ${left}`);
      if (dump !== undefined) load.meetLocks(this.prng, dump);
      await this.pass(1000);
    }
  }

  protected override startMachine(machine: SimMachine): Promise<void> {
    const pd = this.pds.find((one) => one === machine);
    if (pd !== undefined) return pd.start();
    return must(this.stores.get(machine.id), 'a store of this cluster').start(this.#registry);
  }

  protected override order(order: Order, prng: Prng): string | undefined {
    switch (order) {
      case 'split': {
        const key = prng.pick(this.#txns?.keys ?? SPLIT_KEYS);
        const splitKey = this.#regionKey(utf8(key));
        void this.#ask(pdpb.PD.SplitRegions, { splitKeys: [splitKey], retryLimit: 1 }).catch(() => {});
        return `ask PD for a split at ${key}`;
      }
      case 'scatter': {
        const leader = this.#leader(prng);
        if (leader === undefined) return undefined;
        void this.#ask(pdpb.PD.ScatterRegion, { regionsId: [leader.region.id] }).catch(() => {});
        return `ask PD to scatter region ${leader.region.id}`;
      }
      case 'transfer': {
        const leader = this.#leader(prng);
        const target = leader === undefined ? undefined : prng.pick(leader.region.peers);
        if (leader === undefined || target === undefined || target.id === leader.peerId) return undefined;
        this.#transfer(leader.region.id, target.id);
        return `region ${leader.region.id}: transfer to store ${target.storeId}`;
      }
      case 'resign': {
        const host = hostOf(prng.pick(this.pds).id);
        const url = `http://${host}:${PD_PORT}/pd/api/v1/leader/resign`;
        this.#clientEnv.network.request(url, { method: 'POST', timeoutMs: CALL_MS }).catch(() => {});
        return `the leading member of PD is to resign, says ${host}`;
      }
      default:
        return undefined;
    }
  }

  /**
   * Transfers the leader as `RegionKv.admin` does: not during a membership or range change, and only after the leader
   * has persisted its in-memory state.
   */
  #transfer(regionId: number, to: number): void {
    for (const { store, process } of this.stores.values()) {
      const leader = store?.peers.get(regionId);
      if (store === undefined || leader?.isLeader !== true) continue;
      process?.after(0, 'net', () => {
        if (leader.raft.confChangePending || leader.changingRange) return;
        const batch = store.observer.beforeTransfer?.(regionId);
        if (batch !== undefined) leader.write(batch, { written: () => {} }, store.nowMs());
        leader.flush(store.nowMs());
        leader.raft.transferLeader(to);
        store.activate(leader);
      });
    }
  }

  /** Converts a workload key to the encoding of region boundaries. */
  #regionKey(key: Uint8Array): Uint8Array {
    const isRaw = this.#txns === undefined;
    if (this.scenario.apiVersion === 2) {
      return encodeBytes(concatBytes(keyspacePrefix(isRaw ? 'raw' : 'txn', 0), key));
    }
    return isRaw ? key : encodeBytes(key);
  }

  #leader(prng: Prng) {
    const leaders = [...this.stores.values()].flatMap(({ up, paused, store }) =>
      up && !paused && store !== undefined ? [...store.peers.values()].filter(({ isLeader }) => isLeader) : [],
    );
    return leaders.length === 0 ? undefined : prng.pick(leaders);
  }

  #ask: Client['pd']['call'] = (method, request, options) => {
    this.#counts.orders++;
    const answer = must(this.#client, 'the client is connected').pd.call(method, request, options);
    answer.then(
      () => this.#counts.done++,
      () => {},
    );
    return answer;
  };

  protected override leave(): boolean {
    return false;
  }

  protected override tidy(): void {}

  protected override repair(): void {}

  /** Requires that every region has three replicas and that PD knows it. */
  protected override moreUnrest(): string | undefined {
    const down = this.pds.find((pd) => !pd.up);
    if (down !== undefined) return `${down.label} is down`;
    const regions = [...this.stores.values()].flatMap(({ store }: StoreView) =>
      store === undefined
        ? []
        : [...store.peers.values()].filter(({ isLeader }) => isLeader).map(({ region }) => region),
    );
    checkCover(regions);
    for (const region of regions) {
      if (isJoint(region) || region.peers.length !== replicasOf(this.scenario)) {
        return `region ${region.id} has ${region.peers.length} peers`;
      }
    }
    return undefined;
  }

  protected override async closeAll(): Promise<readonly (string | undefined)[]> {
    const fleet = await this.#fleet?.close();
    this.#members?.close();
    await this.#caches?.close();
    await this.#client?.close();
    const stores = await Promise.all([...this.stores.values()].map((store) => store.close()));
    const client =
      this.#clientProcess.timers === 0 ? undefined : `the client left ${this.#clientProcess.timers} timers`;
    return [fleet, client, ...stores, ...(await Promise.all(this.pds.map((pd) => pd.close())))];
  }

  protected override describeMore(): object {
    return this.#fleet === undefined ? this.#counts : { ...this.#counts, deaths: this.#fleet.deaths };
  }
}

function replicasOf({ stores }: Scenario): number {
  return Math.min(REPLICAS, stores[0]);
}

/** Returns the machines other than stores that can be partitioned. */
function othersOf({ scenario }: RunOptions): readonly number[] {
  const { load, pds }: Scenario = SCENARIOS[scenario];
  const clients = WITHOUT_TXNS.has(load) ? [] : Array.from({ length: CLIENTS }, (_, at) => machineOfClient(at));
  return [...pdMachines(pds), CLIENT_ID, ...clients];
}

function drawTxnConfig(setup: Prng): Partial<StoreConfig> {
  return {
    'pessimistic-txn.pipelined': setup.chance(0.7),
    'pessimistic-txn.in-memory': setup.chance(0.7),
    'gc.enable-compaction-filter': setup.chance(0.5),
    'resolved-ts.advance-ts-interval': setup.pick([500, 2000]),
    'cdc.min-ts-interval': 200,
    'log-backup.max-flush-interval': 1000,
    'log-backup.min-ts-interval': 500,
  };
}
