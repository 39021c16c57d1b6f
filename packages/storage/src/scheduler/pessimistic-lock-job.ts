/** KvPessimisticLock: acquires its locks, or waits for a conflicting lock and is later woken or resumed. */
import { txnDataKey } from '@tessera/codec';
import { type KeyErrorInit, Op } from '@tessera/proto/kvrpcpb';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError, RegionSnapshot } from '../common/raft-kv.ts';
import { schedulerIsBusy } from '../common/region-errors.ts';
import type { Reply, RequestWork } from '../common/reply.ts';
import type { FenceRejection } from '../fence/fence-guard.ts';
import type { WaitingRequest } from '../lock-wait/lock-queue.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps } from '../txn/key-steps.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import {
  failedLock,
  openPessimisticLock,
  type PessimisticLockOutcome,
  pessimisticLockProps,
} from '../txn/pessimistic-lock.ts';
import type { PessimisticLockProps } from '../txn/pessimistic-lock-key.ts';
import { TxnJob } from './txn-job.ts';
import type { TxnScheduler } from './txn-scheduler.ts';

export class PessimisticLockJob extends TxnJob implements WaitingRequest {
  readonly #request: kvrpcpb.PessimisticLockRequest;
  readonly #props: PessimisticLockProps;
  readonly #reply: Reply<kvrpcpb.PessimisticLockResponseInit>;
  /** The request was resumed after a wait. Its key is free, and other requests may still be waiting for it. */
  readonly #resumed: boolean;
  #outcome: PessimisticLockOutcome | undefined;
  /** A data key that is free but reserved for an earlier waiter. */
  #keptKey: Uint8Array | undefined;
  /** The monotonic time at which the request started waiting for another transaction's lock. */
  #parkedMs = 0;

  constructor(
    scheduler: TxnScheduler,
    request: kvrpcpb.PessimisticLockRequest,
    keys: readonly Uint8Array[],
    reply: Reply<kvrpcpb.PessimisticLockResponseInit>,
    resumed = false,
  ) {
    const from = { kind: 'acquire_pessimistic_lock', context: request.context, receivedMs: reply.receivedMs } as const;
    super(scheduler, from, keys, request.startVersion, true);
    this.#request = request;
    this.#props = pessimisticLockProps(request);
    this.#reply = reply;
    this.#resumed = resumed;
  }

  get startTs(): bigint {
    return this.#props.startTs;
  }

  get forUpdateTs(): bigint {
    return this.#props.forUpdateTs;
  }

  get primary(): Uint8Array {
    return this.#props.primary;
  }

  get resumable(): boolean {
    return this.#props.allowLockWithConflict;
  }

  get shared(): boolean {
    return this.#request.mutations.some(({ op }) => op === Op.SharedPessimisticLock);
  }

  get isFirstLock(): boolean {
    return this.#request.isFirstLock;
  }

  get deadlineMs(): number {
    const { waitTimeout, context } = this.#request;
    const { waitForLockTimeoutMs } = this.scheduler.options.pessimistic;
    const waitMs = waitTimeout > 0 ? Math.min(waitTimeout, waitForLockTimeoutMs) : waitForLockTimeoutMs;
    const limitMs = context?.maxExecutionDurationMs ?? 0;
    return this.receivedMs + (limitMs > 0 ? Math.min(waitMs, limitMs) : waitMs);
  }

  protected override get work(): RequestWork | undefined {
    return this.#reply.work;
  }

  protected override rejectionByFence(region: RegionSnapshot): FenceRejection | undefined {
    return this.scheduler.fences.rejectionOfLock(region, this.#request);
  }

  protected override act(reader: MvccReader, txn: MvccTxn): void {
    const steps = this.open(reader, txn);
    if (steps !== undefined) this.#outcome = steps.run(reader);
  }

  protected override get isStepwise(): boolean {
    return true;
  }

  protected override open(_reader: MvccReader, txn: MvccTxn): KeySteps<PessimisticLockOutcome> | undefined {
    const mayWait = !this.#resumed && this.#request.waitTimeout >= 0;
    this.#keptKey = mayWait ? this.scheduler.waits.keptKey(this, this.keys) : undefined;
    if (this.#keptKey !== undefined) return undefined;
    const opened = openPessimisticLock(this.#request, txn, this.#reply);
    if (opened instanceof KeySteps) return opened;
    this.#outcome = opened;
    return undefined;
  }

  protected override opened(response: object | undefined): void {
    if (response !== undefined) this.#outcome = response as PessimisticLockOutcome;
  }

  protected override done(): void {
    const { waits, options } = this.scheduler;
    this.#parkedMs = options.clock.monotonicMs();
    if (this.#keptKey !== undefined) {
      this.#reply.parked?.();
      waits.parkBehindReservation(this, this.#keptKey);
      return;
    }
    const outcome = this.#outcome as PessimisticLockOutcome;
    if (outcome.kind === 'wait') {
      this.#reply.parked?.();
      waits.park(this, outcome.key, outcome.lock);
      return;
    }
    const waiters = waits.waitersFor(this.keys[0]);
    this.#reply.done(waiters === 0 ? outcome.response : { ...outcome.response, waiters });
    const [error] = outcome.response.errors ?? [];
    // If another transaction holds the key, the remaining waiters keep waiting.
    if (error !== undefined && error.locked === undefined) this.#passOn();
  }

  override refused(regionError: RegionError): void {
    this.#reply.done({ regionError });
    this.#passOn();
  }

  protected override failed(error: KeyErrorInit): void {
    this.#reply.done({ errors: [error] });
    this.#passOn();
  }

  /** If a resumed request does not acquire the lock, wakes the next waiter. */
  #passOn(): void {
    if (this.#resumed) this.scheduler.waits.releaseAgain(txnDataKey(this.keys[0] as Uint8Array));
  }

  #waited(): void {
    const times = this.#reply.work?.times;
    if (times !== undefined) times.lockWaitMs += this.scheduler.options.clock.monotonicMs() - this.#parkedMs;
  }

  fail(error: kvrpcpb.KeyErrorInit): void {
    this.#waited();
    this.#reply.done(failedLock(error, this.#props));
  }

  refuse(regionError: RegionError): void {
    this.#reply.done({ regionError });
  }

  resume(): void {
    this.#waited();
    const again = new PessimisticLockJob(this.scheduler, this.#request, this.keys, this.#reply, true);
    if (!this.scheduler.submit(again, false)) again.refused(schedulerIsBusy());
  }
}
