/**
 * The tests of the previous release that this checkout must fail, each with the wrong result that it has corrected. A new
 * refusal is never such a correction. Empty the list after a release.
 */
interface Exception {
  readonly file: string;
  readonly tests: readonly string[];
  readonly wrongResult: string;
}

export const EXCEPTIONS: readonly Exception[] = [];
