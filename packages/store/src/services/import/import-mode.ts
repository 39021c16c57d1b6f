/**
 * Store-wide settings that import clients control: import mode, in which pending compactions do not throttle writes;
 * the suspension of imports; and download speed limits. Each can expire, so that a crashed client does not leave it in
 * effect.
 */
import type { Clock, Timer } from '@tessera/env';
import type { SetDownloadSpeedLimitRequest } from '@tessera/proto/import_sstpb';
import { ImportError } from './import-error.ts';

export class ImportMode {
  /** `import.import-mode-timeout` */
  timeoutMs: number;
  readonly #clock: Clock;
  readonly #changed: (isImporting: boolean) => void;
  #timer: Timer | undefined;

  constructor(clock: Clock, timeoutMs: number, changed: (isImporting: boolean) => void) {
    this.#clock = clock;
    this.timeoutMs = timeoutMs;
    this.#changed = changed;
  }

  get isImporting(): boolean {
    return this.#timer !== undefined;
  }

  /** Enters or renews import mode. It expires after `timeoutMs`, so clients call this periodically. */
  begin(): void {
    const wasImporting = this.isImporting;
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(this.timeoutMs, () => this.end());
    if (!wasImporting) this.#changed(true);
  }

  end(): void {
    if (!this.isImporting) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#changed(false);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** Six hours: TiKV's `SUSPEND_REQUEST_MAX_SECS`. */
const SUSPENSION_SECONDS_MAX = 6 * 60 * 60;

export class Suspension {
  readonly #clock: Clock;
  #untilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns whether imports were already suspended, as does {@link resume}. */
  suspend(seconds: number): boolean {
    if (seconds > SUSPENSION_SECONDS_MAX) {
      throw new ImportError(
        `you are going to suspend the import RPCs too long. (for ${seconds} seconds, max acceptable duration is ${SUSPENSION_SECONDS_MAX} seconds)`,
      );
    }
    const was = this.#isOn;
    this.#untilMs = this.#clock.monotonicMs() + seconds * 1000;
    return was;
  }

  resume(): boolean {
    const was = this.#isOn;
    this.#untilMs = 0;
    return was;
  }

  get #isOn(): boolean {
    return this.#clock.monotonicMs() < this.#untilMs;
  }

  check(): void {
    if (!this.#isOn) return;
    const leftMs = Math.ceil(this.#untilMs - this.#clock.monotonicMs());
    throw new ImportError(`imports are suspended for ${leftMs}ms`, leftMs);
  }
}

interface TaskLimit {
  readonly bytesPerSec: number;
  readonly untilMs: number;
}

/** The download speed limits of all tasks. The lowest one applies. */
export class SpeedLimits {
  readonly #clock: Clock;
  readonly #limits = new Map<string, TaskLimit>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  set({ taskId, speedLimit, ttlSeconds }: SetDownloadSpeedLimitRequest): void {
    if (speedLimit === 0) {
      this.#limits.delete(taskId);
      return;
    }
    if (ttlSeconds === 0 && taskId !== '')
      throw new ImportError('ttl_seconds must be greater than 0 when task_id is not empty');
    const untilMs = ttlSeconds === 0 ? Number.POSITIVE_INFINITY : this.#clock.monotonicMs() + ttlSeconds * 1000;
    this.#limits.set(taskId, { bytesPerSec: speedLimit, untilMs });
  }

  /** The limit in effect, or 0 if there is none. */
  get bytesPerSec(): number {
    const nowMs = this.#clock.monotonicMs();
    let least = Number.POSITIVE_INFINITY;
    for (const [task, { bytesPerSec, untilMs }] of this.#limits) {
      if (untilMs <= nowMs) this.#limits.delete(task);
      else least = Math.min(least, bytesPerSec);
    }
    return Number.isFinite(least) ? least : 0;
  }
}
