/** What the simulator needs to inject bugs. */
export { RegionCall } from '../routing/call.ts';
export { RangeFence } from '../txn/range-fence.ts';
export { ReadSet } from '../txn/read-set.ts';
export { ReadValidator } from '../txn/read-validator.ts';
export { Transaction } from '../txn/transaction.ts';
