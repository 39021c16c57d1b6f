/**
 * Estimates the cost of a feature from pairs of adjacent windows, with and without it. Each pair yields one ratio, so a
 * slowdown of both windows cancels out. The median ratio has a 95% confidence interval that does not depend on the
 * distribution of the noise.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { type Change, median, round } from './row.ts';

export type Pair = readonly [withIt: number, without: number];

export function pairedChange(pairs: readonly Pair[]): Change {
  const changes = pairs.map(([withIt, without]) => 100 * (withIt / without - 1)).sort((a, b) => a - b);
  const { length } = changes;
  // The ranks come from the normal approximation of a binomial distribution with p = 0.5.
  const aside = Math.max(0, Math.floor(length / 2 - 0.98 * Math.sqrt(length)));
  const at = (rank: number): number => round(changes[rank] ?? 0, 2);
  return { percent: round(median(changes), 2), low: at(aside), high: at(length - 1 - aside), pairs: length };
}

/**
 * Returns the exact CPU time of a process's threads in microseconds. `/proc/PID/stat` has a resolution of only 10 ms.
 */
export function exactCpuUsOf(pid: number): number {
  const tasks = readdirSync(`/proc/${pid}/task`);
  return tasks.reduce((sum, task) => sum + nanosecondsOf(`/proc/${pid}/task/${task}/schedstat`) / 1000, 0);
}

function nanosecondsOf(path: string): number {
  try {
    return Number(readFileSync(path, 'utf8').split(' ')[0]);
  } catch {
    // The thread has exited.
    return 0;
  }
}
