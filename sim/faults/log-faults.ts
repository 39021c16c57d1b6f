/**
 * Faults that remove durable data from Raft logs: flipped bits, bad sectors, lost and misdirected writes, truncated
 * and missing files, and older copies of a whole disk. They are applied while the store is stopped.
 *
 * Every acknowledged entry must keep a good copy. A fault on one store therefore waits until all stores have recovered
 * from the last one. A fault on several stores is first tried on copies of their disks, and is skipped if an entry
 * would be unreadable everywhere.
 */
import type { Prng } from '@tessera/base';
import { LOST_AND_FOUND } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { PeerRole } from '@tessera/proto/metapb';
import { RaftLog } from '@tessera/raft-log';
import type { RaftStore } from '@tessera/raftstore';
import type { Links } from '../world/links.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { SimDisk } from '../world/sim-disk.ts';
import type { SimMachine } from '../world/sim-machine.ts';

interface Targets {
  readonly scheduler: Scheduler;
  readonly stores: ReadonlyMap<number, SimMachine>;
  readonly links: Links;
  leaders(): readonly SimMachine[];
  stop(store: SimMachine, how: 'crash' | 'kill', restartMs: number): void;
}

type Files = Map<string, Uint8Array>;

const SECTOR_BYTES = 512;
const DAMAGES = ['flip', 'flip', 'flip-last', 'lost', 'misdirected', 'header', 'truncate', 'missing'] as const;
/** Longer than the delay with which a log records its extent. Until then, a lost last batch looks like a torn one. */
const EXTENT_MS = 400;
/** Long enough for the other stores to learn a store's position and to sync it with one of their batches. */
const WITNESS_MS = 1800;

function raftstoreOf(machine: SimMachine): RaftStore | undefined {
  return machine.up ? (machine as { store?: RaftStore }).store : undefined;
}

export class LogFaults {
  readonly #targets: Targets;
  #isBusy = false;
  #isResting = false;
  /** Stores that were rolled back and may not have noticed yet. */
  readonly #unaware = new Map<SimMachine, number>();

  constructor(targets: Targets) {
    this.#targets = targets;
  }

  rest(): void {
    this.#isResting = true;
  }

