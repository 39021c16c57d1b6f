/** Garbage collection of old versions. Only the owner runs it, because only the owner knows what all handles need. */
import type { Client } from '@tessera/client';
import { type Clock, sleep } from '@tessera/env';
import type { Membership } from './membership.ts';

const INTERVAL_MS = 60_000;

export class Collector {
  readonly #clock: Clock;
  readonly #membership: Membership;
  readonly #report: (error: unknown) => void;
  readonly #closing = new AbortController();

  constructor(clock: Clock, membership: Membership, report: (error: unknown) => void) {
    this.#clock = clock;
    this.#membership = membership;
    this.#report = report;
  }

  /** Collects after `delayMs` and then periodically, until `close` is called. Never rejects. */
  async run(client: Client, delayMs: number): Promise<void> {
    const { signal } = this.#closing;
    for (let pauseMs = delayMs; !signal.aborted; pauseMs = INTERVAL_MS) {
      try {
        if (pauseMs > 0) await sleep(this.#clock, pauseMs, signal);
        const keepMs = this.#membership.keepVersionsMs;
        if (keepMs < Infinity) await client.gc({ keepMs });
      } catch (error) {
        if (!signal.aborted) this.#report(error);
      }
    }
  }

  close(): void {
    this.#closing.abort();
  }
}
