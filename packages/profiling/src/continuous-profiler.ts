/**
 * Continuous profiling, so that a past slowdown can be analyzed later. It records a CPU profile of all threads every
 * minute, and occasionally a heap profile.
 *
 *   event loop   . . . . . . . . . . . . . . . . . . . . . .    sampled continuously, up to twice a second
 *   helpers      |-- 58 s --|== 2 s ==|-- 58 s --|== 2 s ==|    recorded for 2 s per minute
 *   heap                              ^                         sampled about every half hour, at a random time
 */
import { describeError, type Logger } from '@tessera/base';
import type {
  CallNode,
  Clock,
  CpuRecording,
  LoopSampler,
  Profiler,
  Random,
  Tasks,
  ThreadProfile,
  Timer,
} from '@tessera/env';
import type { HeapProfiles } from './heap-profiles.ts';
import { encodePprof } from './pprof.ts';
import type { ProfileArchive, ProfileKind } from './profile-archive.ts';

const MINUTE_MS = 60_000;
const LOOP_SAMPLES_PER_SECOND = 2;
const RECORDING_MS = 2000;
/** Helpers get as many samples per minute as the event loop, so that their flame graphs have the same scale. */
const SAMPLES_PER_SECOND = (LOOP_SAMPLES_PER_SECOND * MINUTE_MS) / RECORDING_MS;
/**
 * A heap sample runs a full garbage collection, which pauses the thread and blocks all requests. If the expected
 * pause exceeds this limit, the profile is saved without stacks.
 */
const GC_PAUSE_MS_MAX = 100;
/**
 * A heap sample also makes V8 discard the compiled code of all classes without a live instance. A store under load then
 * uses up to twice the CPU time for 10 to 15 seconds. An event loop that has used more than this time in the last minute
 * is therefore sampled only if its heap has grown by {@link HEAP_GROWTH}, which is when the stacks are needed.
 */
const IDLE_MS_MAX = 0.02 * MINUTE_MS;
const HEAP_GROWTH = 1.5;
const HEAP_PAUSE_MS = 30 * MINUTE_MS;
const HEAP_FIRST_MS = 5 * MINUTE_MS;
/** Servers that start together must not pause together, so each interval varies by this much. */
const HEAP_JITTER_MS = 10 * MINUTE_MS;
/** The assumed pause, until samples have measured it. */
const HEAP_MS_PER_BYTE = 0.5 / 1e6;
/** After this many profiles without stacks, the pause is measured again. The machine may only have been busy. */
const SKIPS_MAX = 4;

export interface ContinuousProfilerParts {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly profiler: Profiler;
  readonly heap: HeapProfiles;
  readonly random: Random;
  readonly archive: ProfileArchive;
  readonly log: Logger;
}

function samplesOf({ self, children }: CallNode): number {
  return children.reduce((sum, child) => sum + samplesOf(child), self);
}

export class ContinuousProfiler {
  readonly #parts: ContinuousProfilerParts;
  readonly #loop: LoopSampler;
  #loopSinceMs: number;
  #helpers: CpuRecording | undefined;
  #heapTimer: Timer;
  /** The pauses of the last two heap samples. The shorter one counts, so that one slow sample changes nothing. */
  #heapMsPerByte: readonly [number, number] = [HEAP_MS_PER_BYTE, HEAP_MS_PER_BYTE];
  #skips = 0;
  #isLoopIdle = true;
  /** The smallest heap size since the last heap profile, which approximates the size of the live objects. */
  #liveBytes = Number.POSITIVE_INFINITY;
  /** The smallest such size since the last profile with stacks. */
  #baselineBytes = Number.POSITIVE_INFINITY;
  #timer: Timer;
  #closed = false;
  /** Suppresses repeated warnings until a profile is saved again. */
  #failing = false;

  constructor(parts: ContinuousProfilerParts) {
    const { clock, profiler } = parts;
    this.#parts = parts;
    this.#loop = profiler.sampleLoop(LOOP_SAMPLES_PER_SECOND);
    this.#loopSinceMs = clock.wallMs();
    this.#heapTimer = this.#sampleHeapAfter(HEAP_FIRST_MS);
    this.#timer = this.#pause();
  }

