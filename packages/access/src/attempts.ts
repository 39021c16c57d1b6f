/**
 * Rate-limits token guessing: after a few failures, each further attempt must wait exponentially longer. Failures are
 * counted per address and user name, so that an application with an outdated token does not lock out other users on the
 * same host. Tokens that the server has already verified are not affected.
 */
import { BoundedMap } from '@tessera/base';
import { backoffMs } from '@tessera/env';

const FREE = 5;
const WAIT = { baseMs: 1000, capMs: 60_000 };
/** The failure count of a source resets after this long without a failure. */
const MEMORY_MS = 600_000;
const SOURCES_MAX = 10_000;

interface Source {
  failures: number;
  lastMs: number;
}

export class Attempts {
  readonly #sources = new BoundedMap<string, Source>(SOURCES_MAX);

  /** Returns how long the next attempt from `source` must wait, or 0 if it may proceed. */
  waitMs(source: string, nowMs: number): number {
    const known = this.#sources.get(source);
    if (known === undefined || known.failures < FREE) return 0;
    return Math.max(0, known.lastMs + backoffMs(WAIT, known.failures - FREE) - nowMs);
  }

  failed(source: string, nowMs: number): void {
    const known = this.#sources.get(source);
    const isOld = known === undefined || nowMs - known.lastMs > MEMORY_MS;
    this.#sources.set(source, { failures: isOld ? 1 : known.failures + 1, lastMs: nowMs });
  }
}
