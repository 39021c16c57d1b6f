/** The event loop's side of a reader thread (`reader.worker.ts`). */
import { Worker } from 'node:worker_threads';
import { assert } from '@tessera/base';
import { HelperDied } from '../helpers.ts';
import type { Disk } from '../ports.ts';
import type { ThreadProfile } from '../profiler.ts';
import type { ReaderCall, ReaderResponse, ReaderThread } from '../reader-thread.ts';
import { type FromReader, INTERRUPTED, RESERVED_BYTES, receiveError, type ToReader } from './helper-messages.ts';
import { mayCollect } from './memory.ts';
import type { ProfileOrder } from './thread-profiler.ts';
import { startOfThread } from './thread-start.ts';

/** The vectors of a batch must die young. The old generation needs no limit, because requests reserve their memory. */
const YOUNG_MEGABYTES_MAX = 24;

export class NodeReader<I, O> implements ReaderThread<I, O> {
  /** Resolves when the program is loaded. */
  readonly ready: Promise<unknown>;
  readonly #worker: Worker;
  readonly #disk: Disk;
  readonly #signals = new BigInt64Array(new SharedArrayBuffer(16));
  readonly #profiles: ((profile: ThreadProfile | undefined) => void)[] = [];
  #pending: PromiseWithResolvers<ReaderResponse<O>> | undefined;
  #call: ReaderCall = {};
  #death: HelperDied | undefined;

  constructor(module: string, disk: Disk, exited: () => void) {
    this.#disk = disk;
    this.#pending = Promise.withResolvers();
    this.ready = this.#pending.promise;
    this.#worker = new Worker(new URL('./reader.worker.ts', import.meta.url), {
      workerData: { module, mayCollect: mayCollect(), signals: this.#signals },
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEGABYTES_MAX },
      ...startOfThread(),
    });
    let cause: unknown;
    this.#worker.on('message', (message: FromReader) => this.#receive(message));
    this.#worker.on('error', (error) => {
      cause = error;
    });
    // The call fails only when the thread is gone, because its caller then releases the shared memory.
    this.#worker.once('exit', (code) => {
      this.#death = new HelperDied(`a reader thread exited with code ${code}`, cause);
      for (const resolve of this.#profiles.splice(0)) resolve(undefined);
      exited();
      this.#pending?.reject(this.#death);
    });
  }

  get isAlive(): boolean {
    return this.#death === undefined;
  }

  async call(input: I, call: ReaderCall): Promise<ReaderResponse<O>> {
    if (this.#death !== undefined) throw this.#death;
    assert(this.#pending === undefined, 'a reader serves one call at a time');
    Atomics.store(this.#signals, INTERRUPTED, 0n);
    this.#send({ kind: 'call', input, disk: call.opensFiles === true ? this.#disk.remote : undefined });
    this.#call = call;
    this.#pending = Promise.withResolvers();
    return await this.#pending.promise;
  }

  interrupt(): void {
    Atomics.store(this.#signals, INTERRUPTED, 1n);
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }

  collectGarbage(): void {
    this.#send({ kind: 'collect' });
  }

  /** A busy thread responds after its current call. */
  profile(order: ProfileOrder): Promise<ThreadProfile | undefined> {
    this.#send({ kind: 'profile', order });
    return new Promise((resolve) => this.#profiles.push(resolve));
  }

  #send(message: ToReader): void {
    this.#worker.postMessage(message);
  }

  #receive(message: FromReader): void {
    if (message.kind === 'profile') this.#profiles.shift()?.(message.profile);
    else if (message.kind === 'reserve') {
      Atomics.store(this.#signals, RESERVED_BYTES, BigInt(Math.ceil(this.#call.reserve?.(message.bytes) ?? 0)));
      Atomics.notify(this.#signals, RESERVED_BYTES);
    } else {
      if (message.kind === 'failed') this.#pending?.reject(receiveError(message.error));
      else this.#pending?.resolve(message as ReaderResponse<O>);
      this.#pending = undefined;
      this.#call = {};
    }
  }
}
