/**
 * Compactions that ran out of room on the disk. Each try fills the disk before it fails, and meanwhile the store refuses writes and its raft log may
 * find no room. So such a compaction is not begun again until something speaks for another outcome: the disk has more room, or deletions have joined its
 * tables. Its size cannot be foretold instead: one that drops most of its inputs fits where they would not.
 */
import type { TableFile } from '../version/version.ts';
import type { Compaction } from './compaction-picker.ts';

/** Of the inputs' size. Less than that comes and goes with the files of the raft log. */
const MORE_ROOM_SHARE = 0.25;

interface Failure {
  readonly tables: readonly number[];
  readonly deletions: number;
  /** From so many free bytes on it is worth another try. */
  readonly wantedBytes: number;
}

export class NoRoom {
  #failures: Failure[] = [];

  get isEmpty(): boolean {
    return this.#failures.length === 0;
  }

  /** `freeBytes`: after its outputs were removed. */
  failed(compaction: Compaction, freeBytes: number): void {
    const files = filesOf(compaction);
    const inputBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
    const wantedBytes = freeBytes + MORE_ROOM_SHARE * inputBytes;
    this.#failures.push({ tables: files.map((file) => file.number), deletions: deletionsIn(files), wantedBytes });
  }

  /** Forgets those that may fit into `freeBytes`. */
  measured(freeBytes: number): void {
    this.#failures = this.#failures.filter(({ wantedBytes }) => freeBytes < wantedBytes);
  }

  /** Forgets all. */
  clear(): void {
    this.#failures = [];
  }

  /** Whether it has all tables of one that failed, and no further deletions. */
  rulesOut(compaction: Compaction): boolean {
    if (this.isEmpty) return false;
    const files = filesOf(compaction);
    const numbers = new Set(files.map((file) => file.number));
    return this.#failures.some(
      ({ tables, deletions }) => deletionsIn(files) <= deletions && tables.every((number) => numbers.has(number)),
    );
  }
}

function filesOf({ inputs, overlapped }: Compaction): TableFile[] {
  return [...inputs, ...overlapped];
}

function deletionsIn(files: readonly TableFile[]): number {
  return files.reduce((sum, file) => sum + file.deletions + file.rangeDeletions, 0);
}
