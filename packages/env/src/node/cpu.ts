/** The CPU time of the calling thread. */
import { statistic } from './statistic.ts';

/**
 * Returns the user and system time of this thread in seconds. Early releases of Node.js 22 cannot measure a single
 * thread, so the result there covers the whole process, including helper threads.
 */
export const threadCpuSeconds: () => number = statistic(() => {
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return (user + system) / 1_000_000;
}, 0);
