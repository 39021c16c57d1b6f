/** What V8 is told by a program that runs for long. Set before the rest is loaded: cached code is good for one set of flags. */
export const SERVER_FLAGS: readonly string[] = [
  // Left to itself V8 lets a heap of 30 MB, as a store has it, grow by a few megabytes only, and under load marks all of it every 3 s. With this a heap
  // may double. Flags that only make marking begin later do harm: V8 then marks in one go, requests wait for 70 ms, and it throws away the compiled
  // code of every class that has no object just then.
  '--heap-growing-percent=100',
  // A quarter and a fifth of V8's own. What a store does once for each raft entry runs a few hundred times a second, and would stay slow for minutes.
  '--invocation-count-for-maglev=100',
  '--invocation-count-for-turbofan=600',
  // Objects with more than 12 private fields must never become dictionaries (see `keepCompiled`).
  '--fast-properties-soft-limit=128',
];
