/**
 * Keeps garbage collection (GC) from passing a timestamp that is still being read: with a service safe point for the
 * cluster, and a GC barrier for each keyspace in the range that has its own safe point.
 */

import { ignoreFault, type KeyRange, overlapOf, prefixEnd } from '@tessera/base';
import type { Client } from '@tessera/client';
import { clockOf, keyLayoutOf } from '@tessera/client/extension';
import { keyspacePrefix, laterTs } from '@tessera/codec';
import { PeriodicTask } from '@tessera/env';
import { GcHold, keyspaceGcStates } from '@tessera/pd-client';
import { BackupError } from './backup-error.ts';
import { timestampText } from './describe.ts';

/** An interrupted backup can be resumed for this long. */
const TTL_SECONDS = 3600n;
const RENEW_MS = 60_000;

export interface SafePointOptions {
  /** Distinguishes concurrent holders of one timestamp. It must be the same when the operation is resumed. */
  readonly id?: string;
  /** What the timestamp is and what the user can do, for the error that reports it as too old. */
  readonly subject?: string;
  readonly advice?: string;
  /** The transactional keys that are read. The default is all keys of the client. */
  readonly range?: KeyRange | undefined;
  /** Aborted when a successor may have a hold with the same ID. Disposing then leaves the hold in PD. */
  readonly superseded?: AbortSignal;
}

export class SafePoint implements AsyncDisposable {
  readonly #client: Client;
  readonly #hold: GcHold;
  readonly #ts: bigint;
  readonly #options: SafePointOptions;
  readonly #renewals: PeriodicTask;
  /** Set if the safe point expired in PD and GC has passed the timestamp. */
  lost: BackupError | undefined;

  private constructor(client: Client, ts: bigint, options: SafePointOptions) {
    this.#client = client;
    this.#ts = ts;
    this.#options = options;
    this.#hold = new GcHold(client.pd, `tessera-backup-${options.id ?? ts}`);
    this.#renewals = new PeriodicTask(
      clockOf(client),
      RENEW_MS,
      () => this.#renewInBackground(),
      () => true,
    );
  }

  /** Rejects if GC may already have removed versions that are visible at `ts`. */
  static async hold(client: Client, ts: bigint, options: SafePointOptions = {}): Promise<SafePoint> {
    const held = new SafePoint(client, ts, options);
    await held.renew().catch(async (error: unknown) => {
      if (error instanceof BackupError) await held.release();
      throw error;
    });
    held.#renewals.start();
    return held;
  }

  /** Rejects if GC has passed the timestamp. */
  renew(): Promise<void> {
    return this.#hold.update(() => this.#renew());
  }

  async #renew(): Promise<void> {
    const { pd } = this.#client;
    const ts = this.#ts;
    let announced = await this.#hold.setServiceSafePoint(ts - 1n, TTL_SECONDS);
    // PD ignores a service safe point below the current minimum. If that is exactly `ts`, hold it there.
    if (announced === ts) announced = await this.#hold.setServiceSafePoint(ts, TTL_SECONDS);
    const [collected, states] = await Promise.all([pd.getGcSafePoint(), keyspaceGcStates(pd)]);
    const keys = keyLayoutOf(this.#client);
    let safePoint = states.has(keys.keyspaceId ?? -1) ? 0n : laterTs(announced, collected);
    for (const [id, { txnSafePoint }] of states) {
      const startKey = keyspacePrefix('txn', id);
      if (!overlapOf({ startKey, endKey: prefixEnd(startKey) }, this.#options.range ?? keys.range(false))) continue;
      safePoint = laterTs(safePoint, txnSafePoint);
      if (safePoint > ts) break;
      await this.#hold.setBarrier({ keyspace: { kind: 'keyspaceId', value: id } }, ts, TTL_SECONDS);
    }
    if (safePoint <= ts) return;
    const { subject = 'the requested timestamp', advice = 'Choose a later timestamp' } = this.#options;
    const text = `${subject}, ${timestampText(ts)}, is too old: the GC safe point is ${timestampText(safePoint)}`;
    throw new BackupError('Backup:Refused', `${text}, and garbage collection removes earlier versions. ${advice}`);
  }

  async #renewInBackground(): Promise<void> {
    await this.renew().catch((error: unknown) => {
      // PD may be unavailable for a while. The safe point outlives many failed renewals.
      if (!(error instanceof BackupError)) return;
      this.lost = error;
      this.stopRenewing();
    });
  }

  /** The safe point stays until it expires, so that an interrupted operation can be resumed. */
  stopRenewing(): void {
    this.#renewals.stop();
  }

  /** Disposing this calls {@link stopRenewing}. It suits an operation that can be resumed after a failure. */
  get renewals(): Disposable {
    return { [Symbol.dispose]: () => this.stopRenewing() };
  }

  async release(): Promise<void> {
    this.stopRenewing();
    await this.#hold.update(() => this.#hold.remove()).catch(ignoreFault);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#options.superseded?.aborted === true) this.stopRenewing();
    else await this.release();
  }
}
