/**
 * Decides when old versions are garbage-collected and disk space is reclaimed. Only the owner does this, because only
 * the owner knows what all handles need. A short-lived application never reaches the periodic pass, so a pass also runs
 * when it closes or exits, or at the next opening if it was killed.
 */

import { type Client, ClosedError, connect } from '@tessera/client';
import { forgetSafePoint } from '@tessera/client/extension';
import { type Env, endsWithin, sleep } from '@tessera/env';
import { beforeExit } from '@tessera/env/application';
import type { Membership } from './membership.ts';
import { PD_ADDRESS, type Servers } from './servers.ts';

const INTERVAL_MS = 60_000;
/** After this time, opening continues and the pass finishes in the background. */
const OPEN_MS_MAX = 2000;
/** After this time, closing abandons the pass. It is enough for the largest full compaction. */
const CLOSE_MS_MAX = 30_000;

export class Collector {
  readonly #env: Env;
  readonly #membership: Membership;
  readonly #onError: (error: unknown) => void;
  readonly #closing = new AbortController();
  #client: Client | undefined;
  /** Stops the periodic passes. */
  #running: AbortController | undefined;
  /** The tail of the queue of passes. It never rejects. */
  #passes: Promise<void> = Promise.resolve();

  constructor(env: Env, membership: Membership, onError: (error: unknown) => void) {
    this.#env = env;
    this.#membership = membership;
    this.#onError = onError;
  }

  /** Catches up on the pass that the previous owner has missed. */
  async recover(): Promise<void> {
    if (this.#membership.servers?.store.reclaimer?.hasLargeLog === true) await this.#whileIdle(OPEN_MS_MAX);
  }

  /** Collects after `delayMs` and then periodically, until `close` or `run` is called. Never rejects. */
  async run(client: Client, delayMs: number): Promise<void> {
    this.#running?.abort();
    this.#running = new AbortController();
    const { signal } = this.#running;
    if (this.#closing.signal.aborted) return;
    this.#client = client;
    if (this.#env.disk.remote !== undefined) beforeExit(() => this.#whileIdle(CLOSE_MS_MAX), signal);
    for (let pauseMs = delayMs; !signal.aborted; pauseMs = INTERVAL_MS) {
      try {
        if (pauseMs > 0) await sleep(this.#env.clock, pauseMs, signal);
        const { keepVersionsMs: keepMs, servers } = this.#membership;
        if (keepMs < Infinity) await client.gc({ keepMs });
        if (pauseMs > 0) await this.#enqueue(async () => servers?.store.reclaimer?.run(false));
      } catch (error) {
        // The client closes first, and a log backup is flushed before this collector closes.
        if (!signal.aborted && !(error instanceof ClosedError)) this.#report(error);
      }
    }
  }

  #report(error: unknown): void {
    // A handover stops the store in the middle of a pass.
    if (!this.#closing.signal.aborted && this.#membership.servers !== undefined) this.#onError(error);
  }

  #enqueue(pass: () => Promise<void>): Promise<void> {
    this.#passes = this.#passes.then(pass).catch((error: unknown) => this.#report(error));
    return this.#passes;
  }

  /** Runs a pass unless other handles are attached, in which case this owner or its successor will get to it. */
  async #whileIdle(limitMs: number): Promise<void> {
    const { servers, isAlone } = this.#membership;
    if (!isAlone || servers?.store.reclaimer?.mayHaveWork !== true) return;
    await endsWithin(
      this.#env.clock,
      limitMs,
      this.#enqueue(() => this.#idlePass(servers)),
    );
  }

  async #idlePass({ network, settings, store }: Servers): Promise<void> {
    const keepMs = this.#membership.keepVersionsMs;
    if (keepMs < Infinity) {
      // The application's client is not open yet, or not any more.
      const env = { ...this.#env, network };
      await using client = await connect({ pdEndpoints: [PD_ADDRESS], env, apiVersion: settings.apiVersion });
      await client.gc({ keepMs, timeoutMs: CLOSE_MS_MAX });
    }
    if (this.#client !== undefined) forgetSafePoint(this.#client);
    await store.reclaimer?.run(this.#membership.isAlone);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#running?.abort();
    // A failed opening does no further work.
    if (this.#client !== undefined) await this.#whileIdle(CLOSE_MS_MAX);
  }
}
