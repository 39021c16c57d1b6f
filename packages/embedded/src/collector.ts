/**
 * Decides when old versions are garbage-collected and disk space is reclaimed. Only the owner does this, because only
 * the owner knows what all handles need. A short-lived application never reaches the periodic pass, so a pass also runs
 * when it closes or exits, or at the next opening if it was killed.
 */

import { SerialQueue } from '@tessera/base';
import { type CallOptions, type Client, ClosedError, connect } from '@tessera/client';
import { forgetSafePoint } from '@tessera/client/extension';
import { physicalMsOf } from '@tessera/codec';
import { type Env, endsWithin, nextTick } from '@tessera/env';
import { beforeExit } from '@tessera/env/application';
import { PdError } from '@tessera/pd-client';
import type { Membership } from './membership.ts';
import { recordedRetentionMs } from './retention.ts';
import { PD_ADDRESS, type Servers } from './servers.ts';

const INTERVAL_MS = 60_000;
/** The first GC of a small directory waits this long, so that a program with a single call does not pay for it. */
const SMALL_DELAY_MS = 75;
/** Fewer writes leave too little memory behind to justify a garbage collection of the application's heap. */
const COLLECTED_BYTES_MIN = 16 * 1024 * 1024; // DRAWN: 4096
/** After this time, opening continues and the pass finishes in the background. */
const OPEN_MS_MAX = 2000;
/** After this time, closing abandons the pass. It is enough for the largest full compaction. */
const CLOSE_MS_MAX = 30_000;

/** The garbage collection of everything that was written before the database became idle. */
interface LastWrite {
  readonly servers: Servers;
  readonly writtenBytes: number;
  /** A timestamp after the write. */
  readonly ts: bigint;
  /** The earliest time for another pass, on the scale of the timestamps. */
  nextPassMs: number;
  isCollected: boolean;
}

export class Collector {
  readonly #env: Env;
  readonly #membership: Membership;
  readonly #onError: (error: unknown) => void;
  readonly #closing = new AbortController();
  #client: Client | undefined;
  /** The written bytes whose memory and old versions have both been released. */
  #collectedBytes = 0;
  #lastWrite: LastWrite | undefined;
  /** Stops the periodic passes. */
  #running: AbortController | undefined;
  readonly #passes = new SerialQueue();

  constructor(env: Env, membership: Membership, onError: (error: unknown) => void) {
    this.#env = env;
    this.#membership = membership;
    this.#onError = onError;
  }

