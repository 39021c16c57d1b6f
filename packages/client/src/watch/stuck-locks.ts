/** Resolves the locks of spans that have stalled. The locks of a crashed client hold the resolved timestamp back. */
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
  readonly #resolve: (span: Span, ts: bigint) => Promise<void>;
  #seen = new Map<Span, Sight>();
  /** A slow store is not asked again before it has responded, which would slow it down further. */
  readonly #resolving = new Set<Span>();
  #timer: Timer;

  constructor(
    clock: Clock,
    spans: () => Iterable<Span>,
    resolve: (span: { readonly start: string; readonly end: string }, ts: bigint) => Promise<void>,
  ) {
    this.#clock = clock;
    this.#spans = spans;
    this.#resolve = resolve;
    this.#timer = this.#next();
  }

  close(): void {
    this.#timer.cancel();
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
      if (isStuck && span.initialized && !this.#resolving.has(span)) {
        this.#resolving.add(span);
        void this.#resolve(span, ts).finally(() => this.#resolving.delete(span));
      }
      seen.set(span, before?.ts === ts && !isStuck ? before : { ts, sinceMs: nowMs });
    }
    this.#seen = seen;
  }
}
