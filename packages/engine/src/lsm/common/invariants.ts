/**
 * The switch for checks that are too expensive for production, like the `invariants` build tag of pebble. With it, the merges
 * compare keys in full wherever they would rely on a remembered prefix length, and assert that both results agree.
 */
export let checksInvariants = false;

/** Turns the checks on for all engines of this thread. `tools/test-setup.ts` calls this for every test. */
export function enableInvariantChecks(): void {
  checksInvariants = true;
}
