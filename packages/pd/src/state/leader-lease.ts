/**
 * The period during which this member is certain to be the only leader, measured by its monotonic clock. When a
 * majority acknowledges a round of heartbeats, the lease extends to almost an election timeout after the round started,
 * because none of those members votes for another candidate before then. Check the lease before allocating timestamps,
 * serving reads or sending commands to stores.
 *
 * Raft cannot exclude the leader of a later generation, which a recovery has made without this member. The lease is
 * therefore also limited to the time for which the stores vouch (`members/witnesses.ts`).
 */
import { type Clock, SuspensionDetector } from '@tessera/env';

/** The maximum assumed clock drift between two machines, as a fraction. */
const DRIFT = 0.05;

export class LeaderLease {
  /** The monotonic expiry time, which is the earlier of the next two. It is 0 if there is no lease. */
  #untilMs = 0;
  /** It is infinite for the only voter. */
  #electedUntilMs = 0;
  #vouchedUntilMs = Number.POSITIVE_INFINITY;
  #isForbidden = false;
  readonly #clock: Clock;
  readonly #suspensions: SuspensionDetector;
  readonly #lengthMs: number;
  /** The start times of the rounds in flight, oldest first. */
  #rounds: { readonly id: number; readonly startedMs: number }[] = [];
  #nextRound = 1;
  #waiting: ((leads: boolean) => void)[] = [];

  /** `promiseMs` is the minimum time for which a member grants no vote after a message from its leader. */
  constructor(clock: Clock, promiseMs: number) {
    this.#clock = clock;
    this.#suspensions = new SuspensionDetector(clock);
    this.#lengthMs = promiseMs * (1 - DRIFT);
  }

  get isValid(): boolean {
    return this.#untilMs === Number.POSITIVE_INFINITY || this.isValidAt(this.#clock.monotonicMs());
  }

  /** HOT: like {@link isValid}, for a caller that has just read the monotonic clock. */
  isValidAt(nowMs: number): boolean {
    if (!this.isHeldForever && this.#suspensions.hasResumed(nowMs)) this.revoke();
    return nowMs < this.#untilMs;
  }

  /** Whether the lease is due for renewal. This leaves time for a second attempt if the first is lost. */
  get isAging(): boolean {
    return this.#clock.monotonicMs() > this.#electedUntilMs - this.#lengthMs / 2;
  }

  get isHeldForever(): boolean {
    return this.#electedUntilMs === Number.POSITIVE_INFINITY;
  }

  /** Limits the lease to a monotonic time, whatever Raft confirms. */
  vouchUntil(untilMs: number): void {
    this.#vouchedUntilMs = this.#isForbidden ? 0 : untilMs;
    this.#holdUntil(this.#electedUntilMs);
  }

  /** Invalidates the lease permanently, because the member is about to exit. */
  forbid(): void {
    this.#isForbidden = true;
    this.vouchUntil(0);
  }

  /** Calls `done` immediately if the lease is valid, and otherwise when it is renewed or leadership is lost. */
  confirm(done: (leads: boolean) => void): void {
    if (this.isValid) done(true);
    else this.#waiting.push(done);
  }

  /** Starts a round and returns the context for its read-index request. */
  startRound(): Uint8Array {
    const id = this.#nextRound++;
    this.#rounds.push({ id, startedMs: this.#clock.monotonicMs() });
    const context = Buffer.alloc(6);
    context.writeUIntBE(id, 0, 6);
    return context;
  }

  /** Extends the lease after a majority has acknowledged the round. */
  endRound(context: Uint8Array): void {
    const id = Buffer.from(context).readUIntBE(0, 6);
    const round = this.#rounds.find((one) => one.id === id);
    if (round === undefined) return;
    this.#rounds = this.#rounds.filter((one) => one.id > id);
    this.#holdUntil(Math.max(this.#electedUntilMs, round.startedMs + this.#lengthMs));
  }

  /** Makes the lease permanent, because no other member can be elected. */
  holdForever(): void {
    this.#holdUntil(Number.POSITIVE_INFINITY);
  }

  #holdUntil(untilMs: number): void {
    this.#electedUntilMs = untilMs;
    this.#untilMs = Math.min(untilMs, this.#vouchedUntilMs);
    if (!this.isValid) return;
    for (const done of this.#waiting.splice(0)) done(true);
  }

  /**
   * Invalidates the lease and the rounds in flight, because other members may now vote or may already have a new
   * leader.
   */
  revoke(): void {
    this.#untilMs = 0;
    this.#electedUntilMs = 0;
    this.#rounds = [];
  }

  /** Called when this member is no longer the leader. */
  end(): void {
    this.revoke();
    for (const done of this.#waiting.splice(0)) done(false);
  }
}
