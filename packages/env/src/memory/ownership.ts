/** Ownership among the users of one disk object, which are connected by in-memory sockets. */
import type { Env } from '../env.ts';
import { DiskError } from '../faults.ts';
import type { Owner, Ownership } from '../ownership.ts';
import type { Disk } from '../ports.ts';
import { MemorySocket } from './socket.ts';

const ownersByDisk = new WeakMap<Disk, Map<string, Owner>>();

export function memoryOwnership({ disk, tasks }: Pick<Env, 'disk' | 'tasks'>): Ownership {
  const owners = ownersByDisk.get(disk) ?? new Map<string, Owner>();
  ownersByDisk.set(disk, owners);
  return {
    find: async (directory) => owners.get(directory),
    async claim(directory, { onSocket }) {
      const lock = await disk.lock(directory).catch((error: unknown) => {
        if (error instanceof DiskError && error.errno === 'ELOCKED') return undefined;
        throw error;
      });
      if (lock === undefined) return undefined;
      const owner: Owner = {
        name: 'this process',
        async connect() {
          if (owners.get(directory) !== owner) return undefined;
          const [client, server] = MemorySocket.pair('127.0.0.1:0', '127.0.0.1:0', tasks);
          onSocket(server);
          return client;
        },
      };
      owners.set(directory, owner);
      const release = (): Promise<void> => {
        if (owners.get(directory) === owner) owners.delete(directory);
        return lock.release();
      };
      return { disk, findLoss: () => undefined, release };
    },
  };
}
