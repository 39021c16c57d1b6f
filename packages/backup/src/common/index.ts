/** Access to the regions, stores and records of a cluster, for other packages that run long jobs on it. */
export { BulkCluster, Retry } from './bulk-cluster.ts';
export { allRawKeys, hasChangefeeds, isVersionedKey } from './inventory.ts';
export { PdRecord } from './pd-record.ts';
export { readRawApi } from './raw-api.ts';
export { SafePoint } from './safe-point.ts';
