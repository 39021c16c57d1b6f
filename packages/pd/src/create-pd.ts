/** A PD member of a cluster, which has all its code from the start. */
import type { Env } from '@tessera/env';
import type { PdConfig } from './config/items.ts';
import { startManagement } from './management.ts';
import { assemblePd } from './pd.ts';
import type { Pd, PdOptions } from './pd-api.ts';

export type { Pd, PdOptions };

/**
 * Starts a PD member. Resolves when the cluster has an ID and a leader, so the initial members of a new cluster must be
 * started together.
 *
 * Rejects with ConfigError if the config is invalid, DiskError if the data directory is in use, JournalCorruptError if
 * the journal is corrupt, and NetworkError if a port is in use.
 */
export async function createPd(env: Env, config: PdConfig, options: PdOptions = {}): Promise<Pd> {
  return await assemblePd(env, config, options, { load: async () => startManagement, isDeferred: false });
}
