/** The state of a migration in PD. A command that stops, reverses or resumes a migration changes it first. */

import { type BulkCluster, PdRecord } from '@tessera/backup/cluster';
import { PD_KEYS } from '@tessera/codec';
import { SwitchoverError } from '../switchover-error.ts';
import type { Implementation, StoreWeights } from './pd-admin.ts';

const KEY = PD_KEYS.migration;

export interface SwitchoverRecord {
  readonly to: Implementation;
  /** `started` does not imply that a command is running, because the command may have been interrupted. */
  readonly phase: 'prepared' | 'started' | 'stopped';
  /** The values that PD's scheduling limits had before the migration. */
  readonly limits: Readonly<Record<string, number>>;
  /** The previous weights of the stores whose weights the migration has changed, by store ID. */
  readonly weights: Readonly<Record<number, StoreWeights>>;
  /** The store whose replicas have been compared, and which PD is draining or is about to drain. */
  readonly draining?: number | undefined;
}

export function switchoverRecord(cluster: BulkCluster, signal: AbortSignal | undefined): PdRecord<SwitchoverRecord> {
  return new PdRecord(cluster, { key: KEY, invalid, superseded, signal });
}

function invalid(text: string, format: number): SwitchoverError {
  return new SwitchoverError(
    'Migration:Refused',
    `PD's key ${KEY} is not a migration record of format ${format}: ${text}. ` +
      'Continue with the release that started the migration',
  );
}

function superseded(): SwitchoverError {
  const text = 'another "migrate" command has stopped, reversed or taken over the migration: see "migrate status"';
  return new SwitchoverError('Migration:Superseded', text);
}
