/** The switchover of a running cluster from TiKV to Tessera, and back, for `tessera migrate`. */
export type { Connect } from '@tessera/pd/takeover';
export type { PreflightFinding } from './findings.ts';
export { PdSwitchover, type StopCommand } from './pd/pd-switchover.ts';
export { revertPd } from './pd/revert.ts';
export { IMPLEMENTATION_NAMES, type Implementation } from './stores/pd-admin.ts';
export { IGNORABLE_CHECKS, type IgnorableCheck } from './stores/preflight.ts';
export { StoreSwitchover, type SwitchoverEvent } from './stores/store-switchover.ts';
export { SwitchoverError } from './switchover-error.ts';
