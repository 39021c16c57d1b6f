/**
 * What an answer tells of its request's cost (`exec_details_v2`): clients compute request units from it, so the numbers are measured, not
 * estimated. TiKV's answers have it for most transactional commands; so do ours.
 *
 *   time_detail (1), time_detail_v2 (4)   wait, process, read and total time; the first in milliseconds
 *   scan_detail_v2 (2)                    versions and blocks looked at, versions that were results, waits for the region and the disk
 *   write_detail (3)                      waits for latches, for locks of others and for flow control, processing, each part of the way
 *                                         through raft
 *   ru_v2 (5)                             what newer clients weigh: keys asked for, bytes written
 *
 * HOT: at most one look at the clock a request, and one a read event for its point gets. What is answered within its read event began when the event's
 * last answer was done.
 */
import type { Writer } from '@tessera/proto';
import type { RequestWork, WorkTimes } from '@tessera/storage';
import type { RequestMetrics } from '../metrics/request-metrics.ts';

const tagOf = (field: number): number => field << 3;
const messageTag = (field: number): number => tagOf(field) | 2;

const TIME = { tag: messageTag(1), wait: tagOf(1), process: tagOf(2), kvRead: tagOf(3), total: tagOf(4) };
const SCAN = {
  tag: messageTag(2),
  processed: tagOf(1),
  total: tagOf(2),
  deletesSkipped: tagOf(3),
  keysSkipped: tagOf(4),
  blockHits: tagOf(5),
  blockReads: tagOf(6),
  blockReadBytes: tagOf(7),
  processedSize: tagOf(8),
  blockReadTime: tagOf(9),
  snapshot: tagOf(10),
  readIndexPropose: tagOf(11),
  readIndexConfirm: tagOf(12),
  scheduleWait: tagOf(13),
};
const WRITE = {
  tag: messageTag(3),
  propose: tagOf(2),
  persist: tagOf(3),
  sync: tagOf(5),
  commit: tagOf(7),
  apply: tagOf(9),
  latchWait: tagOf(14),
  process: tagOf(15),
  throttle: tagOf(16),
  lockWait: tagOf(17),
};
const TIME_V2 = {
  tag: messageTag(4),
  wait: tagOf(1),
  process: tagOf(2),
  suspend: tagOf(3),
  kvRead: tagOf(4),
  total: tagOf(5),
};
const RU = { tag: messageTag(5), writtenBytes: tagOf(5), keysOfBatch: tagOf(6), keyOfGet: tagOf(7) };

export interface ExecDetails {
  /** The tag of `exec_details_v2` in the response. */
  readonly tag: number;
  /** The command reads, and its answer says how long that took; else it writes. */
  readonly reads: boolean;
  readonly isPointGet: boolean;
}

/** Fields are put together here, at `at`, and copied at once; each function returns where the next one goes. Enough for all at their greatest. */
const FIELDS = new Uint8Array(512);
const VIEW = new DataView(FIELDS.buffer);
/** Views of `FIELDS` by their length: a new one costs more than the copy. */
const BEGINNINGS = new Array<Uint8Array | undefined>(FIELDS.length).fill(undefined);
/** What a varint of four bytes holds: as nanoseconds, a quarter of a second. */
const WORD_MAX = 2 ** 28;

/** Nearly every number takes four bytes, whatever it is, which protobuf allows: one store, and no branch that the processor could guess wrong. */
function count(at: number, tag: number, value: number): number {
  if (value <= 0) return at;
  if (tag > 127 || value >= WORD_MAX) return varint(varint(at, tag), Math.floor(value));
  const bits = value | 0;
  const spread = (bits & 0x7f) | ((bits & 0x3f80) << 1) | ((bits & 0x1f_c000) << 2) | ((bits & 0xfe0_0000) << 3);
  VIEW.setUint8(at, tag);
  VIEW.setInt32(at + 1, spread | 0x80_8080, true);
  return at + 5;
}

function varint(from: number, value: number): number {
  let at = from;
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) FIELDS[at++] = (rest % 128) | 128;
  FIELDS[at++] = rest;
  return at;
}

function nanos(at: number, tag: number, ms: number): number {
  return ms <= 0 ? at : count(at, tag, ms * 1e6 + 0.5);
}

