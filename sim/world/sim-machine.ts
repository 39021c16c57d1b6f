/**
 * A machine that runs one process. Its disk and clock outlive the process. Subclasses implement startup, and this class
 * implements crashes and kills.
 */

import { type Prng, silentLogger } from '@tessera/base';
import { type Env, InlineHelpers, type Network } from '@tessera/env';
import { countedTasks } from '@tessera/env/memory';
import type { Scheduler } from './scheduler.ts';
import { type MachineClock, SimClock } from './sim-clock.ts';
import { SimDisk, type SimDiskFaults } from './sim-disk.ts';
import { SimProcess } from './sim-process.ts';
import { type DiskSpeed, SlowDisk } from './slow-disk.ts';

export interface MachineOptions {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly clock: MachineClock;
  readonly diskSpeed: DiskSpeed;
  /** Disk faults for mutants. */
  readonly diskLies?: Pick<SimDiskFaults, 'syncLies' | 'namesLie'>;
}

export abstract class SimMachine {
  readonly id: number;
  readonly clock: MachineClock;
  readonly diskSpeed: DiskSpeed;
  protected readonly prng: Prng;
  readonly #scheduler: Scheduler;
  readonly #lies: SimDiskFaults;
  #disk = new SimDisk();
  process: SimProcess | undefined;
  /** Whether a fault has ever removed durable data from the Raft log, so that the store may report a loss. */
  hasLostLog = false;

  constructor({ id, scheduler, prng, clock, diskSpeed, diskLies }: MachineOptions) {
    this.id = id;
    this.clock = clock;
    this.diskSpeed = { ...diskSpeed };
    this.prng = prng;
    this.#scheduler = scheduler;
    this.#lies = { ...diskLies };
    this.#disk.faults = { ...diskLies };
  }

  get disk(): SimDisk {
    return this.#disk;
  }

  /** A display name. */
  get label(): string {
    return `store ${this.id}`;
  }

  /** True if the process is serving. */
  abstract get up(): boolean;

  /** True if no process is running or starting. */
  get down(): boolean {
    return this.process === undefined;
  }

  /** True if the machine runs the PD leader, and that can allocate a timestamp now. */
  get grantsTimestamps(): boolean {
    return false;
  }

  get paused(): boolean {
    return this.process?.paused === true;
  }

  /** Creates a new process and its ports. */
  protected boot(network: (process: SimProcess) => Network): { readonly process: SimProcess; readonly env: Env } {
    const process = new SimProcess(this.#scheduler);
    this.process = process;
    const tasks = countedTasks((task) => process.after(0, 'task', task));
    const env: Env = {
      clock: new SimClock(this.clock, process),
      tasks,
      helpers: new InlineHelpers(tasks),
      random: this.prng,
      disk: new SlowDisk(this.#disk, process, this.prng, this.diskSpeed),
      network: network(process),
      log: silentLogger,
    };
    return { process, env };
  }

  /** Discards the components of the process, which must not act any more. */
  protected abstract ended(process: SimProcess, how: 'crash' | 'kill'): void;

  #end(how: 'crash' | 'kill'): void {
    this.#disk.off = true;
    const { process } = this;
    if (process === undefined) return;
    process.kill();
    this.process = undefined;
    this.ended(process, how);
  }

  /** Simulates a power loss. An arbitrary subset of the unsynced writes is lost. */
  crash(): void {
    const { full, limitBytes } = this.#disk.faults;
    this.#end('crash');
    this.#disk = this.#disk.cutPower(this.prng.u32());
    this.#disk.faults = { ...this.#lies };
    if (full === true) this.#disk.faults.full = true;
    if (limitBytes !== undefined) this.#disk.faults.limitBytes = limitBytes;
  }

  /** Kills the process, and replaces the disk with an earlier copy. */
  putBack(copy: SimDisk): void {
    this.#end('kill');
    this.#disk = copy;
  }

  /** Kills the process but not the machine. The next process sees all writes, synced or not. */
  kill(): void {
    const { faults } = this.#disk;
    this.#end('kill');
    this.#disk = this.#disk.kill();
    this.#disk.faults = { ...faults };
    delete this.#disk.faults.powerCutAt;
  }

  /** Schedules a power loss during a future disk operation. */
  crashAtOperation(operations: number): void {
    this.#disk.faults.powerCutAt = this.#disk.operations + operations;
  }

  /** Indicates whether a store that stopped with an error had lost power. */
  get powerIsGone(): boolean {
    return this.#disk.off;
  }
}
