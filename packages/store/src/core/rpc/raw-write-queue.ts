/**
 * Runs the large raw writes of one stream as long requests. Raw writes take no latches, so the later ones of that
 * stream wait here too, which keeps their order.
 */
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { isLongWrite, type ReadPool, type Steps } from '@tessera/storage';
import type { ContextRequest } from './command.ts';

type RawWrite = ContextRequest & { readonly value?: unknown; readonly pairs?: unknown; readonly keys?: unknown };

interface Waiting {
  readonly context: kvrpcpb.Context | undefined;
  readonly bytes: number;
  readonly isLong: boolean;
  readonly run: () => void;
  next: Waiting | undefined;
}

/** The number of small writes that follow in the step of another write. */
const FOLLOWERS_MAX = 256;
/** The weight of a raw key. Unlike a transactional one, it is neither latched nor read. */
const KEY_COST = 1 / 4;

/** Returns the size of the keys and values in a raw write. Transactional commands report their own written bytes. */
export function rawBytesOf(request: RawWrite): number {
  if (request.value instanceof Uint8Array) return request.value.length;
  let bytes = 0;
  for (const key of (request.keys ?? []) as Uint8Array[]) bytes += key.length;
  for (const { key, value } of (request.pairs ?? []) as kvrpcpb.KvPair[]) bytes += key.length + value.length;
  return bytes;
}

function isLong(request: RawWrite, bytes: number): boolean {
  const items = (request.pairs ?? request.keys) as readonly unknown[] | undefined;
  return isLongWrite((items?.length ?? 1) * KEY_COST, bytes);
}

export class RawWriteQueue {
  readonly #pool: ReadPool;
  #last: Waiting | undefined;
  /** The waiting writes count as one, because they are probably the parts of one batch. */
  #waitingBytes = 0;

  constructor(pool: ReadPool) {
    this.#pool = pool;
  }

  // HOT
  /** Whether the write must be passed to {@link add} instead of running at once. */
  takes(request: RawWrite): boolean {
    return this.#last !== undefined || isLong(request, rawBytesOf(request));
  }

  /** `run` must not throw. */
  add(request: RawWrite, run: () => void): void {
    const previous = this.#last;
    const bytes = rawBytesOf(request);
    this.#last = { context: request.context, bytes, isLong: isLong(request, bytes), run, next: undefined };
    this.#waitingBytes += bytes;
    if (previous === undefined) this.#stepsOf(this.#last).runOrEnqueue();
    else previous.next = this.#last;
  }

  #stepsOf(write: Waiting): Steps {
    const steps = this.#pool.stepsOf(() => this.#runFrom(write), write.context, 0n);
    steps.markWrite(this.#waitingBytes);
    return steps;
  }

  #runFrom(first: Waiting): void {
    let next = this.#run(first);
    for (let i = 0; i < FOLLOWERS_MAX && next?.isLong === false; i++) next = this.#run(next);
    if (next === undefined) this.#last = undefined;
    else this.#stepsOf(next).enqueue();
  }

  /** Returns the next write. */
  #run(write: Waiting): Waiting | undefined {
    write.run();
    this.#waitingBytes -= write.bytes;
    this.#pool.wrote(write.bytes);
    const { next } = write;
    // In V8's old generation, this write would otherwise keep all later ones alive.
    write.next = undefined;
    return next;
  }
}
