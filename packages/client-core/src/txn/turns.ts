/**
 * Makes the clients that contend for a key take turns. Without this, the client that is nearest to the store wins every
 * conflict. The transactions stay optimistic and are checked as always: a turn only decides when an attempt runs.
 *
 *   1. A transaction loses to another client, although it was first in its own client's queue (`conflict-queues.ts`).
 *      Its client opens a {@link Line} for the key, and waits for a ticket in the store (`turn-ticket.ts`).
 *   2. It posts a notice on the key and runs again. The winner encounters the notice, and opens a line too.
 *   3. While a line is open, each transaction of that client that involves the key runs in a turn.
 *   4. A client requests its next ticket as soon as a turn begins, and holds it briefly for its next transaction.
 *      Otherwise a near client would take many turns during each round trip of a far one.
 *   5. When no other client has waited for a while, the line stops using tickets, and closes once it is empty.
 *
 * Claims of jobs and serializable scans conflict on a different key each time, so a notice cannot stop their winner.
 * They name a *topic*, which serves as the contended key. The winner learns of the others by sampling its turnstile.
 *
 * Claims need not conflict, because they can take different jobs (`turn-share.ts`). A client therefore *shares* the turn of
 * another one whose attempts take about as long as its own: it runs at once, without a ticket. Such *peers* get equal
 * shares anyway. The TTL of the holder's lock reveals the duration of its attempts.
 */
import { equalBytes, latin1, reportUnexpected, TesseraError } from '@tessera/base';
import { orAborted, sleep, type Timer } from '@tessera/env';
import type { CallOptions } from '../routing/router.ts';
import { TurnShare } from './turn-share.ts';
import { Ticket, type TurnContext, turnstileHolder } from './turn-ticket.ts';

/** A turn may last this many times as long as an attempt is expected to, within these limits. */
const TURN_FACTOR = 4;
const TURN_MS_MIN = 250;
const TURN_MS_MAX = 10_000;
/** An unused ticket is held for this many attempts, which covers a first attempt and one unrelated transaction. */
const IDLE_FACTOR = 3;
const IDLE_MS_MIN = 5;
const IDLE_MS_MAX = 1000;
/** After this many consecutive tickets that came too early, the client stops requesting them in advance. */
const MISSES_MAX = 2; // DRAWN: 1
/** A ticket can be skipped while its request is repeated, so each request waits for many of the client's attempts. */
const WAIT_FACTOR = 20;
const WAIT_MS_MIN = 100;
/** A line stops using tickets when it has seen no other client for this long, and in this many turns. */
const ALONE_MS = 250;
const ALONE_TURNS = 8; // DRAWN: 1
/** An unused line is forgotten after this time. */
const UNUSED_MS = 2000;
/** Sampling at this interval costs a lone client less than 1%. */
const SAMPLE_INTERVAL_MS = 10;
/** The attempts of peers differ by at most this factor, so the slower one still gets half as many turns. */
const PEER_FACTOR = 2;
/** Each commit is compared with all lines. Beyond these limits, conflicts are handled by backing off. */
const LINES_MAX = 64; // DRAWN: 1
const KEYS_PER_LINE_MAX = 16; // DRAWN: 1

/** The right to run one attempt. */
export interface Turn {
  readonly line: Line;
  /** It is undefined if the line only orders the transactions of this client. */
  readonly ticket: Ticket | undefined;
  /** It is present if the turn belongs to a peer. */
  readonly share: TurnShare | undefined;
  /** Passes the turn on. It is idempotent, and happens automatically if the attempt takes too long. */
  end(): void;
}

/** The transactions of this client that wait for their turns on one key. They run one at a time, in FIFO order. */
export class Line {
  readonly key: Uint8Array;
  /** The key, and the other keys on which notices for it were found. */
  readonly keys: Uint8Array[];
  readonly #context: TurnContext;
  /** The number of transactions that are waiting or running. */
  #length = 0;
  /** Resolves when the last of them has had its turn. */
  #tail: Promise<void> = Promise.resolve();
  /** The ticket for the next turn, if it was requested in advance. */
  #next: Ticket | undefined;
  /** Aborted when a transaction arrives for the ticket that is being held. */
  #holding: AbortController | undefined;
  readonly #share: TurnShare;
  /** Whether a peer held the turnstile at the last check. */
  #isHeldByPeer = false;
  /** The ticket of this client's latest turn, whose release may still be in flight. */
  #lastTicket: Ticket | undefined;
  #usesTickets = true;
  #misses = 0;
  #turnsAlone = 0;
  /** The expected duration of an attempt. It follows increases at once, and decreases slowly. */
  #attemptMs = 0;
  #contendedAtMs: number;
  #endedAtMs: number;

