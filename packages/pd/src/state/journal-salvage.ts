/** Reads whatever is intact in a corrupt journal. `members/journal-repair.ts` rebuilds the journal from the result. */
import { type Disk, salvageFile } from '@tessera/env';
import { type Entry, HardState } from '@tessera/raft';
import {
  decodeFrame,
  decodeLogHeader,
  decodeSnapshot,
  type Frame,
  FrameOrder,
  findFrame,
  JournalCorruptError,
  parseFileName,
  type StoredSnapshot,
} from './journal-format.ts';

export interface Salvaged {
  /** Undefined if no log file has a readable header. */
  readonly memberId: bigint | undefined;
  /** The newest readable snapshot. */
  readonly snapshot: StoredSnapshot | undefined;
  /** The entries that continue the snapshot up to the first corruption, and the hard state at that point. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** Runs of consecutive entries after a corruption. */
  readonly fragments: readonly (readonly Entry[])[];
  /** The highest commit index in any readable frame. */
  readonly committed: number;
}

export async function salvageJournal(disk: Disk, directory: string): Promise<Salvaged> {
  const names = (await disk.list(directory)).sort();
  let snapshot: StoredSnapshot | undefined;
  for (const name of names.filter((one) => parseFileName(one, 'snap') !== undefined)) {
    try {
      snapshot = decodeSnapshot(name, (await salvageFile(disk, `${directory}/${name}`)).bytes);
    } catch (error) {
      if (!(error instanceof JournalCorruptError)) throw error;
    }
  }
  const start = snapshot?.index ?? 0;
  const entries: Entry[] = [];
  const fragments: Entry[][] = [];
  let hardState = snapshot?.hardState ?? new HardState();
  let committed = hardState.commit;
  let memberId: bigint | undefined;
  // The run that the next frame extends. Undefined after a corruption, which may have hidden an overwrite.
  let run: Entry[] | undefined = snapshot === undefined ? undefined : entries;
  const add = (frame: Frame): void => {
    const first = run === entries ? start + 1 : (run?.[0]?.index ?? frame.first);
    if (run === undefined || frame.first < first || frame.first > first + run.length) fragments.push((run = []));
    else if (frame.entries.length > 0) run.length = frame.first - first;
    for (const entry of frame.entries) run.push(entry);
    if (run === entries) hardState = frame.hardState ?? hardState;
    committed = Math.max(committed, frame.hardState?.commit ?? 0);
  };
  for (const name of names) {
    const base = parseFileName(name, 'log');
    if (base === undefined) continue;
    const file = (await salvageFile(disk, `${directory}/${name}`)).bytes;
    const header = decodeLogHeader(file);
    memberId = header?.memberId ?? memberId;
    if (base < start) continue;
    const order = new FrameOrder();
    if (file.length === 0) run = undefined;
    for (let offset: number | undefined = header?.sizeBytes ?? 0; offset !== undefined && offset < file.length;) {
      const frame = decodeFrame(file, offset);
      if (frame === undefined || !order.admits(frame)) run = undefined;
      else add(frame);
      offset = frame?.end ?? findFrame(file, offset + 1);
    }
  }
  return { memberId, snapshot, entries, hardState, fragments: fragments.filter(({ length }) => length > 0), committed };
}
