/** Live migration between TiKV and Tessera, for `tessera migrate`. */
export { Migration, type MigrationEvent, type MigrationOptions } from './migration.ts';
export { IMPLEMENTATION_NAMES, type Implementation } from './pd-admin.ts';
export { IGNORABLE_CHECKS, type IgnorableCheck } from './preflight.ts';
