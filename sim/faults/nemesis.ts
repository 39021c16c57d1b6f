/**
 * Injects the faults of the plan. Each temporary fault heals automatically after a random time, so plan items are
 * independent of each other.
 */
import type { Prng } from '@tessera/base';
import { LOST_AND_FOUND } from '@tessera/env';
import type { Fault } from '../runner/plan.ts';
import type { Links } from '../world/links.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import type { FileFault } from './file-faults.ts';
import { damageJournal, damageManifest, exhaustDescriptors } from './io-faults.ts';
import { LogFaults } from './log-faults.ts';
import { StallFaults } from './stall-faults.ts';

/** The parts of the cluster that the nemesis can act on. */
export interface Victims {
  readonly scheduler: Scheduler;
  readonly stores: ReadonlyMap<number, SimMachine>;
  readonly links: Links;
  /** Machines on the network other than the stores. */
  readonly others: readonly number[];
  /** Members of the placement driver. */
  readonly pds: readonly SimMachine[];
  /** Returns the stores that lead a region or believe that they do. */
  leaders(): readonly SimMachine[];
  /** Stops a machine's process by a power loss (`crash`) or a kill, and restarts it after `restartMs`. */
  stop(store: SimMachine, how: 'crash' | 'kill', restartMs: number): void;
  /** Permanently removes a store and its disk. Returns false if the cluster could not tolerate the loss. */
  lose(store: SimMachine): boolean;
}

/** The clocks of two machines drift apart by at most twice this rate. The leader lease has a margin for it. */
const DRIFT_MAX = 0.02;
/** A clock stall uses up the same margin, so two stalls never fall within one lease. */
const STALL_MS_MAX = 30;
const STALL_GAP_MS = 3000;

export class Nemesis {
  readonly #victims: Victims;
  readonly #logFaults: LogFaults;
  readonly #stallFaults: StallFaults;
  readonly #stalledMs = new Map<number, number>();
  readonly #slowed = new Set<number>();
  /** Pending power losses, which are triggered when a store creates a region. */
  readonly #cuts: { readonly afterMs: number; readonly restartMs: number }[] = [];
  #isResting = false;

  constructor(victims: Victims) {
    this.#victims = victims;
    this.#stallFaults = new StallFaults(victims);
    this.#logFaults = new LogFaults(victims);
  }

