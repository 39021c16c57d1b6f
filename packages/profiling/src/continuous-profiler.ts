/**
 * Takes profiles without being asked, so that the reason of last night's slowness can be looked up in the morning: for each minute where all threads
 * spent their time, and now and then who holds their memory.
 *
 *   event loop   . . . . . . . . . . . . . . . . . . . . . .    looked at up to twice a second, at all times
 *   helpers      |-- 58 s --|== 2 s ==|-- 58 s --|== 2 s ==|    recorded
 *   memory                            ^                         when it is due
 */
import { describeError, type Logger } from '@tessera/base';
import type { Clock, CpuRecording, LoopSampler, Profiler, ThreadProfile, Timer } from '@tessera/env';
import { encodePprof } from './pprof.ts';
import type { ProfileArchive, ProfileKind } from './profile-archive.ts';

const MINUTE_MS = 60_000;
const LOOKS_PER_SECOND = 2;
const RECORDING_MS = 2000;
/** As many samples of a minute as the event loop has, so that pictures of both have one scale. */
const SAMPLES_PER_SECOND = (LOOKS_PER_SECOND * MINUTE_MS) / RECORDING_MS;
/**
 * A heap sample is a full collection of garbage, in which a thread stands still and all requests wait. So it is left out where it would take longer
 * than this, and only takes a small part of the time.
 */
const STANDSTILL_MS_MAX = 100;
const HEAP_TIME_FACTOR = 10_000;
/**
 * With it, V8 throws away the compiled code of all classes that have no object at that moment: a store under load takes up to twice the CPU for the next
 * ten to fifteen seconds. So it is seldom, and not while a process is young.
 */
const HEAP_PAUSE_MS = 30 * MINUTE_MS;
const HEAP_FIRST_MS = 5 * MINUTE_MS;
/** What a megabyte of heap costs where nobody has measured it yet. */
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
  /** Said once, until it works again. */
  #failing = false;

  constructor(parts: ContinuousProfilerParts) {
    const { clock, profiler } = parts;
    this.#parts = parts;
    this.#loop = profiler.sampleLoop(LOOKS_PER_SECOND);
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
      const loop = await this.#loop.take();
      if (loop !== undefined) await this.#keep('cpu', [loop], loopSinceMs, MINUTE_MS);
      await this.#keep('cpu', (await helpers?.end()) ?? [], helpersSinceMs, RECORDING_MS);
      await this.#sampleHeap();
      this.#failing = false;
    } catch (error) {
      if (!this.#failing && !this.#closed) log.warn?.('profiles cannot be kept', { error: describeError(error) });
      this.#failing = true;
    }
  }

  async #sampleHeap(): Promise<void> {
    const { clock, profiler } = this.#parts;
    const { heapBytes } = profiler;
    const startedMs = clock.monotonicMs();
    if (this.#closed || startedMs < this.#heapDueMs) return;
    if (heapBytes * this.#heapMsPerByte > STANDSTILL_MS_MAX) return;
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

  /** What was seen since the last minute is not kept. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer.cancel();
    await Promise.all([this.#loop.close(), this.#helpers?.end().catch(() => undefined)]);
  }
}
