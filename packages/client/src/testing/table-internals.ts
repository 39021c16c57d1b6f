/**
 * What the simulator needs to corrupt indexes and to inject bugs. Importing this module also loads the code of tables,
 * which would otherwise be loaded on first use, at a virtual time that differs from run to run.
 */
import '../table/read/local-plan.ts';
import '../table/migration/migrate.ts';
import '../table/table.ts';

export { LiveTable } from '../table/catalog/live-table.ts';
export { Layout } from '../table/definition/layout.ts';
export { indexPrefix, rangeOfPrefix } from '../table/definition/table-keys.ts';
export { MigrationLog } from '../table/migration/migration-log.ts';
export { identify } from '../table/migration/step-identity.ts';
export { ReadSet } from '../txn/read-set.ts';
export { ReadValidator } from '../txn/read-validator.ts';
export { Transaction } from '../txn/transaction.ts';
