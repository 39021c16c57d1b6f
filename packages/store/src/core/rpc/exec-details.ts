/**
 * Encodes the execution details of a response (`exec_details_v2`). Clients compute request units from them, so the
 * numbers are measured, not estimated. As in TiKV, most transactional commands report them.
 *
 *   time_detail (1), time_detail_v2 (4)   wait, process, read and total time; the first in milliseconds
 *   scan_detail_v2 (2)                    versions and blocks read, versions returned, waits for region and disk
 *   write_detail (3)                      waits for latches, locks and flow control, processing, each raft stage
 *   ru_v2 (5)                             inputs of newer clients' request units: keys requested, bytes written
 *
 * HOT: at most one clock reading per request, and one per socket read event for its point gets. A request that
 * completes within its read event is assumed to have started when the previous response of that event was finished.
 */
import type { Writer } from '@tessera/proto';
import type { RequestWork, WorkTimes } from '@tessera/storage';
import type { RequestMetrics } from '../metrics/request-metrics.ts';

const tagOf = (field: number): number => field << 3;
const messageTag = (field: number): number => tagOf(field) | 2;

/** The field numbers of each message. */
const TIME = { wait: 1, process: 2, kvRead: 3, total: 4 } as const;
const SCAN = {
  processed: 1,
  total: 2,
  deletesSkipped: 3,
  keysSkipped: 4,
  blockHits: 5,
  blockReads: 6,
  blockReadBytes: 7,
  processedSize: 8,
  blockReadTime: 9,
  snapshot: 10,
  readIndexPropose: 11,
  readIndexConfirm: 12,
  scheduleWait: 13,
} as const;
const WRITE = {
  propose: 2,
  persist: 3,
  sync: 5,
  commit: 7,
  apply: 9,
  latchWait: 14,
  process: 15,
  throttle: 16,
  lockWait: 17,
} as const;
const TIME_V2 = { wait: 1, process: 2, suspend: 3, kvRead: 4, total: 5 } as const;
const RU = { writtenBytes: 5, keysOfBatch: 6, keyOfGet: 7 } as const;
const DETAILS = { time: 1, scan: 2, write: 3, timeV2: 4, ru: 5 } as const;

export interface ExecDetails {
  /** The tag of `exec_details_v2` in the response. */
  readonly tag: number;
  /** True for a read, whose response reports the read time. False for a write. */
  readonly reads: boolean;
  readonly isPointGet: boolean;
}

/**
 * The values of one message, indexed by field number, and all zero between messages. One loop encodes them. A call for
 * each of about thirty fields, with a boxed number, would cost four times as much.
 */
const VALUES = new Float64Array(WRITE.lockWait + 1);
/** The buffer in which the messages are assembled. It is large enough for the maximum value of every field. */
const BYTES = new Uint8Array(512);
const VIEW = new DataView(BYTES.buffer);
/** Cached views of `BYTES`, by length. Creating a view costs more than copying the bytes. */
const BEGINNINGS = new Array<Uint8Array | undefined>(BYTES.length).fill(undefined);
const NANOS = 1e6;
/** The limit of a four-byte varint. In nanoseconds, it is a quarter of a second. */
const WORD_MAX = 2 ** 28;
/** A tag and a fixed two-byte length, so that nothing has to be moved once the length is known. */
const MESSAGE_HEAD_BYTES = 3;

/**
 * Encodes `VALUES[first..last]`, rounded down, as a message at offset `from`, and returns its end offset. Nearly every
 * number is padded to four bytes, which protobuf allows.
 */
function message(from: number, number: number, first: number, last: number): number {
  const values = VALUES;
  const view = VIEW;
  let at = from + MESSAGE_HEAD_BYTES;
  for (let field = first; field <= last; field++) {
    const value = values[field] as number;
    values[field] = 0;
    if (value < 1) continue;
    if (field > 15 || value >= WORD_MAX) {
      at = varint(varint(at, field << 3), Math.floor(value));
      continue;
    }
    view.setUint8(at, field << 3);
    view.setInt32(at + 1, varint4(value | 0), true);
    at += 5;
  }
  return head(from, messageTag(number), at);
}

/** Encodes a number below 2^28 as a four-byte varint in a little-endian word. */
function varint4(bits: number): number {
  return (bits & 0x7f) | ((bits & 0x3f80) << 1) | ((bits & 0x1f_c000) << 2) | ((bits & 0xfe0_0000) << 3) | 0x80_8080;
}

