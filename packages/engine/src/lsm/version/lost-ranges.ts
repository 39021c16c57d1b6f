/**
 * A lost range is a key range of one column family in which a corrupt file held entries. Whatever remains there may be
 * outdated or deleted, so every read of it fails. A version lists its lost ranges, sorted by start key and disjoint
 * within a column family. A newer range deletion makes the range known again, and so removes it from the list.
 */
import { fromLatin1, toHex } from '@tessera/base';
import { byStart, type KeySpan, spansWithout } from '../../key-spans.ts';
import { CF_NAMES, type ColumnFamily, EngineError, type LostRange } from '../../kv-engine.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';

export function withoutSpans(
  lost: readonly LostRange[],
  cf: ColumnFamily,
  spans: readonly KeySpan[],
): readonly LostRange[] {
  return lost.flatMap((range) => (range.cf === cf ? spansWithout([range], spans) : [range]));
}

export function withRanges(lost: readonly LostRange[], added: readonly LostRange[]): readonly LostRange[] {
  let all = lost;
  for (const range of added) all = [...withoutSpans(all, range.cf, [range]), range];
  return all.toSorted(byStart);
}

/** Returns the parts of `range` that no range deletion with a sequence number in `(after, upTo]` covers. */
export function undeleted(
  range: LostRange,
  tombstones: readonly RangeTombstones[],
  after: number,
  upTo: number,
): readonly LostRange[] {
  const deleted: KeySpan[] = [];
  for (const set of tombstones) {
    set.each(range.start, range.end, (start, end, sequences) => {
      if (sequences.some((sequence) => sequence > after && sequence <= upTo)) deleted.push({ start, end });
    });
  }
  return spansWithout([range], deleted);
}

/** Removes what the memtables have deleted up to `sequence`. A memtable is newer than every SST file. */
export function stillLost(
  lost: readonly LostRange[],
  memtables: readonly { readonly tombstones: readonly RangeTombstones[] }[],
  sequence: number,
): readonly LostRange[] {
  return lost.flatMap((range) => {
    const tombstones = memtables.map((memtable) => memtable.tombstones[range.cf] as RangeTombstones);
    return undeleted(range, tombstones, 0, sequence);
  });
}

/** The `details` of an error or log line about `range`. */
export function lossDetails({ cf, start, end }: LostRange): { cf: string; startKey: string; endKey: string } {
  return { cf: CF_NAMES[cf], startKey: toHex(fromLatin1(start)), endKey: toHex(fromLatin1(end)) };
}

export function lossError(range: LostRange): EngineError {
  const details = { file: range.file, ...lossDetails(range) };
  const keys = `the keys from ${details.startKey} to ${details.endKey} (hex) of column family ${details.cf}`;
  return new EngineError('KV:Engine:Corruption', `${range.file} was corrupt, and ${keys} are unreadable`, { details });
}