/** A tag and two bytes for the length, whatever it is: nothing has to be moved when it is known. */
const MESSAGE_HEAD_BYTES = 3;

function message(from: number, tag: number, end: number): number {
  const length = end - from - MESSAGE_HEAD_BYTES;
  VIEW.setUint8(from, tag);
  VIEW.setUint16(from + 1, (length & 0x7f) | 0x80 | ((length & 0x3f80) << 1), true);
  return end;
}

/** Appends the details to a response; `isRefused`: by its region, before any work. */
export function writeExecDetails(
  writer: Writer,
  details: ExecDetails,
  work: RequestWork,
  receivedMs: number,
  metrics: RequestMetrics,
  isRefused: boolean,
): void {
  const { times } = work;
  let processMs: number;
  let totalMs: number;
  const waitNs = metrics.toldNs;
  if (details.isPointGet && !isRefused && isQuick(work) && metrics.quickGet(receivedMs)) {
    const totalNs = metrics.toldNs;
    if (totalNs < QUICK_NANOS_MAX) {
      writeQuickGet(writer, work, waitNs, totalNs);
      return;
    }
    processMs = (totalNs - waitNs) / 1e6;
    totalMs = totalNs / 1e6;
  } else {
    processMs = metrics.workedMs(receivedMs, times?.startedMs) + (times?.processMs ?? 0);
    totalMs = Math.max(processMs, metrics.markMs - receivedMs);
  }
  writeFields(writer, details, work, processMs, totalMs, isRefused);
}

function writeFields(
  writer: Writer,
  details: ExecDetails,
  work: RequestWork,
  processMs: number,
  totalMs: number,
  isRefused: boolean,
): void {
  const { tag, reads } = details;
  const { times } = work;
  const suspendMs = Math.min(totalMs - processMs, times?.blockReadMs ?? 0);
  const waitMs = totalMs - processMs - suspendMs;
  let from = MESSAGE_HEAD_BYTES;
  let at = from + MESSAGE_HEAD_BYTES;
  if (totalMs >= 1) {
    at = count(at, TIME.wait, Math.floor(waitMs));
    at = count(at, TIME.process, Math.floor(processMs));
    if (reads) at = count(at, TIME.kvRead, Math.floor(totalMs));
  }
  at = nanos(at, TIME.total, totalMs);
  from = message(from, TIME.tag, at);
  if (!isRefused) {
    from = writeScanDetail(from, work);
    if (!reads && times !== undefined) from = writeWriteDetail(from, times);
  }
  at = from + MESSAGE_HEAD_BYTES;
  at = nanos(at, TIME_V2.wait, waitMs);
  at = nanos(at, TIME_V2.process, processMs);
  at = nanos(at, TIME_V2.suspend, suspendMs);
  if (reads) at = nanos(at, TIME_V2.kvRead, totalMs);
  at = nanos(at, TIME_V2.total, totalMs);
  from = message(from, TIME_V2.tag, at);
  if (!isRefused) from = writeRequestUnits(from, details, work);
  const length = message(0, tag, from);
  writer.raw((BEGINNINGS[length] ??= FIELDS.subarray(0, length)));
}

function writeScanDetail(from: number, work: RequestWork): number {
  const { times } = work;
  let at = from + MESSAGE_HEAD_BYTES;
  at = count(at, SCAN.processed, work.processedVersions);
  at = count(at, SCAN.total, work.totalVersions);
  at = count(at, SCAN.deletesSkipped, work.deletesSkipped);
  at = count(at, SCAN.keysSkipped, work.keysSkipped);
  // A block that was brought in was looked into afterwards.
  at = count(at, SCAN.blockHits, work.blocksUsed - work.blockReads);
  at = count(at, SCAN.blockReads, work.blockReads);
  at = count(at, SCAN.blockReadBytes, work.blockReadBytes);
  at = count(at, SCAN.processedSize, work.processedBytes);
  if (times !== undefined) {
    at = nanos(at, SCAN.blockReadTime, times.blockReadMs);
    at = nanos(at, SCAN.snapshot, times.snapshotMs);
    at = nanos(at, SCAN.readIndexPropose, times.readIndexProposeMs);
    at = nanos(at, SCAN.readIndexConfirm, times.readIndexConfirmMs);
    at = nanos(at, SCAN.scheduleWait, times.scheduleWaitMs);
  }
  return message(from, SCAN.tag, at);
}

