/** The output interface of a merge, and the description of its output files. */
import type { Disk } from '@tessera/env';
import type { SstSummary } from '../../table-summary.ts';

export interface SstWriter {
  readonly disk: Disk;
  readonly directory: string;
  newFileNumber(): Promise<number>;
  /** Waits until the rate limiter allows `bytes` more bytes to be written. */
  mayWrite(bytes: number): Promise<void>;
  /** Throws if the job has been canceled. */
  betweenSteps(): Promise<void>;
}

export interface OutputTable {
  readonly number: number;
  readonly path: string;
  readonly summary: SstSummary;
}
