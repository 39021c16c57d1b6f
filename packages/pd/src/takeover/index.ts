/** Replaces TiKV's PD with Tessera's, and back, for `tessera migrate pd`. */
export type { Connect, Finding } from './common.ts';
export { PdMove, type StopCommand } from './move.ts';
export { revertPd } from './revert.ts';
