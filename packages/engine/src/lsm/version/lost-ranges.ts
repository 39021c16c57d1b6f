/**
 * A lost range is a key range of one column family in which a corrupt file held entries. Whatever remains there may be
 * outdated or deleted, so every read of it fails. A version lists its lost ranges, sorted by start key and disjoint
 * within a column family. A newer range deletion makes the range known again, and so removes it from the list.
 */
import { type KeySpan, toHex } from '@tessera/base';
import { byStart, spansWithin, spansWithout } from '../../key-spans.ts';
import { CF_NAMES, type ColumnFamily, EngineError, type LostRange } from '../../kv-engine.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import type { LostSource, RecordedLoss } from './version.ts';

export function withoutSpans(
  lost: readonly RecordedLoss[],
  cf: ColumnFamily,
  spans: readonly KeySpan<string>[],
): readonly RecordedLoss[] {
  return lost.flatMap((range) => (range.cf === cf ? spansWithout([range], spans) : [range]));
}

export function withRanges(lost: readonly RecordedLoss[], added: readonly RecordedLoss[]): readonly RecordedLoss[] {
  let all = lost;
  for (const range of added) {
    const known = spansWithin(all, range).filter(({ cf }) => cf === range.cf);
    const shared = known.map((part) =>
      part.sources.length === 0 ? part : { ...part, file: range.file, sources: sourcesOf([part, range]) },
    );
    all = [...withoutSpans(all, range.cf, [range]), ...shared, ...spansWithout([range], known)];
  }
  return all.toSorted(byStart);
}

/** Returns each source of `lost` once. */
export function sourcesOf(lost: readonly RecordedLoss[]): LostSource[] {
  return [...new Map(lost.flatMap(({ sources }) => sources).map((source) => [source.file.number, source])).values()];
}

/** Returns the ranges that lack entries of `source`. */
export function rangesOf(lost: readonly RecordedLoss[], source: LostSource): RecordedLoss[] {
  return lost.filter(({ sources }) => sources.some(({ file }) => file.number === source.file.number));
}

/** Returns what is still lost after the entries of `source` in the disjoint `spans` have been restored. */
export function withoutSource(
  lost: readonly RecordedLoss[],
  source: LostSource,
  spans: readonly KeySpan<string>[],
): readonly RecordedLoss[] {
  const restored = spans.flatMap((span) => spansWithin(rangesOf(lost, source), span));
  const incomplete = restored.flatMap((range) => {
    const sources = range.sources.filter(({ file }) => file.number !== source.file.number);
    return sources[0] === undefined ? [] : [{ ...range, sources, file: sources[0].corruptPath }];
  });
  return [...withoutSpans(lost, source.file.cf, restored), ...incomplete].sort(byStart);
}

/** Returns the parts of `range` that no range deletion with a sequence number in `(after, upTo]` covers. */
export function undeleted(
  range: RecordedLoss,
  tombstones: readonly RangeTombstones[],
  after: number,
  upTo: number,
): readonly RecordedLoss[] {
  const deleted: KeySpan<string>[] = [];
  for (const set of tombstones) {
    set.each(range.start, range.end, (start, end, sequences) => {
      if (sequences.some((sequence) => sequence > after && sequence <= upTo)) deleted.push({ start, end });
    });
  }
  return spansWithout([range], deleted);
}

/** Removes what the memtables have deleted up to `sequence`. A memtable is newer than every SST file. */
export function stillLost(
  lost: readonly RecordedLoss[],
  memtables: readonly { readonly tombstones: readonly RangeTombstones[] }[],
  sequence: number,
): readonly RecordedLoss[] {
  return lost.flatMap((range) => {
    const tombstones = memtables.map((memtable) => memtable.tombstones[range.cf] as RangeTombstones);
    return undeleted(range, tombstones, 0, sequence);
  });
}

/** The `details` of an error or log line about `range`. */
export function lossDetails({ cf, start, end }: LostRange): { cf: string; startKey: string; endKey: string } {
  return { cf: CF_NAMES[cf], startKey: toHex(start), endKey: toHex(end) };
}

export function lossError(range: LostRange): EngineError {
  const details = { file: range.file, ...lossDetails(range) };
  const keys = `the keys from ${details.startKey} to ${details.endKey} (hex) of column family ${details.cf}`;
  return new EngineError('KV:Engine:Corruption', `${range.file} was corrupt, and ${keys} are unreadable`, { details });
}
