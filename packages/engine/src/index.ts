/** The storage engine: the `KvEngine` interface and its implementations in memory and as an LSM tree. */
export { type InspectedEntry, inspectBlobs, inspectManifest, inspectTable } from './inspect.ts';
export { spansWithin, spansWithout, unionOfSpans } from './key-spans.ts';
export * from './kv-engine.ts';
export { LmdbEngine } from './lmdb/lmdb-engine.ts';
export { compareRanges, KIND_PUT } from './lsm/common/coding.ts';
export { ExternalTableWriter, externalTableBounds, readExternalTable } from './lsm/external-table.ts';
export { checkTable, checkTableFile } from './lsm/ingest.ts';
export { LsmEngine } from './lsm/lsm-engine.ts';
export type { BlobSettings, LsmOptions } from './lsm/options.ts';
export { ReaderCache, type ReaderSnapshot } from './lsm/read/reader-cache.ts';
export { openSnapshot } from './lsm/read/sequential-snapshot.ts';
export { type EngineStats, GARBAGE_BOUNDS } from './lsm/statistics.ts';
export type {
  CompactionFilter,
  FilterJob,
  GarbageJudge,
  MergePolicy,
  PolicyModule,
  Remedy,
  SampledEntry,
} from './lsm/table/policy.ts';
export { RangeIndex } from './lsm/table/range-index.ts';
export type { Compression } from './lsm/table/sealed-block.ts';
export { SstBuilder, type TableCollector } from './lsm/table/table-builder.ts';
export type { EntryVisitor } from './lsm/table/table-check.ts';
export { readCounts } from './read-counts.ts';
export type { SstSummary } from './table-summary.ts';
export {
  BATCH_DELETE,
  BATCH_DELETE_RANGE,
  BATCH_PUT,
  BatchCursor,
  type SliceSource,
  WriteBatch,
} from './write-batch.ts';
