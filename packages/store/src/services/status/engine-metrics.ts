/**
 * Metrics of the LSM engine, its garbage collection and flow control, under TiKV's names. They are collected at scrape
 * time.
 */

import {
  CF,
  CF_NAMES,
  COLUMN_FAMILIES,
  type ColumnFamily,
  type EngineStats,
  GARBAGE_BOUNDS,
  type KvEngine,
  LsmEngine,
} from '@tessera/engine';
import { family, type Sample } from '@tessera/profiling/metrics';
import type { FlowControlledKv } from '@tessera/storage';

/** RocksDB's names for compaction reasons, as TiKV reports them. The last one has no RocksDB equivalent. */
const REASONS = [
  ['size', 'LevelMaxLevelSize'],
  ['garbage', 'FilesMarkedForCompaction'],
  ['request', 'ManualCompaction'],
  ['blobs', 'BlobFiles'],
] as const;

/** The totals that the store has applied to the engine, and that requests have read from it. */
type Traffic = Readonly<Record<'written' | 'read', { readonly bytes: number; readonly keys: number }>>;

export function engineMetrics(engine: KvEngine, traffic: Traffic): string {
  if (!(engine instanceof LsmEngine)) return '';
  const stats = engine.stats();
  const signals = engine.signals();
  return [
    tableMetrics(stats),
    memoryMetrics(stats),
    family('tikv_engine_num_immutable_mem_table', 'gauge', 'Number of immutable mem-table', [
      ['db="kv",cf="all"', signals.immutableMemtables],
    ]),
    family(
      'tikv_engine_pending_compaction_bytes',
      'gauge',
      'Pending compaction bytes',
      COLUMN_FAMILIES.map((cf): Sample => [`db="kv",cf="${CF_NAMES[cf]}"`, signals.pendingCompactionBytes[cf] ?? 0]),
    ),
    family('tikv_engine_block_cache_size_bytes', 'gauge', 'Usage of the block cache', [
      ['db="kv",cf="all"', stats.cacheUsedBytes],
    ]),
    blobMetrics(stats),
    family(
      'tikv_engine_compaction_reason',
      'counter',
      'Number of compactions, by reason',
      stats.compactionReasons.flatMap((counts, cf) =>
        REASONS.map(
          ([reason, name]): Sample => [`db="kv",cf="${CF_NAMES[cf as ColumnFamily]}",reason="${name}"`, counts[reason]],
        ),
      ),
    ),
    flowMetrics(stats, traffic),
    family('tikv_engine_compaction_key_drop', 'counter', 'Count the reasons for key drop during compaction', [
      ['db="kv",type="compaction_key_drop_obsolete"', stats.entriesDropped],
      ['db="kv",type="compaction_key_drop_user"', stats.entriesFiltered],
    ]),
    family('tikv_engine_event_total', 'counter', 'Number of engine events', [
      ['db="kv",cf="all",type="flush"', stats.flushes],
      // Without a write-ahead log, every snapshot and shutdown flushes. `TiKV_GC_can_not_work` would take the resulting
      // compactions as a sign that much has been written.
      ...COLUMN_FAMILIES.flatMap((cf): Sample[] => {
        const small = stats.smallCompactions[cf] ?? 0;
        return [
          [`db="kv",cf="${CF_NAMES[cf]}",type="compaction"`, compactionsOf(stats, cf) - small],
          [`db="kv",cf="${CF_NAMES[cf]}",type="small_compaction"`, small],
        ];
      }),
      ['db="kv",cf="all",type="failure"', stats.failures],
    ]),
    garbageMetrics(stats),
    family('tessera_engine_busy_seconds', 'counter', 'Total time spent in flushes and compactions', [
      ['type="flush"', stats.flushMs / 1000],
      ['type="compaction"', stats.compactionMs / 1000],
    ]),
    family(
      'tessera_engine_writes_refused_total',
      'counter',
      'Number of writes rejected because too many memtables were waiting to be flushed',
      [['', stats.writesRejected]],
    ),
    family(
      'tessera_engine_rate_limit_waits_total',
      'counter',
      'Number of background writes delayed by the rate limiter',
      [['', stats.rateWaits]],
    ),
    family('tessera_engine_block_loads_total', 'counter', 'Number of reads that had to load a block from disk', [
      ['', stats.blockLoads],
    ]),
  ].join('');
}

