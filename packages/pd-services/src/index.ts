/** A PD member of a cluster, with all its services. */
import { type Env, withScheduler } from '@tessera/env';
import type { Pd, PdConfig, PdOptions } from '@tessera/pd';
import { MANAGEMENT } from '@tessera/pd/management';
import { assemblePd } from './assemble.ts';

/**
 * Starts a PD member. Resolves when the cluster has an ID and a leader, so the initial members of a new cluster must be
 * started together.
 *
 * Rejects with ConfigError if the config is invalid, DiskError if the data directory is in use, JournalCorruptError if
 * the journal is corrupt, and NetworkError if a port is in use.
 */
export function createPd(env: Env, config: PdConfig, options: PdOptions = {}): Promise<Pd> {
  return assemblePd(withScheduler(env), config, options, MANAGEMENT);
}
