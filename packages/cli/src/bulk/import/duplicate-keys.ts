/**
 * Finds the keys that occur more than once in an import, exactly and in bounded memory.
 *
 * Keys are kept in a map until it reaches its budget. From then on they are appended to a scratch file, partitioned by
 * hash, so that all occurrences of a key are in one partition and in their original order. At the end each partition is
 * checked in the same way, with another hash function.
 */
import { basename } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { Warnings } from '@tessera/file-formats';
import { UsageError } from '../../common/failure.ts';
import { ScratchFile } from './scratch-file.ts';

const MEMORY_BYTES = 64 * 1024 * 1024;
/** The approximate memory of a map entry, apart from the characters of its key. */
const ENTRY_BYTES = 128;
const PARTITIONS = 64;
const WRITE_LENGTH = 32 * 1024;

/** Where a key occurs, and what it would store. */
export interface Occurrence {
  /** The index of the file among the command's arguments. */
  readonly file: number;
  readonly line: number;
  readonly sizeBytes: number;
  /** A CRC-32 of what the record stores, by which a repeated record differs from a conflicting one. */
  readonly checksum: number;
}

interface Partition {
  /** The parts of the scratch file that have its lines. */
  readonly extents: { readonly position: number; readonly length: number }[];
  unwritten: string;
}

type DuplicateListener = (key: Buffer, earlier: Occurrence, later: Occurrence) => void;

export class DuplicateKeys implements Disposable {
  readonly #onDuplicate: DuplicateListener;
  readonly #memoryBytes: number;
  readonly #seed: number;
  /** The latest occurrence of each key, by the key in base64. */
  readonly #seen = new Map<string, Occurrence>();
  #seenBytes = 0;
  /** Set once the keys have been moved to disk. */
  #spill: { readonly file: ScratchFile; readonly partitions: readonly Partition[] } | undefined;

  /** `onDuplicate` is called from {@link add} while the keys fit in memory, and otherwise from {@link finish}. */
  constructor(onDuplicate: DuplicateListener, memoryBytes = MEMORY_BYTES, seed = 0) {
    this.#onDuplicate = onDuplicate;
    this.#memoryBytes = memoryBytes;
    this.#seed = seed;
  }

  add(key: Uint8Array, occurrence: Occurrence): void {
    this.#add(Buffer.from(key.buffer, key.byteOffset, key.length).toString('base64'), occurrence);
  }

  #add(key: string, occurrence: Occurrence): void {
    if (this.#spill !== undefined) {
      const { file, partitions } = this.#spill;
      const partition = partitions[hash(key, this.#seed) % PARTITIONS] as Partition;
      partition.unwritten += `${key} ${occurrence.file} ${occurrence.line} ${occurrence.sizeBytes} ${occurrence.checksum}\n`;
      if (partition.unwritten.length >= WRITE_LENGTH) flush(partition, file);
      return;
    }
    const earlier = this.#seen.get(key);
    this.#seen.set(key, occurrence);
    if (earlier === undefined) this.#seenBytes += key.length + ENTRY_BYTES;
    else this.#onDuplicate(Buffer.from(key, 'base64'), earlier, occurrence);
    if (this.#seenBytes <= this.#memoryBytes || this.#seen.size === 1) return;
    const file = withTemporaryFiles(() => new ScratchFile());
    this.#spill = { file, partitions: Array.from({ length: PARTITIONS }, () => ({ extents: [], unwritten: '' })) };
    for (const [seen, latest] of this.#seen) this.#add(seen, latest);
    this.#seen.clear();
  }

  /** Reports the duplicates among the keys that were moved to disk. */
  async finish(signal?: AbortSignal): Promise<void> {
    if (this.#spill === undefined) return;
    const { file: scratch, partitions } = this.#spill;
    for (const partition of partitions) {
      signal?.throwIfAborted();
      flush(partition, scratch);
      using keys = new DuplicateKeys(this.#onDuplicate, this.#memoryBytes, this.#seed + 1);
      for (const { position, length } of partition.extents) {
        await setImmediate();
        for (const entry of scratch.read(position, length).toString().split('\n').slice(0, -1)) {
          const [key = '', file, line, sizeBytes, checksum] = entry.split(' ');
          keys.#add(key, {
            file: Number(file),
            line: Number(line),
            sizeBytes: Number(sizeBytes),
            checksum: Number(checksum),
          });
        }
      }
      await keys.finish(signal);
    }
  }

  [Symbol.dispose](): void {
    this.#spill?.file.close();
    this.#spill = undefined;
  }
}

/** Throws UsageError if two records with one key differ. If they are equal nothing is lost, and it only warns. */
export function reportDuplicate(
  paths: readonly string[],
  warnings: Warnings,
  { earlier, later, what, remedy }: { earlier: Occurrence; later: Occurrence; what: string; remedy: string },
): void {
  const nameOf = ({ file }: Occurrence): string =>
    paths[file] === '-' ? 'standard input' : basename(paths[file] ?? '');
  const other = `${earlier.file === later.file ? '' : `${nameOf(earlier)}, `}line ${earlier.line}`;
  const problem = `${nameOf(later)}, line ${later.line}: duplicate ${what}`;
  if (earlier.checksum === later.checksum && earlier.sizeBytes === later.sizeBytes)
    warnings.add(`${problem} repeats the record of ${other}`);
  else
    throw new UsageError(
      `${problem} would replace the different record of ${other}. ${remedy}, or use --allow-duplicates to keep the last one`,
    );
}

function flush(partition: Partition, file: ScratchFile): void {
  const bytes = Buffer.from(partition.unwritten);
  partition.extents.push({ position: file.sizeBytes, length: bytes.length });
  partition.unwritten = '';
  withTemporaryFiles(() => file.append(bytes));
}

function withTemporaryFiles<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new UsageError(
      `cannot write the temporary files of the duplicate check: ${(error as Error).message}. Set TMPDIR, or use --allow-duplicates`,
    );
  }
}

/** Each step is non-linear, so keys that collide under one seed are spread by the next. */
function hash(text: string, seed: number): number {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  for (let i = 0; i < text.length; i++) {
    state = Math.imul(state ^ text.charCodeAt(i), 0x85ebca6b);
    state ^= state >>> 15;
  }
  return Math.imul(state, 0xc2b2ae35) >>> 16;
}
