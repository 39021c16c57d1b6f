/**
 * Rejects writes while the database is the target of a copy, or after it has moved to another database. The fence is
 * derived from the copy records in PD (`copy-records.ts` in pd-client), and saved so that it survives a start without PD.
 *
 * An open store does not poll. The command that raises a fence calls RefreshWriteFence on every store, and relies only on
 * those that confirm. A fenced store polls, which lifts the fence and renews the lease of the copy's writer.
 */

import { assert, describeError, Hook, type Logger, latin1, prefixEnd, SerialQueue, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { WRITES_FENCED } from '@tessera/codec/error-texts';
import { type Clock, stopwatch, type Timer } from '@tessera/env';
import { type GrpcServerApi, Status } from '@tessera/grpc';
import { ifUnimplemented, type PdClient } from '@tessera/pd-client';
import {
  COPY_WRITER_PREFIX,
  WRITER_LEASE_MS,
  type WriteFenceState,
  writeFenceOf,
} from '@tessera/pd-client/copy-records';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { RefreshWriteFenceResponse, Tessera } from '@tessera/proto/tesserapb';
import type { ClusterState } from './cluster-state.ts';

const POLL_MS = 1000;
const PD_TIMEOUT_MS = 2000;
const WRITER_REPLACED = `${WRITES_FENCED.text} for this copy, which has been taken over or has ended`;

export interface WriteFenceOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly clusterState: ClusterState;
}

export class WriteFence {
  /** Called when a cutover has paused the writes, which then waits for the change feed. */
  readonly paused = new Hook<() => void>();
  readonly #options: WriteFenceOptions;
  #state: WriteFenceState | undefined;
  /** The time since the last poll began, including suspensions of the machine. */
  #leaseAgeMs = (): number => Number.POSITIVE_INFINITY;
  #writesInFlight = 0;
  /** The confirmations that wait for the writes in flight. */
  #draining: (() => void)[] = [];
  /** Reads are serialized, so that an older response cannot replace a newer one. */
  readonly #reads = new SerialQueue();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: WriteFenceOptions) {
    this.#options = options;
    const reason = options.clusterState.facts.readOnly;
    this.#state = reason === undefined ? undefined : { reason };
  }

  /** HOT: returns why a write is rejected. If it returns undefined, the caller must call {@link finished} once. */
  admit(requestSource = ''): string | undefined {
    const state = this.#state;
    if (state === undefined) {
      if (requestSource.startsWith(COPY_WRITER_PREFIX)) return WRITER_REPLACED;
    } else if (requestSource !== state.writer) return state.reason;
    else if (this.#leaseAgeMs() > WRITER_LEASE_MS) return WRITER_REPLACED;
    this.#writesInFlight++;
    return undefined;
  }

  finished(): void {
    assert(this.#writesInFlight > 0, 'only an admitted write can finish');
    if (--this.#writesInFlight > 0 || this.#draining.length === 0) return;
    for (const resume of this.#draining.splice(0)) resume();
  }

  /** Runs a write that does not pass through `serve`. If the fence rejects it, the result is that of `reject`. */
  async run<T>(requestSource: string | undefined, write: () => Promise<T>, reject: (reason: string) => T): Promise<T> {
    const reason = this.admit(requestSource);
    return reason === undefined ? await write().finally(() => this.finished()) : reject(reason);
  }

  /** Reads the fence from PD. Never rejects: after a failure, the store keeps its fence and tries again. */
  async poll(): Promise<void> {
    await this.#refresh().catch((error: unknown) => {
      this.#options.log.debug?.('failed to read the write fence from PD', { error: describeError(error) });
    });
  }

  /** `refreshMore` reads what else a restore or a copy has recorded in PD. */
  register(server: GrpcServerApi, refreshMore: () => Promise<void>): void {
    server.unary(Tessera.RefreshWriteFence, (call) => {
      Promise.all([this.#refresh(), refreshMore()]).then(
        () => {
          const confirm = (): void => call.reply(RefreshWriteFenceResponse, {});
          if (this.#state === undefined || this.#writesInFlight === 0) confirm();
          else this.#draining.push(confirm);
        },
        (error: unknown) => call.finish(Status.UNAVAILABLE, describeError(error)),
      );
    });
  }

  #refresh(): Promise<void> {
    const reading = this.#reads.run(() => this.#read());
    reading.then(
      () => this.#pollLater(this.#state !== undefined),
      () => this.#pollLater(true),
    );
    return reading;
  }

  async #read(): Promise<void> {
    const { clock, log, pd, clusterState } = this.#options;
    const [key, ageMs] = [utf8(PD_KEYS.copy), stopwatch(clock)];
    const request = { key, rangeEnd: prefixEnd(key) };
    const response = await pd.call(MetaStorage.Get, request, { timeoutMs: PD_TIMEOUT_MS }).catch(ifUnimplemented);
    const state = writeFenceOf((name) => response?.kvs.find((pair) => latin1(pair.key) === name)?.value);
    if (state?.reason !== this.#state?.reason) log.info?.(state?.reason ?? 'the database accepts writes again');
    if (this.#state === undefined && state !== undefined) this.paused.current?.();
    this.#state = state;
    this.#leaseAgeMs = ageMs;
    if (state === undefined) this.#draining = [];
    if (state === undefined && clusterState.facts.readOnly === undefined) return;
    if (!(await clusterState.update({ readOnly: state?.reason }))) throw new Error('failed to save the write fence');
  }

  #pollLater(isNeeded: boolean): void {
    this.#timer?.cancel();
    const isDue = isNeeded && !this.#isClosed;
    this.#timer = isDue ? this.#options.clock.setTimer(POLL_MS, () => void this.poll()) : undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
