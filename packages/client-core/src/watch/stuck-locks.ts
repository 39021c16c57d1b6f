/**
 * Resolves the locks of crashed clients, which hold the resolved timestamp back. It does so when a span has stalled, and
 * when an initial scan finds old locks, because a watch may be closed and resumed before it could notice a stall.
 */
import { laterTs } from '@tessera/codec';
import { type Clock, setTick, type Timer } from '@tessera/env';
import type { Span } from './span.ts';

/** A live transaction finishes sooner or renews its locks. It is then checked again after the same interval. */
const STUCK_MS = 10_000;

interface Sight {
  readonly ts: bigint;
  readonly sinceMs: number;
}

export class StuckLocks {
  readonly #clock: Clock;
  readonly #spans: () => Iterable<Span>;
  readonly #ageMs: (ts: bigint) => number;
  readonly #resolve: (span: Span, ts: bigint) => Promise<void>;
  #seen = new Map<Span, Sight>();
  /** A slow store is not asked again before it has responded, which would slow it down further. */
  readonly #resolving = new Set<Span>();
  #timer: Timer;

  constructor(
    clock: Clock,
    spans: () => Iterable<Span>,
    resolve: (span: { readonly start: string; readonly end: string }, ts: bigint) => Promise<void>,
    ageMs: (ts: bigint) => number,
  ) {
    this.#clock = clock;
    this.#spans = spans;
    this.#ageMs = ageMs;
    this.#resolve = resolve;
    this.#timer = this.#next();
  }

  close(): void {
    this.#timer.cancel();
  }

  /** Called when the initial scan of the span is complete. */
  initialized(span: Span): void {
    this.#resolveOld(span, 0n);
  }

  /** Resolves the locks up to `ts` together with all old ones, because a client can leave those of many transactions. */
  #resolveOld(span: Span, ts: bigint): void {
    if (this.#resolving.has(span)) return;
    let upTo = ts;
    for (const startTs of span.lockTimestamps()) if (this.#ageMs(startTs) >= STUCK_MS) upTo = laterTs(upTo, startTs);
    if (upTo === 0n) return;
    this.#resolving.add(span);
    void this.#resolve(span, upTo).finally(() => this.#resolving.delete(span));
  }

  #next(): Timer {
    return setTick(this.#clock, STUCK_MS / 2, () => {
      this.#look();
      this.#timer = this.#next();
    });
  }

  #look(): void {
    const nowMs = this.#clock.monotonicMs();
    const seen = new Map<Span, Sight>();
    for (const span of this.#spans()) {
      const { resolvedTs: ts } = span;
      const before = this.#seen.get(span);
      const isStuck = before?.ts === ts && nowMs - before.sinceMs >= STUCK_MS;
      if (isStuck && span.initialized) this.#resolveOld(span, ts);
      seen.set(span, before?.ts === ts && !isStuck ? before : { ts, sinceMs: nowMs });
    }
    this.#seen = seen;
  }
}