/** The MVCC versions and expired keys that compactions have removed. */
function garbageMetrics(stats: EngineStats): string {
  const removed = (name: string): number => stats.filterCounts.get(name) ?? 0;
  return [
    family('tikv_gc_compaction_filtered', 'counter', 'Number of MVCC versions removed by the compaction filter', [
      ['key_mode="txn"', removed('versions')],
    ]),
    family(
      'tikv_gc_compaction_mvcc_rollback',
      'counter',
      'Number of rollback and lock records removed by the compaction filter',
      [['key_mode="txn"', removed('rollbacksAndLocks')]],
    ),
    family('tikv_gc_compaction_filter_perform', 'counter', 'Number of compactions that ran the GC compaction filter', [
      ['key_mode="txn"', removed('mvccRuns')],
      ['key_mode="raw"', removed('rawRuns')],
    ]),
    family(
      'tikv_gc_compaction_filter_skip',
      'counter',
      'Number of write CF compactions that skipped the GC compaction filter',
      [['key_mode="txn"', Math.max(0, compactionsOf(stats, CF.write) - removed('mvccRuns'))]],
    ),
    family('tikv_ttl_expire_kv_count_total', 'counter', 'Number of expired keys removed by compactions', [
      ['', removed('expiredPairs')],
    ]),
    family('tikv_ttl_expire_kv_size_total', 'counter', 'Bytes of expired keys and values removed by compactions', [
      ['', removed('expiredBytes')],
    ]),
    family('tikv_gc_compaction_failure', 'counter', 'Number of records that the compaction filter could not parse', [
      ['key_mode="txn",type="filter"', removed('errors')],
    ]),
  ].join('');
}

function compactionsOf({ compactionReasons }: EngineStats, cf: ColumnFamily): number {
  return Object.values(compactionReasons[cf] ?? {}).reduce((sum, count) => sum + count, 0);
}

function flowMetrics(stats: EngineStats, { written, read }: Traffic): string {
  return [
    family('tikv_engine_compaction_flow_bytes', 'counter', 'Bytes of compaction read/written', [
      ['db="kv",type="bytes_read"', stats.compactionReadBytes],
      ['db="kv",type="bytes_written"', stats.compactionWrittenBytes],
    ]),
    family('tikv_engine_flow_bytes', 'counter', 'Bytes and keys of read/written', [
      ['db="kv",type="flush_write_bytes"', stats.flushedBytes],
      // Dashboards show RocksDB's write-ahead log as the write throughput. It has each applied write once.
      ['db="kv",type="wal_file_bytes"', written.bytes],
      ['db="kv",type="bytes_written"', written.bytes],
      ['db="kv",type="keys_written"', written.keys],
      ['db="kv",type="bytes_read"', read.bytes],
      ['db="kv",type="keys_read"', read.keys],
    ]),
    family('tikv_io_bytes', 'counter', 'Bytes of disk I/O by flushes and compactions', [
      ['type="flush",op="write"', stats.flushedBytes],
      ['type="compaction",op="read"', stats.compactionReadBytes],
      ['type="compaction",op="write"', stats.compactionWrittenBytes],
    ]),
  ].join('');
}

/** SST file statistics by column family and level. */
function tableMetrics(stats: EngineStats): string {
  const counts: Sample[] = [];
  const levelBytes: Sample[] = [];
  const entries: Sample[] = [];
  for (const cf of COLUMN_FAMILIES) {
    stats.levels[cf]?.forEach(({ files, sizeBytes }, level) => {
      counts.push([`db="kv",cf="${CF_NAMES[cf]}",level="${level}"`, files]);
      levelBytes.push([`cf="${CF_NAMES[cf]}",level="${level}"`, sizeBytes]);
    });
    const total = stats.tables[cf];
    if (total === undefined) continue;
    entries.push([`cf="${CF_NAMES[cf]}",type="all"`, total.entries]);
    entries.push([`cf="${CF_NAMES[cf]}",type="deletion"`, total.deletions]);
    entries.push([`cf="${CF_NAMES[cf]}",type="range_deletion"`, total.rangeDeletions]);
  }
  return [
    family('tikv_engine_num_files_at_level', 'gauge', 'Number of files at each level', counts),
    family('tessera_engine_level_bytes', 'gauge', 'Total size of the SST files at each level', levelBytes),
    family('tessera_engine_table_entries', 'gauge', 'Number of entries and tombstones in all SST files', entries),
  ].join('');
}

