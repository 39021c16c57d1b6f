/**
 * The event loop of a fuzzed cluster: deferred tasks and timers on virtual time. It measures the CPU time of each
 * iteration and catches what would have ended a real process.
 */
import { setImmediate } from 'node:timers/promises';
import type { Tasks } from '@tessera/env';
import { countedTasks, ManualClock } from '@tessera/env/memory';

/** A violated invariant. */
export class Finding extends Error {
  override name = 'Finding';
}

/** After this many busy iterations in a row, virtual time advances anyway, so that deadlines end long requests. */
const BUSY_ITERATIONS_PER_STEP = 200;
const STEP_MS = 50;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

export class EventLoop implements Disposable {
  readonly clock = new ManualClock();
  readonly tasks: Tasks = countedTasks((task) => this.defer(task));
  longestIterationMs = 0;
  readonly #iterationMsMax: number;
  #tasks: (() => void)[] = [];
  #uncaught: { readonly error: unknown } | undefined;
  readonly #onUncaught = (error: unknown): void => {
    this.#uncaught ??= { error };
  };

  constructor(iterationMsMax: number) {
    this.#iterationMsMax = iterationMsMax;
    process.on('unhandledRejection', this.#onUncaught);
  }

  defer(task: () => void): void {
    this.#tasks.push(task);
  }

  /** Runs until `isDone` returns true, or for `timeoutMs` of virtual time. Returns whether it is done. */
  async until(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    const endMs = this.clock.monotonicMs() + timeoutMs;
    let busy = 0;
    await this.#iterate(0);
    while (!isDone()) {
      const advances = this.#tasks.length === 0 || ++busy % BUSY_ITERATIONS_PER_STEP === 0;
      if (advances && this.clock.monotonicMs() >= endMs) return false;
      await this.#iterate(advances ? STEP_MS : 0);
    }
    return true;
  }

  /** Settles as `work` does, or rejects with a {@link Finding} after `timeoutMs` of virtual time. */
  async run<T>(what: string, work: Promise<T>, timeoutMs = 60_000): Promise<T> {
    const isSettled = watch(work);
    if (!(await this.until(isSettled, timeoutMs))) throw new Finding(`${what} did not finish within ${timeoutMs} ms`);
    return await work;
  }

  /** Runs `work` without advancing virtual time: it waits for a real thread, which must not affect the run. */
  async runFrozen<T>(work: Promise<T>): Promise<T> {
    const isSettled = watch(work);
    while (!isSettled()) await this.#iterate(0);
    return await work;
  }

  async #iterate(advanceMs: number): Promise<void> {
    const startMs = cpuMs();
    const tasks = this.#tasks;
    this.#tasks = [];
    try {
      for (const task of tasks) task();
      if (advanceMs > 0) this.clock.advance(advanceMs);
    } catch (error) {
      this.#onUncaught(error);
    }
    await setImmediate();
    if (this.#uncaught !== undefined) throw new Finding('uncaught exception', { cause: this.#uncaught.error });
    const tookMs = cpuMs() - startMs;
    this.longestIterationMs = Math.max(this.longestIterationMs, tookMs);
    if (tookMs > this.#iterationMsMax) {
      throw new Finding(`an event-loop iteration took ${Math.round(tookMs)} ms of CPU time`);
    }
  }

  [Symbol.dispose](): void {
    process.off('unhandledRejection', this.#onUncaught);
  }
}

function watch(work: Promise<unknown>): () => boolean {
  let isSettled = false;
  const settled = (): void => {
    isSettled = true;
  };
  work.then(settled, settled);
  return () => isSettled;
}
