/**
 * What travels in the context of a ReadIndex round: an id of the asking peer, and for reads of transactions the question about locks that only the leader's
 * memory knows. The leader answers with the first lock that it found. The layout is TiKV's (`ReadIndexContext`):
 *
 *   +---------+--------------------------------------------------+
 *   | uuid    | any of                                           |
 *   | 16      | 'r' | varint length | raft_cmdpb.ReadIndexRequest |  to the leader; keys are memcomparable, as they are stored
 *   |         | 'l' | varint length | kvrpcpb.LockInfo            |  from the leader
 *   +---------+--------------------------------------------------+
 * The uuid is of version 4 by its marks: (incarnation of the store, peer, number) in place of chance.
 *
 * Our first release has a layout of its own, of which one context holds the questions of many reads. Stores of it ask and are asked so:
 *   +---------------+--------------------------------------------------+
 *   | peer, number  | 'r' | u32 length | raft_cmdpb.ReadIndexRequest   |  keys as users write them
 *   | 2 x f64       | 'l' | u32 question | u32 length | kvrpcpb.LockInfo |
 *   +---------------+--------------------------------------------------+
 * The ninth byte tells them apart: the mark of a uuid there, or a small positive number's first.
 */
import { concatBytes, copyBytes } from '@tessera/base';
import { decodeBytes, encodeBytes, findEncodedEnd } from '@tessera/codec';
import { Reader, Writer } from '@tessera/proto';
import { KeyRange, LockInfo } from '@tessera/proto/kvrpcpb';
import { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';

const ID_BYTES = 16;
const REQUEST = 0x72;
const LOCK = 0x6c;

/** An id of the asking peer: unique among all that ever ask a leader of one region. */
export interface Asker {
  readonly peerId: number;
  readonly incarnation: number;
}

/** `check`: an encoded ReadIndexRequest. */
export function encodeContext({ peerId, incarnation }: Asker, number: number, check?: Uint8Array): Uint8Array {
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

/** The answer to a context begins as it does. */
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
 * The leader's answer to the question in `context`, which replaces it. Undefined for bytes that are no context. May throw
 * DecodeError.
 */
export function answerChecks(context: Uint8Array, check: Check): Uint8Array | undefined {
  if (isOfRelease1(context)) return answerRelease1(context, check);
  const reader = new Reader(context, ID_BYTES);
  const writer = new Writer(ID_BYTES + 128);
  writer.raw(context.subarray(0, ID_BYTES));
  while (reader.position < reader.limit) {
    const flag = context[reader.position++];
    // Later versions may add fields behind those that are known.
    if (flag !== REQUEST && flag !== LOCK) break;
    const bytes = reader.bytes();
    const lock = flag === REQUEST ? check(ReadIndexRequest.decode(copyBytes(bytes))) : undefined;
    if (lock !== undefined) writeField(writer, LOCK, LockInfo.encode(lock));
  }
  return writer.finish();
}

/** Locks by number of the question they answer. What cannot be read is left out: the reader then asks again. */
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

// ---- our first release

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

/** Bounds of our own reads are whole keys. */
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
  for (let at = ID_BYTES; at + 9 <= context.length && context[at] === LOCK; ) {
    const end = at + 9 + view.getUint32(at + 5);
    if (end > context.length) break;
    locks.set(view.getUint32(at + 1), LockInfo.decode(copyBytes(context.subarray(at + 9, end))));
    at = end;
  }
  return locks;
}
