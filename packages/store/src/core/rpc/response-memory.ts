/**
 * The memory of one read. The size of a response is not known in advance, so a read reserves as its response grows. If
 * it cannot, it drops what it has built, waits for twice the memory that it needed, and runs again:
 *
 *     run -> grow -> grow -> denied -> wait -> run -> grow -> respond
 *
 * A read that waited with its partial response could deadlock with other reads that do the same. It keeps its place in
 * the queue across its attempts, and together they cost less than twice the last one.
 */
import { type MemoryAccount, Reservation, type Timer } from '@tessera/env';

/** After this time without memory, the client gets ServerIsBusy and may try another replica. */
const WAIT_MS_MAX = 10_000;

export class ResponseMemory {
  responseBytes = 0;
  cursorBytes = 0;
  /** Whether a reservation of the current attempt has failed. */
  isDenied = false;
  readonly #reservation: Reservation;
  #timer: Timer | undefined;

  constructor(account: MemoryAccount, receivedMs: number) {
    this.#reservation = new Reservation(account, receivedMs);
  }

  /** Reserves `responseBytes` and `cursorBytes`. */
  reserve(): boolean {
    const reservation = this.#reservation;
    const bytes = Math.min(this.responseBytes + this.cursorBytes, reservation.share.maxBytes);
    if (bytes > reservation.bytes && !reservation.tryResize(bytes)) this.isDenied = true;
    return !this.isDenied;
  }

  /**
   * Waits for the memory that the next attempt is expected to need, which is known if `isExact`. Calls `done` with false
   * after `leftMs`, or sooner if the wait is too long.
   */
  wait(isExact: boolean, leftMs: number, done: (isGranted: boolean) => void): void {
    const reservation = this.#reservation;
    const { maxBytes, budget } = reservation.share;
    const bytes = Math.min((this.responseBytes + this.cursorBytes) * (isExact ? 1 : 2), maxBytes);
    this.responseBytes = 0;
    this.cursorBytes = 0;
    this.isDenied = false;
    this.#timer = budget.clock.setTimer(Math.max(1, Math.min(leftMs, WAIT_MS_MAX)), () => {
      reservation.release();
      done(false);
    });
    reservation.wait(bytes, () => {
      this.#timer?.cancel();
      done(true);
    });
  }

  release(): void {
    this.#timer?.cancel();
    this.#reservation.release();
  }
}