function varint(from: number, value: number): number {
  let at = from;
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) BYTES[at++] = (rest % 128) | 128;
  BYTES[at++] = rest;
  return at;
}

function head(from: number, tag: number, end: number): number {
  const length = end - from - MESSAGE_HEAD_BYTES;
  VIEW.setUint8(from, tag);
  VIEW.setUint16(from + 1, (length & 0x7f) | 0x80 | ((length & 0x3f80) << 1), true);
  return end;
}

/**
 * Appends the details to a response. `isRefused` means that the region rejected the request before any work was done.
 * The function is short so that V8 inlines it.
 */
export function writeExecDetails(
  writer: Writer,
  details: ExecDetails,
  work: RequestWork,
  receivedMs: number,
  metrics: RequestMetrics,
  isRefused: boolean,
): void {
  const waitNs = metrics.accountedNs;
  if (details.isPointGet && !isRefused && isQuick(work) && metrics.quickGet(receivedMs)) {
    const totalNs = metrics.accountedNs;
    if (totalNs < QUICK_NANOS_MAX) writeQuickGet(writer, work, waitNs | 0, totalNs | 0);
    else writeTimed(writer, details, work, (totalNs - waitNs) / NANOS, totalNs / NANOS, false);
    return;
  }
  const processMs = metrics.workedMs(receivedMs, work.times?.startedMs) + (work.times?.processMs ?? 0);
  writeTimed(writer, details, work, processMs, Math.max(processMs, metrics.markMs - receivedMs), isRefused);
}

function writeTimed(
  writer: Writer,
  details: ExecDetails,
  work: RequestWork,
  processMs: number,
  totalMs: number,
  isRefused: boolean,
): void {
  const { times } = work;
  const { tag, reads } = details;
  if (!reads && !isRefused && times !== undefined && totalMs < USUAL_WRITE_MS_MAX && isUsualWrite(work, times)) {
    writeUsualWrite(writer, tag, work, times, processMs, totalMs);
    return;
  }
  const suspendMs = Math.min(totalMs - processMs, times?.blockReadMs ?? 0);
  const waitMs = totalMs - processMs - suspendMs;
  const values = VALUES;
  values[TIME.wait] = waitMs;
  values[TIME.process] = processMs;
  if (reads) values[TIME.kvRead] = totalMs;
  values[TIME.total] = totalMs * NANOS;
  let at = message(MESSAGE_HEAD_BYTES, DETAILS.time, TIME.wait, TIME.total);
  values[TIME_V2.wait] = waitMs * NANOS;
  values[TIME_V2.process] = processMs * NANOS;
  values[TIME_V2.suspend] = suspendMs * NANOS;
  if (reads) values[TIME_V2.kvRead] = totalMs * NANOS;
  values[TIME_V2.total] = totalMs * NANOS;
  at = message(at, DETAILS.timeV2, TIME_V2.wait, TIME_V2.total);
  if (!isRefused) at = writeWork(at, details, work);
  head(0, tag, at);
  writer.raw((BEGINNINGS[at] ??= BYTES.subarray(0, at)));
}

