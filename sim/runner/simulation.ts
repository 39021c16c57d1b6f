/**
 * The base class of a run on a cluster. In the safety phase it injects the faults of the plan. In the liveness phase the faults
 * stop, and within bounded virtual time the cluster must recover, serve requests, converge and shut down without leaks.
 */
import { describeError, Prng } from '@tessera/base';
import { isNoSpace } from '@tessera/env';
import { CheckFailure } from '../checks/check-failure.ts';
import { Checkers, type StoreView } from '../checks/checkers.ts';
import { GcThresholds } from '../checks/gc-thresholds.ts';
import { watchReads } from '../checks/read-indexes.ts';
import { findUnrest } from '../checks/rest.ts';
import { FileFaults } from '../faults/file-faults.ts';
import { Nemesis } from '../faults/nemesis.ts';
import { Links } from '../world/links.ts';
import { MachineClock } from '../world/sim-clock.ts';
import type { MachineOptions, SimMachine } from '../world/sim-machine.ts';
import type { Load } from './load.ts';
import type { Order, PlanItem } from './plan.ts';
import { CLIENTS, type DrawnRun, LIVENESS_MS, PlannedRun } from './planned-run.ts';

const REST_CHECK_MS = 10;

export abstract class Simulation<Store extends SimMachine & StoreView> extends PlannedRun {
  readonly stores = new Map<number, Store>();
  readonly checkers = new Checkers(this.trace, (failure) => this.fail(failure));
  readonly links: Links;
  /** The generator for random choices during setup. */
  protected readonly setup: Prng;
  readonly #nemesis: Nemesis;
  readonly #fileFaults = new FileFaults(this.scheduler, this.stores, (store, ms) => this.#stop(store, 'kill', ms));
  readonly #restartMs = new Map<SimMachine, number>();
  /** Stores that have permanently lost their disk. */
  protected readonly lost = new Set<number>();
  #calm = false;
  #comparing = false;
  readonly #counts = { crashes: 0, kills: 0, diskStops: 0 };