function memoryMetrics(stats: EngineStats): string {
  return [
    family('tikv_engine_memory_bytes', 'gauge', 'Sizes of each part in memory', [
      ['db="kv",cf="all",type="mem-tables"', stats.memtableBytes],
      ['db="kv",cf="all",type="mem-tables-free"', stats.memtableFreeBytes],
      ['db="kv",cf="all",type="block-cache"', stats.cacheUsedBytes],
    ]),
    family('tikv_engine_num_snapshots', 'gauge', 'Number of unreleased snapshots', [['db="kv"', stats.snapshots]]),
    family('tikv_engine_num_running_flushes', 'gauge', 'Number of running flushes', [
      ['db="kv"', stats.runningFlushes],
    ]),
    family('tikv_engine_num_running_compactions', 'gauge', 'Number of running compactions', [
      ['db="kv"', stats.runningCompactions],
    ]),
    family('tikv_engine_file_status', 'counter', 'Number of different status of files', [
      ['db="kv",type="no_file_opens"', stats.fileOpens],
    ]),
    family(
      'tessera_engine_file_reads_total',
      'counter',
      'Number of reads from SST files and blob files, except those of helper threads',
      [['', stats.fileReads]],
    ),
    family('tessera_engine_open_files', 'gauge', 'Number of SST files and blob files open for reading', [
      ['', stats.openFiles],
    ]),
  ].join('');
}

/** Uses Titan's metric names. The `cf` label is always the column family whose values are stored in blob files. */
function blobMetrics({ blobs, ...stats }: EngineStats): string {
  const one = (value: number): Sample[] => [['db="kv",cf="default"', value]];
  return [
    family('tikv_engine_titandb_num_live_blob_file', 'gauge', 'Number of live blob files', one(blobs.files)),
    family('tikv_engine_titandb_live_blob_file_size', 'gauge', 'Size of live blob files', one(blobs.sizeBytes)),
    family(
      'tikv_engine_titandb_num_obsolete_blob_file',
      'gauge',
      'Number of obsolete blob files',
      one(blobs.obsoleteFiles),
    ),
    family(
      'tikv_engine_titandb_obsolete_blob_file_size',
      'gauge',
      'Size of obsolete blob files',
      one(blobs.obsoleteBytes),
    ),
    family(
      'tessera_engine_live_blob_bytes',
      'gauge',
      'Bytes in blob files that SST files still reference',
      one(blobs.liveBytes),
    ),
    family(
      'tikv_engine_titandb_blob_file_discardable_ratio',
      'gauge',
      'Number of blob files, bucketed by their percentage of garbage',
      blobs.byGarbage.map((files, i): Sample => [`db="kv",cf="default",ratio="le${GARBAGE_BOUNDS[i]}"`, files]),
    ),
    family('tikv_engine_blob_flow_bytes', 'counter', 'Bytes and keys of values written to blob files', [
      ['db="kv",type="keys_written"', stats.blobValues],
      ['db="kv",type="bytes_written"', stats.blobValueBytes],
    ]),
    family('tikv_engine_blob_gc_flow_bytes', 'counter', 'Bytes and keys of values relocated by blob GC', [
      ['db="kv",type="keys_relocated"', stats.blobValuesMoved],
      ['db="kv",type="bytes_relocated"', stats.blobBytesMoved],
    ]),
    family('tikv_engine_blob_gc_action_count', 'counter', 'Number of compactions triggered by blob GC', [
      ['db="kv",type="gc_success"', stats.blobGcs],
      ['db="kv",type="gc_failure"', stats.blobGcFailures],
    ]),
  ].join('');
}

export function flowControlMetrics(kv: FlowControlledKv): string {
  const { rate, discardRatio, flow, delayed, refused } = kv.controller;
  return [
    family('tikv_scheduler_throttle_flow', 'gauge', 'Foreground write limit in bytes per second, or 0 if unlimited', [
      ['', Number.isFinite(rate) ? Math.round(rate) : 0],
    ]),
    family('tikv_scheduler_write_flow', 'gauge', 'Recent foreground write throughput in bytes per second', [
      ['', Math.round(flow)],
    ]),
    // TiKV reports this in hundredths of a percent.
    family(
      'tikv_scheduler_discard_ratio',
      'gauge',
      'Share of writes rejected by flow control, in hundredths of a percent',
      [['', Math.round(discardRatio * 1e4)]],
    ),
    family('tikv_scheduler_throttle_action_total', 'counter', 'Number of writes delayed or rejected by flow control', [
      ['cf="all",type="delay"', delayed],
      ['cf="all",type="refuse"', refused],
    ]),
  ].join('');
}