  /** Injects a fault. Returns a description for the trace, or undefined if the fault was not applicable. */
  act(fault: Exclude<Fault, FileFault | 'time-jump' | 'restart'>, prng: Prng): string | undefined {
    const stores = [...this.#victims.stores.values()];
    const leading = this.#victims.leaders();
    const store = leading.length > 0 && prng.chance(0.6) ? prng.pick(leading) : prng.pick(stores);
    switch (fault) {
      case 'isolate':
      case 'one-way':
      case 'partial':
      case 'slow-link':
        return this.#network(fault, store, prng);
      case 'stale-names':
      case 'slow-lookups':
        return this.#names(fault, prng);
      case 'clock-rate':
      case 'clock-stall':
      case 'wall-jump':
        return this.#clock(fault, store, prng);
      case 'disk-hang':
      case 'disk-lag':
      case 'slow-flush':
      case 'unsynced-crash':
      case 'disk-outage':
        return this.#stallFaults.act(fault, store, prng);
      case 'slow-disk':
      case 'disk-full':
      case 'sync-error':
      case 'bit-rot':
        return this.#disk(fault, store, prng);
      case 'log-damage':
      case 'logs-damage':
      case 'rollback':
        return this.#logFaults.act(fault, prng);
      case 'disk-fills':
        return this.#fill(store, prng);
      case 'pd-down':
      case 'pd-stall':
      case 'pd-cut':
      case 'pd-clock':
        return this.#pd(fault, prng);
      case 'stall':
      case 'starve':
        return this.#keepBack(fault, store, prng);
      case 'no-descriptors':
        return exhaustDescriptors(this.#victims, store, prng);
      case 'manifest-damage':
        return damageManifest(this.#victims, store, prng);
      case 'journal-damage':
        return damageJournal(this.#victims, prng);
      case 'cut-begin': {
        const afterMs = prng.pick([prng.int(0, 30), prng.int(30, 400)]);
        const cut = { afterMs, restartMs: prng.int(20, 1500) };
        this.#cuts.push(cut);
        return `power loss ${afterMs} ms after the next region is created`;
      }
      default:
        return this.#process(fault, store, prng);
    }
  }

  /** Called when a store creates a region from a snapshot or a split. */
  began(store: SimMachine): void {
    const cut = this.#cuts.shift();
    if (cut === undefined) return;
    this.#victims.scheduler.after(cut.afterMs, () => {
      if (!this.#isResting) this.#victims.stop(store, 'crash', cut.restartMs);
    });
  }

  /** Stops injecting faults. */
  rest(): void {
    this.#isResting = true;
    this.#stallFaults.rest();
    this.#logFaults.rest();
  }

  #process(fault: 'crash' | 'crash-at' | 'kill' | 'storm' | 'pause' | 'lose', store: SimMachine, prng: Prng): string {
    const { stop } = this.#victims;
    const restartMs = prng.pick([prng.int(20, 400), prng.int(400, 4000)]);
    switch (fault) {
      case 'crash':
      case 'kill':
        if (!store.down) stop(store, fault, restartMs);
        return `${fault} store ${store.id}, again after ${restartMs} ms`;
      case 'crash-at': {
        const operations = prng.int(1, 40);
        store.crashAtOperation(operations);
        return `power loss on store ${store.id} in disk operation ${operations} from now`;
      }
      case 'storm': {
        const hit = [...this.#victims.stores.values()].filter((one) => !one.down && prng.chance(0.7));
        for (const one of hit) stop(one, prng.pick(['crash', 'kill']), prng.int(20, 1500));
        return `storm over stores ${hit.map(({ id }) => id).join(' ')}`;
      }
      case 'pause':
        return this.#pause(store, prng);
      case 'lose':
        return this.#victims.lose(store) ? `lose store ${store.id}` : `keep store ${store.id}`;
    }
  }

  #pd(fault: 'pd-down' | 'pd-stall' | 'pd-cut' | 'pd-clock', prng: Prng): string | undefined {
    const { pds, stop } = this.#victims;
    const pd = pds.length > 1 ? prng.pick(pds) : pds[0];
    if (pd === undefined) return undefined;
    if (fault === 'pd-stall') return this.#pause(pd, prng);
    if (fault === 'pd-cut') return this.#network(prng.pick(['isolate', 'one-way', 'partial', 'slow-link']), pd, prng);
    if (fault === 'pd-clock') return this.#clock(prng.pick(['clock-rate', 'clock-stall', 'wall-jump']), pd, prng);
    const how = prng.pick(['crash', 'kill'] as const);
    const restartMs = prng.int(20, 4000);
    const all = pds.length > 1 && prng.chance(0.15);
    for (const one of all ? pds : [pd]) if (!one.down) stop(one, how, restartMs);
    return `${how} ${all ? 'every PD' : pd.label}, again after ${restartMs} ms`;
  }

  /** Simulates SIGSTOP and SIGCONT. The pause is short, about one lease, about one election timeout, or long. */
  #pause(store: SimMachine, prng: Prng): string {
    const [low, high] = prng.pick([
      [20, 300],
      [600, 1300],
      [1000, 2500],
      [2500, 6000],
    ] as const);
    const forMs = prng.int(low, high);
    const { process } = store;
    process?.pause();
    this.#victims.scheduler.after(forMs, () => process?.resume(prng));
    return `stop ${store.label} for ${forMs} ms`;
  }

  /** Simulates CPU contention on one machine or on all of them. */
  #keepBack(fault: 'stall' | 'starve', store: SimMachine, prng: Prng): string {
    const { scheduler, stores } = this.#victims;
    const machines = prng.chance(0.5) ? [...stores.values()] : [store];
    const texts = machines.map(({ label, process }) => {
      const forMs = Math.round(100 * 100 ** prng.float());
      if (fault === 'stall') {
        process?.pause();
        scheduler.after(forMs, () => process?.resume(prng));
        return `${label} stalls for ${forMs} ms`;
      }
      const eventMs = prng.pick([0.5, 2, 8]);
      if (process !== undefined) process.eventMs = eventMs;
      scheduler.after(forMs, () => {
        if (process !== undefined) process.eventMs = 0;
      });
      return `each event of ${label} takes ${eventMs} ms for ${forMs} ms`;
    });
    return texts.join(', ');
  }

