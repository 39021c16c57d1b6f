/**
 * V8 flags for long-running processes. They are set before other modules load, because cached code is valid for only
 * one set of flags.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const IS_NODE_24 = Number.parseInt(process.versions.v8, 10) === 13;

const NODE_24_FLAGS: readonly string[] = [
  // V8 takes a moderate load for idleness, and collects garbage every 100 s. By default, that collection also discards the
  // compiled code of every class without a live instance, which is hundreds of functions.
  '--no-memory-reducer-favors-memory',
  // The young generation may be collected while the old one is being marked, as in Node.js 22. Otherwise V8 finishes the
  // marking in a single pause of 100 ms or more whenever the young generation is due.
  '--no-separate-gc-phases',
];

export const SERVER_FLAGS: readonly string[] = [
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
  ...(IS_NODE_24 ? NODE_24_FLAGS : []),
];

/** The heap of a store under an ordinary load stays below this size. */
const LARGE_HEAP_BYTES = 160 * 1024 * 1024;
const HEAP_CHECK_MS = 1000;

/**
 * Only the idle collections that discard compiled code return free pages to the operating system. This allows them again
 * once the heap of the calling thread has been large.
 */
export function favorMemoryOfLargeHeap(): void {
  if (!IS_NODE_24) return;
  const timer = setInterval(() => {
    if (getHeapStatistics().total_heap_size < LARGE_HEAP_BYTES) return;
    clearInterval(timer);
    setFlagsFromString('--memory-reducer-favors-memory');
  }, HEAP_CHECK_MS).unref();
}