function writeWork(from: number, { reads, isPointGet }: ExecDetails, work: RequestWork): number {
  const { times } = work;
  const values = VALUES;
  values[SCAN.processed] = work.processedVersions;
  values[SCAN.total] = work.totalVersions;
  values[SCAN.deletesSkipped] = work.deletesSkipped;
  values[SCAN.keysSkipped] = work.keysSkipped;
  // A block that was read from disk is also counted as used.
  values[SCAN.blockHits] = work.blocksUsed - work.blockReads;
  values[SCAN.blockReads] = work.blockReads;
  values[SCAN.blockReadBytes] = work.blockReadBytes;
  values[SCAN.processedSize] = work.processedBytes;
  if (times !== undefined) {
    values[SCAN.blockReadTime] = times.blockReadMs * NANOS;
    values[SCAN.snapshot] = times.snapshotMs * NANOS;
    values[SCAN.readIndexPropose] = times.readIndexProposeMs * NANOS;
    values[SCAN.readIndexConfirm] = times.readIndexConfirmMs * NANOS;
    values[SCAN.scheduleWait] = times.scheduleWaitMs * NANOS;
  }
  let at = message(from, DETAILS.scan, SCAN.processed, SCAN.scheduleWait);
  if (!reads && times !== undefined) {
    values[WRITE.propose] = times.proposeMs * NANOS;
    // Appending to the raft log and syncing it are one operation here, so both fields report it.
    values[WRITE.persist] = times.persistMs * NANOS;
    values[WRITE.sync] = times.persistMs * NANOS;
    values[WRITE.commit] = times.commitMs * NANOS;
    values[WRITE.apply] = times.applyMs * NANOS;
    values[WRITE.latchWait] = times.latchWaitMs * NANOS;
    values[WRITE.process] = times.processMs * NANOS;
    values[WRITE.throttle] = times.throttleMs * NANOS;
    values[WRITE.lockWait] = times.lockWaitMs * NANOS;
    at = message(at, DETAILS.write, WRITE.propose, WRITE.lockWait);
  }
  values[RU.writtenBytes] = work.writtenBytes;
  values[RU.keysOfBatch] = work.keysRequested;
  if (isPointGet) values[RU.keyOfGet] = 1;
  return message(at, DETAILS.ru, RU.writtenBytes, RU.keyOfGet);
}

/** At one millisecond or more, `time_detail` has additional fields. */
const QUICK_NANOS_MAX = 1e6;

/** Whether {@link writeQuickGet} can encode the details: a KvGet whose data was in memory, which is the common case. */
function isQuick(work: RequestWork): boolean {
  return (
    work.times === undefined &&
    (work.processedVersions | work.totalVersions | work.blocksUsed) < 128 &&
    (work.blockReads | work.keysSkipped | work.deletesSkipped) === 0 &&
    work.processedBytes < 2 ** 21
  );
}

/** Four bytes as a little-endian word. */
const word = (a: number, b: number, c: number, d: number): number => a | (b << 8) | (c << 16) | (d << 24);

const QUICK_BYTES = 44;
const QUICK_HEAD = word(messageTag(6), QUICK_BYTES - 2, messageTag(DETAILS.time), 4);
const QUICK_SCAN = word(messageTag(DETAILS.scan), 10, tagOf(SCAN.processed), 0);
const QUICK_COUNTS = word(tagOf(SCAN.total), 0, tagOf(SCAN.blockHits), 0);
const QUICK_RU = word(messageTag(DETAILS.ru), 2, tagOf(RU.keyOfGet), 1);
const QUICK_TIME_V2 = word(messageTag(DETAILS.timeV2), 18, tagOf(TIME_V2.suspend), 0);

/**
 * Encodes the same fields for `KvGet`, four bytes at a time: either a tag and a number padded to three bytes, which
 * protobuf allows, or two one-byte fields. This keeps the code small, which matters more than the instruction count: so
 * much other code runs between two responses that the CPU has to fetch this function again each time.
 */
function writeQuickGet(writer: Writer, work: RequestWork, waitNs: number, totalNs: number): void {
  const at = writer.position;
  const view = writer.reserve(QUICK_BYTES);
  const total = varint3(totalNs);
  view.setInt32(at, QUICK_HEAD, true);
  view.setInt32(at + 4, total | (TIME.total << 3), true);
  view.setInt32(at + 8, QUICK_SCAN | (work.processedVersions << 24), true);
  view.setInt32(at + 12, QUICK_COUNTS | (work.totalVersions << 8) | (work.blocksUsed << 24), true);
  view.setInt32(at + 16, varint3(work.processedBytes) | (SCAN.processedSize << 3), true);
  view.setInt32(at + 20, QUICK_RU, true);
  view.setInt32(at + 24, QUICK_TIME_V2, true);
  view.setInt32(at + 28, varint3(waitNs) | (TIME_V2.wait << 3), true);
  view.setInt32(at + 32, varint3(totalNs - waitNs) | (TIME_V2.process << 3), true);
  view.setInt32(at + 36, total | (TIME_V2.kvRead << 3), true);
  view.setInt32(at + 40, total | (TIME_V2.total << 3), true);
}

/** Encodes a number below 2^21 as a varint in the upper three bytes of a word. */
function varint3(value: number): number {
  return ((value & 0x7f) << 8) | ((value & 0x3f80) << 9) | ((value & 0x1fc000) << 10) | 0x808000;
}