  #names(fault: 'stale-names' | 'slow-lookups', prng: Prng): string {
    const { links, stores, pds, stop } = this.#victims;
    const forMs = prng.int(1000, 6000);
    if (fault === 'slow-lookups') {
      const byMs = prng.pick([300, 1500, 5000]);
      links.slowLookups(byMs, forMs);
      return `name lookups take ${byMs} ms for ${forMs} ms`;
    }
    const machines = pds.length > 1 && prng.chance(0.5) ? pds : [...stores.values()];
    links.rotateNames(
      machines.map(({ id }) => id),
      forMs,
    );
    for (const one of machines) if (!one.down) stop(one, 'kill', prng.int(20, 400));
    return `the names of ${machines.map(({ label }) => label).join(', ')} resolve to each other for ${forMs} ms`;
  }

  #network(fault: 'isolate' | 'one-way' | 'partial' | 'slow-link', store: SimMachine, prng: Prng): string {
    const { links, stores } = this.#victims;
    const forMs = prng.int(200, 5000);
    const elsewhere = this.#victims.others.filter(() => prng.chance(0.5));
    const others = [...stores.keys(), ...elsewhere].filter((id) => id !== store.id);
    const { id } = store;
    switch (fault) {
      case 'isolate':
        for (const other of others) {
          links.cut(id, other, forMs);
          links.cut(other, id, forMs);
        }
        return `cut off ${store.label} for ${forMs} ms`;
      case 'one-way': {
        const out = prng.chance(0.5);
        for (const other of others) links.cut(out ? id : other, out ? other : id, forMs);
        return `${store.label} ${out ? 'cannot send' : 'cannot receive'} for ${forMs} ms`;
      }
      case 'partial': {
        const ids = [...stores.keys(), ...elsewhere];
        const pairs = ids.flatMap((from) => ids.map((to) => [from, to] as const));
        const cut = pairs.filter(([from, to]) => from !== to && prng.chance(0.3));
        for (const [from, to] of cut) links.cut(from, to, forMs);
        return `cut ${cut.map(([from, to]) => `${from}>${to}`).join(' ')} for ${forMs} ms`;
      }
      case 'slow-link': {
        const byMs = prng.pick([50, 300, 1500]);
        for (const other of others) {
          links.slow(id, other, byMs, forMs);
          if (prng.chance(0.5)) links.slow(other, id, byMs, forMs);
        }
        return `links of ${store.label} are ${byMs} ms slower for ${forMs} ms`;
      }
    }
  }

  #clock(fault: 'clock-rate' | 'clock-stall' | 'wall-jump', store: SimMachine, prng: Prng): string | undefined {
    switch (fault) {
      case 'clock-rate': {
        const rate = 1 + (2 * prng.float() - 1) * DRIFT_MAX;
        store.clock.setRate(rate);
        return `clock of ${store.label} runs at ${rate.toFixed(4)}`;
      }
      case 'clock-stall': {
        const { nowMs } = this.#victims.scheduler;
        if (nowMs - (this.#stalledMs.get(store.id) ?? -STALL_GAP_MS) < STALL_GAP_MS) return undefined;
        this.#stalledMs.set(store.id, nowMs);
        const forMs = prng.int(1, STALL_MS_MAX);
        store.clock.stall(forMs);
        return `clock of ${store.label} is frozen for ${forMs} ms`;
      }
      case 'wall-jump': {
        const byMs = prng.pick([-1, 1]) * prng.pick([50, 2000, 3_600_000]);
        store.clock.jumpWall(byMs);
        return `wall clock of ${store.label} jumps by ${byMs} ms`;
      }
    }
  }

  /** Leaves a disk little or no free space. The disks of the stores often fill up together. PD has a separate disk. */
  #fill(store: SimMachine, prng: Prng): string {
    const { pds, scheduler, stores } = this.#victims;
    const [pd] = pds;
    const one = pd !== undefined && prng.chance(0.2) ? pd : store;
    const machines = prng.chance(0.4) ? [...stores.values()] : [one];
    const leftBytes = prng.pick([0, prng.int(0, 50_000), prng.int(50_000, 400_000)]);
    const forMs = prng.int(500, 10_000);
    for (const machine of machines) {
      const limitBytes = machine.disk.usedBytes + leftBytes;
      machine.disk.faults.limitBytes = limitBytes;
      scheduler.after(forMs, () => {
        // Keep the limit if the disk was filled again in the meantime.
        if (machine.disk.faults.limitBytes === limitBytes) delete machine.disk.faults.limitBytes;
      });
    }
    return `disks of ${machines.map(({ label }) => label).join(', ')} have ${leftBytes} bytes free for ${forMs} ms`;
  }

  #disk(
    fault: 'slow-disk' | 'disk-full' | 'sync-error' | 'bit-rot',
    store: SimMachine,
    prng: Prng,
  ): string | undefined {
    const { disk, id } = store;
    const forMs = prng.int(300, 4000);
    switch (fault) {
      case 'slow-disk': {
        if (this.#slowed.has(id)) return undefined;
        this.#slowed.add(id);
        const factor = prng.pick([5, 30, 100]);
        store.diskSpeed.latencyMs *= factor;
        this.#victims.scheduler.after(forMs, () => {
          store.diskSpeed.latencyMs /= factor;
          this.#slowed.delete(id);
        });
        return `disk of store ${id} is ${factor} times slower for ${forMs} ms`;
      }
      case 'disk-full':
        store.disk.faults.full = true;
        this.#victims.scheduler.after(forMs, () => {
          store.disk.faults.full = false;
        });
        return `disk of store ${id} is full for ${forMs} ms`;
      case 'sync-error':
        disk.faults.syncFails = true;
        return `the next sync of store ${id} fails`;
      case 'bit-rot':
        store.hasLostLog = true;
        return rot(store, prng);
    }
  }
}

/**
 * Flips a bit in an engine file or in the Raft log. It spares the manifest, which the engine's own tests cover. It also
 * spares the last Raft log batch, because no log with one copy of each entry can distinguish a corrupt last record from
 * a torn write.
 */
function rot({ disk, id }: SimMachine, prng: Prng): string | undefined {
  const logs = disk.paths().filter((path) => path.endsWith('.raftlog') && !path.includes(LOST_AND_FOUND));
  const isLastOfLog = (path: string): boolean =>
    /manifest/i.test(path) || (path.startsWith('/raft') && logs.indexOf(path) >= logs.length - 2);
  // A store discards what it cannot read in these files, so their faults must leave a copy (`file-faults.ts`).
  const isEngineData = (path: string): boolean => /\/\d+\.(sst|blob)/.test(path);
  const paths = disk.paths().filter((path) => !isLastOfLog(path) && !isEngineData(path));
  const safe = paths.filter((path) => disk.safeBytes(path) > 0);
  if (safe.length === 0) return undefined;
  const path = prng.pick(safe);
  const offset = prng.int(0, disk.safeBytes(path));
  disk.flipBit(path, offset, prng.int(0, 8));
  return `a bit of store ${id} rots: ${path} at ${offset}`;
}
