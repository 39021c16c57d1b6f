/**
 * The port to the runtime's own measurements: where the threads of this environment spend their time, and who holds their memory. Plain data, so
 * that it crosses threads; `@tessera/profiling` keeps it and shows it.
 */

/** A function in the place where it was called. */
export interface CallNode {
  readonly name: string;
  /** Empty for what is not JavaScript. */
  readonly file: string;
  /** Where the function begins, from 1; 0: unknown. */
  readonly line: number;
  /** Samples, or bytes, of itself, without those that it called. */
  readonly self: number;
  readonly children: readonly CallNode[];
}

export interface ThreadProfile {
  readonly thread: string;
  /** Idle time is not in it. */
  readonly root: CallNode;
  /** Time that one sample stands for; 0 in a heap profile. */
  readonly sampleMs: number;
}

export interface CpuRecording {
  /** Once. Threads that did nothing are left out. */
  end(): Promise<readonly ThreadProfile[]>;
}

/** Looks at the event loop now and then, until it is closed. */
export interface LoopSampler {
  /** What it saw since the last time; undefined: an idle loop. Rejects when it cannot look any more. */
  take(): Promise<ThreadProfile | undefined>;
  close(): Promise<void>;
}

export interface Profiler {
  /** Of the thread that asks, in use now: what V8 has to look through for a heap profile. */
  readonly heapBytes: number;
  /**
   * Costs the loop some 0.2 ms a sample, however large its heap is. A sample is taken where the loop begins a function or another round, so what runs
   * outside of JavaScript counts for what comes after it. A loop that is often idle is looked at less often, down to a quarter.
   */
  sampleLoop(samplesPerSecond: number): LoopSampler;
  /**
   * Samples threads exactly, each so often a second, until the recording ends: all of them, or the helpers. A busy thread runs up to a tenth slower
   * meanwhile. At its begin V8 looks through the whole heap for code, 0.3 to 1.5 ms a megabyte, in which the thread does nothing else.
   */
  begin(samplesPerSecond: number, threads?: 'all' | 'helpers'): CpuRecording;
  /** Who allocated what lives now, by samples since the start. Costs a full garbage collection of each thread. */
  heap(): Promise<readonly ThreadProfile[]>;
}
