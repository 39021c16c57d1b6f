/** The jobs for a whole command and for one step of a long command. */
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { RegionError, RegionSnapshot } from '../common/raft-kv.ts';
import type { Reply, RequestWork } from '../common/reply.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import type { RegionErrorResponse } from '../read-pool/driver.ts';
import { KeySteps } from '../txn/key-steps.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import type { ValueWrites } from '../txn/value-writes.ts';
import type { TxnRequest } from './txn-command.ts';
import { type JobOrigin, TxnJob } from './txn-job.ts';
import type { StepOutcome, TxnScheduler } from './txn-scheduler.ts';
import type { UndeterminedRequests } from './undetermined-requests.ts';
import type { WriteCommand } from './write-commands.ts';

export class CommandJob<Q extends TxnRequest, R extends object> extends TxnJob {
  readonly #command: WriteCommand<Q, R>;
  readonly #request: Q;
  readonly #reply: Reply<R | RegionErrorResponse>;
  readonly #undetermined: UndeterminedRequests;
  #response: R | undefined;
  /** Where the command is counted from its action until it ends, if it may write values. */
  #writes: ValueWrites | undefined;

  constructor(
    scheduler: TxnScheduler,
    command: WriteCommand<Q, R>,
    request: Q,
    keys: readonly Uint8Array[],
    reply: Reply<R | RegionErrorResponse>,
    undetermined: UndeterminedRequests,
  ) {
    const from = { kind: command.kind, context: request.context, receivedMs: reply.receivedMs };
    super(scheduler, from, keys, command.startTs(request), command.borrows);
    this.#command = command;
    this.#request = request;
    this.#reply = reply;
    this.#undetermined = undetermined;
    this.sizeBytes = command.sizeBytes?.(request) ?? 0;
  }

  protected override get work(): RequestWork | undefined {
    return this.#reply.work;
  }

  protected override act(reader: MvccReader, txn: MvccTxn, current: RegionSnapshot | undefined): void {
    this.#start();
    this.#response = this.#command.run(this.#request, reader, txn, current);
  }

  protected override get fenceOwnerTs(): bigint {
    return this.#request.fenceOwnerTs ?? 0n;
  }

  protected override repeat(reader: MvccReader): boolean {
    this.#response = this.#command.repeat?.(this.#request, reader);
    return this.#response !== undefined;
  }

  protected override get isStepwise(): boolean {
    return this.#command.open !== undefined && this.#command.isStepwise?.(this.#request) !== false;
  }

  protected override open(reader: MvccReader, txn: MvccTxn): KeySteps<object> | undefined {
    this.#start();
    const opened = this.#command.open?.(this.#request, reader, txn);
    if (opened instanceof KeySteps) return opened;
    this.#response = opened;
    return undefined;
  }

  protected override opened(response: object | undefined): void {
    if (response !== undefined) this.#response = response as R;
  }

  protected override done(): void {
    this.#finish();
    const response = this.#response as R;
    const commitTs = this.#command.commitTs?.(this.#request, response) ?? 0n;
    if (commitTs === 0n) this.#reply.done(response);
    else this.#undetermined.acknowledge(commitTs, this.#command.raises?.(this.#request) ?? 0n, this.#reply, response);
  }

  protected override refused(regionError: RegionError): void {
    this.#finish();
    this.#reply.done({ regionError });
  }

  protected override failed(error: KeyErrorInit): void {
    this.#finish();
    this.#reply.done(this.#command.failed(error));
  }

  #start(): void {
    if (this.#writes !== undefined || this.#command.sizeBytes === undefined) return;
    this.#writes = this.scheduler.regions.of(this.context.regionId).concurrency.valueWrites;
    this.#writes.start(this.context.regionId);
  }

  #finish(): void {
    this.#writes?.end(this.context.regionId);
    this.#writes = undefined;
  }
}

/** One step of a command that processes its keys in batches. */
export class StepJob extends TxnJob {
  readonly #action: (reader: MvccReader, txn: MvccTxn) => void;
  readonly #ended: (outcome: StepOutcome) => void;

  constructor(
    scheduler: TxnScheduler,
    from: JobOrigin,
    keys: readonly Uint8Array[],
    startTs: bigint,
    action: (reader: MvccReader, txn: MvccTxn) => void,
    ended: (outcome: StepOutcome) => void,
  ) {
    super(scheduler, from, keys, startTs, false);
    this.#action = action;
    this.#ended = ended;
  }

  protected override act(reader: MvccReader, txn: MvccTxn): void {
    this.#action(reader, txn);
  }

  protected override done(): void {
    this.#ended({});
  }

  protected override refused(regionError: RegionError): void {
    this.#ended({ regionError });
  }

  protected override failed(error: KeyErrorInit): void {
    this.#ended({ error });
  }
}