  /** Whether the garbage consists of raw keys, which expire at unknown times. A pass that finds none writes nothing. */
  get #hasOnlyRawTtl(): boolean {
    return this.#membership.keepVersionsMs === Infinity && this.#membership.servers?.settings.enableTtl === true;
  }

  /** Catches up on the pass that the previous owner has missed. */
  async recover(): Promise<void> {
    const reclaimer = this.#membership.servers?.store.reclaimer;
    if (reclaimer?.hasMissedPass !== true) return;
    await this.#whileIdle(OPEN_MS_MAX);
    // If every run is shorter than the compaction, only waiting for it ever frees the space.
    if (reclaimer.isRepeatingCompaction) await endsWithin(this.#env.clock, CLOSE_MS_MAX, this.#passes.idle());
  }

  /** Collects after `delayMs` and then periodically, until `close` or `run` is called. Never rejects. */
  async run(client: Client, delayMs: number): Promise<void> {
    this.#running?.abort();
    this.#running = new AbortController();
    const { signal } = this.#running;
    if (this.#closing.signal.aborted) return;
    this.#client = client;
    if (this.#env.disk.remote !== undefined) beforeExit(() => this.#whileIdle(CLOSE_MS_MAX), signal);
    const isSmall = this.#membership.servers?.store.reclaimer?.mayHaveWork === false;
    for (let pauseMs = Math.max(delayMs, isSmall ? SMALL_DELAY_MS : 0); !signal.aborted; pauseMs = INTERVAL_MS) {
      try {
        if (pauseMs > 0) await nextTick(this.#env.clock, pauseMs, signal, () => this.#hasOnlyRawTtl);
        const { servers } = this.#membership;
        await this.#collect(client);
        if (pauseMs > 0) await this.#enqueue(async () => servers?.store.reclaimer?.run(false));
      } catch (error) {
        if (!signal.aborted) this.#report(error);
      }
    }
  }

  /**
   * Runs the pass that is due before idle mode, in which no periodic pass runs, and returns the time until the next one.
   * One pass follows a burst of writes, and another one follows when the versions that the last write has replaced have
   * expired. A small directory needs neither.
   */
  async prepareForIdle(): Promise<number> {
    const { servers } = this.#membership;
    const [reclaimer, client] = [servers?.store.reclaimer, this.#client];
    if (servers === undefined || client === undefined || reclaimer === undefined) return Infinity;
    // Only periodic work resolves the locks of a crashed handle.
    if (await reclaimer.hasLocks()) return 0;
    const keepMs = await this.#keepMs(client);
    // The application's own call of `gc` must take effect, however small the directory is.
    if (keepMs === Infinity && (await reclaimer.awaitsSafePoint())) return 0;
    if (!reclaimer.mayHaveWork && !reclaimer.hasBurst) return Infinity;
    const { writtenBytes, hasBurst } = reclaimer;
    const { ts } = await client.snapshot();
    if (this.#lastWrite?.servers !== servers || this.#lastWrite.writtenBytes !== writtenBytes)
      this.#lastWrite = { servers, writtenBytes, ts, nextPassMs: 0, isCollected: false };
    const last = this.#lastWrite;
    const nowMs = physicalMsOf(ts);
    const leftMs = (): number =>
      last.isCollected ? Infinity : Math.max(physicalMsOf(last.ts) + keepMs + 1, last.nextPassMs) - nowMs;
    // Without a retention, the application advances the safe point itself.
    const manualTs = keepMs === Infinity ? await client.pd.getGcSafePoint() : 0n;
    if (!hasBurst && leftMs() > 0 && manualTs <= reclaimer.safePoint) return leftMs();
    await this.#enqueue(async () => {
      await reclaimer.releasingMemory(() => this.#idlePass(servers, client));
      // An idle process allocates nothing, so V8 would keep the buffers of the burst and of this pass.
      if (writtenBytes - this.#collectedBytes > COLLECTED_BYTES_MIN) this.#env.memory?.requestCollection?.();
      last.isCollected = reclaimer.safePoint >= last.ts;
      if (last.isCollected || keepMs === Infinity) this.#collectedBytes = writtenBytes;
    });
    // A hold may block the safe point for a day, and with attached handles the store applies it after a delay.
    last.nextPassMs = nowMs + Math.max(INTERVAL_MS, (nowMs - physicalMsOf(last.ts) - keepMs) / 2);
    return manualTs > reclaimer.safePoint ? INTERVAL_MS : leftMs();
  }

  async #keepMs(client: Client): Promise<number> {
    if (this.#membership.keepVersionsMs === Infinity) return Infinity;
    return Math.max(await recordedRetentionMs(client), this.#membership.keepVersionsMs);
  }

  async #collect(client: Client, options: CallOptions = {}): Promise<void> {
    const keepMs = await this.#keepMs(client);
    if (keepMs < Infinity) await client.gc({ keepMs, ...options });
  }

  #report(error: unknown): void {
    // A handover stops the store in the middle of a pass, and the client closes before this collector does.
    const isClosed = error instanceof ClosedError || (error instanceof PdError && error.kind === 'aborted');
    if (!this.#closing.signal.aborted && this.#membership.servers !== undefined && !isClosed) this.#onError(error);
  }

  #enqueue(pass: () => Promise<void>): Promise<void> {
    return this.#passes.run(pass).catch((error: unknown) => this.#report(error));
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

  async #idlePass({ network, settings, store }: Servers, openClient?: Client): Promise<void> {
    // Only the application's client knows of its transactions that have no barrier yet.
    if (openClient !== undefined) await this.#collect(openClient);
    else if (this.#membership.keepVersionsMs < Infinity) {
      // The application's client is not open yet, or not any more.
      const env = { ...this.#env, network };
      await using client = await connect({ pdEndpoints: [PD_ADDRESS], env, apiVersion: settings.apiVersion });
      await this.#collect(client, { timeoutMs: CLOSE_MS_MAX });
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
