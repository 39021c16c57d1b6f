/**
 * A cluster of stores without gRPC or PD. It has the Raft log, engine, raftstore and raw commands, which clients call
 * directly.
 */
import { must, Prng, utf8 } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import { newEpoch, newPeer, newRegion, type Observer } from '@tessera/raftstore';
import { CheckFailure } from '../checks/check-failure.ts';
import { Operators } from '../faults/operators.ts';
import { DirectKv } from '../raw/direct-kv.ts';
import { EngineLoad } from '../raw/engine-load.ts';
import { SPLIT_KEYS, Workload } from '../raw/workload.ts';
import { type Load, together } from '../runner/load.ts';
import type { Order } from '../runner/plan.ts';
import type { DrawnRun } from '../runner/planned-run.ts';
import { drawSettings } from '../runner/settings.ts';
import { Simulation } from '../runner/simulation.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import { SimNet } from '../world/sim-net.ts';
import { SimStore } from './sim-store.ts';
import { proposeRejectedWrite, readFromFollowers } from './tikv-guests.ts';
import { kindsFor, withTikvRules } from './tikv-rules.ts';

const STORES_MAX = 7;
const REJECTED_WRITE_EVERY_MS = 300;
const REPLICA_READ_ATTEMPTS = 30;

/** Creates the initial regions on stores 1 to 3. The first region holds all keys of the workload. */
function firstRegions(count: number): Region[] {
  const bound = (at: number): Uint8Array =>
    at === 0 || at === count ? new Uint8Array(0) : utf8(`~${String(at).padStart(6, '0')}`);
  return Array.from({ length: count }, (_, at) => {
    const peers = [1, 2, 3].map((storeId) => newPeer(100 + at * 10 + storeId, storeId));
    return newRegion(1 + at, bound(at), bound(at + 1), newEpoch(1, 1), peers);
  });
}

export class Cluster extends Simulation<SimStore> {
  protected override readonly workload: Load;
  readonly #operators = new Operators(this.stores, SPLIT_KEYS);
  readonly #net: SimNet;
  readonly #settings = drawSettings(this.draws, this.scenario);
  #first: readonly Region[] = [];
  #isMended = false;

  constructor(options: DrawnRun) {
    super(options, []);
    const { setup, scenario } = this;
    const { lateBreaks = 0 } = scenario;
    const faults = { loss: setup.pick(scenario.loss), duplication: setup.pick(scenario.duplication), lateBreaks };
    this.#net = new SimNet(this.scheduler, new Prng(setup.u32()), this.stores, this.links, faults);
    const calls = new Workload(new DirectKv(new Prng(setup.u32()), this.stores, scenario.ingestions), scenario);
    const count = setup.int(scenario.stores[0], scenario.stores[1] + 1);
    for (let id = 1; id <= count; id++) this.#addStore();
    const loaded = must(this.stores.get(1), 'a cluster has stores');
    this.workload = scenario.loadsEngine === true ? together(calls, new EngineLoad(this, loaded), 1) : calls;
  }

  #addStore(): SimStore {
    const { mutant } = this.options;
    const { paces = [{}], guests = false, budgetKib } = this.scenario;
    const id = this.stores.size + 1;
    const store = new SimStore({
      ...this.machineOptions(id),
      config: { ...this.#settings.raftstore, ...paces[id % paces.length], ...mutant?.config },
      sizes: this.#settings,
      budgetBytes: budgetKib && 1024 * this.setup.pick(budgetKib),
      ...(guests && { otherStores: kindsFor(id, STORES_MAX) }),
      transport: (from) => {
        const transport = this.#net.transport(from);
        if (this.scenario.withoutFetchRange === true) transport.fetchRange = async () => undefined;
        return guests ? withTikvRules(from, transport, (failure) => this.fail(failure)) : transport;
      },
      observer: (node) => this.#observer(node),
      ...(mutant?.wrapEngine === undefined ? {} : { wrapEngine: mutant.wrapEngine }),
    });
    this.stores.set(id, store);
    return store;
  }

