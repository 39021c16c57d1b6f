/** Reads MVCC versions and locks. The `txn` layer above modifies them. */
export { hidesTxnRows, isTxnRow, mayBeTxnRow, recordsOfValues } from '../raw/txn-rows.ts';
export * from './lock-info.ts';
export * from './lock-scan.ts';
export * from './mvcc-error.ts';
export * from './mvcc-info.ts';
export * from './mvcc-reader.ts';
export * from './mvcc-rows.ts';
export * from './mvcc-scan.ts';
export * from './point-get.ts';
export type { RowBlock } from './row-block.ts';
export { RowCounter } from './row-counter.ts';
export { RowScanner } from './row-scanner.ts';
export { txnIterator } from './txn-iterator.ts';
