/** Tracks a region's concurrent writers and how soon they write again, for `proposal-batcher.ts`. */
import { ReturnTime } from './return-time.ts';

// HOT
export class WriterCount {
  /** The recent number of concurrent writers. It decays by an eighth with each smaller entry. */
  concurrent = 0;
  /** The number of writers at the last apply, both acknowledged and still waiting. */
  present = 0;
  /** When entries were last applied. */
  appliedAtMs = 0;
  readonly #returnTime = new ReturnTime();
  /** Writers whose entries were applied since `applied` was last called. */
  #answered = 0;

  /** How long to wait for more writes after sending responses. */
  get returnMs(): number {
    return this.#returnTime.waitMs;
  }

  arrived(nowMs: number): void {
    this.#returnTime.arrived(nowMs);
  }

  /** Records a proposal with `writers` writes while `underWay` other writes are in flight. */
  proposed(writers: number, underWay: number): void {
    this.concurrent = Math.max(writers + underWay, this.concurrent - (this.concurrent >> 3));
  }

  answered(writers: number): void {
    this.#answered += writers;
  }

  /** Called after the engine write. `waiting` is the number of writes that are still pending. */
  applied(nowMs: number, waiting: number): void {
    this.appliedAtMs = nowMs;
    const writers = this.#answered;
    if (writers === 0) return;
    this.#answered = 0;
    this.#returnTime.answered(writers, nowMs);
    this.present = writers + waiting;
  }
}