  #observer(node: SimStore): Observer {
    const checks = this.checkers.observer(node.id);
    return {
      ...checks,
      regionChanged: (region) => {
        checks.regionChanged?.(region);
        if (node.store?.peers.get(region.id)?.installing === true) this.began(node);
      },
      split: (...event) => {
        checks.split?.(...event);
        this.began(node);
      },
      failed: (error) => this.machineFailed(node, error),
    };
  }

  protected override async bringUp(): Promise<void> {
    this.checkers.stores = () => this.stores.values();
    const { regions } = this.scenario;
    this.#first = firstRegions(regions === undefined ? 1 : this.prng.int(...regions));
    for (const store of this.stores.values()) this.start(store);
    await this.pass(10_000, () => [...this.stores.values()].every(({ up }) => up));
    this.#first = [];
    // With a simulated TiKV store in the cluster, the first election takes as long as in TiKV.
    const isLed = ({ store }: SimStore): boolean => store?.peers.get(1)?.isLeader === true;
    if (this.scenario.guests !== true) return;
    await this.pass(10_000, () => [...this.stores.values()].some(isLed));
    this.#proposeRejectedWrites(new Prng(this.setup.u32()));
  }

  #proposeRejectedWrites(prng: Prng): void {
    if (this.#isMended) return;
    for (const led of this.#operators.leaders()) proposeRejectedWrite(led, prng);
    this.scheduler.after(REJECTED_WRITE_EVERY_MS, () => this.#proposeRejectedWrites(prng));
  }

  /** Requires that every follower of a simulated TiKV leader serves replica reads. */
  protected override async inspect(): Promise<void> {
    if (this.scenario.guests !== true) return;
    const served = new Set<number>();
    for (let attempt = 1; ; attempt++) {
      const peers = this.#operators
        .leaders()
        .flatMap((led) => readFromFollowers(led, this.stores, (id) => served.add(id)));
      await this.pass(1000);
      const silent = peers.filter((id) => !served.has(id));
      if (silent.length === 0) return;
      if (attempt === REPLICA_READ_ATTEMPTS)
        throw new CheckFailure('tikv', `peers ${silent.join(', ')} serve no replica reads under a TiKV leader`);
    }
  }

  protected override startMachine(machine: SimMachine): Promise<void> {
    return this.#store(machine).start(machine.id <= 3 ? this.#first : []);
  }

  #store({ id }: SimMachine): SimStore {
    return must(this.stores.get(id), 'a store of this cluster');
  }

  protected override order(order: Order, prng: Prng): string | undefined {
    switch (order) {
      case 'split':
      case 'merge':
      case 'transfer':
      case 'truncate':
      case 'members':
        return this.#operators.act(order, prng);
      case 'join': {
        if (this.stores.size >= STORES_MAX) return undefined;
        const store = this.#addStore();
        this.start(store);
        return `store ${store.id} joins`;
      }
      case 'drain': {
        const store = prng.pick([...this.stores.values()]);
        return this.leave(store) ? `drain store ${store.id}` : undefined;
      }
      case 'swing':
        return this.#operators.swing(prng, (ms, then) => this.scheduler.after(ms, then));
      case 'scatter':
      case 'resign':
        return undefined;
    }
  }

  protected override leave({ id }: SimMachine): boolean {
    const { leaving } = this.#operators;
    if (leaving.has(id) || this.stores.size - leaving.size <= 3) return false;
    leaving.add(id);
    return true;
  }

  protected override tidy(): void {
    this.#operators.tidy(this.prng);
  }

  protected override repair(): void {
    this.#isMended = true;
    this.#net.faults = { loss: 0, duplication: 0, lateBreaks: 0 };
  }

  protected override closeAll(): Promise<readonly (string | undefined)[]> {
    return Promise.all([...this.stores.values()].map((store) => store.close()));
  }

  protected override describeMore(): object {
    return { ...this.#net.counts, ...this.#operators.counts };
  }
}
