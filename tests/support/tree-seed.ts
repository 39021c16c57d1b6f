/**
 * A seed that is derived from the state of the repository. Every commit tests new cases, and a repeated run tests the
 * same ones.
 */
import { spawnSync } from 'node:child_process';

/** Derives the seed from the checked-out tree, or from the clock if git is unavailable. */
export function seedOfTree(): number {
  const { stdout } = spawnSync('git', ['rev-parse', 'HEAD^{tree}'], { cwd: import.meta.dirname, encoding: 'utf8' });
  return /^[0-9a-f]{40}/.test(stdout ?? '') ? Number.parseInt(stdout.slice(0, 8), 16) : Date.now();
}

/** Returns every `shares`-th item, starting at one that depends on the tree. `TESSERA_TEST_ALL=1` selects all items. */
export function shareOfTree<T>(items: readonly T[], shares: number): readonly T[] {
  if (process.env['TESSERA_TEST_ALL'] === '1') return items;
  const first = seedOfTree() % shares;
  return items.filter((_, i) => i % shares === first);
}
