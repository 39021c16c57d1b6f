/** Replaces TiKV's PD with Tessera's, and back, for `tessera migrate pd`. */
export type { Connect } from './common.ts';
export { PdMove } from './move.ts';
export { revertPd } from './revert.ts';
