/**
 * Decodes index entries. The value holds whatever is not in the key:
 *
 *   up to 9 bytes    the integer handle of a unique index, or nothing
 *   longer           tail length | optionally 125 and a version | segments | tail with an integer handle
 *
 * The segments are optional and appear in this order:
 *
 *   127 | length u16 | clustered primary key
 *   126 | partition ID
 *   128 | the rest of a row of format 2, with the strings that the key contains only as sort keys
 */
import { viewOf } from '@tessera/base';
import { QueryError } from '@tessera/datum/eval-error';

const SHORT_BYTES = 9;
const [HANDLE, PARTITION, VERSION, RESTORED] = [127, 126, 125, 128];

export interface IndexValue {
  /** In version 1, the restored row has only some columns. In version 0 it has all of them. */
  readonly version: number;
  /** The datums of a clustered primary key. */
  readonly commonHandle: Uint8Array | undefined;
  readonly partitionId: bigint | undefined;
  readonly restored: Uint8Array | undefined;
  /** The integer handle in a unique index. */
  readonly intHandle: bigint | undefined;
}

export function isShortValue(value: Uint8Array): boolean {
  return value.length <= SHORT_BYTES;
}

export function readIndexValue(value: Uint8Array): IndexValue {
  const view = viewOf(value);
  const tail = value[0] as number;
  if (tail >= value.length) throw new QueryError(`\`tail_len\`: ${tail} is corrupted`);
  const version = tail <= 1 && value[1] === VERSION ? (value[2] as number) : 0;
  const end = value.length - tail;
  let at = version === 1 ? 3 : 1;
  let commonHandle: Uint8Array | undefined;
  let partitionId: bigint | undefined;
  let restored: Uint8Array | undefined;
  if (value[at] === HANDLE && at < end) {
    const length = view.getUint16(at + 1);
    if (at + 3 + length > end) throw new QueryError(`\`handle_len\` is corrupted: ${length}`);
    commonHandle = value.subarray(at + 3, at + 3 + length);
    at += 3 + length;
  }
  if (value[at] === PARTITION && at < end) {
    partitionId = partitionIdAt(value, at);
    at += 9;
  }
  if (value[at] === RESTORED && at < end) {
    restored = value.subarray(at, end);
    at = end;
  }
  if (at < end)
    throw new QueryError(`Unexpected corrupted extra bytes: ${Buffer.from(value.subarray(at, end)).toString('hex')}`);
  const intHandle = tail >= 8 ? view.getBigInt64(end) : undefined;
  return { version, commonHandle, partitionId, restored, intHandle };
}

/** Reads the partition ID of a global index entry. In a key, it precedes the handle. */
export function partitionIdAt(bytes: Uint8Array, at: number): bigint | undefined {
  if (bytes[at] !== PARTITION) return undefined;
  if (at + 9 > bytes.length)
    throw new QueryError(`Remaining len ${bytes.length - at} is too short to decode partition ID`);
  return BigInt.asIntN(64, viewOf(bytes).getBigUint64(at + 1) ^ (1n << 63n));
}

/** Reads the handle from a unique index value that contains nothing else. */
export function shortHandle(value: Uint8Array): bigint {
  if (value.length < 8) throw new QueryError('Failed to decode handle in value as i64');
  return viewOf(value).getBigInt64(0);
}
