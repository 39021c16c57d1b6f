/** Where a command puts its answer, and notes what the request has cost. */
import type { BlockLoads } from '@tessera/engine';
import type { ReadWait, WriteStages } from './raft-kv.ts';

/**
 * Where a command puts its answer. One object per request, made by the service: it knows the connection, the message
 * type and the clock of the request, so that commands need no promise and no closure.
 */
export interface Reply<Response> {
  /** Monotonic time of the request's arrival: where its deadline counts from. */
  readonly receivedMs: number;
  /** Where to note what the request costs, before the answer; absent where the answer does not tell. */
  readonly work?: RequestWork | undefined;
  /** Answers, now or in a later turn; this or {@link doneEncoded}, exactly once. Bytes in it are borrowed for the call. */
  done(response: Response): void;
  /**
   * The same with the fields of the response message already encoded; borrowed for the call. Of a large answer it is the end: what comes `before`
   * it is the reply's from now on.
   */
  doneEncoded(fields: Uint8Array, before?: readonly Uint8Array[]): void;
  /** Fails the request with an exception that its command threw. It may be called after the response was sent. */
  fail?(thrown: unknown): void;
}

/**
 * Runs a part of a request that was deferred, so that an exception fails that request only. Such parts are called by
 * the raftstore or the event loop, where an exception would stop the store.
 */
export function continueRequest(reply: Reply<never>, work: () => void): void {
  try {
    work();
  } catch (thrown) {
    if (reply.fail === undefined) throw thrown;
    reply.fail(thrown);
  }
}

/** What a request has cost so far. Clients charge their users for it (`exec_details_v2`). */
export interface RequestWork extends BlockLoads {
  /** Versions looked at. */
  totalVersions: number;
  /** Versions that were results, and the bytes of their keys and values. */
  processedVersions: number;
  processedBytes: number;
  /** Of the engine: blocks looked into, wherever they were, and entries passed over. */
  blocksUsed: number;
  keysSkipped: number;
  deletesSkipped: number;
  /** Keys that a batch of reads asked for. */
  keysAsked: number;
  /** Keys and values that were written. */
  writtenBytes: number;
  /** Of what was not answered at once, or had to wait on its way: unset for a read whose data is in memory. */
  times: WorkTimes | undefined;
}

/** Milliseconds. */
export class WorkTimes {
  /** When the work on the request that still goes on began, on the monotonic clock; -1: nobody works on it. */
  startedMs = -1;
  /** Used before that. */
  processMs = 0;
  /** From its arrival until it had the latches of its keys. */
  latchWaitMs = 0;
  /** For pessimistic locks of others. */
  lockWaitMs = 0;
  /** Of a read: until its region answered; of that until the leader was asked, when it had to be, and from then on. */
  snapshotMs = 0;
  readIndexProposeMs = 0;
  readIndexConfirmMs = 0;
  /** In turns of other long reads. */
  scheduleWaitMs = 0;
  /** For blocks from the disk that were not read on the spot. */
  blockReadMs = 0;
  /** Of a write: held back by flow control, then until it was proposed. */
  throttleMs = 0;
  proposeMs = 0;
  /** From the proposal until it was on this store's disk, and on a majority's. */
  persistMs = 0;
  commitMs = 0;
  /** From then until it was applied. */
  applyMs = 0;
}

/** `handedMs`: when the write was handed to its region. */
export function noteWrite(times: WorkTimes, handedMs: number, stages: WriteStages | undefined): void {
  if (stages === undefined) return;
  const { proposedMs, persistedMs, committedMs, appliedMs } = stages;
  times.proposeMs = Math.max(0, proposedMs - handedMs - times.throttleMs);
  times.persistMs = Math.max(0, persistedMs - proposedMs);
  times.commitMs = Math.max(0, committedMs - proposedMs);
  times.applyMs = Math.max(0, appliedMs - committedMs);
}

/** A read waited from `beganMs` to `nowMs` for its region, and is worked on again. */
export function noteSnapshot(work: RequestWork | undefined, wait: ReadWait, beganMs: number, nowMs: number): void {
  if (work === undefined) return;
  const times = (work.times ??= new WorkTimes());
  times.startedMs = nowMs;
  times.snapshotMs += nowMs - beganMs;
  const { askedMs = 0 } = wait;
  if (askedMs === 0) return;
  times.readIndexProposeMs += Math.max(0, askedMs - beganMs);
  times.readIndexConfirmMs += nowMs - Math.max(askedMs, beganMs);
}

/** A raw write that took less is not worth an object: its answer tells no times, and nobody calls it slow. */
const NOTED_MS = 5;

export function noteBlindWrite({ work, receivedMs }: Reply<never>, stages: WriteStages | undefined): void {
  if (work === undefined || stages === undefined) return;
  if (work.times === undefined && stages.appliedMs - receivedMs < NOTED_MS) return;
  noteWrite((work.times ??= new WorkTimes()), receivedMs, stages);
}
