/**
 * The memory of writes that have not completed, in a process that also runs the store. It is recorded in the store's
 * budget. Its shares are parts of an explicit `memory-usage-limit`, and otherwise grow until the machine's memory is full.
 *
 * - A call copies its arguments before it returns, so it cannot wait for memory first. It is rejected if the copies of
 *   the pending calls fill their share.
 * - The function of a transaction can run again. If its writes do not fit, it is rolled back, and waits for twice the
 *   memory that it needed.
 *
 * Work that is alone in its share is never rejected, and records at most the cap of the share.
 */
import { isLargeRequest } from '@tessera/base';
import { type Clock, endsWithin, type MemoryShare, orAborted, Reservation } from '@tessera/env';
import type { DirectStore } from '@tessera/grpc';
import { AbortedError, OverloadedError } from './errors.ts';

/**
 * A transaction reserves ahead, because determining the cap can cost a system call. The step is small, because it takes
 * memory from the share, and a larger one would reject transactions whose writes fit.
 */
const GROWTH_STEP_BYTES = 8 * 1024;

/**
 * Reserves the copies that a call has made of its arguments, or throws OverloadedError. The call must not await anything
 * before it, or the copies of all rejected calls would exist at once.
 */
export function reserveArguments(store: DirectStore | undefined, bytes: number): Disposable | undefined {
  const share = isLargeRequest(bytes) ? store?.writeMemory?.arguments : undefined;
  if (share === undefined) return undefined;
  const { usedBytes, capBytes } = share;
  if (usedBytes > 0 && usedBytes + bytes > capBytes) {
    share.budget.grown(bytes);
    throw overloaded(share);
  }
  const reservation = new Reservation(share);
  reservation.resize(Math.min(bytes, capBytes));
  return reservation;
}

function overloaded(share: MemoryShare): OverloadedError {
  const error = new OverloadedError(Math.floor(share.capBytes), 'bytes');
  // Until its stack is formatted, an error references the closures on it, and therefore the rejected values.
  void error.stack;
  return error;
}

/** The memory of the write buffer in all attempts of one transaction. */
export class BufferMemory {
  readonly #store: DirectStore;
  #reservation: Reservation | undefined = undefined;
  /** The size that the current attempt could not reserve, or 0. */
  #lackedBytes = 0;

  constructor(store: DirectStore) {
    this.#store = store;
  }

  /** Whether the current attempt must not commit, because one of its writes was rejected. */
  get isDenied(): boolean {
    return this.#lackedBytes > 0;
  }

  /** Throws OverloadedError if the buffer cannot grow to `bytes` now. */
  fit(bytes: number): void {
    const share = isLargeRequest(bytes) ? this.#store.writeMemory?.transactions : undefined;
    if (share === undefined) return;
    // The store of a shared directory is replaced when its owner changes.
    if (this.#reservation?.share !== share) {
      this.release();
      this.#reservation = new Reservation(share, share.budget.clock.monotonicMs());
    }
    const reservation = this.#reservation;
    if (bytes <= reservation.bytes) return;
    const { capBytes } = share;
    const growthBytes = Math.min(bytes + GROWTH_STEP_BYTES, capBytes) - reservation.bytes;
    if (growthBytes <= 0) return;
    if (share.usedBytes + growthBytes > capBytes || (reservation.bytes === 0 && share.waiting > 0)) {
      this.#lackedBytes = bytes;
      share.budget.grown(growthBytes);
      throw this.error();
    }
    reservation.resize(reservation.bytes + growthBytes);
  }

  error(): OverloadedError {
    return overloaded((this.#reservation as Reservation).share);
  }

  /** Reserves the memory for the next attempt after a denial. Rejects with OverloadedError after `timeoutMs`. */
  async wait(clock: Clock, timeoutMs: number, signal: AbortSignal): Promise<void> {
    const reservation = this.#reservation as Reservation;
    const bytes = Math.min(2 * this.#lackedBytes, reservation.share.capBytes);
    this.#lackedBytes = 0;
    const granted = new Promise<void>((resolve) => reservation.wait(bytes, resolve));
    const isGranted = await endsWithin(clock, timeoutMs, orAborted(granted, signal)).catch((cause: unknown) => {
      throw new AbortedError('the transaction was aborted while it waited for memory', { cause });
    });
    if (!isGranted) throw this.error();
  }

  release(): void {
    this.#reservation?.release();
  }
}
