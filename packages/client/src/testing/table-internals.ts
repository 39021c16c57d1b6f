/**
 * What the simulator needs to corrupt indexes and to inject bugs. Importing this module also loads the code of tables,
 * which would otherwise be loaded on first use, at a virtual time that differs from run to run.
 */
import '../table/local-plan.ts';
import '../table/migrate.ts';
import '../table/table.ts';

export { Layout } from '../table/layout.ts';
export { LiveTable } from '../table/live-table.ts';
export { MigrationLog } from '../table/migration-log.ts';
export { identify } from '../table/step-identity.ts';
export { indexPrefix, rangeOfPrefix } from '../table/table-keys.ts';
export { ReadSet } from '../txn/read-set.ts';
export { ReadValidator } from '../txn/read-validator.ts';
export { Transaction } from '../txn/transaction.ts';
