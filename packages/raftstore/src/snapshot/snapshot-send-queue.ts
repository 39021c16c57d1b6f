/**
 * Allocates a store's slots for outgoing snapshots in FIFO order.
 *
 * A replica may reject its snapshot until another region on its store has caught up, also by snapshot. If the first
 * could repeatedly retry ahead of the second, neither would make progress.
 */
export class SnapshotSendQueue {
  /** The ticks since each receiving peer's last request, in the order of first denial. */
  readonly #waiting = new Map<number, number>();
  readonly #timeoutTicks: number;

  /** A peer leaves the queue if it makes no request for `timeoutTicks`. */
  constructor(timeoutTicks: number) {
    this.#timeoutTicks = timeoutTicks;
  }

  /** Returns true if `peerId` gets one of the `free` slots. Otherwise it is queued. */
  take(peerId: number, free: number): boolean {
    let before = 0;
    for (const other of this.#waiting.keys()) {
      if (other === peerId || before >= free) break;
      before++;
    }
    if (before < free) {
      this.#waiting.delete(peerId);
      return true;
    }
    this.#waiting.set(peerId, 0);
    return false;
  }

  tick(): void {
    for (const [peerId, ticks] of this.#waiting) {
      if (ticks >= this.#timeoutTicks) this.#waiting.delete(peerId);
      else this.#waiting.set(peerId, ticks + 1);
    }
  }
}
