/** Drives the store's ticks and measures their delay (`event-loop-lag.ts`). */
import { type Env, setTick, type Timer } from '@tessera/env';
import { EventLoopLag } from './common/event-loop-lag.ts';

interface Owner {
  readonly hibernation: { readonly isTickComplete: boolean; continueTick(): void };
  readonly env: Pick<Env, 'clock' | 'tasks'>;
  readonly config: { readonly tickMs: number };
  readonly storeId: number;
  readonly stopped: boolean;
  readonly slowness: { ticked(nowMs: number, tickMs: number): void };
  readonly remoteStores: { runsLate(storeId: number, graceMs: number): void };
  guard(work: () => void): void;
}

export class Ticker {
  readonly #owner: Owner;
  readonly #parts: readonly { tick(): void }[];
  #lag = new EventLoopLag();
  #timer: Timer | undefined;

  /** `parts` are ticked in this order. */
  constructor(owner: Owner, parts: readonly { tick(): void }[]) {
    this.#owner = owner;
    this.#parts = parts;
  }

  /**
   * Sets the timer for one tick. Ticks must not come in a burst after a process pause, or this store could vote before
   * the lease that it granted to a leader on another store has expired.
   */
  arm(): void {
    const { env, config } = this.#owner;
    this.#timer = setTick(env.clock, config.tickMs, (wasParked) => {
      if (wasParked === true) this.#lag = new EventLoopLag();
      // After a stall, the event loop runs timers before it reads sockets. Process the queued messages first.
      if (this.#lag.isLate(env.clock.monotonicMs(), config.tickMs)) env.tasks.defer(() => this.#run());
      else this.#run();
    });
  }

  #run(): void {
    this.#owner.guard(() => this.#tick());
    this.#armWhenComplete();
  }

  /** The interval begins after the last peer's tick, so that no peer gets two ticks within less time. */
  #armWhenComplete(): void {
    const { env, hibernation, stopped } = this.#owner;
    if (stopped) return;
    if (hibernation.isTickComplete) {
      this.arm();
      return;
    }
    env.tasks.raft.enqueue(() => {
      this.#owner.guard(() => hibernation.continueTick());
      this.#armWhenComplete();
    });
  }

  #tick(): void {
    const { env, config, slowness, remoteStores, storeId } = this.#owner;
    const nowMs = env.clock.monotonicMs();
    slowness.ticked(nowMs, config.tickMs);
    if (this.#lag.ticked(nowMs, config.tickMs)) remoteStores.runsLate(storeId, this.#lag.graceMs);
    for (const part of this.#parts) part.tick();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
