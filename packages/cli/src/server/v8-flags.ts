/**
 * V8 flags for long-running processes. Stores and PD get them on their command line (`memory-launch.ts`). Other commands, and
 * servers that cannot, set them before other modules load, because cached code is valid for only one set of flags.
 */

const SERVER_FLAGS: readonly string[] = [
  // By default, V8 lets a store's 30 MB heap grow by only a few megabytes, and under load marks all of it every 3 s.
  // This flag lets the heap double. Flags that only delay the start of marking are harmful: V8 then marks in a single
  // 70 ms pause and discards the compiled code of every class that has no live instance at that time.
  '--heap-growing-percent=100',
  // Most code runs once per request or Raft entry, and would stay unoptimized for minutes with V8's thresholds. Maglev
  // compiles it for a tenth of TurboFan's CPU time, and it then runs almost as fast, because cache misses dominate.
  '--invocation-count-for-maglev=50',
  '--minimum-invocations-after-ic-update=100',
  // TurboFan takes milliseconds for a function, which only a hot one repays. The iterations of its loops count too.
  '--invocation-count-for-turbofan=20000',
  // V8 discards the compiled code of a class that has no live instance in three collections, or in one of the reducer, which
  // runs after seconds without load. Each burst would warm up again. A store's memory guard collects after a burst instead.
  '--retain-maps-for-n-gc=1000',
  '--no-memory-reducer',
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
export function missingV8Flags(execArgv: readonly string[]): string[] {
  const given = new Set(execArgv.map(nameOf));
  return SERVER_FLAGS.filter((flag) => !given.has(nameOf(flag)));
}
