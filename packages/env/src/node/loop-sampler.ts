/**
 * Continuous low-overhead profiling of an event loop. A dedicated thread (loop-sampler.worker.ts) takes the samples.
 */

import { threadId, Worker } from 'node:worker_threads';
import type { CallNode, LoopSampler, ThreadProfile } from '../profiler.ts';
import type { StallWatch } from './stall-detector.ts';
import { startOfThread } from './thread-start.ts';

export interface SamplerData {
  /** The thread of the sampled event loop. 0 is the main thread. */
  readonly threadId: number;
  readonly intervalMs: number;
  /** See {@link StallWatch}. */
  readonly deadlineNs: BigInt64Array;
  /** The number of messages that were sent to the thread, which blocks on this word between samples. */
  readonly sent: Int32Array;
}

export type ToSampler = 'take' | 'close';
/** The samples since the previous `take`, or the stack of a stall. */
export type FromSampler = CallNode | { readonly deadlineNs: bigint; readonly stack: readonly string[] };

/** The thread holds about one minute of stack samples. */
const HEAP_MEGABYTES_MAX = 32;
const YOUNG_MEGABYTES_MAX = 1;

export class NodeLoopSampler implements LoopSampler {
  readonly #worker: Worker;
  readonly #intervalMs: number;
  readonly #requests: PromiseWithResolvers<ThreadProfile | undefined>[] = [];
  readonly #ended = Promise.withResolvers<void>();
  readonly #sent = new Int32Array(new SharedArrayBuffer(4));
  #fault: unknown;

  constructor(samplesPerSecond: number, stalls: StallWatch) {
    this.#intervalMs = 1000 / samplesPerSecond;
    this.#worker = new Worker(new URL('./loop-sampler.worker.ts', import.meta.url), {
      workerData: {
        threadId,
        intervalMs: this.#intervalMs,
        deadlineNs: stalls.deadlineNs,
        sent: this.#sent,
      } satisfies SamplerData,
      ...startOfThread(),
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MEGABYTES_MAX, maxYoungGenerationSizeMb: YOUNG_MEGABYTES_MAX },
    });
    this.#worker.on('message', (root: FromSampler) => {
      if ('stack' in root) {
        stalls.captured(root.deadlineNs, root.stack);
        return;
      }
      const profile = { thread: 'event-loop', root, sampleMs: this.#intervalMs };
      this.#requests.shift()?.resolve(root.children.length === 0 ? undefined : profile);
      if (this.#requests.length === 0) this.#worker.unref();
    });
    this.#worker.once('error', (error) => this.#end(error));
    this.#worker.once('exit', () => this.#end(new Error('the event loop sampler thread has exited')));
    this.#worker.unref();
  }

  async take(): Promise<ThreadProfile | undefined> {
    if (this.#fault !== undefined) throw this.#fault;
    const request = Promise.withResolvers<ThreadProfile | undefined>();
    this.#requests.push(request);
    this.#send('take');
    return await request.promise;
  }

  async close(): Promise<void> {
    if (this.#fault !== undefined) return;
    this.#send('close');
    await this.#ended.promise;
  }

  #send(message: ToSampler): void {
    // Keep the process alive only while a request to the thread is pending.
    this.#worker.ref();
    this.#worker.postMessage(message);
    Atomics.add(this.#sent, 0, 1);
    Atomics.notify(this.#sent, 0);
  }

  #end(fault: unknown): void {
    this.#fault ??= fault;
    for (const { reject } of this.#requests.splice(0)) reject(this.#fault);
    this.#ended.resolve();
  }
}
