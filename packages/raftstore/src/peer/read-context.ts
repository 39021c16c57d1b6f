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
 */
import { copyBytes } from '@tessera/base';
import { Reader, Writer } from '@tessera/proto';
import { LockInfo } from '@tessera/proto/kvrpcpb';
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

/** Runs the lock checks in `context` and returns the context for the response. May throw DecodeError. */
export function answerChecks(context: Uint8Array, check: Check): Uint8Array {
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

/** Returns the lock in a response, if it has one. May throw DecodeError, and the read is then retried. */
export function lockIn(context: Uint8Array): LockInfo | undefined {
  const reader = new Reader(context, ID_BYTES);
  while (reader.position < reader.limit) {
    const flag = context[reader.position++];
    if (flag !== REQUEST && flag !== LOCK) break;
    const bytes = reader.bytes();
    if (flag === LOCK) return LockInfo.decode(copyBytes(bytes));
  }
  return undefined;
}
