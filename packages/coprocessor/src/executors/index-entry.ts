/**
 * Entries of indexes. What is not in the key is in the value:
 *
 *   up to 9 bytes    the integer handle of a unique index, or nothing
 *   else             tail length | 125 and a version, perhaps | segments | tail: an integer handle
 *
 * Segments come in this order, each when there is one: 127, length u16 and a clustered primary key; 126 and a partition id; 128, a row of
 * format 2 with the texts that the key only has as sort keys.
 */
import { viewOf } from '@tessera/base';
import { QueryError } from '../eval-error.ts';

const SHORT_BYTES = 9;
const [HANDLE, PARTITION, VERSION, RESTORED] = [127, 126, 125, 128];

export interface IndexValue {
  /** Since 1 the row restores single columns, before it all. */
  readonly version: number;
  /** The datums of a clustered primary key. */
  readonly commonHandle: Uint8Array | undefined;
  readonly partitionId: bigint | undefined;
  readonly restored: Uint8Array | undefined;
  /** Of a unique index. */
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

/** Of a global index, in front of the handle in its key. */
export function partitionIdAt(bytes: Uint8Array, at: number): bigint | undefined {
  if (bytes[at] !== PARTITION) return undefined;
  if (at + 9 > bytes.length)
    throw new QueryError(`Remaining len ${bytes.length - at} is too short to decode partition ID`);
  return BigInt.asIntN(64, viewOf(bytes).getBigUint64(at + 1) ^ (1n << 63n));
}

/** The handle in the value of a unique index that has nothing else there. */
export function shortHandle(value: Uint8Array): bigint {
  if (value.length < 8) throw new QueryError('Failed to decode handle in value as i64');
  return viewOf(value).getBigInt64(0);
}