/** Appending to the raft log and syncing it are one operation here, so both fields tell of it. */
function writeWriteDetail(from: number, times: WorkTimes): number {
  let at = from + MESSAGE_HEAD_BYTES;
  at = nanos(at, WRITE.propose, times.proposeMs);
  at = nanos(at, WRITE.persist, times.persistMs);
  at = nanos(at, WRITE.sync, times.persistMs);
  at = nanos(at, WRITE.commit, times.commitMs);
  at = nanos(at, WRITE.apply, times.applyMs);
  at = nanos(at, WRITE.latchWait, times.latchWaitMs);
  at = nanos(at, WRITE.process, times.processMs);
  at = nanos(at, WRITE.throttle, times.throttleMs);
  at = nanos(at, WRITE.lockWait, times.lockWaitMs);
  return message(from, WRITE.tag, at);
}

function writeRequestUnits(from: number, { isPointGet }: ExecDetails, work: RequestWork): number {
  let at = from + MESSAGE_HEAD_BYTES;
  at = count(at, RU.writtenBytes, work.writtenBytes);
  at = count(at, RU.keysOfBatch, work.keysAsked);
  if (isPointGet) at = count(at, RU.keyOfGet, 1);
  return message(from, RU.tag, at);
}

/** From a millisecond on, `time_detail` has more fields. */
const QUICK_NANOS_MAX = 1e6;

/** Whether {@link writeQuickGet} can tell of it: a KvGet whose data was in memory, as nearly all are. */
function isQuick(work: RequestWork): boolean {
  return (
    work.times === undefined &&
    (work.processedVersions | work.totalVersions | work.blocksUsed) < 128 &&
    (work.blockReads | work.keysSkipped | work.deletesSkipped) === 0 &&
    work.processedBytes < 2 ** 21
  );
}

/**
 * The same fields for `KvGet`, four bytes at a time: a tag and a number of three bytes, whatever it is, which protobuf allows, or two fields of one byte
 * each. The next get changes what differs. So it takes little code, which matters more than few instructions: between two answers so much else runs that
 * the processor has to fetch all of it anew.
 */
const QUICK = Uint8Array.from([
  ...[messageTag(6), 42, TIME.tag, 4],
  ...[TIME.total, 0, 0, 0],
  ...[SCAN.tag, 10, SCAN.processed, 0],
  ...[SCAN.total, 0, SCAN.blockHits, 0],
  ...[SCAN.processedSize, 0, 0, 0],
  ...[RU.tag, 2, RU.keyOfGet, 1],
  ...[TIME_V2.tag, 18, TIME_V2.suspend, 0],
  ...[TIME_V2.wait, 0, 0, 0],
  ...[TIME_V2.process, 0, 0, 0],
  ...[TIME_V2.kvRead, 0, 0, 0],
  ...[TIME_V2.total, 0, 0, 0],
]);
const QUICK_WORDS = new Int32Array(QUICK.buffer);

function writeQuickGet(writer: Writer, work: RequestWork, waitNs: number, totalNs: number): void {
  const total = varint3(totalNs);
  QUICK_WORDS[1] = total | TIME.total;
  QUICK[11] = work.processedVersions;
  QUICK[13] = work.totalVersions;
  QUICK[15] = work.blocksUsed;
  QUICK_WORDS[4] = varint3(work.processedBytes) | SCAN.processedSize;
  QUICK_WORDS[7] = varint3(waitNs) | TIME_V2.wait;
  QUICK_WORDS[8] = varint3(totalNs - waitNs) | TIME_V2.process;
  QUICK_WORDS[9] = total | TIME_V2.kvRead;
  QUICK_WORDS[10] = total | TIME_V2.total;
  writer.raw(QUICK);
}

/** A number below 2^21 as a varint in the upper three bytes of a word. */
function varint3(value: number): number {
  return ((value & 0x7f) << 8) | ((value & 0x3f80) << 9) | ((value & 0x1fc000) << 10) | 0x808000;
}
