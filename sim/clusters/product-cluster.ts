/**
 * A whole-product run: the real PD, stores and client, over gRPC on the simulated network. PD decides on replicas,
 * leader transfers and splits. The plan only requests them.
 */

import { concatBytes, must, Prng, quoteKey, silentLogger, utf8 } from '@tessera/base';
import type { ClientEnv } from '@tessera/client';
import { type Client, connect } from '@tessera/client';
import { encodeBytes, keyspacePrefix } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { countedTasks } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { Application } from '../app/application.ts';
import { ClusterSite } from '../app/cluster-site.ts';
import { checkAging } from '../checks/aging.ts';
import { CheckFailure } from '../checks/check-failure.ts';
import { checkCover, type StoreView } from '../checks/checkers.ts';
import { checkConsistency } from '../checks/consistency.ts';
import { reportsHealth } from '../checks/health.ts';
import { loseQuorum } from '../faults/lost-quorum.ts';
import { isJoint } from '../faults/operators.ts';
import { LeaderChecks } from '../pd/leader-checks.ts';
import { MemberClients } from '../pd/member-clients.ts';
import { PdLoad } from '../pd/pd-load.ts';
import { Caches } from '../raw/caches.ts';
import { ClientKv } from '../raw/client-kv.ts';
import { SPLIT_KEYS, Workload } from '../raw/workload.ts';
import { type Load, together } from '../runner/load.ts';
import type { Order } from '../runner/plan.ts';
import { CLIENTS, type DrawnRun } from '../runner/planned-run.ts';
import { drawSettings } from '../runner/settings.ts';
import { Simulation } from '../runner/simulation.ts';
import type { LoadName, Scenario } from '../scenarios/scenario.ts';
import { Fleet, machineOfClient } from '../txn/fleet.ts';
import { createLoad } from '../txn/loads.ts';
import { dumpLeaders } from '../txn/mvcc-dump.ts';
import { RegionCalls } from '../txn/region-calls.ts';
import type { TxnLoad } from '../txn/txn-load.ts';
import { SharedPlace } from '../world/shared-place.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import { SimInternet } from '../world/sim-internet.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';
import { drawStoreConfig, Features, hashInline, writeSecrets } from './features.ts';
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
import { drawWires, slownessOf, useWires, windowConfig } from './wires.ts';

const CLIENT_ID = 200;
const WITHOUT_TXNS: ReadonlySet<LoadName> = new Set(['raw', 'pd', 'caches']);
const REPLICAS = 3;
/** The time allowed for resolving the locks of crashed clients and for garbage collection. */
const SETTLE_SECONDS = 90;
/** A short call timeout lets a client make further calls within a run. */
const CALL_MS = 3000;

