/**
 * Remembers compactions that ran out of disk space. Each attempt fills the disk before it fails, and meanwhile the
 * store rejects writes and the Raft log may run out of space. Such a compaction is retried only when more space is free
 * or its inputs contain more tombstones.
 *
 * The output size cannot be predicted instead, because a compaction that drops most of its input needs little space.
 */
import type { TableFile } from '../version/version.ts';
import type { Compaction } from './compaction-picker.ts';

/**
 * The additional free space required for a retry, as a fraction of the input size. Raft log files cause smaller
 * fluctuations.
 */
const MORE_SPACE_SHARE = 0.25;

interface Failure {
  readonly tables: readonly number[];
  readonly deletions: number;
  /** The free space at which a retry is worthwhile. */
  readonly wantedBytes: number;
}

export class OutOfSpaceCompactions {
  #failures: Failure[] = [];

  get isEmpty(): boolean {
    return this.#failures.length === 0;
  }

  /** Records a failure. `freeBytes` is measured after the compaction's outputs were removed. */
  failed(compaction: Compaction, freeBytes: number): void {
    const files = filesOf(compaction);
    const inputBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
    const wantedBytes = freeBytes + MORE_SPACE_SHARE * inputBytes;
    this.#failures.push({ tables: files.map((file) => file.number), deletions: deletionsIn(files), wantedBytes });
  }

  /** Forgets the failed compactions that may fit in `freeBytes`. */
  measured(freeBytes: number): void {
    this.#failures = this.#failures.filter(({ wantedBytes }) => freeBytes < wantedBytes);
  }

  clear(): void {
    this.#failures = [];
  }

  /** Whether the compaction includes all files of a failed one and has no additional tombstones. */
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
