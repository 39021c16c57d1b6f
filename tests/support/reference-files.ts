/**
 * Files that say how TiKV and etcd's raft behave; some tests compare ours with them. They are not part of this repository, and these
 * tests are skipped where they are absent. `TESSERA_REFERENCE` names their directory; without it they are looked for in `shared`
 * beside the checkout.
 *
 *   raft-cases/            the `testdata` folders of etcd-io/raft
 *   facts/wire.json        all messages, fields, enums and methods of TiKV's .proto files
 *   facts/config-tikv.txt  TiKV's configuration keys with their defaults, one a line
 *   facts/metrics-*.txt    the metrics of TiKV and of PD, one a line, with `D` where their boards draw it
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../tools/house.ts';

const DIRECTORY = process.env['TESSERA_REFERENCE'] ?? join(ROOT, '../shared');

export type ReferenceFile =
  | 'raft-cases'
  | 'facts/wire.json'
  | 'facts/config-tikv.txt'
  | `facts/metrics-${'tikv' | 'pd'}.txt`;

/** Its path; undefined when it is absent. */
export function referenceFile(name: ReferenceFile): string | undefined {
  const path = join(DIRECTORY, name);
  return existsSync(path) ? path : undefined;
}
