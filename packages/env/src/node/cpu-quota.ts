/** The number of CPU cores that this process may use. */
import { availableParallelism, cpus } from 'node:os';
import { lowestLimit, readKernelFile } from './cgroups.ts';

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
  const lowest = lowestLimit(read, 'cpu', (directory, isV2) => {
    const [quota, period] = isV2
      ? read(`${directory}/cpu.max`).split(' ')
      : [read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`)];
    // Without a limit, the quota is `max` or -1.
    return Number(quota) / Number(period);
  });
  return Math.min(lowest, cores);
}
