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
const MACHINES_MAX = 2 ** 15;

export class Links {
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #links = new Map<number, Link>();
  readonly #names = new Map<number, { readonly to: number; readonly untilMs: number }>();
  #slowLookups = { byMs: 0, untilMs: 0 };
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
    const key = from * MACHINES_MAX + to;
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

  /** For a while, the name of each machine in `ids` resolves to the next one. */
  rotateNames(ids: readonly number[], forMs: number): void {
    const untilMs = this.#scheduler.nowMs + forMs;
    for (const [i, id] of ids.entries()) this.#names.set(id, { to: ids[(i + 1) % ids.length] ?? id, untilMs });
  }

  slowLookups(byMs: number, forMs: number): void {
    this.#slowLookups = { byMs, untilMs: this.#scheduler.nowMs + forMs };
  }

  /** Returns the machine to which the name of machine `id` resolves now, and the duration of the lookup. */
  lookUp(id: number): { readonly to: number; readonly delayMs: number } {
    const { nowMs } = this.#scheduler;
    const name = this.#names.get(id);
    const { byMs, untilMs } = this.#slowLookups;
    return { to: name !== undefined && name.untilMs > nowMs ? name.to : id, delayMs: untilMs > nowMs ? byMs : 0 };
  }

  heal(): void {
    this.#names.clear();
    this.#slowLookups = { byMs: 0, untilMs: 0 };
    this.#links.clear();
  }
}