export class ProductCluster extends Simulation<ProductStore> {
  readonly #wires = drawWires(this.draws, this.scenario);
  readonly #features = new Features(this.draws, this.scenario.isDrawn === true);
  protected override readonly slowness = slownessOf(this.#wires);
  protected override readonly pds: readonly ProductPd[];
  readonly #leaders: LeaderChecks;
  readonly #internet: SimInternet;
  readonly #registry = new StoreRegistry();
  #restoreMemory = (): void => {};
  readonly #place: SharedPlace | undefined;
  readonly #settings = drawSettings(this.draws, this.scenario);
  readonly #clientEnv: ClientEnv;
  readonly #clientProcess: SimProcess;
  #client: Client | undefined;
  #calls: RegionCalls | undefined;
  #splits: Promise<unknown> | undefined;
  #fleet: Fleet | undefined;
  #txns: TxnLoad | undefined;
  #members: PdLoad | undefined;
  #caches: Caches | undefined;
  #application: Application | undefined;
  #workload: Load | undefined;
  readonly #storeChanges = { ...drawStoreConfig(this.draws), ...this.scenario.storeConfig };
  readonly #counts = { orders: 0, done: 0 };

  constructor(options: DrawnRun) {
    super(options, othersOf(options));
    const { setup, scenario, scheduler } = this;
    this.#place = scenario.load === 'logs' || scenario.load === 'application' ? new SharedPlace() : undefined;
    const collects = scenario.load === 'collector' || scenario.parts?.includes('gc') === true;
    // Each store runs its compaction filter independently. Raw versions are collected only in that way.
    if (collects && (this.#storeChanges['gc.enable-compaction-filter'] === true || scenario.apiVersion === 2))
      this.checkers.families = [CF.lock];
    this.#internet = new SimInternet(scheduler, this.links, new Prng(setup.u32()));
    this.#leaders = new LeaderChecks(this.trace, (failure) => this.fail(failure));
    this.pds = pdMachines(scenario.pds).map((id) => {
      const changes = {
        'replication.max-replicas': replicasOf(scenario),
        'schedule.patrol-region-interval': 10,
        'schedule.max-store-down-time': 600_000,
        ...(scenario.merges ? { 'schedule.merge-schedule-limit': 8, 'schedule.split-merge-interval': 1000 } : {}),
        // PD must not merge the regions that the stores have just split by size.
        ...(this.#settings.raftstore.regionSplitKeys !== undefined && { 'schedule.max-merge-region-keys': 10 }),
        ...(scenario.storeGroupSize && { 'schedule.max-store-group-size': scenario.storeGroupSize }),
        ...memberConfig(id, scenario.pds),
        ...this.#features.config,
      };
      return new ProductPd(this.#nodeOptions(id), changes, this.#leaders.observer(id));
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

  #addStore(id: number): ProductStore {
    const { setup, scenario } = this;
    const changes = {
      ...windowConfig(this.#wires),
      ...(scenario.apiVersion === 2 ? { 'storage.api-version': 2, 'storage.enable-ttl': true } : {}),
      'raftstore.pd-heartbeat-tick-interval': setup.pick([500, 2000]),
      'raftstore.pd-store-heartbeat-tick-interval': setup.pick([500, 2000]),
      'server.graceful-shutdown-timeout': 2000,
      ...(scenario.merges ? { 'raftstore.merge-check-tick-interval': 200 } : {}),
      ...this.#storeChanges,
      ...this.#features.config,
    };
    const { mutant } = this.options;
    const sizes = { ...this.#settings, raftstore: { ...this.#settings.raftstore, ...mutant?.config } };
    const options = { ...this.#nodeOptions(id), pds: pdEndpoints(this.scenario.pds), place: this.#place };
    const store = new ProductStore(options, changes, sizes, this.checkers.observer(id));
    this.stores.set(id, store);
    return store;
  }

  override async run(): Promise<string> {
    using _ = hashInline();
    const stop = this.#registry.watch();
    const restoreWires = useWires(this.#wires);
    this.#restoreMemory = denyMemory(this.options.seed, this.scenario.memoryDenials ?? 0);
    try {
      return await super.run();
    } finally {
      this.#restoreMemory();
      stop();
      restoreWires();
    }
  }

  protected override async bringUp(): Promise<void> {
    this.checkers.stores = () => this.stores.values();
    for (const { disk } of [...this.pds, ...this.stores.values()]) await writeSecrets(disk);
    for (const pd of this.pds) this.start(pd);
    for (const store of this.stores.values()) this.start(store);
    const { apiVersion, load, pds } = this.scenario;
    const endpoints = { pdEndpoints: pdEndpoints(pds) };
    this.#client = await this.wait(
      connect({ ...endpoints, ...this.#features.ofOperator, env: this.#clientEnv, timeoutMs: CALL_MS, apiVersion }),
    );
    this.#calls = new RegionCalls(this.#clientEnv, this.#client, this.#features.ofOperator.token);
    await this.wait(this.#features.create(this.#client));
    if (load === 'raw') this.#workload = new Workload(new ClientKv(this.#client, this.causes), this.scenario);
    else if (load === 'pd') this.#workload = this.#askMembers();
    else if (load === 'caches') this.#workload = this.#caches = new Caches(this.#client, this.causes);
    else if (load !== 'application') this.#workload = this.#bringTransactions(endpoints);
    if (this.scenario.parts?.length) {
      this.#application = new Application(
        this,
        new ClusterSite(this.#internet, this.scenario, this.#features),
        this.#place,
      );
      this.#workload = this.#workload === undefined ? this.#application : together(this.#workload, this.#application);
    }
    await this.rest('the cluster does not begin');
  }

  #askMembers(): PdLoad {
    const hosts = pdMachines(this.scenario.pds).map(hostOf);
    const clusterId = must(this.pds.find((pd) => pd.up)?.clusterId, 'a client is connected');
    const clients = new MemberClients(this.#clientEnv, hosts);
    this.#members = new PdLoad(
      clients,
      clusterId,
      () => this.scheduler.nowMs,
      () => this.#leaders.term,
    );
    return this.#members;
  }

  #bringTransactions(endpoints: { readonly pdEndpoints: readonly string[] }): TxnLoad {
    const { scheduler, setup, scenario } = this;
    const calm = Object.keys(scenario.faults).length === 0;
    const eager = !calm && setup.chance(0.3);
    // The locks of a crashed client block the others for seconds, so races among live clients need runs without crashes.
    const mishaps = calm
      ? 0
      : scenario.load === 'coordinators'
        ? 1
        : this.draws.pick('mishaps of clients', [0, 0.3, 1]);
    const prng = new Prng(setup.u32());
    const fleet = new Fleet({
      scheduler,
      internet: this.#internet,
      prng,
      ...endpoints,
      calm,
      eager,
      mishaps,
      features: this.#features,
      causes: this.causes,
    });
    this.#fleet = fleet;
    this.#txns = createLoad(scenario.load, {
      fleet,
      calm,
      mishaps,
      config: this.#storeChanges,
      seed: setup.u32(),
      place: this.#place,
    });
    return this.#txns;
  }

  /** Waits until only the committed versions of transactions remain. */
  protected override async inspect(): Promise<void> {
    const { token } = this.#features.ofOperator;
    const checks = Array.from(
      this.stores.values(),
      (store) => () => reportsHealth(this.#clientEnv, store, token, !this.#wires.unary).catch(() => false),
    );
    await this.serveLastCalls({ lastCalls: () => checks, checkHistory: () => {} });
    if (!this.checkers.families.includes(CF.write))
      await checkConsistency(this, must(this.#client, 'the client is connected'), [...this.stores.values()]);
    if (this.scenario.losesQuorum === true) await this.#loseQuorum();
    if (this.scenario.ages === true)
      await checkAging(this, must(this.#application, 'an application ages'), () => [
        ...this.pds,
        ...this.stores.values(),
      ]);
    await this.#application?.checkQuietly();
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

  async #loseQuorum(): Promise<void> {
    await loseQuorum({
      run: this,
      operator: must(this.#client, 'the client is connected'),
      stores: [...this.stores.values()],
      act: (prng, client) => (prng.chance(0.1) ? this.order('split', prng) : this.workload.act(prng, client)),
      lose: (store) => {
        this.trace.note(`lose ${store.label}`);
        this.lost.add(store.id);
        store.crash();
      },
    });
    for (const _ of this.lost) {
      const store = this.#addStore(this.stores.size + 1);
      await writeSecrets(store.disk);
      this.start(store);
    }
    await this.rest('the lost replicas are not replaced');
    await this.serveLastCalls(this.workload);
  }

  protected override restart(prng: Prng): string | undefined {
    const store = prng.pick([...this.stores.values()]);
    if (!store.up || store.paused || store.isStopping) return undefined;
    const { process } = store;
    store.stopGracefully().then(
      () => store.down && this.start(store),
      (error) => store.process === process && this.machineFailed(store, error),
    );
    return `restart ${store.label} gracefully`;
  }

  protected override startMachine(machine: SimMachine): Promise<void> {
    const pd = this.pds.find((one) => one === machine);
    if (pd !== undefined) return pd.start();
    return must(this.stores.get(machine.id), 'a store of this cluster').start(this.#registry);
  }

  protected override order(order: Order, prng: Prng): string | undefined {
    switch (order) {
      case 'split': {
        const own = { key: utf8(prng.pick(this.#txns?.keys ?? SPLIT_KEYS)), isRaw: this.#txns === undefined };
        const isOwn = this.scenario.load !== 'application' && prng.chance(0.7);
        const { key, isRaw } = isOwn ? own : (this.#application?.splitKey(prng) ?? own);
        const splitKey = this.#regionKey(key, isRaw);
        if (!isRaw && this.scenario.apiVersion === 1 && prng.chance(0.3)) {
          this.#splits = Promise.allSettled([
            this.#splits,
            this.#calls?.call(Tikv.SplitRegion, key, { splitKeys: [key] }),
          ]);
          return `ask the leader for a split at ${quoteKey(key)}`;
        }
        void this.#ask(pdpb.PD.SplitRegions, { splitKeys: [splitKey], retryLimit: 1 }).catch(() => {});
        return `ask PD for a split at ${quoteKey(key)}`;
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
        const { token } = this.#features.ofOperator;
        const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
        this.#clientEnv.network.request(url, { method: 'POST', headers, timeoutMs: CALL_MS }).catch(() => {});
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
  #regionKey(key: Uint8Array, isRaw: boolean): Uint8Array {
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

  protected override repair(): void {
    this.#restoreMemory();
  }

  /** Requires that every region has three replicas and that PD knows it. */
  protected override moreUnrest(): string | undefined {
    const down = this.pds.find((pd) => !pd.up);
    if (down !== undefined) return `${down.label} is down`;
    const stopping = [...this.stores.values()].find(({ isStopping }) => isStopping);
    if (stopping !== undefined) return `${stopping.label} is stopping`;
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
    const application = await this.#application?.close();
    const fleet = await this.#fleet?.close();
    this.#members?.close();
    await this.#splits;
    // A call from the time of the faults may still be backing off.
    this.causes.add('close');
    this.#calls?.close();
    await this.#caches?.close();
    await this.#client?.close();
    const stores = await Promise.all([...this.stores.values()].map((store) => store.close()));
    const client =
      this.#clientProcess.timers === 0 ? undefined : `the client left ${this.#clientProcess.timers} timers`;
    return [application, fleet, client, ...stores, ...(await Promise.all(this.pds.map((pd) => pd.close())))];
  }

  protected override describeMore(): object {
    return this.#fleet === undefined ? this.#counts : { ...this.#counts, deaths: this.#fleet.deaths };
  }
}

function replicasOf({ stores }: Scenario): number {
  return Math.min(REPLICAS, stores[0]);
}

/** Returns the machines other than stores that can be partitioned. */
function othersOf({ scenario }: DrawnRun): readonly number[] {
  const { load, pds, parts = [] } = scenario;
  const clients =
    WITHOUT_TXNS.has(load) && parts.length === 0 ? [] : Array.from({ length: CLIENTS }, (_, at) => machineOfClient(at));
  return [...pdMachines(pds), CLIENT_ID, ...clients];
}