  act(fault: 'log-damage' | 'logs-damage' | 'rollback', prng: Prng): string | undefined {
    if (this.#isBusy || !this.#isHealthy()) return undefined;
    const stores = [...this.#targets.stores.values()];
    const followers = stores.filter((one) => !this.#targets.leaders().includes(one));
    const victim = prng.pick(followers.length > 0 && prng.chance(0.7) ? followers : stores);
    this.#isBusy = true;
    const work =
      fault === 'logs-damage'
        ? this.#damageSeveral(stores, prng)
        : fault === 'rollback'
          ? this.#rollBack(victim, prng)
          : this.#damageOne(victim, prng);
    void work.finally(() => {
      this.#isBusy = false;
    });
    return fault === 'logs-damage' ? 'damage of several Raft logs' : `${fault} of store ${victim.id}`;
  }

  /** Whether all stores are up and have recovered, and every region has a second voter. */
  #isHealthy(): boolean {
    if (this.#isResting) return false;
    return [...this.#targets.stores.values()].every((machine) => {
      const store = raftstoreOf(machine);
      if (store === undefined || store.amnesia.position <= (this.#unaware.get(machine) ?? -1)) return false;
      return [...store.peers.values()].every(
        ({ raft, region, initialized }) =>
          !initialized || (!raft.hasAmnesia && region.peers.filter(({ role }) => role === PeerRole.Voter).length > 1),
      );
    });
  }

  #sleep(ms: number): Promise<void> {
    return this.#targets.scheduler.sleep(ms);
  }

  #isolate(machine: SimMachine, forMs: number): void {
    const { links, stores } = this.#targets;
    for (const other of stores.keys()) {
      if (other === machine.id) continue;
      links.cut(machine.id, other, forMs);
      links.cut(other, machine.id, forMs);
    }
  }

  /**
   * Often arranges the worst case: a third store misses the last writes, and the leader is unreachable when the victim
   * returns. The victim and the lagging store could then elect a leader that lacks acknowledged entries.
   */
  async #ambush(victim: SimMachine, prng: Prng): Promise<void> {
    const others = [...this.#targets.stores.values()].filter((one) => one !== victim);
    const leader = others.find((one) => this.#targets.leaders().includes(one));
    const lagging = others.find((one) => one !== leader);
    if (leader === undefined || lagging === undefined || prng.chance(0.3)) return;
    const lagMs = prng.int(200, 800);
    this.#isolate(lagging, lagMs + EXTENT_MS);
    await this.#sleep(lagMs);
    if (!this.#isResting) this.#isolate(leader, prng.int(3000, 7000));
  }

  /** Lets the stores' logs become idle, so that their extents are recorded. */
  async #quiesce(machines: readonly SimMachine[]): Promise<boolean> {
    if (!this.#isHealthy()) return false;
    const processes = machines.map(({ process }) => process);
    for (const machine of machines) this.#isolate(machine, EXTENT_MS);
    await this.#sleep(EXTENT_MS - 1);
    return this.#isHealthy() && machines.every(({ process, paused }, i) => !paused && process === processes[i]);
  }

  async #damageOne(victim: SimMachine, prng: Prng): Promise<void> {
    await this.#ambush(victim, prng);
    if (!(await this.#quiesce([victim]))) return;
    const synced = raftstoreOf(victim)?.raftLog.syncedSequence ?? 0;
    this.#targets.stop(victim, prng.pick(['crash', 'kill']), prng.int(20, 600));
    const files = await readFiles(victim.disk);
    const recent = batchesOf(files, synced).slice(-30);
    if (recent.length === 0) return;
    victim.hasLostLog = true;
    if (prng.chance(0.2)) {
      const { path, offset, bytes } = prng.pick(recent);
      victim.disk.addBadSector(path, prng.chance(0.2) ? 0 : offset + prng.int(0, bytes));
    } else if (damage(files, synced, prng)) await writeFiles(victim.disk, files);
    // A second stop shows whether the store remembers the loss after it has repaired its log.
    if (prng.chance(0.3)) return;
    await this.#sleep(prng.int(700, 1500));
    if (!this.#isResting) this.#targets.stop(victim, 'crash', prng.int(20, 200));
  }

  async #damageSeveral(stores: readonly SimMachine[], prng: Prng): Promise<void> {
    if (!(await this.#quiesce(stores))) return;
    const synced = stores.map((machine) => raftstoreOf(machine)?.raftLog.syncedSequence ?? 0);
    for (const machine of stores) this.#targets.stop(machine, 'crash', prng.int(20, 1500));
    const intact = await Promise.all(stores.map(({ disk }) => readFiles(disk)));
    const needed = await readableEntries(intact);
    for (let attempt = 0; attempt < 4; attempt++) {
      const damaged = intact.map((files) => new Map(files));
      const hit = damaged.map((files, i) => prng.chance(0.85) && damage(files, synced[i] ?? 0, prng));
      const left = await readableEntries(damaged);
      if (![...needed].every((entry) => left.has(entry))) continue;
      for (const [i, machine] of stores.entries()) {
        if (hit[i] !== true) continue;
        machine.hasLostLog = true;
        await writeFiles(machine.disk, damaged[i] as Files);
      }
      return;
    }
  }

  async #rollBack(victim: SimMachine, prng: Prng): Promise<void> {
    const copied = raftstoreOf(victim)?.amnesia.position ?? 0;
    const copy = await readFiles(victim.disk);
    await this.#sleep(prng.int(300, 1000));
    // A rollback that no reachable store has witnessed cannot be detected.
    const witnesses = [...this.#targets.stores.values()].filter((one) => one !== victim);
    const processes = witnesses.map(({ process }) => process);
    const victimId = raftstoreOf(victim)?.storeId ?? 0;
    const seen = witnesses.map((one) => raftstoreOf(one)?.amnesia.positionOf(victimId) ?? 0);
    if (seen.some((position) => position <= copied + 1)) return;
    await this.#sleep(WITNESS_MS);
    if (!this.#isHealthy()) return;
    await this.#ambush(victim, prng);
    if (!this.#isHealthy() || witnesses.some(({ process }, i) => process !== processes[i])) return;
    this.#unaware.set(victim, Math.min(...seen));
    victim.hasLostLog = true;
    this.#targets.stop(victim, 'crash', prng.int(20, 600));
    await writeFiles(victim.disk, copy);
  }
}

export async function readFiles(disk: SimDisk): Promise<Files> {
  if (disk.off) return new Map();
  return new Map(disk.paths().map((path) => [path, disk.contents(path)]));
}

/** Makes `files` the durable contents of the disk, regardless of the faults that are scheduled for it. */
export async function writeFiles(disk: SimDisk, files: Files): Promise<void> {
  const { faults } = disk;
  disk.faults = {};
  const directories = new Set([...disk.paths(), ...files.keys()].map((path) => path.slice(0, path.lastIndexOf('/'))));
  for (const path of disk.paths()) await disk.remove(path);
  for (const [path, bytes] of files) {
    const file = await disk.open(path, 'create');
    await file.write(bytes, 0);
    await file.sync();
    await file.close();
  }
  for (const directory of directories) await disk.syncDirectory(directory);
  disk.faults = faults;
}

function isSegment(path: string): boolean {
  return path.endsWith('.raftlog') && !path.includes(LOST_AND_FOUND);
}

interface Batch {
  readonly path: string;
  readonly offset: number;
  readonly bytes: number;
}

/** Finds the batches up to the sequence number `synced`, by the format in `packages/raft-log/src/format.ts`. */
function batchesOf(files: Files, synced: number): Batch[] {
  const batches: Batch[] = [];
  for (const [path, bytes] of files) {
    if (!isSegment(path) || bytes.length < SECTOR_BYTES) continue;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let offset = SECTOR_BYTES;
    // An earlier fault may have truncated the file within a batch.
    while (offset + 32 <= bytes.length && view.getBigUint64(offset + 8) === view.getBigUint64(24)) {
      const length = 32 + view.getUint32(offset + 24, true);
      if (offset + length > bytes.length) break;
      if (view.getBigUint64(offset + 16, true) <= synced) batches.push({ path, offset, bytes: length });
      offset += Math.ceil(length / SECTOR_BYTES) * SECTOR_BYTES;
    }
  }
  return batches;
}

/** Damages the Raft log in `files`, without modifying the buffers. Returns false if the log has no batch. */
function damage(files: Files, synced: number, prng: Prng): boolean {
  const batches = batchesOf(files, synced);
  if (batches.length === 0) return false;
  const kind = prng.pick(DAMAGES);
  // Recent batches matter most, because the engine has not flushed their entries.
  const recent = batches.slice(kind === 'flip-last' ? -1 : -prng.pick([5, 30, 1000]));
  const { path, offset, bytes: length } = prng.pick(recent);
  const bytes = new Uint8Array(files.get(path) ?? []);
  files.set(path, bytes);
  const flip = (at: number): void => {
    bytes[at] = (bytes[at] as number) ^ (1 << prng.int(0, 8));
  };
  switch (kind) {
    case 'flip':
    case 'flip-last':
      flip(offset + prng.int(0, length));
      break;
    case 'header':
      flip(prng.int(0, 32));
      break;
    case 'lost':
      bytes.fill(0, offset, offset + length);
      break;
    case 'misdirected': {
      const target = prng.pick(batches.filter((batch) => batch.path === path)).offset;
      const write = bytes.slice(offset, Math.min(offset + length, offset + bytes.length - target));
      bytes.fill(0, offset, offset + length).set(write, target);
      break;
    }
    case 'truncate':
      files.set(path, bytes.subarray(0, offset + prng.int(0, length)));
      break;
    case 'missing':
      files.delete(path);
      break;
  }
  return true;
}

/**
 * Returns the entries that are readable in at least one of the logs, and likewise the boundaries between terms. Only a
 * log with the entries on both sides of a boundary shows that they belong together.
 */
async function readableEntries(disks: readonly Files[]): Promise<Set<string>> {
  const entries = new Set<string>();
  for (const files of disks) {
    const segments = [...files].filter(([path]) => isSegment(path));
    const disk = new SimDisk();
    await writeFiles(
      disk,
      new Map(segments.map(([path, bytes]) => [`/log${path.slice(path.lastIndexOf('/'))}`, bytes])),
    );
    const log = await RaftLog.open({ ...createMemoryEnv(), disk }, { directory: '/log', salvage: true });
    for (const region of log.regions()) {
      for (const run of await log.salvage(region, 0)) {
        for (const [i, { index, term }] of run.entries()) {
          entries.add(`${region}/${index}/${term}`);
          if (i > 0 && run[i - 1]?.term !== term) entries.add(`${region}/${index}/${term} and its predecessor`);
        }
      }
    }
  }
  return entries;
}
