/**
 * The context of a ReadIndex request. It holds a request id and, for transactional reads, a check against the leader's
 * in-memory locks. The leader responds with the first lock that it finds. The layout is TiKV's `ReadIndexContext`:
 *
 *   +---------+---------------------------------------------------+
 *   | uuid    | any of                                            |
 *   | 16      | 'r' | varint length | raft_cmdpb.ReadIndexRequest |  to the leader; keys are memcomparable
 *   |         | 'l' | varint length | kvrpcpb.LockInfo            |  from the leader
 *   +---------+---------------------------------------------------+
 *
 * The UUID has the marker bits of version 4, but holds (store incarnation, peer id, counter) instead of random bits.
 *
 * A release before `SINCE.tikvReplication` sends and expects a different layout, in which one context holds the checks
 * of many reads:
 *
 *   +---------------+----------------------------------------------------+
 *   | peer, number  | 'r' | u32 length | raft_cmdpb.ReadIndexRequest     |  user keys
 *   | 2 x f64       | 'l' | u32 check    | u32 length | kvrpcpb.LockInfo |
 *   +---------------+----------------------------------------------------+
 *
 * The ninth byte distinguishes them. It is either the UUID's variant marker or the first byte of a small positive f64.
 */
import { concatBytes, copyBytes } from '@tessera/base';
import { decodeBytes, encodeBytes, findEncodedEnd } from '@tessera/codec';
import { Reader, Writer } from '@tessera/proto';
import { KeyRange, LockInfo } from '@tessera/proto/kvrpcpb';
import { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';

const ID_BYTES = 16;
const REQUEST = 0x72;
const LOCK = 0x6c;

/** Identifies the requesting peer uniquely among all peers that ever send ReadIndex requests for the region. */
export interface Requester {
  readonly peerId: number;
  readonly incarnation: number;
}

/** `check` is an encoded ReadIndexRequest. */
export function encodeContext({ peerId, incarnation }: Requester, number: number, check?: Uint8Array): Uint8Array {
  const writer = new Writer(check === undefined ? ID_BYTES : ID_BYTES + 6 + check.length);
  const id = new Uint8Array(ID_BYTES);
  const view = new DataView(id.buffer);
  view.setUint32(0, incarnation % 0x1_0000_0000);
  view.setUint32(4, Math.floor(incarnation / 0x1_0000_0000) % 0x1_0000_0000);
  view.setUint32(8, peerId % 0x1_0000_0000);
  view.setUint32(12, number % 0x1_0000_0000);
  id[6] = 0x40 | ((id[6] ?? 0) & 0x0f);
  id[8] = 0x80 | ((id[8] ?? 0) & 0x3f);
  if (check === undefined) return id;
  writer.raw(id);
  writeField(writer, REQUEST, check);
  return writer.finish();
}

function writeField(writer: Writer, flag: number, bytes: Uint8Array): void {
  writer.raw(Uint8Array.of(flag));
  writer.bytes(bytes);
}

export function isOfRelease1(context: Uint8Array): boolean {
  return context.length >= ID_BYTES && (context[8] ?? 0) < 0x80;
}

/** A response starts with the same id as its request. */
export function isAnswerTo(answer: Uint8Array, context: Uint8Array): boolean {
  if (answer.length < ID_BYTES || context.length < ID_BYTES) return false;
  for (let i = 0; i < ID_BYTES; i++) if (answer[i] !== context[i]) return false;
  return true;
}

export function hasChecks(context: Uint8Array): boolean {
  return context.length > ID_BYTES;
}

type Check = (request: ReadIndexRequest) => LockInfo | undefined;

/**
 * Runs the lock checks in `context` and returns the context for the response, or undefined if the input is malformed.
 * May throw DecodeError.
 */
export function answerChecks(context: Uint8Array, check: Check): Uint8Array | undefined {
  if (isOfRelease1(context)) return answerRelease1(context, check);
  const reader = new Reader(context, ID_BYTES);
  let answer = context.subarray(0, ID_BYTES);
  while (reader.position < reader.limit) {
    const flag = context[reader.position++];
    // Later versions may append unknown fields.
    if (flag !== REQUEST && flag !== LOCK) break;
    const bytes = reader.bytes();
    const lock = flag === REQUEST ? check(ReadIndexRequest.decode(bytes)) : undefined;
    if (lock === undefined) continue;
    const writer = new Writer(ID_BYTES + 128);
    writer.raw(answer);
    writeField(writer, LOCK, LockInfo.encode(lock));
    answer = writer.finish();
    break;
  }
  return answer;
}

/**
 * Returns the locks in a response, by the number of their check. May throw DecodeError, and the read is then retried.
 */
export function locksIn(context: Uint8Array): Map<number, LockInfo> {
  if (isOfRelease1(context)) return locksOfRelease1(context);
  const locks = new Map<number, LockInfo>();
  const reader = new Reader(context, ID_BYTES);
  while (reader.position < reader.limit) {
    const flag = context[reader.position++];
    if (flag !== REQUEST && flag !== LOCK) break;
    const bytes = reader.bytes();
    if (flag === LOCK) locks.set(0, LockInfo.decode(copyBytes(bytes)));
  }
  return locks;
}

// ---- the layout before `SINCE.tikvReplication`

export function encodeRelease1(peerId: number, number: number, checks: readonly Uint8Array[]): Uint8Array {
  const head = new Uint8Array(ID_BYTES);
  const view = new DataView(head.buffer);
  view.setFloat64(0, peerId);
  view.setFloat64(8, number);
  const questions = checks.map((check) => ReadIndexRequest.encode(withKeys(ReadIndexRequest.decode(check), userKey)));
  return concatBytes(head, ...questions.flatMap((question) => [tagged(REQUEST, question.length), question]));
}

function tagged(tag: number, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + 4 * numbers.length);
  bytes[0] = tag;
  const view = new DataView(bytes.buffer);
  for (const [i, number] of numbers.entries()) view.setUint32(1 + 4 * i, number);
  return bytes;
}

