/** The interface of a measured engine, with the few operations that the benchmark needs. */
import type { Shape } from './shape.ts';

export interface SubjectOptions {
  readonly memtableBytes: number;
  readonly levelBaseBytes: number;
  readonly cacheBytes: number;
}

/** Methods return promises only if the engine has no synchronous call, or if the data is not in memory. */
export interface Subject {
  open(directory: string, shape: Shape, options: SubjectOptions): Promise<void>;
  /** Writes one batch. */
  write(numbers: Uint32Array, from: number, to: number, value: Uint8Array): void;
  /** Called between batches. Lets background work run, and waits if it has fallen behind. */
  breathe(): Promise<void>;
  /** Moves all data into compacted files. */
  compact(): Promise<void>;
  /** Waits for pending flushes and compactions. */
  settle(): Promise<void>;
  /** Returns whether the key exists. */
  get(number: number, last?: number): boolean | Promise<boolean>;
  seek(number: number): void | Promise<void>;
  /** Reads the length and one byte of every key and value, and returns the number of rows. */
  scan(reverse: boolean): number | Promise<number>;
  /** Returns the bytes written to files so far, if the engine reports them. */
  writtenBytes(): number | undefined;
  close(): Promise<void>;
}
