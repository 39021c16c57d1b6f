/** Selects what a restore from one timestamp to another needs of a log, and streams its parts one flush at a time. */
import { compareBytes, type KeyRange, mapAhead } from '@tessera/base';
import { composeTimestamp, earlierTs, encodeBytes } from '@tessera/codec';
import { type ExternalStorage, readLogParts } from '@tessera/external-storage';
import type { RangeDeletion } from '@tessera/history';
import { type CipherInfoInit, FileType } from '@tessera/proto/backup';
import { BackupError } from '../common/backup-error.ts';
import { requestsOfSize } from '../common/storage-requests.ts';
import { type LogExtent, type LogFilePart, type LogFlush, type LoggedRange, readFlushFile } from './flush-file.ts';

/** The memory that the decoded metadata of one part takes. */
const PART_BYTES = 2048;

/**
 * A store discards its prefetched timestamps before it backs up raw keys, so a later write is after the backup, however
 * far ahead the store allocates. A restore also applies the raw versions of this time before the backup, for the writes
 * that were in flight.
 */
const RAW_IN_FLIGHT = composeTimestamp(10_000, 0);

/** Some parts of a log. `has` must accept an extent whenever it accepts one of its parts. */
export interface PartSelection {
  readonly flushes: readonly LogFlush[];
  readonly has: (part: LoggedRange) => boolean;
}

export interface LogSpan extends PartSelection {
  /** The oldest timestamp of a long value that is committed in the time span, or of a raw version that is applied. */
  readonly valuesFrom: bigint;
  /** The range deletions, including later ones, which can also affect the restore. */
  readonly deletions: readonly RangeDeletion[];
}

/** What a restore from the timestamp `from` to the timestamp `to` needs. All versions of raw keys are stored as values. */
export function spanOf({ flushes }: Pick<LogSpan, 'flushes'>, from: bigint, to: bigint, isRaw = false): LogSpan {
  let valuesFrom = isRaw && from > RAW_IN_FLIGHT ? from - RAW_IN_FLIGHT : from + 1n;
  const has = ({ info, ingestedTs }: LoggedRange): boolean => {
    if (info.type !== FileType.Put) return false;
    if (ingestedTs !== 0n) return ingestedTs > from && ingestedTs <= to;
    return info.minTs <= to && (info.cf === 'write' ? info.maxTs > from : info.maxTs >= valuesFrom);
  };
  for (const { info, ingestedTs } of isRaw ? [] : extentsIn({ flushes, has })) {
    if (ingestedTs === 0n && info.cf === 'write') valuesFrom = earlierTs(valuesFrom, info.minBeginTsInDefaultCf);
  }
  return { flushes, has, valuesFrom, deletions: flushes.flatMap((flush) => flush.deletions) };
}

export function filterParts<T extends PartSelection>(selection: T, has: PartSelection['has']): T {
  return { ...selection, has: (part) => has(part) && selection.has(part) };
}

/** Selects the parts that may have keys in a range of store keys. */
export function partsWithin<T extends PartSelection>(selection: T, { startKey, endKey }: KeyRange): T {
  const [start, end] = [encodeBytes(startKey), encodeBytes(endKey)];
  return filterParts(
    selection,
    ({ info }) =>
      compareBytes(info.endKey, start) >= 0 && (endKey.length === 0 || compareBytes(info.startKey, end) < 0),
  );
}

export function extentsIn({ flushes, has }: PartSelection): LogExtent[] {
  return flushes.flatMap(({ extents }) => extents.filter(has));
}

export function countParts(extents: Iterable<LogExtent>): number {
  return [...extents].reduce((sum, { partCount }) => sum + partCount, 0);
}

/** Returns the concurrency for requests that each fetch a group of parts like this one. */
export function requestsFor(group: readonly LogFilePart[]): number {
  return requestsOfSize(group.reduce((sum, { length }) => sum + length + PART_BYTES, 0));
}

export interface FlushParts {
  readonly flush: LogFlush;
  readonly parts: readonly LogFilePart[];
  /** The number of parts of the selected extents that are not selected themselves. */
  readonly skipped: number;
}

/** Yields the selected parts in the order of the flushes. */
export function readParts(storage: ExternalStorage, { flushes, has }: PartSelection): AsyncGenerator<FlushParts> {
  const read = async ({ name }: LogFlush): Promise<readonly LogFilePart[]> => {
    const file = await readFlushFile(storage, name);
    if (typeof file !== 'string') return file.parts;
    throw new BackupError('Backup:Damaged', `the log backup is incomplete: ${storage.url}/${name} is ${file}`);
  };
  const selected = flushes.filter(({ extents }) => extents.some(has));
  const concurrency = ({ extents }: LogFlush): number => requestsOfSize(PART_BYTES * countParts(extents));
  return mapAhead(selected, concurrency, async (flush) => {
    const parts = (flush.cachedParts ?? (await read(flush))).filter(has);
    return { flush, parts, skipped: countParts(flush.extents.filter(has)) - parts.length };
  });
}

/** Yields the selected parts with their verified events. */
export async function* readEvents(
  storage: ExternalStorage,
  selection: PartSelection,
  cipher: CipherInfoInit | undefined,
): AsyncGenerator<readonly [LogFilePart, Uint8Array]> {
  for await (const { parts } of readParts(storage, selection)) yield* readLogParts(storage, parts, cipher);
}
