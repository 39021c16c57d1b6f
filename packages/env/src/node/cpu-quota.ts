/** The number of CPU cores that this process may use. */
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';

/** Returns an empty string where the kernel has no such file. These files are in memory, so reading does not block. */
function readKernelFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** Counts the cores of the affinity mask. `availableParallelism` would also apply a cgroup limit, rounded down. */
function allowedCores(read: (path: string) => string): number {
  const list = /^Cpus_allowed_list:\s*(\S+)/m.exec(read('/proc/self/status'))?.[1];
  if (list === undefined) return availableParallelism();
  const allowed = list.split(',').reduce((count, range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return count + last - first + 1;
  }, 0);
  // The mask may include cores that are offline.
  return Math.min(allowed, cpus().length || allowed);
}

/**
 * Returns the lowest CPU limit of the process's cgroup (v1 or v2) and its ancestors, or `cores` if that is lower.
 */
export function cpuQuota(read: (path: string) => string = readKernelFile, cores: number = allowedCores(read)): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    if (controllers !== '' && !controllers.split(',').includes('cpu')) continue;
    const names = path.split('/').filter((name) => name !== '');
    // A container often sees its own cgroup at the root, whatever the path says.
    for (let depth = 0; depth <= names.length; depth++) {
      const directory = ['/sys/fs/cgroup', ...(controllers === '' ? [] : ['cpu']), ...names.slice(0, depth)].join('/');
      const [quota, period] =
        controllers === ''
          ? read(`${directory}/cpu.max`).split(' ')
          : [read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`)];
      // Without a limit, the quota is `max` or -1.
      const limit = Number(quota) / Number(period);
      if (limit > 0) lowest = Math.min(lowest, limit);
    }
  }
  return Math.min(lowest, cores);
}