  #pause(): Timer {
    const { clock, profiler } = this.#parts;
    return clock.setTimer(MINUTE_MS - RECORDING_MS, () => {
      const sinceMs = clock.wallMs();
      this.#helpers = profiler.begin(SAMPLES_PER_SECOND, 'helpers');
      this.#timer = clock.setTimer(RECORDING_MS, () => {
        this.#timer = this.#pause();
        void this.#report(this.#end(sinceMs));
      });
    });
  }

  async #end(helpersSinceMs: number): Promise<void> {
    const { clock, profiler } = this.#parts;
    this.#liveBytes = Math.min(this.#liveBytes, profiler.heapBytes);
    const [helpers, loopSinceMs] = [this.#helpers, this.#loopSinceMs];
    this.#helpers = undefined;
    this.#loopSinceMs = clock.wallMs();
    // The recording must end even if the sampler thread has died.
    const ofHelpers = (await helpers?.end()) ?? [];
    const loop = await this.#loop.take();
    this.#isLoopIdle = loop === undefined || samplesOf(loop.root) * loop.sampleMs <= IDLE_MS_MAX;
    if (loop !== undefined) await this.#keep('cpu', [loop], loopSinceMs, MINUTE_MS);
    await this.#keep('cpu', ofHelpers, helpersSinceMs, RECORDING_MS);
  }

  async #report(saving: Promise<void>): Promise<void> {
    const { log } = this.#parts;
    try {
      await saving;
      this.#failing = false;
    } catch (error) {
      if (!this.#failing && !this.#closed)
        log.warn?.('failed to save a continuous profile', { error: describeError(error) });
      this.#failing = true;
    }
  }

  #sampleHeapAfter(delayMsMin: number): Timer {
    const { clock, random } = this.#parts;
    return clock.setTimer(delayMsMin + (random.u32() % HEAP_JITTER_MS), () => {
      this.#heapTimer = this.#sampleHeapAfter(HEAP_PAUSE_MS - HEAP_JITTER_MS / 2);
      void this.#report(this.#sampleHeap().then((heap) => this.#keep('heap', heap, clock.wallMs(), 0)));
    });
  }

  async #sampleHeap(): Promise<readonly ThreadProfile[]> {
    const { clock, profiler, heap } = this.#parts;
    const { heapBytes } = profiler;
    const liveBytes = Math.min(this.#liveBytes, heapBytes);
    this.#liveBytes = Number.POSITIVE_INFINITY;
    this.#baselineBytes = Math.min(this.#baselineBytes, liveBytes);
    if (!this.#isLoopIdle && liveBytes < HEAP_GROWTH * this.#baselineBytes) return heap.withoutStacks();
    const measured = Math.min(...this.#heapMsPerByte);
    const msPerByte = this.#skips < SKIPS_MAX ? measured : Math.min(measured, HEAP_MS_PER_BYTE);
    if (heapBytes * msPerByte > GC_PAUSE_MS_MAX) {
      this.#skips++;
      return heap.withoutStacks();
    }
    this.#skips = 0;
    this.#baselineBytes = liveBytes;
    const startedMs = clock.monotonicMs();
    // The wait for busy helper threads is not a pause.
    const sampled = heap.withStacks();
    this.#heapMsPerByte = [this.#heapMsPerByte[1], (clock.monotonicMs() - startedMs) / Math.max(1, heapBytes)];
    return await sampled;
  }

  async #keep(
    kind: ProfileKind,
    profiles: readonly ThreadProfile[],
    timeMs: number,
    durationMs: number,
  ): Promise<void> {
    for (const profile of profiles) {
      const bytes = await encodePprof([profile], { kind, timeMs, durationMs }, this.#parts.tasks);
      if (this.#closed) return;
      await this.#parts.archive.add({ kind, time: timeMs, durationMs, thread: profile.thread }, bytes);
    }
  }

  /** Stops profiling and discards the samples of the current minute. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer.cancel();
    this.#heapTimer.cancel();
    await Promise.all([this.#loop.close(), this.#helpers?.end().catch(() => undefined)]);
  }
}
