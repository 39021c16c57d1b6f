/**
 * The tests of the previous release that this checkout must fail, each with the wrong result that it has corrected. A new
 * refusal is never such a correction. Empty the list after a release.
 */
interface Exception {
  readonly file: string;
  readonly tests: readonly string[];
  readonly wrongResult: string;
}

export const EXCEPTIONS: readonly Exception[] = [
  {
    file: 'packages/client/src/routing/router.test.ts',
    tests: [
      'router: an aborted signal cancels a call immediately, wherever it is waiting',
      'router: closing rejects pending and later calls, and leaves nothing running',
    ],
    wrongResult: 'A put was sent while an earlier get of its key was pending, so the get could return the later value.',
  },
];
