/**
 * Disks of stores and PD members whose operations hang or are slow.
 *
 * `disk-hang` and `disk-lag` combine with any other fault. `disk-outage` hangs one disk at a time, and checks liveness
 * while it hangs: another server must take over. It is valid only in scenarios without other faults.
 * `unsynced-crash` is a power loss of a store whose raft log lags behind its followers and its engine.
 */
import type { Prng } from '@tessera/base';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimMachine } from '../world/sim-machine.ts';
import type { DiskDelay } from '../world/slow-disk.ts';

export type StallFault = 'disk-hang' | 'disk-lag' | 'disk-outage' | 'unsynced-crash' | 'slow-flush';

interface Cluster {
  readonly scheduler: Scheduler;
  readonly stores: ReadonlyMap<number, SimMachine>;
  readonly pds: readonly SimMachine[];
  leaders(): readonly SimMachine[];
  stop(store: SimMachine, how: 'crash', restartMs: number): void;
}

/** The time for a failover, from the first operation that hangs. */
const FAILOVER_MS = 10_000;
const OUTAGE_MS = 13_000;
/** The time after an outage in which its server catches up. */
const CATCH_UP_MS = 3000;
const CHECK_MS = 250;

export function drawSlowFlush(prng: Prng): DiskDelay {
  return { operations: 'syncs', path: '.sst', delayMs: prng.pick([30, 150, 500]) };
}

export class StallFaults {
  readonly #cluster: Cluster;
  #nextOutageMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  act(kind: StallFault, store: SimMachine, prng: Prng): string | undefined {
    if (kind === 'unsynced-crash') return this.#crashUnsynced(store, prng);
    if (kind === 'slow-flush') return this.#inject([store], drawSlowFlush(prng), prng.int(500, 4000));
    const { pds, stores, scheduler } = this.#cluster;
    const isPd = pds.length > 0 && prng.chance(0.3);
    const pd = prng.chance(0.7) ? pds.find((one) => one.grantsTimestamps) : undefined;
    const machine = isPd ? (pd ?? prng.pick(pds)) : store;
    const fault: DiskDelay = {
      operations: prng.pick(isPd ? ['syncs', 'all'] : ['syncs', 'syncs', 'reads', 'all']),
      path: isPd ? '/' : prng.pick(['/', '/', '/raft', '/db']),
      delayMs: kind === 'disk-lag' ? prng.pick([150, 500, 2000]) : Number.POSITIVE_INFINITY,
    };
    if (kind !== 'disk-outage') {
      const all = isPd ? pds : [...stores.values()];
      return this.#inject(prng.chance(0.2) ? all : [machine], fault, prng.int(500, 9000));
    }
    if (scheduler.nowMs < this.#nextOutageMs) return undefined;
    this.#nextOutageMs = scheduler.nowMs + OUTAGE_MS + CATCH_UP_MS;
    return this.#inject([machine], this.#withFailoverCheck(machine, fault), OUTAGE_MS);
  }

  #crashUnsynced(store: SimMachine, prng: Prng): string {
    const fault: DiskDelay = { operations: 'syncs', path: '/raft', delayMs: prng.pick([150, 2000, 2000]) };
    const [afterMs, restartMs] = [prng.int(300, 1400), prng.int(20, 400)];
    this.#cluster.scheduler.after(afterMs, () => {
      if (store.diskSpeed.fault === fault && !store.down) this.#cluster.stop(store, 'crash', restartMs);
    });
    return `${this.#inject([store], fault, afterMs + 1)}, and then lose power`;
  }

  /** Ends all faults. */
  rest(): void {
    const { pds, stores } = this.#cluster;
    for (const { diskSpeed } of [...pds, ...stores.values()]) diskSpeed.fault = undefined;
  }

  #inject(machines: readonly SimMachine[], fault: DiskDelay, forMs: number): string {
    for (const { diskSpeed } of machines) {
      diskSpeed.fault = fault;
      this.#cluster.scheduler.after(forMs, () => {
        if (diskSpeed.fault === fault) diskSpeed.fault = undefined;
      });
    }
    const labels = machines.map(({ label }) => label).join(', ');
    return `disks of ${labels} delay ${fault.operations} in ${fault.path} by ${fault.delayMs} ms for ${forMs} ms`;
  }

  #withFailoverCheck(machine: SimMachine, fault: DiskDelay): DiskDelay {
    const { scheduler, pds, leaders } = this.#cluster;
    const hasFailedOver = (): boolean =>
      pds.includes(machine) ? pds.some((pd) => pd !== machine && pd.grantsTimestamps) : !leaders().includes(machine);
    let deadlineMs: number | undefined;
    const check = (): void => {
      if (machine.diskSpeed.fault !== checked || hasFailedOver()) return;
      if (scheduler.nowMs > (deadlineMs ?? 0)) {
        throw new CheckFailure('liveness', `no failover within ${FAILOVER_MS} ms of a hung disk of ${machine.label}`);
      }
      scheduler.after(CHECK_MS, check);
    };
    const onDelay = (): void => {
      if (deadlineMs !== undefined) return;
      deadlineMs = scheduler.nowMs + FAILOVER_MS;
      scheduler.after(CHECK_MS, check);
    };
    const checked = { ...fault, onDelay };
    return checked;
  }
}