/** Larger millisecond values need more than one byte. */
const USUAL_WRITE_MS_MAX = 128;

/**
 * Whether {@link writeUsualWrite} can encode the details: a few keys, all in memory, and no waits except for latches
 * and raft.
 */
function isUsualWrite(work: RequestWork, times: WorkTimes): boolean {
  return (
    (work.processedVersions | work.totalVersions | work.blocksUsed) < 128 &&
    (work.blockReads | work.keysSkipped | work.deletesSkipped | work.keysRequested) === 0 &&
    work.processedBytes + work.writtenBytes < WORD_MAX &&
    times.snapshotMs + times.scheduleWaitMs + times.blockReadMs + times.throttleMs + times.lockWaitMs === 0
  );
}

const narrow = (field: number): number[] => [tagOf(field), 0];
const wide = (field: number): number[] => [tagOf(field), 0x80, 0x80, 0x80, 0];
const nested = (field: number, ...parts: number[][]): number[] => [
  messageTag(field),
  parts.flat().length,
  ...parts.flat(),
];

/**
 * A template with the fields of such a write at fixed offsets. Each write overwrites the values and the first tag,
 * which depends on the command.
 */
const USUAL_WRITE = Uint8Array.from(
  nested(
    0,
    nested(DETAILS.scan, narrow(SCAN.processed), narrow(SCAN.total), narrow(SCAN.blockHits), wide(SCAN.processedSize)),
    nested(DETAILS.time, narrow(TIME.wait), narrow(TIME.process), wide(TIME.total)),
    nested(DETAILS.timeV2, wide(TIME_V2.wait), wide(TIME_V2.process), wide(TIME_V2.total)),
    nested(DETAILS.ru, wide(RU.writtenBytes)),
    nested(
      DETAILS.write,
      ...[WRITE.propose, WRITE.persist, WRITE.sync, WRITE.commit, WRITE.apply, WRITE.latchWait, WRITE.process].map(
        wide,
      ),
    ),
  ),
);
const USUAL_VIEW = new DataView(USUAL_WRITE.buffer);
/** The offset of the first value of each message. */
const AT = { scan: 5, time: 18, timeV2: 29, ru: 46, write: 53 } as const;
const WIDE_BYTES = 5;

function writeUsualWrite(
  writer: Writer,
  tag: number,
  work: RequestWork,
  times: WorkTimes,
  processMs: number,
  totalMs: number,
): void {
  const bytes = USUAL_WRITE;
  const view = USUAL_VIEW;
  const totalNs = (totalMs * NANOS) | 0;
  const processNs = (processMs * NANOS) | 0;
  const total = varint4(totalNs);
  const persist = varint4((times.persistMs * NANOS) | 0);
  bytes[0] = tag;
  bytes[AT.scan] = work.processedVersions;
  bytes[AT.scan + 2] = work.totalVersions;
  bytes[AT.scan + 4] = work.blocksUsed;
  view.setInt32(AT.scan + 6, varint4(work.processedBytes), true);
  bytes[AT.time] = totalMs - processMs;
  bytes[AT.time + 2] = processMs;
  view.setInt32(AT.time + 4, total, true);
  view.setInt32(AT.timeV2, varint4(totalNs - processNs), true);
  view.setInt32(AT.timeV2 + WIDE_BYTES, varint4(processNs), true);
  view.setInt32(AT.timeV2 + 2 * WIDE_BYTES, total, true);
  view.setInt32(AT.ru, varint4(work.writtenBytes), true);
  view.setInt32(AT.write, varint4((times.proposeMs * NANOS) | 0), true);
  view.setInt32(AT.write + WIDE_BYTES, persist, true);
  view.setInt32(AT.write + 2 * WIDE_BYTES, persist, true);
  view.setInt32(AT.write + 3 * WIDE_BYTES, varint4((times.commitMs * NANOS) | 0), true);
  view.setInt32(AT.write + 4 * WIDE_BYTES, varint4((times.applyMs * NANOS) | 0), true);
  view.setInt32(AT.write + 5 * WIDE_BYTES, varint4((times.latchWaitMs * NANOS) | 0), true);
  view.setInt32(AT.write + 6 * WIDE_BYTES, varint4((times.processMs * NANOS) | 0), true);
  writer.raw(bytes);
}
