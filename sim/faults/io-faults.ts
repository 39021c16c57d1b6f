/**
 * System calls that fail: a process without free file descriptors, and bad sectors or misdirected writes in a manifest
 * or in PD's journal. `file-faults.ts` and `log-faults.ts` put bad sectors into SST files, blob files and raft logs.
 * No process may stop because of these faults, and every one must start again after them.
 */
import type { Prng } from '@tessera/base';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimMachine } from '../world/sim-machine.ts';

interface Targets {
  readonly scheduler: Scheduler;
  readonly pds: readonly SimMachine[];
  stop(machine: SimMachine, how: 'crash' | 'kill', restartMs: number): void;
}

export function exhaustDescriptors({ scheduler, pds }: Targets, store: SimMachine, prng: Prng): string {
  const machine = pds.length > 0 && prng.chance(0.4) ? prng.pick(pds) : store;
  const forMs = prng.int(100, 4000);
  machine.disk.faults.outOfDescriptors = true;
  scheduler.after(forMs, () => {
    machine.disk.faults.outOfDescriptors = false;
  });
  return `${machine.label} has no free file descriptor for ${forMs} ms`;
}

/** A manifest is read only at startup, so the store is restarted. */
export function damageManifest({ stop }: Targets, store: SimMachine, prng: Prng): string | undefined {
  if (!store.up) return undefined;
  stop(store, 'crash', prng.int(20, 600));
  const { disk } = store;
  const path = prng.pick(disk.paths().filter((one) => /\/(db|kv)\/(MANIFEST-\d+|\d+\.manifest)$/.test(one)));
  const bytes = disk.contents(path);
  const at = prng.int(0, Math.max(1, bytes.length));
  const isTruncated = prng.chance(0.5);
  if (isTruncated) disk.corrupt(path, bytes.subarray(0, at));
  else disk.addBadSector(path, at);
  return `${isTruncated ? 'truncation' : 'bad sector'} in ${path} of ${store.label} at ${at}`;
}

/** Waits until all members have recovered from the last such fault, so that every entry keeps a copy. */
export function damageJournal({ pds, stop }: Targets, prng: Prng): string | undefined {
  const isHealthy = ({ up, disk }: SimMachine): boolean =>
    up && !disk.paths().some((path) => path.startsWith('/pd/journal-damaged/'));
  if (pds.length < 3 || !pds.every(isHealthy)) return undefined;
  const pd = prng.pick(pds);
  stop(pd, 'crash', prng.int(20, 600));
  const { disk } = pd;
  const path = prng.pick(disk.paths().filter((one) => /^\/pd\/(journal|region-meta)\//.test(one)));
  const bytes = Buffer.from(disk.contents(path));
  const at = prng.int(0, Math.max(1, bytes.length));
  // See `packages/pd/src/state/journal-format.ts`. An overwritten last frame would look like a torn write.
  const from = bytes.indexOf('FRM2', at);
  const to = bytes.indexOf('FRM2', from + 1);
  if (from >= 0 && to >= 0 && 2 * to - from < bytes.lastIndexOf('FRM2') - 1000 && prng.chance(0.5)) {
    disk.corrupt(path, bytes.copyWithin(to, from, to));
    return `misdirected write in ${path} of ${pd.label} at ${to}`;
  }
  disk.addBadSector(path, at);
  return `bad sector in ${path} of ${pd.label} at ${at}`;
}