  constructor(context: TurnContext, key: Uint8Array) {
    this.#context = context;
    this.key = key;
    this.keys = [key];
    this.#share = new TurnShare(context.env.random);
    this.#contendedAtMs = this.#endedAtMs = context.env.clock.monotonicMs();
  }

  get isClosed(): boolean {
    if (this.#length > 0) return false;
    const sinceMs = Math.max(this.#endedAtMs, this.#contendedAtMs);
    return !this.#usesTickets || this.#context.env.clock.monotonicMs() - sinceMs > UNUSED_MS;
  }

  /** Records evidence that another client contends for the key. */
  noteContention(): void {
    this.#contendedAtMs = this.#context.env.clock.monotonicMs();
    this.#turnsAlone = 0;
    this.#usesTickets = true;
  }

  /** Records the duration of an attempt that ran without a turn. */
  noteAttempt(attemptMs: number): void {
    this.#attemptMs = Math.max(this.#attemptMs, attemptMs);
  }

  /**
   * Waits for a turn for an attempt of about `attemptMs`. If no ticket is granted within the timeout, the turn has none.
   * Rejects only with the reason of the signal.
   */
  async waitForTurn(attemptMs: number, options: CallOptions, mayShare = false): Promise<Turn> {
    const { clock } = this.#context.env;
    if (this.#length++ === 0) {
      this.#holding?.abort();
      this.#misses = clock.monotonicMs() - this.#endedAtMs > idleMsOf(this.#attemptMs) ? this.#misses + 1 : 0;
    }
    const previous = this.#tail;
    const ended = Promise.withResolvers<void>();
    this.#tail = previous.then(() => ended.promise);
    const leave = (): void => {
      this.#endedAtMs = clock.monotonicMs();
      ended.resolve();
      if (--this.#length === 0) this.#holdNextTicket();
    };
    try {
      await orAborted(previous, options.signal);
      this.noteAttempt(attemptMs);
      if (!this.#usesTickets) return this.#beginTurn(undefined, leave);
      if (mayShare && this.#share.admit() && (await orAborted(this.#joinPeer(options), options.signal)))
        return this.#beginTurn(undefined, leave, this.#share);
      this.#isHeldByPeer = false;
      this.#lastTicket = await this.#waitForTicket(options);
      return this.#beginTurn(this.#lastTicket, leave);
    } catch (error) {
      leave();
      throw error;
    }
  }

  /** Returns whether a peer holds the turnstile. Otherwise the client has requested a ticket. */
  async #joinPeer(options: CallOptions): Promise<boolean> {
    if (this.#isHeldByPeer) {
      // The result is for the next attempt.
      void this.#context.background.run('sample a turnstile', () => this.#checkHolder({}));
      return true;
    }
    this.#next ??= this.#requestTicket();
    if (!this.#next.isGranted) await this.#checkHolder(options);
    if (!this.#isHeldByPeer) return false;
    this.#next?.release();
    this.#next = undefined;
    return true;
  }

  async #checkHolder(options: CallOptions): Promise<void> {
    const context = this.#context;
    try {
      const ts = await context.timestamp(context.operation('turn', options));
      const lock = await turnstileHolder(context, this.key, ts);
      const nowMs = context.env.clock.monotonicMs();
      this.#isHeldByPeer =
        lock !== undefined &&
        // A holder that has crashed no longer takes the oldest work, and only a waiting ticket removes its lock.
        !context.holders.isOverdue(lock, nowMs) &&
        lock.startTs !== this.#next?.startTs &&
        lock.startTs !== this.#lastTicket?.startTs &&
        lock.ttlMs >= holdMsOf(this.#attemptMs / PEER_FACTOR) &&
        lock.ttlMs <= Math.ceil(holdMsOf(this.#attemptMs * PEER_FACTOR));
      if (this.#isHeldByPeer) this.noteContention();
    } catch (error) {
      reportUnexpected(context.env.log, error, TesseraError);
      this.#isHeldByPeer = false;
    }
  }

  /** Returns a ticket that holds the turnstile, and requests the next one. */
  async #waitForTicket({ timeoutMs, signal }: CallOptions): Promise<Ticket | undefined> {
    const { clock } = this.#context.env;
    const ticket = this.#next ?? this.#requestTicket();
    this.#next = undefined;
    const waiters = await ticket.grantedWithin(timeoutMs, signal);
    const isAlone = ++this.#turnsAlone > ALONE_TURNS && clock.monotonicMs() - this.#contendedAtMs > ALONE_MS;
    if (waiters !== undefined && waiters > 0) this.noteContention();
    else if (waiters === undefined || isAlone) this.#usesTickets = false;
    if (this.#usesTickets && (this.#length > 1 || this.#misses < MISSES_MAX)) this.#next = this.#requestTicket();
    return waiters === undefined ? undefined : ticket;
  }

  #requestTicket(): Ticket {
    const waitMs = Math.max(WAIT_MS_MIN, WAIT_FACTOR * this.#attemptMs);
    return new Ticket(this.#context, this.key, { holdMs: holdMsOf(this.#attemptMs), waitMs });
  }

  #beginTurn(ticket: Ticket | undefined, leave: () => void, share?: TurnShare): Turn {
    const { clock } = this.#context.env;
    const beganMs = clock.monotonicMs();
    const passOn = (): void => {
      limit = undefined;
      ticket?.release();
      leave();
    };
    let limit: Timer | undefined = clock.setTimer(turnMsOf(this.#attemptMs), passOn);
    const end = (): void => {
      if (limit === undefined) return;
      limit.cancel();
      const tookMs = clock.monotonicMs() - beganMs;
      this.#attemptMs = Math.max(tookMs, 0.75 * this.#attemptMs + 0.25 * tookMs);
      passOn();
    };
    return { line: this, ticket, share, end };
  }

  /** It is background work, so that a client which drains before it exits leaves no ticket behind. */
  #holdNextTicket(): void {
    if (this.#next === undefined) return;
    const { background, env } = this.#context;
    const holding = new AbortController();
    this.#holding = holding;
    void background.run('hold a turn', async () => {
      await sleep(env.clock, idleMsOf(this.#attemptMs), holding.signal).catch(() => {});
      if (holding.signal.aborted) return;
      this.#next?.release();
      this.#next = undefined;
    });
  }
}

function turnMsOf(attemptMs: number): number {
  return Math.min(Math.max(TURN_MS_MIN, TURN_FACTOR * attemptMs), TURN_MS_MAX);
}

function idleMsOf(attemptMs: number): number {
  return Math.min(IDLE_MS_MIN + IDLE_FACTOR * attemptMs, IDLE_MS_MAX);
}

/** The TTL of a ticket. Clients of all releases must compute it alike, because they recognize their peers by it. */
function holdMsOf(attemptMs: number): number {
  return idleMsOf(attemptMs) + turnMsOf(attemptMs);
}

export class Turns {
  readonly #context: TurnContext;
  readonly #lines = new Map<string, Line>();
  #nextSampleMs = 0;
  #samples = 0;

  constructor(context: TurnContext) {
    this.#context = context;
  }

  /** HOT: whether no key is known to be contended. */
  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  /** Returns the line of a store key for which another client contends. `noticed` is a further key that belongs to it. */
  open(key: Uint8Array, noticed = key): Line | undefined {
    this.#forgetClosed();
    const line = this.#lines.get(latin1(key)) ?? new Line(this.#context, key);
    if (this.#lines.size < LINES_MAX) this.#lines.set(latin1(key), line);
    else if (!this.#lines.has(latin1(key))) return undefined;
    line.noteContention();
    if (!line.keys.some((one) => equalBytes(one, noticed)) && line.keys.push(noticed) > KEYS_PER_LINE_MAX) {
      line.keys.splice(1, 1);
    }
    return line;
  }

  /**
   * Returns the line in which a transaction must wait. It waits in only one, so turns cannot deadlock. Of several, all
   * clients choose the one with the smallest key.
   */
  find(involves: (key: Uint8Array) => boolean): Line | undefined {
    this.#forgetClosed();
    let found: [string, Line] | undefined;
    for (const entry of this.#lines) {
      if ((found === undefined || entry[0] < found[0]) && entry[1].keys.some(involves)) found = entry;
    }
    return found?.[1];
  }

  #forgetClosed(): void {
    for (const [name, line] of this.#lines) if (line.isClosed) this.#lines.delete(name);
  }

  /** Checks from time to time, in the background, whether other clients take turns on a topic of `txn`. */
  sample(txn: { readonly startTs: bigint; topics(): readonly Uint8Array[] }, attemptMs: number): void {
    const context = this.#context;
    const nowMs = context.env.clock.monotonicMs();
    if (nowMs < this.#nextSampleMs) return;
    const topics = txn.topics();
    const topic = topics[this.#samples++ % topics.length];
    if (topic === undefined) return;
    this.#nextSampleMs = nowMs + SAMPLE_INTERVAL_MS;
    void context.background.run('sample a turnstile', async () => {
      if (await turnstileHolder(context, topic, txn.startTs)) this.open(topic)?.noteAttempt(attemptMs);
    });
  }
}
