/**
 * V8 flags for long-running processes. Stores and PD get them on their command line (`memory-launch.ts`). Other commands, and
 * servers that cannot, set them before other modules load, because cached code is valid for only one set of flags.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const NODE_24_FLAGS: readonly string[] = [
  // The young generation may be collected while the old one is being marked. Otherwise V8 finishes the marking in a single
  // pause of 100 ms or more whenever the young generation is due. This is the default in Node.js 22, and 26 has no such flag.
  '--no-separate-gc-phases',
  // V8 considers a store idle while its reader threads do the work. By default, it then compacts the heap in one pause.
  '--no-memory-reducer-favors-memory',
];

const SERVER_FLAGS: readonly string[] = [
  // By default, V8 lets a store's 30 MB heap grow by only a few megabytes, and under load marks all of it every 3 s.
  // This flag lets the heap double. Flags that only delay the start of marking are harmful: V8 then marks in a single
  // 70 ms pause and discards the compiled code of every class that has no live instance at that time.
  '--heap-growing-percent=100',
  // These thresholds are a quarter and a fifth of V8's defaults. Code that runs once per Raft entry runs a few hundred
  // times per second and would otherwise stay unoptimized for minutes. With the default for TurboFan, the first minute
  // of a bulk load costs less, but updates of a single region cost more.
  '--invocation-count-for-maglev=100',
  '--invocation-count-for-turbofan=600',
  // While thousands of regions elect leaders or a bulk load runs, most objects of a request survive a collection. V8
  // would then allocate them in the old generation permanently, where each keeps its whole request alive.
  '--no-allocation-site-pretenuring',
  // A collection of the young generation takes a few milliseconds. On busy cores, waiting for other threads takes longer.
  '--no-parallel-scavenge',
  // Objects with more than 12 private fields must never become dictionaries (see `keepCompiled`).
  '--fast-properties-soft-limit=128',
];

const nameOf = (flag: string): string => flag.replaceAll('_', '-').replace(/^--(no-?)?|=.*/g, '');

/** Returns the flags that a process with these arguments of Node.js lacks. A flag that it has keeps its value. */
export function missingV8Flags(execArgv: readonly string[], v8Version: string = process.versions.v8): string[] {
  const given = new Set(execArgv.map(nameOf));
  const flags = [...SERVER_FLAGS, ...(v8Version.startsWith('13.') ? NODE_24_FLAGS : [])];
  return flags.filter((flag) => !given.has(nameOf(flag)));
}

/** The heap of a store under an ordinary load stays below this size. */
const LARGE_HEAP_BYTES = 160 * 1024 * 1024;
const HEAP_CHECK_MS = 1000;

/**
 * Only the idle collections that compact the heap return free pages to the operating system. This allows them again
 * once the heap of the calling thread has been large.
 */
export function favorMemoryOfLargeHeap(): void {
  if (!process.versions.v8.startsWith('13.')) return;
  const timer = setInterval(() => {
    if (getHeapStatistics().total_heap_size < LARGE_HEAP_BYTES) return;
    clearInterval(timer);
    setFlagsFromString('--memory-reducer-favors-memory');
  }, HEAP_CHECK_MS).unref();
}
