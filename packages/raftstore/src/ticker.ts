/** The ticks of a store, and what it learns from how late they come (`lateness.ts`). */
import type { Env, Timer } from '@tessera/env';
import { Lateness } from './lateness.ts';

interface Owner {
  readonly env: Pick<Env, 'clock' | 'tasks'>;
  readonly config: { readonly tickMs: number };
  readonly storeId: number;
  readonly stopped: boolean;
  readonly slowness: { ticked(nowMs: number, tickMs: number): void };
  readonly others: { runsLate(storeId: number, patienceMs: number): void };
  guard(work: () => void): void;
}

export class Ticker {
  readonly #owner: Owner;
  readonly #parts: readonly { tick(): void }[];
  readonly #lateness = new Lateness();
  #timer: Timer | undefined;

  /** `parts` are ticked in this order. */
  constructor(owner: Owner, parts: readonly { tick(): void }[]) {
    this.#owner = owner;
    this.#parts = parts;
  }

  /**
   * The timer is set anew after each tick. After a pause of the process ticks must not come in a burst: this store would vote before the lease
   * that it granted to a leader elsewhere is over.
   */
  arm(): void {
    const { env, config } = this.#owner;
    this.#timer = env.clock.setTimer(config.tickMs, () => {
      // A loop that was held up sees its timers before its sockets: what the others said meanwhile comes first.
      if (this.#lateness.isLate(env.clock.monotonicMs(), config.tickMs)) env.tasks.defer(() => this.#run());
      else this.#run();
    });
  }

  #run(): void {
    this.#owner.guard(() => this.#tick());
    if (!this.#owner.stopped) this.arm();
  }

  #tick(): void {
    const { env, config, slowness, others, storeId } = this.#owner;
    const nowMs = env.clock.monotonicMs();
    slowness.ticked(nowMs, config.tickMs);
    if (this.#lateness.ticked(nowMs, config.tickMs)) others.runsLate(storeId, this.#lateness.patienceMs);
    for (const part of this.#parts) part.tick();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
