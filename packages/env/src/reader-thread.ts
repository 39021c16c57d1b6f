/**
 * The port for reader threads. Unlike a helper thread, a reader belongs to one store, and keeps its state between calls:
 * a block cache, and the requests that it has begun. It serves one call at a time. Inputs and results are plain data.
 */
import type { Clock, Disk, Random, WorkClass } from './ports.ts';

export interface ReaderContext {
  readonly clock: Clock;
  readonly random: Random;
  /** Whether the caller wants the current call to return early. */
  readonly isInterrupted: boolean;
  /** Returns the caller's disk, with the encryption keys of the latest call that `opensFiles`. */
  disk(): Promise<Disk>;
  /** Yields if the thread is shared. Call it between the steps of long work. */
  pause(): Promise<void>;
  /** Blocks until the caller has computed {@link ReaderCall.reserve}, and returns the result. */
  reserve(bytes: number): number;
  /** Returns a copy that the current call's result can contain without being copied again. */
  transferable(bytes: Uint8Array): Uint8Array;
}

/** The code of a reader. The module at `module` (its import.meta.url) exports it under the name `program`. */
export interface ReaderProgram<I, O> {
  readonly module: string;
  open(context: ReaderContext): (input: I) => Promise<O>;
}

export interface ReaderCall {
  /** Set if the input names files that earlier inputs did not. */
  readonly opensFiles?: boolean;
  /** Handles a request for memory. It must not throw. */
  reserve?(bytes: number): number;
}

export interface ReaderResponse<O> {
  readonly result: O;
  /** The CPU time of the call, and the time for which it has waited for the disk. */
  readonly cpuMs: number;
  readonly diskMs: number;
}

export interface ReaderThread<I, O> {
  /** False once the thread has exited. */
  readonly isAlive: boolean;
  /** Rejects with the program's error, or with `HelperDied`. */
  call(input: I, call: ReaderCall): Promise<ReaderResponse<O>>;
  /** Sets {@link ReaderContext.isInterrupted} until the next call. */
  interrupt(): void;
  /** Resolves when the thread has exited. No call may be in progress. */
  close(): Promise<void>;
}

export interface ReaderEnv {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
}

/** Runs a reader deterministically on the event loop. Inputs and results are cloned as they are for a thread. */
export function inlineReader<I, O>(
  program: ReaderProgram<I, O>,
  { clock, random, disk }: ReaderEnv,
  work: WorkClass,
): ReaderThread<I, O> {
  let current: ReaderCall = {};
  const context = {
    clock,
    random,
    isInterrupted: false,
    disk: async () => disk,
    pause: () => work.yield(),
    reserve: (bytes: number) => current.reserve?.(bytes) ?? 0,
    transferable: (bytes: Uint8Array) => new Uint8Array(bytes),
  };
  const serve = program.open(context);
  return {
    isAlive: true,
    call: async (input, call) => {
      const sent = structuredClone(input);
      current = call;
      context.isInterrupted = false;
      await new Promise<void>((resolve) => work.enqueue(resolve));
      const startMs = clock.monotonicMs();
      return { result: structuredClone(await serve(sent)), cpuMs: clock.monotonicMs() - startMs, diskMs: 0 };
    },
    interrupt: () => {
      context.isInterrupted = true;
    },
    close: async () => {},
  };
}
