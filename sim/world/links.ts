/** The network links between machines. Each direction has its own latency and partition state. */
import type { Prng } from '@tessera/base';
import type { Scheduler } from './scheduler.ts';

interface Link {
  cutUntilMs: number;
  slowUntilMs: number;
  /** The message latency while the link is slow. */
  slowMs: number;
}

/** A few messages take this many times longer, so that later ones overtake them. */
const STRAGGLER = 20;

export class Links {
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #links = new Map<string, Link>();
  /** The usual message latency is uniformly distributed up to this value. */
  usualMs: number;
  stragglers: number;
  /** A latency that every message has in addition, as between distant machines. */
  baseMs = 0;

  constructor(scheduler: Scheduler, prng: Prng, usualMs: number, stragglers: number) {
    this.#scheduler = scheduler;
    this.#prng = prng;
    this.usualMs = usualMs;
    this.stragglers = stragglers;
  }

  #link(from: number, to: number): Link {
    const key = `${from}>${to}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = { cutUntilMs: 0, slowUntilMs: 0, slowMs: 0 };
      this.#links.set(key, link);
    }
    return link;
  }

  cut(from: number, to: number, forMs: number): void {
    const link = this.#link(from, to);
    link.cutUntilMs = Math.max(link.cutUntilMs, this.#scheduler.nowMs + forMs);
  }

  slow(from: number, to: number, byMs: number, forMs: number): void {
    const link = this.#link(from, to);
    link.slowMs = byMs;
    link.slowUntilMs = this.#scheduler.nowMs + forMs;
  }

  reaches(from: number, to: number): boolean {
    return this.#link(from, to).cutUntilMs <= this.#scheduler.nowMs;
  }

  delayMs(from: number, to: number): number {
    const link = this.#link(from, to);
    const slowMs = link.slowUntilMs > this.#scheduler.nowMs ? link.slowMs : 0;
    const factor = this.#prng.chance(this.stragglers) ? STRAGGLER : 1;
    return this.baseMs + slowMs + this.usualMs * this.#prng.float() * factor;
  }

  heal(): void {
    this.#links.clear();
  }
}
