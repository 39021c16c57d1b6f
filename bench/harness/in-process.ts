/**
 * Measures synchronous work in this process. Contenders alternate in short windows, so that other load on the machine
 * affects all of them equally, and the median window of each is reported. CPU time includes garbage collection.
 */

import { type Figures, quantile, summary } from './row.ts';
import { scaled } from './scaled.ts';

export interface Contender {
  readonly name: string;
  /** Runs `operations` operations. */
  readonly run: () => void;
  readonly operations: number;
}

export interface Windows {
  readonly count: number;
  readonly ms: number;
}

const DEFAULT_WINDOWS: Windows = { count: 15, ms: 100 };

/** Returns the results in the order of `contenders`. */
export function measureInterleaved(contenders: readonly Contender[], windows: Windows = DEFAULT_WINDOWS): Figures[] {
  for (const contender of contenders) measureWindow(contender, windows.ms * 3);
  const taken: Figures[][] = contenders.map(() => []);
  for (let round = 0; round < scaled(windows.count); round++) {
    contenders.forEach((contender, i) => {
      taken[i]?.push(measureWindow(contender, windows.ms));
    });
  }
  return taken.map(summary);
}

function measureWindow(contender: Contender, ms: number): Figures {
  const durations: number[] = [];
  const cpu = process.cpuUsage();
  const start = performance.now();
  let now = start;
  while (now - start < ms) {
    contender.run();
    const end = performance.now();
    durations.push(end - now);
    now = end;
  }
  const used = process.cpuUsage(cpu);
  const operations = durations.length * contender.operations;
  return {
    cpuUsPerOp: (used.user + used.system) / operations,
    opsPerSec: (operations * 1000) / (now - start),
    p50Ms: quantile(durations, 0.5) / contender.operations,
    p99Ms: quantile(durations, 0.99) / contender.operations,
  };
}
