/**
 * Backup storage that all machines share, like a network file system or a bucket. It never loses data, and the
 * completed writes of a crashed process remain.
 */
import type { Disk, OpenMode } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import type { SimProcess } from './sim-process.ts';

const ROOT = '/shared/';
const CALL_MS = 2;

export class SharedPlace {
  /** Direct access for the checkers. */
  readonly disk: Disk = new MemoryDisk();

  pathOf(name: string): string {
    return `${ROOT}${name}`;
  }

  /** Returns the machine's own disk with the shared storage mounted in it. */
  seenBy(own: Disk, process: SimProcess): Disk {
    const { disk } = this;
    const at = async (path: string): Promise<Disk> => {
      if (!path.startsWith(ROOT)) return own;
      // Never resolves if the process dies in the meantime.
      await process.sleep(CALL_MS, 'net');
      return disk;
    };
    return {
      remote: own.remote,
      memory: own.memory?.bind(own),
      open: async (path: string, mode: OpenMode) => (await at(path)).open(path, mode),
      readFile: async (path) => (await at(path)).readFile(path),
      stat: async (path) => (await at(path)).stat(path),
      list: async (path) => (await at(path)).list(path),
      makeDirectory: async (path) => (await at(path)).makeDirectory(path),
      remove: async (path) => (await at(path)).remove(path),
      rename: async (from, to) => (await at(from)).rename(from, to),
      link: async (existing, path) => (await at(existing)).link(existing, path),
      syncDirectory: async (path) => (await at(path)).syncDirectory(path),
      lock: (path) => own.lock(path),
      space: (path) => own.space(path),
    };
  }
}
