/** The CPU time of the calling thread, of the process and of the machine. */
import { readKernelFile } from './cgroups.ts';
import { statistic } from './statistic.ts';

/** Returns the user and system time of this thread in seconds. Bun and Deno may measure only the whole process. */
export const threadCpuSeconds: () => number = statistic(() => {
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return (user + system) / 1_000_000;
}, 0);

export const processCpuSeconds: () => number = statistic(() => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}, 0);

/** The fourth and fifth numbers in /proc/stat are the idle and I/O wait times, in hundredths of a second. */
export function idleCpuSeconds(): number | undefined {
  const times = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/.exec(readKernelFile('/proc/stat'));
  return times === null ? undefined : (Number(times[1]) + Number(times[2])) / 100;
}
