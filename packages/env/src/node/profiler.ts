/** Profiles of an event loop and of its helper threads together. */

import { getHeapStatistics } from 'node:v8';
import {
  type CpuRecording,
  LOOP_THREAD,
  type LoopSampler,
  type Profiler,
  type Stall,
  type ThreadProfile,
} from '../profiler.ts';
import type { NodeHelpers } from './helpers.ts';
import { NodeLoopSampler } from './loop-sampler.ts';
import { StallDetector } from './stall-detector.ts';
import { bufferBytes, type ProfileOrder, ThreadProfiler } from './thread-profiler.ts';

export class NodeProfiler implements Profiler {
  readonly #loop = new ThreadProfiler(LOOP_THREAD);
  readonly #helpers: NodeHelpers;
  readonly #stalls = new StallDetector();
  #recordings = 0;

  constructor(helpers: NodeHelpers) {
    this.#helpers = helpers;
  }

  get heapBytes(): number {
    return getHeapStatistics().used_heap_size;
  }

  get bufferBytes(): number {
    return bufferBytes();
  }

  watchStalls(listener: (stall: Stall) => void): () => void {
    return this.#stalls.watch(listener);
  }

  sampleLoop(samplesPerSecond: number): LoopSampler {
    this.#loop.sampleHeap();
    try {
      return new NodeLoopSampler(samplesPerSecond, this.#stalls);
    } catch (error) {
      // No thread can be created. This is reported like a thread that has died.
      return { take: () => Promise.reject(error), close: async () => {} };
    }
  }

  begin(samplesPerSecond: number, threads: 'all' | 'helpers' = 'all'): CpuRecording {
    const title = `recording-${++this.#recordings}`;
    // A recording that cannot begin ends without a profile.
    this.#order({ kind: 'begin', title, samplesPerSecond }, threads).catch(() => {});
    return { end: () => this.#order({ kind: 'end', title }, threads) };
  }

  heap(): Promise<readonly ThreadProfile[]> {
    return this.#order({ kind: 'heap' }, 'all');
  }

  async #order(order: ProfileOrder, threads: 'all' | 'helpers'): Promise<readonly ThreadProfile[]> {
    const others = this.#helpers.profile(order);
    const profiles = [threads === 'all' ? this.#loop.execute(order) : undefined, ...(await others)];
    return profiles.filter((profile) => profile !== undefined);
  }
}
