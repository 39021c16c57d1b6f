/**
 * Decides when a batch may be written while earlier ones are in flight.
 *
 * If batches are written one at a time, a commit waits for the write in flight and then for its own. A network volume
 * takes milliseconds per write but serves many at once, so the log starts its writes there at even intervals:
 *
 *       one at a time   [   1   ][   2   ]
 *       overlapping     [   1   ][   4   ]
 *                          [   2   ][   5   ]
 *                             [   3   ][   6   ]
 *
 * On a fast disk that would only cost CPU time. On a disk that serves one write at a time it would lengthen the queue, so
 * overlapping is suspended when it makes the writes slower. A busy event loop also makes them look slower, but never
 * faster, so two writes that together took less than twice the fastest one prove that the disk is not the cause.
 */
import { assert } from '@tessera/base';
import { backoffMs } from '@tessera/env';

/** Overlapping is suspended if it makes writes this many times slower. A disk that queues them takes twice as long. */
const SLOWDOWN_MAX = 1.5;
/**
 * Suspensions double in length. The first may be a mistake, while detecting a slowdown takes about ten writes, which
 * should be a small share of all writes.
 */
const SUSPENSION = { baseMs: 500, capMs: 10_000 };
/** Two writes were served concurrently if they ended within this multiple of the fastest write from the first start. */
const CONCURRENT_PAIR = 1.75;
/** Such a pair prevents a suspension for this long. */
const PROOF_MS = 2000;
/** The weight of each write in the moving averages. */
const WEIGHT = 1 / 8;
/** The fastest duration rises by this share of the elapsed time, so that it follows a disk that has become slower. */
const DRIFT = 1 / 200;

// HOT
export class WriteOverlap {
  readonly #writesMax: number;
  readonly #slowWriteMs: number;
  /** Unlike an average, the shortest recent duration does not include the delays of a busy event loop. */
  #fastestMs = 0;
  /** The average duration of the writes that started alone, and the factor by which the others were slower. */
  #aloneMs = 0;
  #slowdown = 1;
  #startedAtMs = 0;
  #finishedAtMs: number | undefined;
  #suspendedUntilMs = Number.NEGATIVE_INFINITY;
  /** The number of suspensions since the disk last showed that it does not queue writes. */
  #suspensions = 0;
  /** The start of the write that finished last. */
  #previousStartMs = Number.NEGATIVE_INFINITY;
  #provenUntilMs = Number.NEGATIVE_INFINITY;

  constructor(writesMax: number, slowWriteMs: number) {
    assert(writesMax >= 1, 'the log can always write one batch');
    this.#writesMax = writesMax;
    this.#slowWriteMs = slowWriteMs;
  }

  /** Returns how long the next write must wait, or undefined if it must wait for one of the writes in flight. */
  delayMs(inFlight: number, nowMs: number): number | undefined {
    assert(inFlight >= 1, 'a write that overlaps with none never waits');
    const isUseful = this.#fastestMs >= this.#slowWriteMs && nowMs >= this.#suspendedUntilMs;
    if (!isUseful || inFlight >= this.#writesMax) return undefined;
    return Math.max(0, this.#startedAtMs + this.#usualMs / this.#writesMax - nowMs);
  }

  get #usualMs(): number {
    return Math.max(this.#aloneMs, this.#fastestMs);
  }

  started(nowMs: number): void {
    this.#startedAtMs = nowMs;
  }

  finished(startedAtMs: number, wasAlone: boolean, nowMs: number): void {
    const tookMs = nowMs - startedAtMs;
    assert(tookMs >= 0 && startedAtMs <= this.#startedAtMs, 'a write finishes after it has started');
    this.#measure(tookMs, wasAlone, nowMs);
    this.#detectConcurrency(startedAtMs, nowMs);
    if (nowMs < this.#provenUntilMs || this.#fastestMs < this.#slowWriteMs) this.#forgetSlowdown();
    else if (this.#slowdown > SLOWDOWN_MAX) this.#suspend(nowMs);
  }

  #measure(tookMs: number, wasAlone: boolean, nowMs: number): void {
    this.#fastestMs = Math.min(tookMs, this.#fastestMs + DRIFT * (nowMs - (this.#finishedAtMs ?? nowMs)));
    this.#finishedAtMs = nowMs;
    // Cap the sample, so that one stall does not affect the averages for long.
    const cappedMs = Math.min(tookMs, 2 * SLOWDOWN_MAX * this.#usualMs);
    if (wasAlone) this.#aloneMs += (cappedMs - this.#aloneMs) * WEIGHT;
    else if (cappedMs > 0) this.#slowdown += (cappedMs / this.#usualMs - this.#slowdown) * WEIGHT;
  }

  /** Checks whether the disk has served this write and the previous one concurrently. */
  #detectConcurrency(startedAtMs: number, nowMs: number): void {
    const pairMs = nowMs - Math.min(this.#previousStartMs, startedAtMs);
    this.#previousStartMs = startedAtMs;
    if (pairMs < CONCURRENT_PAIR * this.#fastestMs) this.#provenUntilMs = nowMs + PROOF_MS;
  }

  #forgetSlowdown(): void {
    this.#slowdown = 1;
    this.#suspensions = 0;
  }

  #suspend(nowMs: number): void {
    this.#slowdown = 1;
    this.#suspendedUntilMs = nowMs + backoffMs(SUSPENSION, this.#suspensions++);
  }
}
