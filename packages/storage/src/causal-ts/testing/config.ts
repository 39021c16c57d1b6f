/** The defaults of the store's configuration, for the tests of this package. */
import type { CausalTsConfig } from '../causal-ts.ts';

export function defaultCausalTsConfig(): CausalTsConfig {
  return { renewIntervalMs: 100, batchMin: 100, batchMax: 8192, aheadMs: 3000 };
}
