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
    file: 'packages/client/src/table/migration/migrate.test.ts',
    tests: [
      'migrate: a loop that stops between its two calls is refused, wherever it is written',
      'identity: a loop of updateRows that stops after its first call is refused',
      'identity: after a kill, a loop over a list that the database does not hold is refused',
    ],
    wrongResult:
      'A migration without a loop could not resume after a step without an id. These loops make one call in each run, ' +
      'so nothing distinguishes them from such a migration, and their step is skipped with a warning.',
  },
  {
    file: 'tests/integration/settings.test.ts',
    tests: [
      'settings: unkept promises and an expiring certificate are reported everywhere, and SIGHUP reopens the logs',
    ],
    wrongResult: 'rocksdb.max-background-jobs was ignored, and the test expects it among the keys without effect.',
  },
  {
    file: 'tests/integration/threads.test.ts',
    tests: ['store --threads: two stores in one process serve, stop together, and restart with their data'],
    wrongResult: 'Reads could occupy all six disk threads of a store and delay its raft log, and the test expects six.',
  },
];
