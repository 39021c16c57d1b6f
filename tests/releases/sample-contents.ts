/**
 * What the frozen samples of the releases contain. Do not change a value here, because the samples are never written again.
 *
 *   cluster/    PD and a store with all `PAIRS`. Half of them are in SST files, and a kill has left the rest in the raft log.
 *   embedded/   A database with `PAIRS`, and from 0.3.0 on with `ENTRIES`, a job, and the table `ITEMS` with `ROWS`.
 *   full/       From 0.2.0 on, a backup of the first half of `PAIRS`.
 *   next/, log/ From 0.3.0 on, an incremental backup and a log backup of the second half.
 *   items.*     From 0.3.0 on, exports of the table.
 *   notes.json  The {@link Notes}.
 */
import { join } from 'node:path';

export interface Notes {
  /** A timestamp at which the cluster had all pairs. */
  ts?: string;
  /** The position after the first entry, after the first row, and before the last change of an entry. */
  listCursor?: string | undefined;
  rowCursor?: string | undefined;
  watchToken?: string | undefined;
}

/** Every eighth value is large enough to be compressed in the raft log, and to go into a blob file. */
export const PAIRS = Array.from(
  { length: 40 },
  (_, i) => [`pair/${10 + i}`, `${i}`.padEnd(i % 8 ? 10 : 40_000, '{}')] as const,
);

export const ENTRIES = [
  [['entry', 1], { text: 'Zoë', at: new Date(1e12), tags: new Set([1n]) }],
  [['entry', 2], Uint8Array.of(0, 255)],
  [['entry', 'last'], 3],
] as const;

export const ITEMS = {
  name: 'items',
  columns: { id: 'int', text: 'text', note: 'text?', price: 'decimal(9,3)', at: 'datetime', data: 'json' },
  primaryKey: ['id'],
  uniqueIndexes: { byText: ['text'] },
} as const;

export const ROWS = ['NULL', '\\N', '', 'C:\\new', 'a,"b"\r\nc', ' x', '=1'].map((text, id) => ({
  id,
  text,
  note: id % 2 === 0 ? null : text,
  price: id === 0 ? '-0.001' : `${id}.500`,
  at: new Date(1e12 + id),
  data: { text },
}));

export const archiveOf = (release: string): string => join(import.meta.dirname, `samples/${release}.tar.zst`);

/** Whether `release` is `first` or a later one. */
export const isFrom = (first: string, release: string): boolean =>
  Number(release.split('.')[1]) >= Number(first.split('.')[1]);
