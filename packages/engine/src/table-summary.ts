/** The metadata of an SST file that is available without reading the file. */

/** The part of one blob file that an SST file references. */
export interface BlobUse {
  readonly number: number;
  readonly entries: number;
  /** The total size of the referenced records. */
  readonly bytes: number;
}

/**
 * The cumulative size and entry count of an SST file up to `key`. The size is that of the uncompressed keys and values,
 * including those in blob files, and the last sample covers the whole file. Before `SINCE.rawSizeSamples`, the
 * size was the offset in the file, and the last sample could be missing.
 */
export interface SizeSample {
  readonly key: string;
  readonly sizeBytes: number;
  readonly entries: number;
}

/** The summary of a finished SST file, as stored in the manifest. */
export interface SstSummary {
  readonly sizeBytes: number;
  readonly entries: number;
  readonly deletions: number;
  readonly rangeDeletions: number;
  /** The first and last user key, including range deletions. */
  readonly smallest: string;
  readonly largest: string;
  /** Whether `largest` is the exclusive end of a range deletion. */
  readonly largestExclusive: boolean;
  readonly smallestSequence: number;
  readonly largestSequence: number;
  readonly samples: readonly SizeSample[];
  /** The file's blob references, grouped by blob file. */
  readonly blobs: readonly BlobUse[];
}
