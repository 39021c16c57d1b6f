/** A PD member without services, for the tests of this package. */
import type { Env } from '@tessera/env';
import type { PdConfig } from '../config/items.ts';
import { MANAGEMENT } from '../management.ts';
import { startPd } from '../pd.ts';
import type { Pd, PdOptions } from '../pd-api.ts';

export function createPd(env: Env, config: PdConfig, options: PdOptions = {}): Promise<Pd> {
  return startPd(env, config, options, { management: MANAGEMENT, services: [] });
}
