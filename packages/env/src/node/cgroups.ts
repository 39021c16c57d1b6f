/** Finds the control groups (v1 or v2) that limit this process. A limit on an ancestor counts like one on its own. */
import { readFileSync } from 'node:fs';

export type ReadKernelFile = (path: string) => string;

/** Returns an empty string where the kernel has no such file. These files are in memory, so reading does not block. */
export function readKernelFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** Returns the lowest positive result of `limitOf` for the process's cgroup and its ancestors, or Infinity. */
export function lowestLimit(
  read: ReadKernelFile,
  controller: 'cpu' | 'memory',
  limitOf: (directory: string, isV2: boolean) => number,
): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const isV2 = controllers === '';
    if (!isV2 && !controllers.split(',').includes(controller)) continue;
    const names = path.split('/').filter((name) => name !== '');
    // A container often sees its own cgroup at the root, whatever the path says.
    for (let depth = 0; depth <= names.length; depth++) {
      const limit = limitOf(
        ['/sys/fs/cgroup', ...(isV2 ? [] : [controller]), ...names.slice(0, depth)].join('/'),
        isV2,
      );
      if (limit > 0) lowest = Math.min(lowest, limit);
    }
  }
  return lowest;
}

/** Returns the memory limit in bytes, or Infinity. */
export function cgroupMemoryBytes(read: ReadKernelFile = readKernelFile): number {
  const bytesIn = (text: string | undefined): number => Number(text) || Number.POSITIVE_INFINITY;
  return lowestLimit(read, 'memory', (directory, isV2) => {
    if (isV2) return Math.min(bytesIn(read(`${directory}/memory.max`)), bytesIn(read(`${directory}/memory.high`)));
    // This figure includes the ancestors that a container cannot see.
    const inherited = /^hierarchical_memory_limit (\d+)/m.exec(read(`${directory}/memory.stat`))?.[1];
    return Math.min(bytesIn(read(`${directory}/memory.limit_in_bytes`)), bytesIn(inherited));
  });
}
