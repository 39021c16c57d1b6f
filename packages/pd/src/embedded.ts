/** The PD of an embedded database. It imports only the core, and loads `management.ts` on first use. */
import type { Env } from '@tessera/env';
import type { PdConfig } from './config/items.ts';
import { assemblePd } from './pd.ts';
import type { Pd } from './pd-api.ts';

export { parsePdConfig } from './config/config.ts';
export type { Pd, PdConfig };

/** Keyspaces need the schedulers from the start, because those split the regions at their boundaries. */
export function createEmbeddedPd(
  env: Env,
  config: PdConfig,
  { usesKeyspaces }: { usesKeyspaces: boolean },
): Promise<Pd> {
  const load = async () => (await import('./management.ts')).startManagement;
  const options = { isEmbedded: true, marksSnapshots: true, splitsDefaultKeyspace: usesKeyspaces };
  return assemblePd(env, config, options, { load, isDeferred: !usesKeyspaces });
}
