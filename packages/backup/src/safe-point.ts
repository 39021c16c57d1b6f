/**
 * A service safe point in PD, which keeps garbage collection (GC) from passing a timestamp that is still being read.
 */
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { Timer } from '@tessera/env';
import { BackupError } from './backup-error.ts';
import { timestampText } from './describe.ts';
import { laterTs } from './ranges.ts';

/** An interrupted backup can be resumed for this long. */
const TTL_SECONDS = 3600n;
const RENEW_MS = 60_000;

export interface SafePointOptions {
  /** Distinguishes concurrent holders of one timestamp. It must be the same when the operation is resumed. */
  readonly id?: string;
  /** What the timestamp is and what the user can do, for the error that reports it as too old. */
  readonly subject?: string;
  readonly advice?: string;
}

export class SafePoint implements AsyncDisposable {
  readonly #client: Client;
  readonly #serviceId: Uint8Array;
  readonly #ts: bigint;
  readonly #options: SafePointOptions;
  #timer: Timer | undefined;
  #isOver = false;
  /** Set if the safe point expired in PD and GC has passed the timestamp. */
  lost: BackupError | undefined;

  private constructor(client: Client, ts: bigint, options: SafePointOptions) {
    this.#client = client;
    this.#ts = ts;
    this.#options = options;
    this.#serviceId = utf8(`tessera-backup-${options.id ?? ts}`);
  }

  /** Rejects if GC may already have removed versions that are visible at `ts`. */
  static async hold(client: Client, ts: bigint, options: SafePointOptions = {}): Promise<SafePoint> {
    const held = new SafePoint(client, ts, options);
    await held.renew();
    held.#arm();
    return held;
  }

  /** Rejects if GC has passed the timestamp. */
  async renew(): Promise<void> {
    const { pd } = this.#client;
    const ts = this.#ts;
    const update = async (at: bigint): Promise<bigint> =>
      (await pd.updateServiceGcSafePoint(this.#serviceId, TTL_SECONDS, at)).minSafePoint;
    let announced = await update(ts - 1n);
    // PD ignores a service safe point below the current minimum. If that is exactly `ts`, hold it there.
    if (announced === ts) announced = await update(ts);
    const collected = await pd.getGcSafePoint();
    const safePoint = laterTs(announced, collected);
    if (safePoint <= ts) return;
    const { subject = 'the requested timestamp', advice = 'Choose a later timestamp' } = this.#options;
    const text = `${subject}, ${timestampText(ts)}, is too old: the GC safe point is ${timestampText(safePoint)}`;
    throw new BackupError('Backup:Refused', `${text}, and garbage collection removes earlier versions. ${advice}`);
  }

  #arm(): void {
    if (this.#isOver) return;
    this.#timer = this.#client.world.env.clock.setTimer(RENEW_MS, () => {
      this.renew().then(
        () => this.#arm(),
        (error) => {
          if (error instanceof BackupError) this.lost = error;
          // PD may be unavailable for a while. The safe point outlives many failed renewals.
          else this.#arm();
        },
      );
    });
  }

  /** With `keep`, the safe point stays until it expires, so that an interrupted operation can be resumed. */
  async end(keep: boolean): Promise<void> {
    this.#isOver = true;
    this.#timer?.cancel();
    if (!keep) await this.#client.pd.updateServiceGcSafePoint(this.#serviceId, 0n, 0n).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isOver) await this.end(true);
  }
}
