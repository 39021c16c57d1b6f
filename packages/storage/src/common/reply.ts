/** The interface through which a command sends its response and records the cost of the request. */
import type { BlockLoads } from '@tessera/engine';
import type { ReadWait, WriteStages } from './raft-kv.ts';

/**
 * The memory of a read. If a reservation returns false, the read must end at once with any response. That response is
 * discarded, and the command runs again when the memory is available. The members are absent if memory is not limited.
 */
export interface ReadMemory {
  /** The size of the largest response that fits into the store's memory limit. */
  readonly responseBytesMax?: number;
  /** Reserves memory for a response that is about to grow to `bytes`. */
  reserveResponse?(bytes: number): boolean;
  /** Reserves memory for what a read keeps between its steps, in addition to its response. */
  reserveCursors?(bytes: number): boolean;
}

/**
 * Receives a command's response. The service creates one object per request, which knows the connection, the message
 * type and the arrival time, so commands need no promise or closure.
 */
export interface Reply<Response> extends ReadMemory {
  /** The monotonic arrival time of the request, from which its deadline is measured. */
  readonly receivedMs: number;
  /** Whether the client has cancelled the request. */
  readonly isAbandoned?: boolean | undefined;
  /** Records the cost of the request before the response is sent. Absent if the response does not report it. */
  readonly work?: RequestWork | undefined;
  /**
   * Sends the response, synchronously or later. Call either this or {@link doneEncoded} exactly once. The response's
   * bytes are borrowed for the call.
   */
  done(response: Response): void;
  /**
   * Like {@link done}, with the response's fields already encoded. `fields` is borrowed for the call. For a large
   * response it is the last chunk, and the reply takes ownership of the earlier chunks in `before`.
   */
  doneEncoded(fields: Uint8Array, before?: readonly Uint8Array[]): void;
  /** Called when the request begins to wait for another transaction. It writes at most one lock afterwards. */
  parked?(): void;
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

/** The cost of a request so far. Clients use it for billing (`exec_details_v2`). */
export interface RequestWork extends BlockLoads {
  /** Versions examined. */
  totalVersions: number;
  /** Versions returned as results, and the size of their keys and values. */
  processedVersions: number;
  processedBytes: number;
  /** Engine counters: the blocks accessed, cached or not, and the entries skipped. */
  blocksUsed: number;
  keysSkipped: number;
  deletesSkipped: number;
  /** The number of keys in a batch read. */
  keysRequested: number;
  /** The size of the keys and values written. */
  writtenBytes: number;
  /** Timings of a request that had to wait. Unset for a read whose data is in memory. */
  times: WorkTimes | undefined;
}

/** The latency breakdown of a request, in milliseconds. */
export class WorkTimes {
  /** The monotonic time at which the current processing phase began, or -1 if the request is not being processed. */
  startedMs = -1;
  /** Processing time before the current phase. */
  processMs = 0;
  /** Time from arrival until all latches were acquired. */
  latchWaitMs = 0;
  /** Time spent waiting for other transactions' pessimistic locks. */
  lockWaitMs = 0;
  /** Time until the snapshot was granted, and the parts of it before and after a ReadIndex request was sent. */
  snapshotMs = 0;
  readIndexProposeMs = 0;
  readIndexConfirmMs = 0;
  /** Time spent queued behind other long reads. */
  scheduleWaitMs = 0;
  /** Time spent waiting for the memory of the response. */
  memoryWaitMs = 0;
  /** Time spent waiting for asynchronous block reads from disk. */
  blockReadMs = 0;
  /** Time that a write was delayed by flow control, and the time from then until it was proposed. */
  throttleMs = 0;
  proposeMs = 0;
  /** Time from the proposal until the write was on this store's disk, and on a majority's. */
  persistMs = 0;
  commitMs = 0;
  /** Time from the commit until the write was applied. */
  applyMs = 0;
}

/** `handedMs` is the time at which the write was submitted to its region. */
export function noteWrite(times: WorkTimes, handedMs: number, stages: WriteStages | undefined): void {
  if (stages === undefined) return;
  const { proposedMs, persistedMs, committedMs, appliedMs } = stages;
  times.proposeMs = Math.max(0, proposedMs - handedMs - times.throttleMs);
  times.persistMs = Math.max(0, persistedMs - proposedMs);
  times.commitMs = Math.max(0, committedMs - proposedMs);
  times.applyMs = Math.max(0, appliedMs - committedMs);
}

/** Records that a read waited for its snapshot from `beganMs` to `nowMs` and is being processed again. */
export function noteSnapshot(work: RequestWork | undefined, wait: ReadWait, beganMs: number, nowMs: number): void {
  if (work === undefined) return;
  const times = (work.times ??= new WorkTimes());
  times.startedMs = nowMs;
  times.snapshotMs += nowMs - beganMs;
  const { requestedMs = 0 } = wait;
  if (requestedMs === 0) return;
  times.readIndexProposeMs += Math.max(0, requestedMs - beganMs);
  times.readIndexConfirmMs += nowMs - Math.max(requestedMs, beganMs);
}

/** Faster raw writes do not allocate a `WorkTimes`. Their responses have no timings, and they never count as slow. */
const NOTED_MS = 5;

export function noteBlindWrite({ work, receivedMs }: Reply<never>, stages: WriteStages | undefined): void {
  if (work === undefined || stages === undefined) return;
  if (work.times === undefined && stages.appliedMs - receivedMs < NOTED_MS) return;
  noteWrite((work.times ??= new WorkTimes()), receivedMs, stages);
}
