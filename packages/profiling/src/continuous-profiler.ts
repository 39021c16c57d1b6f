/**
 * Continuous profiling, so that a past slowdown can be analyzed later. It records a CPU profile of all threads every
 * minute, and occasionally a heap profile.
 *
 *   event loop   . . . . . . . . . . . . . . . . . . . . . .    sampled continuously, up to twice a second
 *   helpers      |-- 58 s --|== 2 s ==|-- 58 s --|== 2 s ==|    recorded for 2 s per minute
 *   heap                              ^                         sampled when due
 */
import { describeError, type Logger } from '@tessera/base';
import type { Clock, CpuRecording, LoopSampler, Profiler, ThreadProfile, Timer } from '@tessera/env';
import { encodePprof } from './pprof.ts';
import type { ProfileArchive, ProfileKind } from './profile-archive.ts';

const MINUTE_MS = 60_000;
const LOOP_SAMPLES_PER_SECOND = 2;
const RECORDING_MS = 2000;
/** Helpers get as many samples per minute as the event loop, so that their flame graphs have the same scale. */
const SAMPLES_PER_SECOND = (LOOP_SAMPLES_PER_SECOND * MINUTE_MS) / RECORDING_MS;
/**
 * A heap sample runs a full garbage collection, which pauses the thread and blocks all requests. It is skipped if the
 * expected pause exceeds this limit. `HEAP_TIME_FACTOR` bounds its share of the total time.
 */
const GC_PAUSE_MS_MAX = 100;
const HEAP_TIME_FACTOR = 10_000;
/**
 * A heap sample also makes V8 discard the compiled code of all classes without a live instance. A store under load then
 * uses up to twice the CPU time for 10 to 15 seconds. Samples are therefore rare, and none is taken at startup.
 */
const HEAP_PAUSE_MS = 30 * MINUTE_MS;
const HEAP_FIRST_MS = 5 * MINUTE_MS;
/** The assumed pause per megabyte of heap, until the first sample has measured it. */
const HEAP_MS_PER_MB = 0.5;

export interface ContinuousProfilerParts {
  readonly clock: Clock;
  readonly profiler: Profiler;
  readonly archive: ProfileArchive;
  readonly log: Logger;
}

export class ContinuousProfiler {
  readonly #parts: ContinuousProfilerParts;
  readonly #loop: LoopSampler;
  #loopSinceMs: number;
  #helpers: CpuRecording | undefined;
  #heapDueMs: number;
  #heapMsPerByte = HEAP_MS_PER_MB / 1e6;
  #timer: Timer;
  #closed = false;
  /** Suppresses repeated warnings until a profile is saved again. */
  #failing = false;

  constructor(parts: ContinuousProfilerParts) {
    const { clock, profiler } = parts;
    this.#parts = parts;
    this.#loop = profiler.sampleLoop(LOOP_SAMPLES_PER_SECOND);
    this.#loopSinceMs = clock.wallMs();
    this.#heapDueMs = clock.monotonicMs() + HEAP_FIRST_MS;
    this.#timer = this.#pause();
  }

  #pause(): Timer {
    const { clock, profiler } = this.#parts;
    return clock.setTimer(MINUTE_MS - RECORDING_MS, () => {
      const sinceMs = clock.wallMs();
      this.#helpers = profiler.begin(SAMPLES_PER_SECOND, 'helpers');
      this.#timer = clock.setTimer(RECORDING_MS, () => {
        this.#timer = this.#pause();
        void this.#end(sinceMs);
      });
    });
  }

  async #end(helpersSinceMs: number): Promise<void> {
    const { clock, log } = this.#parts;
    const [helpers, loopSinceMs] = [this.#helpers, this.#loopSinceMs];
    this.#helpers = undefined;
    this.#loopSinceMs = clock.wallMs();
    try {
      // The recording must end even if the sampler thread has died.
      const ofHelpers = (await helpers?.end()) ?? [];
      const loop = await this.#loop.take();
      if (loop !== undefined) await this.#keep('cpu', [loop], loopSinceMs, MINUTE_MS);
      await this.#keep('cpu', ofHelpers, helpersSinceMs, RECORDING_MS);
      await this.#sampleHeap();
      this.#failing = false;
    } catch (error) {
      if (!this.#failing && !this.#closed)
        log.warn?.('failed to save a continuous profile', { error: describeError(error) });
      this.#failing = true;
    }
  }

  async #sampleHeap(): Promise<void> {
    const { clock, profiler } = this.#parts;
    const { heapBytes } = profiler;
    const startedMs = clock.monotonicMs();
    if (this.#closed || startedMs < this.#heapDueMs) return;
    if (heapBytes * this.#heapMsPerByte > GC_PAUSE_MS_MAX) return;
    const heap = await profiler.heap();
    const tookMs = clock.monotonicMs() - startedMs;
    this.#heapMsPerByte = tookMs / Math.max(1, heapBytes);
    this.#heapDueMs = startedMs + Math.max(HEAP_PAUSE_MS, tookMs * HEAP_TIME_FACTOR);
    await this.#keep('heap', heap, clock.wallMs(), 0);
  }

  async #keep(
    kind: ProfileKind,
    profiles: readonly ThreadProfile[],
    timeMs: number,
    durationMs: number,
  ): Promise<void> {
    for (const profile of profiles) {
      if (this.#closed) return;
      const bytes = encodePprof([profile], { kind, timeMs, durationMs });
      await this.#parts.archive.add({ kind, time: timeMs, durationMs, thread: profile.thread }, bytes);
    }
  }

  /** Stops profiling and discards the samples of the current minute. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer.cancel();
    await Promise.all([this.#loop.close(), this.#helpers?.end().catch(() => undefined)]);
  }
}
