/** The key range of an SST file. */
/** The bounds include range deletions. Keys are latin1 strings. */
export interface KeyBounds {
  readonly smallest: string;
  readonly largest: string;
  /** Whether `largest` is the exclusive end of a range deletion. */
  readonly largestExclusive: boolean;
}
