/**
 * The exclusive right to write to the target of a copy.
 *
 *   1. The record gets a new writer, by compare-and-swap. From then on, an earlier command cannot save it.
 *   2. The stores confirm the new fence. A store that does not respond rejects the old writer when its lease expires.
 *   3. The locks of the old writer are resolved, so its last batch is either complete or absent.
 *
 * The record is then saved every second, which publishes the lag and detects a takeover.
 */

import { must, SerialQueue, toHex } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { inKeyspace, randomBytes, replicationOf, withRequestSource } from '@tessera/client/extension';
import { physicalMsOf } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { COPY_WRITER_PREFIX, type IncomingCopy, WRITER_LEASE_MS } from '@tessera/pd-client/copy-records';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import type { PdRecord } from '../common/pd-record.ts';
import { incomingRecord, Superseded } from './copy-records.ts';
import { canHoldTransactions } from './copy-scope.ts';
import { refreshFences, requireFences } from './fence.ts';

const HEARTBEAT_MS = 1000;
/** The allowance for a store's clock that runs slower than this process's. */
const LEASE_MARGIN_MS = 1000;
/** A running command saves the record a few times a second, so an attempt to replace it may lose the race. */
const CLAIM_ATTEMPTS = 50;
/** The default timeout of a client. A failover takes a few seconds. */
const TIMEOUT_MS = 20_000;

/** Returns the prefix that all writer names of one command share. */
export function newCommandId(client: Client): string {
  return `${COPY_WRITER_PREFIX}${toHex(randomBytes(client, 8))}/`;
}

export class TargetLease implements Disposable {
  /** Its client has unprefixed keys, and the stores admit its writes. */
  readonly cluster: BulkCluster;
  /** Aborted when the lease is lost or released, or when the caller's signal aborts. */
  readonly signal: AbortSignal;
  readonly #writer: string;
  readonly #stored: PdRecord<IncomingCopy>;
  readonly #ended = new AbortController();
  readonly #clients = new Map<number | undefined, Client>();
  #record: IncomingCopy | undefined;
  #isReleased = false;
  readonly #saves = new SerialQueue();
  /** The monotonic time at which the source was at `appliedTs`. */
  #currentAtMs = 0;

  constructor(target: Client, writer: string, signal: AbortSignal | undefined) {
    this.#writer = writer;
    this.signal = signal === undefined ? this.#ended.signal : AbortSignal.any([signal, this.#ended.signal]);
    this.cluster = new BulkCluster(withRequestSource(target, writer, TIMEOUT_MS));
    this.#stored = incomingRecord(this.cluster, this.signal);
  }

  /** The record, including changes that are not saved yet. */
  get record(): IncomingCopy {
    return must(this.#record, 'the lease has been acquired');
  }

  /** The phase of the copy, or undefined if the lease has not been acquired. */
  get phase(): IncomingCopy['phase'] | undefined {
    return this.#record?.phase;
  }

  get lagMs(): number {
    return Math.max(0, Math.round(this.cluster.clock.monotonicMs() - this.#currentAtMs));
  }

  /** Returns a client whose writes to the keyspace are admitted. */
  clientOf(keyspaceId: number | undefined): Client {
    const client = this.#clients.get(keyspaceId) ?? inKeyspace(this.cluster.client, keyspaceId);
    this.#clients.set(keyspaceId, client);
    return client;
  }

  /** `choose` returns the record to continue with, or undefined to leave the target alone. Returns whether it did. */
  async acquire(choose: (found: IncomingCopy | undefined) => Promise<IncomingCopy | undefined>): Promise<boolean> {
    const { client, clock } = this.cluster;
    for (let attempt = 1; this.#record === undefined; attempt++) {
      const chosen = await choose(await this.#stored.load());
      if (chosen === undefined) return false;
      const silentMs = physicalMsOf(await client.pd.getTimestamp()) - physicalMsOf(BigInt(chosen.savedTs));
      this.#currentAtMs = clock.monotonicMs() - chosen.lagMs - silentMs;
      const record = { ...chosen, writer: this.#writer, keyspaceWriter: this.#writer };
      try {
        await this.#save(record);
        this.#record = record;
      } catch (error) {
        if (!(error instanceof Superseded) || attempt === CLAIM_ATTEMPTS) throw error;
      }
    }
    void this.#beat();
    // A store that has never learned of the fence would admit other clients indefinitely.
    if (this.record.phase === 'checking') await requireFences(this.cluster, 'target');
    else if ((await refreshFences(this.cluster, 'target')).length > 0)
      await sleep(clock, WRITER_LEASE_MS + LEASE_MARGIN_MS, this.signal);
    if (await canHoldTransactions(this.cluster)) await (await replicationOf(client)).awaitLocks(this.signal);
    return true;
  }

  /** Saves the changes. A failure ends the lease, because the record may or may not have changed. */
  update(changes: Partial<IncomingCopy>): Promise<void> {
    this.note(changes);
    return this.#enqueue(() => this.#save(this.record));
  }

  /** Rejects if another command has taken over. Saving the record proves that none has. */
  confirmOwnership(): Promise<void> {
    return this.update({});
  }

  /** Notes progress that may be lost in a crash. The next save includes it. */
  note(changes: Partial<IncomingCopy>): void {
    this.#record = { ...this.record, ...changes };
  }

  /** Records that the source was at the applied timestamp `ageMs` ago. */
  setAge(ageMs: number): void {
    this.#currentAtMs = this.cluster.clock.monotonicMs() - ageMs;
  }

  /** Makes all later timestamps of the target greater than `ts`, and returns one of them. */
  async advanceTimestamps(ts: bigint): Promise<bigint> {
    const { client } = this.cluster;
    const before = await client.pd.getTimestamp();
    if (before > ts) return before;
    const body = { tso: `${ts + 1n}`, 'force-use-larger': true };
    const { status, text } = await requestPd(client, 'POST', '/pd/api/v1/admin/reset-ts', body);
    const after = await client.pd.getTimestamp();
    if (status === 200 && after > ts) return after;
    throw new BackupError('Backup:Failed', `the target did not advance its timestamps (HTTP ${status}: ${text})`);
  }

  /** Opens the target for all clients. Without `changes`, it leaves no trace of the copy. */
  async release(changes: Partial<IncomingCopy> | undefined): Promise<void> {
    await this.#enqueue(async () => {
      if (changes === undefined) await this.#stored.save(undefined);
      else await this.#save({ ...this.record, ...changes, phase: 'done', error: undefined });
      this.#isReleased = true;
    });
    // A store that is not reached now polls the record within a second.
    await Promise.allSettled([refreshFences(this.cluster, 'target')]);
  }

  #enqueue(save: () => Promise<void>): Promise<void> {
    const saving = this.#saves.run(() => {
      this.signal.throwIfAborted();
      return this.#isReleased ? undefined : save();
    });
    saving.catch((error: unknown) => this.#ended.abort(error));
    return saving;
  }

  #save(record: IncomingCopy): Promise<void> {
    return this.#stored.save({ ...record, lagMs: this.lagMs });
  }

  /** Never rejects: a failed save aborts the signal. */
  async #beat(): Promise<void> {
    try {
      for (;;) {
        await sleep(this.cluster.clock, HEARTBEAT_MS, this.signal);
        await this.update({});
      }
    } catch (error) {
      this.#ended.abort(error);
    }
  }

  [Symbol.dispose](): void {
    this.#ended.abort(new BackupError('Backup:Failed', 'the copy has been stopped'));
    this.cluster.close();
    for (const client of [...this.#clients.values(), this.cluster.client]) void client.close();
  }
}
