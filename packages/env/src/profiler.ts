/**
 * The port for CPU and heap profiles of this environment's threads. Profiles are plain data, so they can cross threads.
 * `@tessera/profiling` stores and renders them.
 */

/** The name of the calling thread in profiles. */
export const LOOP_THREAD = 'event-loop';
/** The frame of a heap profile that stands for a thread's array buffers. V8 records no stacks for them. */
export const BUFFERS_FRAME = '(array buffers)';

/** A node of the call tree. */
export interface CallNode {
  readonly name: string;
  /** Empty for frames that are not JavaScript. */
  readonly file: string;
  /** The 1-based line on which the function starts, or 0 if it is unknown. */
  readonly line: number;
  /** The function's own samples or bytes, excluding its callees. */
  readonly self: number;
  readonly children: readonly CallNode[];
}

export interface ThreadProfile {
  readonly thread: string;
  /** The call tree, excluding idle time. */
  readonly root: CallNode;
  /** Time that one sample stands for; 0 in a heap profile. */
  readonly sampleMs: number;
}

export interface CpuRecording {
  /** Stops the recording. Call it only once. Threads without samples are omitted. */
  end(): Promise<readonly ThreadProfile[]>;
}

/** Samples the event loop periodically until it is closed. */
export interface LoopSampler {
  /**
   * Returns the samples since the previous call, or undefined if the loop was idle. Rejects if the sampler has stopped.
   */
  take(): Promise<ThreadProfile | undefined>;
  close(): Promise<void>;
}

/** With `system`, the thread did not run: the machine was busy or suspended, or a system call blocked. */
export type StallCause = 'code' | 'gc' | 'system';

/** A long iteration of the event loop. */
export interface Stall {
  readonly cause: StallCause;
  readonly durationMs: number;
  readonly cpuMs: number;
  /** The time in V8's garbage collector. */
  readonly gcMs: number;
  /** The functions that were running, innermost first. It is empty unless the loop is being sampled. */
  readonly stack: readonly string[];
}

export interface Profiler {
  /** Reports each stall of the event loop, until the returned function is called. */
  watchStalls?(listener: (stall: Stall) => void): () => void;
  /** The used heap size of the calling thread, which V8 must scan for a heap profile. */
  readonly heapBytes: number;
  /** The size of the calling thread's array buffers, which are outside its heap. */
  readonly bufferBytes: number;
  /**
   * Starts sampling the event loop. Each sample costs the loop about 0.2 ms, regardless of the heap size. Samples are
   * taken at function entries and loop iterations, so time outside JavaScript is attributed to the code that follows.
   * The rate drops to as little as a quarter for a mostly idle loop.
   */
  sampleLoop(samplesPerSecond: number): LoopSampler;
  /**
   * Starts V8's CPU profiler on all threads, or on the helper threads only. A busy thread runs up to 10% slower during
   * the recording. At the start, V8 scans the whole heap for code, which blocks the thread for 0.3 to 1.5 ms per
   * megabyte.
   */
  begin(samplesPerSecond: number, threads?: 'all' | 'helpers'): CpuRecording;
  /**
   * Returns the sampled allocation sites of live objects. Costs a full garbage collection on each thread. That of the
   * calling thread has finished when the call returns its promise.
   */
  heap(): Promise<readonly ThreadProfile[]>;
}
