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
import { toHex } from '@tessera/base';
import { QueryError } from '@tessera/datum/eval-error';

const SHORT_BYTES = 9;
const [HANDLE, PARTITION, VERSION, RESTORED] = [127, 126, 125, 128];

/** The offsets of the parts of one value. An absent part has the offset -1. */
// HOT
export class IndexValue {
  /** In version 1, the restored row has only some columns. In version 0 it has all of them. */
  version = 0;
  /** The datums of a clustered primary key. */
  commonHandleAt = -1;
  commonHandleEnd = -1;
  partitionIdAt = -1;
  restoredAt = -1;
  restoredEnd = -1;
  /** The integer handle in the tail of a long value. */
  intHandleAt = -1;

  read(bytes: Uint8Array, start: number, valueEnd: number): void {
    this.version = 0;
    this.commonHandleAt = this.partitionIdAt = this.restoredAt = this.intHandleAt = -1;
    if (valueEnd - start <= SHORT_BYTES) return;
    const tail = bytes[start] as number;
    if (tail >= valueEnd - start) throw new QueryError(`\`tail_len\`: ${tail} is corrupted`);
    if (tail <= 1 && bytes[start + 1] === VERSION) this.version = bytes[start + 2] as number;
    const end = valueEnd - tail;
    let at = start + (this.version === 1 ? 3 : 1);
    if (at < end && bytes[at] === HANDLE) {
      const length = ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number);
      if (at + 3 + length > end) throw new QueryError(`\`handle_len\` is corrupted: ${length}`);
      this.commonHandleAt = at + 3;
      this.commonHandleEnd = at += 3 + length;
    }
    if (at < end && hasPartitionId(bytes, at, valueEnd)) {
      this.partitionIdAt = at + 1;
      at += 9;
    }
    if (at < end && bytes[at] === RESTORED) {
      this.restoredAt = at;
      this.restoredEnd = at = end;
    }
    if (at < end)
      throw new QueryError(`Unexpected corrupted extra bytes: ${toHex(bytes.subarray(at, end)).toLowerCase()}`);
    if (tail >= 8) this.intHandleAt = end;
  }
}

/** Returns whether the partition ID of a global index entry follows offset `at`. In a key, it precedes the handle. */
export function hasPartitionId(bytes: Uint8Array, at: number, end: number): boolean {
  if (bytes[at] !== PARTITION) return false;
  if (at + 9 > end) throw new QueryError(`Remaining len ${end - at} is too short to decode partition ID`);
  return true;
}
