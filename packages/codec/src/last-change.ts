/**
 * Points from a LOCK or ROLLBACK record to the newest older version that changed the key, so that a reader can skip the
 * records in between. `undefined` means unknown, and the reader must check each version.
 */
import type { RecordReader, RecordWriter } from './record-bytes.ts';

export interface LastChange {
  /** The commit timestamp of the newest older PUT or DELETE, or 0 if there is none. */
  readonly ts: bigint;
  /** The estimated number of records to that version, at least 1. */
  readonly versions: number;
}

/** "Unknown" is encoded as (0, 0). */
export function readLastChange(r: RecordReader): LastChange | undefined {
  const ts = r.u64();
  const versions = r.varNumber();
  return versions === 0 ? undefined : { ts, versions };
}

export function writeLastChange(w: RecordWriter, tag: number, change: LastChange | undefined): void {
  if (change === undefined) return;
  w.u8(tag);
  w.u64(change.ts);
  w.varNumber(change.versions);
}
