/**
 * What the simulator needs to corrupt indexes and to inject bugs. Importing this module also loads the code of tables,
 * which would otherwise be loaded on first use, at a virtual time that differs from run to run.
 */
import '../read/local-plan.ts';
import '../migration/migrate.ts';
import '../table.ts';

export { LiveTable } from '../catalog/live-table.ts';
export { Layout } from '../definition/layout.ts';
export { indexPrefix, rangeOfPrefix } from '../definition/table-keys.ts';
export { MigrationLog } from '../migration/migration-log.ts';