function withKeys(request: ReadIndexRequest, change: (key: Uint8Array) => Uint8Array): ReadIndexRequest {
  const changed = new ReadIndexRequest();
  changed.startTs = request.startTs;
  changed.keyRanges = request.keyRanges.map(({ startKey, endKey }) => {
    const range = new KeyRange();
    range.startKey = startKey.length === 0 ? startKey : change(startKey);
    range.endKey = endKey.length === 0 ? endKey : change(endKey);
    return range;
  });
  return changed;
}

/** The bounds of Tessera's own reads are complete encoded keys. */
function userKey(encoded: Uint8Array): Uint8Array {
  return findEncodedEnd(encoded) < 0 ? encoded : decodeBytes(encoded);
}

function answerRelease1(context: Uint8Array, check: Check): Uint8Array | undefined {
  const view = new DataView(context.buffer, context.byteOffset, context.length);
  const parts = [context.subarray(0, ID_BYTES)];
  let number = 0;
  for (let at = ID_BYTES; at < context.length; number++) {
    if (context[at] !== REQUEST || at + 5 > context.length) return undefined;
    const end = at + 5 + view.getUint32(at + 1);
    if (end > context.length) return undefined;
    const lock = check(withKeys(ReadIndexRequest.decode(copyBytes(context.subarray(at + 5, end))), encodeBytes));
    if (lock !== undefined) {
      const bytes = LockInfo.encode(lock);
      parts.push(tagged(LOCK, number, bytes.length), bytes);
    }
    at = end;
  }
  return concatBytes(...parts);
}

function locksOfRelease1(context: Uint8Array): Map<number, LockInfo> {
  const locks = new Map<number, LockInfo>();
  const view = new DataView(context.buffer, context.byteOffset, context.length);
  for (let at = ID_BYTES; at + 9 <= context.length && context[at] === LOCK;) {
    const end = at + 9 + view.getUint32(at + 5);
    if (end > context.length) break;
    locks.set(view.getUint32(at + 1), LockInfo.decode(copyBytes(context.subarray(at + 9, end))));
    at = end;
  }
  return locks;
}