  constructor(options: DrawnRun, others: readonly number[]) {
    super(options);
    this.checkers.calm = Object.keys(this.scenario.faults).length === 0;
    this.checkers.mayLoseLog = (id) => this.stores.get(id)?.hasLostLog === true;
    this.setup = this.draws.prng('setup');
    this.links = new Links(this.scheduler, new Prng(this.setup.u32()), this.setup.pick(this.scenario.delayMs), 0.02);
    const self = this;
    this.#nemesis = new Nemesis({
      scheduler: this.scheduler,
      stores: this.stores,
      links: this.links,
      others,
      get pds() {
        return self.pds;
      },
      leaders: () => [...this.stores.values()].filter((store) => leadsSomething(store)),
      stop: (machine, how, restartMs) => this.#stop(machine, how, restartMs),
      lose: (machine) => this.#lose(machine),
    });
  }

  protected abstract readonly workload: Load;
  protected readonly pds: readonly SimMachine[] = [];

  /** Brings up all machines; resolves when the cluster serves. */
  protected abstract bringUp(): Promise<void>;
  protected abstract startMachine(machine: SimMachine): Promise<void>;
  protected abstract order(order: Order, prng: Prng): string | undefined;
  /** Starts removing all peers from a store. Returns false if the other stores could not take them over. */
  protected abstract leave(machine: SimMachine): boolean;
  /** Called once per second in the liveness phase. */
  protected abstract tidy(): void;
  /** Called when the faults end. */
  protected abstract repair(): void;
  /** Returns any reason, beyond the common checks, why the cluster has not converged. */
  protected moreUnrest(): string | undefined {
    return undefined;
  }
  /** Stops a store gracefully and starts it again. Returns a description, or undefined if no store can do that. */
  protected restart(_prng: Prng): string | undefined {
    return undefined;
  }
  /** Inspects the final state after the cluster has converged. */
  protected async inspect(): Promise<void> {}
  /** Shuts everything down cleanly, and returns the leaks of each component. */
  protected abstract closeAll(): Promise<readonly (string | undefined)[]>;
  protected abstract describeMore(): object;

  /** Called when a machine creates a region from a snapshot or a split. */
  protected began(machine: SimMachine): void {
    this.#nemesis.began(machine);
  }

  override async run(): Promise<string> {
    using _thresholds = new GcThresholds(this, this.stores);
    using _reads = watchReads(this.stores, !this.scenario.product, (failure) => this.fail(failure));
    await this.bringUp();
    this.#watch();
    await this.followPlan((item) => this.#act(item));
    await this.#heal();
    await this.wait(this.#fileFaults.checkIntact());
    await this.inspect();
    this.workload.checkHistory();
    const leak = (await this.wait(this.closeAll())).find((text) => text !== undefined);
    if (leak !== undefined) throw new CheckFailure('leak', leak);
    return this.#describe();
  }

  #describe(): string {
    const { counts: calls } = this.workload;
    const all = {
      digest: this.trace.digest,
      ...this.#counts,
      ...this.#fileFaults.counts,
      ...this.checkers.counts,
      ...calls,
    };
    return JSON.stringify({ ...all, ...this.describeMore() });
  }

  /** Returns the options that all machines share. */
  protected machineOptions(id: number): MachineOptions {
    const { prng, scheduler } = this;
    const { mutant } = this.options;
    const uptimeMs = this.draws.maybe(`uptime of machine ${id}`, 0.3, [2 ** 31 - 10_000, 2 ** 32 - 10_000]);
    return {
      id,
      scheduler,
      prng: new Prng(prng.u32()),
      diskSpeed: { latencyMs: prng.pick([0.1, 1, 5]), hiccup: prng.pick([0, 0.01, 0.03]) },
      clock: new MachineClock(scheduler, 1 + (prng.float() - 0.5) * 0.04, prng.int(0, 1_000_000), uptimeMs),
      ...(mutant?.diskLies === undefined ? {} : { diskLies: mutant.diskLies }),
    };
  }

  // ---- safety phase

  #act({ id, act, salt }: PlanItem): void {
    if (this.#calm) return;
    const prng = new Prng(salt);
    if (act === 'call') {
      this.workload.act(prng, prng.int(0, CLIENTS));
      return;
    }
    if (act === 'corrupt-store' || act === 'corrupt-file' || act === 'corrupt-files') {
      this.#fileFaults.act(act, prng, (text) => this.trace.note(`#${id} ${text}`));
      return;
    }
    if (act === 'time-jump') {
      this.trace.note(`#${id} ${this.jump(prng)}`);
      return;
    }
    if (act === 'restart') {
      const text = this.restart(prng);
      if (text !== undefined) this.trace.note(`#${id} ${text}`);
      return;
    }
    const isOrder = ORDERS.has(act);
    const text = isOrder ? this.order(act as Order, prng) : this.#nemesis.act(act as Exclude<typeof act, Order>, prng);
    if (text !== undefined) this.trace.note(`#${id} ${text}`);
  }

  /** Only one store may be lost, because two disks may hold the only two copies of an acknowledged write. */
  #lose(machine: SimMachine): boolean {
    if (this.lost.size > 0 || !this.leave(machine)) return false;
    this.lost.add(machine.id);
    machine.crash();
    return true;
  }

  protected start(machine: SimMachine): void {
    this.#restartMs.delete(machine);
    this.startMachine(machine).then(
      () => this.trace.note(`${machine.label} is up`),
      (error) => this.machineFailed(machine, error, true),
    );
  }

  #stop(machine: SimMachine, how: 'crash' | 'kill', restartMs: number): void {
    if (machine.down) return;
    this.#counts[how === 'crash' ? 'crashes' : 'kills']++;
    machine[how]();
    this.#restartMs.set(machine, this.scheduler.nowMs + restartMs);
  }

  /**
   * A store may stop only because of a disk failure. Any other stop fails the run. A full disk may only prevent
   * startup.
   */
  protected machineFailed(machine: SimMachine, error: unknown, starts = false): void {
    const incarnation = machine.process;
    if (isNoSpace(error) && !starts) this.fail(new CheckFailure('disk', `a full disk terminated ${machine.label}`));
    this.trace.note(`${machine.label} stops: ${describeError(error)}`);
    const { disk } = machine;
    const broken = /\((ENOSPC|EIO)\)/.test(describeError(error));
    if (!machine.powerIsGone && !broken && !disk.isCorrupt && !disk.repaired) {
      this.fail(error);
      return;
    }
    this.scheduler.after(0, () => {
      if (machine.process !== incarnation) return;
      this.#counts.diskStops++;
      // The state after a failed sync is unknown, so the machine reboots too. Bit rot is repaired as if from another
      // copy.
      if (disk.isCorrupt) disk.repair();
      this.#stop(machine, 'crash', this.prng.int(50, 3000));
    });
  }

  #machines(): SimMachine[] {
    return [...this.pds, ...this.stores.values()];
  }

  #restartDue(): void {
    for (const machine of this.#machines()) {
      if (this.lost.has(machine.id)) continue;
      if (machine.powerIsGone) this.#stop(machine, 'crash', this.prng.int(50, 3000));
      const at = this.#restartMs.get(machine);
      if (machine.down && (this.#calm || (at !== undefined && at <= this.scheduler.nowMs))) this.start(machine);
    }
  }

  #watch(): void {
    this.#restartDue();
    if (this.#calm) this.tidy();
    for (const { store } of this.stores.values()) if (store !== undefined) this.checkers.checkStore(store);
    // An application's data is large, and would make the comparisons most of a run.
    if (!this.#comparing && (!this.scenario.parts?.length || this.prng.chance(0.2))) void this.#compare();
    this.scheduler.after(this.#calm ? 1000 : 250, () => this.#watch());
  }

  /** Runs one comparison at a time, because it can take long on a slow disk. */
  async #compare(): Promise<void> {
    this.#comparing = true;
    await this.checkers.compareReplicas(this.stores.values()).catch((error) => this.fail(error));
    this.#comparing = false;
  }

  // ---- liveness phase

  async #heal(): Promise<void> {
    this.#calm = true;
    this.trace.note('the faults end');
    this.#nemesis.rest();
    this.#fileFaults.rest();
    this.links.heal();
    this.links.usualMs = 5;
    this.repair();
    for (const machine of this.#machines()) {
      machine.process?.resume(this.prng);
      if (machine.process !== undefined) machine.process.eventMs = 0;
      machine.disk.faults.full = false;
      delete machine.disk.faults.limitBytes;
      machine.disk.faults.syncFails = false;
      machine.disk.repair();
      machine.crashAtOperation(Number.POSITIVE_INFINITY);
    }
    const sinceMs = this.scheduler.nowMs;
    const before = this.checkers.counts.elections;
    await this.rest('the cluster does not heal');
    this.#checkReturn(this.scheduler.nowMs - sinceMs, this.checkers.counts.elections - before);
    await this.serveLastCalls(this.workload);
    await this.rest('replicas do not converge');
    await this.pass(LIVENESS_MS, () => !this.#comparing);
    await this.wait(this.#compare());
    // Start no further comparison, because comparisons hold snapshots.
    this.#comparing = true;
  }

  #checkReturn(tookMs: number, elections: number): void {
    const { settles } = this.scenario;
    if (settles === undefined) return;
    const regions = new Set([...this.stores.values()].flatMap(({ store }) => [...(store?.peers.keys() ?? [])])).size;
    this.trace.note(`settled after ${Math.round(tookMs)} ms and ${elections} elections of ${regions} regions`);
    const isLate = tookMs > settles.withinMs || elections > settles.elections * regions + 2;
    if (isLate) throw new CheckFailure('liveness', `${elections} elections of ${regions} regions, ${tookMs} ms`);
  }

  /** The factor by which this cluster's convergence timeout is extended. */
  protected readonly slowness: number = 1;

  protected async rest(what: string): Promise<void> {
    const unrest = (): string | undefined =>
      findUnrest(this.stores, this.lost) ?? this.#fileFaults.unrest() ?? this.moreUnrest();
    const limitMs = this.slowness * LIVENESS_MS;
    const endMs = this.scheduler.nowMs + limitMs;
    while (unrest() !== undefined && this.scheduler.nowMs < endMs) await this.pass(REST_CHECK_MS);
    const left = unrest();
    if (left !== undefined) throw new CheckFailure('liveness', `${what} in ${limitMs} ms: ${left}`);
  }
}

const ORDERS: ReadonlySet<string> = new Set<Order>([
  'split',
  'merge',
  'transfer',
  'members',
  'drain',
  'join',
  'scatter',
  'swing',
  'resign',
  'truncate',
]);

function leadsSomething({ up, store }: StoreView): boolean {
  return up && store !== undefined && [...store.peers.values()].some(({ isLeader }) => isLeader);
}
