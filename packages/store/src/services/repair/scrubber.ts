/**
 * Reads and verifies every SST and blob file at a bounded rate, so that corruption is found while other replicas still
 * have intact copies.
 *
 * The scrub interval is divided into slots of wall-clock time, and a file belongs to the slot given by its number. The
 * load is therefore even, and a restart needs no saved position. A slot during which the store was down is skipped.
 */
import { describeError, type Logger } from '@tessera/base';
import type { EngineDamage, EngineFile } from '@tessera/engine';
import { type Clock, RateLimiter, type Timer } from '@tessera/env';

/** With the default interval of a week, a slot lasts ten minutes, which is longer than a usual restart. */
const SLOTS = 1024;
const CHECK_MS_MIN = 1000;

export interface ScrubProgress {
  running: boolean;
  readonly files: number;
  readonly bytes: number;
  checkedFiles: number;
  checkedBytes: number;
  corruptFiles: number;
  /** The files that could not be verified, and the first such error. */
  failedFiles: number;
  error: string | undefined;
}

export class Scrubber {
  /** Totals since startup. */
  readonly counts = { bytes: 0, failures: 0 };
  /** The running or last scrub that an operator has requested. */
  requested: ScrubProgress | undefined;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #damage: EngineDamage;
  readonly #limiter: RateLimiter;
  #intervalMs = 0;
  #timer: Timer | undefined;
  /** The last slot that the background scrub has started. */
  #slot = 0;
  #inBackground = false;
  #closed = false;

  constructor(clock: Clock, log: Logger, damage: EngineDamage) {
    this.#clock = clock;
    this.#log = log;
    this.#damage = damage;
    this.#limiter = new RateLimiter(clock, 0);
  }

  /** An interval of 0 disables the background scrub. */
  configure(intervalMs: number, bytesPerSecond: number): void {
    this.#limiter.set(bytesPerSecond);
    if (intervalMs === this.#intervalMs || this.#closed) return;
    this.#intervalMs = intervalMs;
    this.#timer?.cancel();
    if (intervalMs === 0) return;
    // The previous process may not have reached the last two slots.
    this.#slot = this.#currentSlot() - 2;
    this.#arm();
  }

  /** Starts to verify all files, unless such a scrub is already running. */
  start(): void {
    if (this.requested?.running === true) return;
    const files = this.#damage.files();
    const progress = progressOf(files);
    this.requested = progress;
    void this.#scrub(files, progress).then(() => this.#log.info?.('the requested scrub has ended', { ...progress }));
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#limiter.close();
  }

  #currentSlot(): number {
    return Math.floor(this.#clock.wallMs() / (this.#intervalMs / SLOTS));
  }

  #arm(): void {
    this.#timer = this.#clock.setTimer(Math.max(CHECK_MS_MIN, this.#intervalMs / SLOTS), () => {
      this.#arm();
      if (!this.#inBackground) void this.#scrubDueSlots();
    });
  }

  async #scrubDueSlots(): Promise<void> {
    const slot = this.#currentSlot();
    const due = slot - this.#slot;
    this.#slot = slot;
    const files = this.#damage.files().filter(({ number }) => (((slot - number) % SLOTS) + SLOTS) % SLOTS < due);
    this.#inBackground = true;
    await this.#scrub(files, progressOf(files));
    this.#inBackground = false;
  }

  /** Never rejects. */
  async #scrub(files: readonly EngineFile[], progress: ScrubProgress): Promise<void> {
    for (const { number, sizeBytes } of files) {
      if (this.#closed) break;
      const before = progress.checkedBytes;
      const throttle = async (bytes: number): Promise<void> => {
        progress.checkedBytes += bytes;
        this.counts.bytes += bytes;
        await this.#limiter.take(bytes);
      };
      try {
        if (!(await this.#damage.verify(number, throttle))) progress.corruptFiles++;
      } catch (error) {
        progress.failedFiles++;
        progress.error ??= describeError(error);
        this.counts.failures++;
        if (!this.#closed) this.#log.error?.('failed to scrub a file', { number, error: describeError(error) });
      }
      progress.checkedFiles++;
      progress.checkedBytes = before + sizeBytes;
    }
    progress.running = false;
  }
}

function progressOf(files: readonly EngineFile[]): ScrubProgress {
  return {
    running: true,
    files: files.length,
    bytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    checkedFiles: 0,
    checkedBytes: 0,
    corruptFiles: 0,
    failedFiles: 0,
    error: undefined,
  };
}
