/** Locates the files that conformance tests compare Tessera with. `tests/facts/README.md` describes them. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../tools/house.ts';

export function factsFile(name: 'wire.json' | 'config-tikv.txt' | `metrics-${'tikv' | 'pd'}.txt`): string {
  return join(ROOT, 'tests/facts', name);
}

/**
 * Returns the folder with the test files of etcd-io/raft, or undefined if it does not exist. The folder is in
 * `TESSERA_REFERENCE`, which defaults to a directory named `shared` next to the checkout.
 */
export function publicRaftCases(): string | undefined {
  const path = join(process.env['TESSERA_REFERENCE'] ?? join(ROOT, '../shared'), 'raft-cases');
  return existsSync(path) ? path : undefined;
}
