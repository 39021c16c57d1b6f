/**
 * Every configuration key that takes effect, by its dotted path. Parsing, validation, the sample file, GET and POST /config
 * and the command line all use this table. Names and defaults are TiKV's (`etc/config-template.toml`) unless the
 * description states otherwise.
 */

import type { ConfigItem, ConfigOf } from '@tessera/base/config';
import { DISK_ITEMS } from './disk-items.ts';
import { FEED_ITEMS } from './feed-items.ts';
import { IMPORT_ITEMS } from './import-items.ts';
import {
  duration,
  flag,
  float,
  HOUR,
  integer,
  KIB,
  list,
  MIB,
  MINUTE,
  ONLINE,
  SECOND,
  size,
  text,
} from './item-kinds.ts';
import { LOG_ITEMS } from './log-items.ts';
import { METERING_ITEMS } from './metering-items.ts';
import { RAFTSTORE_ITEMS } from './raftstore-items.ts';
import { REPAIR_ITEMS } from './repair-items.ts';
import { SECURITY_ITEMS } from './security-items.ts';
import { SERVER_ITEMS } from './server-items.ts';
import { SPLIT_ITEMS } from './split-items.ts';

export const BLOB_RUN_MODES = ['normal', 'read-only', 'fallback'] as const;
export const BLOB_COMPRESSIONS = ['none', 'zstd'] as const;

const dynamicLevelBytes = (family: string) =>
  flag(
    true,
    `Derive the level sizes of the ${family} column family from the size of its last level, which bounds space amplification.`,
  );

export const ITEMS = {
  'memory-usage-limit': size(
    0,
    'Memory limit of the process, as a size or a percentage such as "50%". 0 means 75% of the memory of the machine or cgroup.',
    {
      min: 0,
      ofMemory: true,
    },
  ),
  'memory-usage-high-water': float(
    0.9,
    'Fraction of memory-usage-limit at which garbage is collected. If that is not enough, caches shrink and work waits.',
    { min: 0.1, max: 1 },
  ),

  ...LOG_ITEMS,

  ...SERVER_ITEMS,
  ...METERING_ITEMS,

  'storage.data-dir': text('./tessera-store', 'Data directory of this store. The default in TiKV is "./".'),
  'storage.engine': text(
    'raft-kv',
    'Storage architecture. Only raft-kv is supported, in which raft replicates every region over one shared engine.',
    { oneOf: ['raft-kv'] },
  ),
  'storage.kv-engine': text(
    'lsm',
    'Storage engine: lsm, or lmdb, which needs the optional npm package. TiKV has no such setting.',
    {
      oneOf: ['lsm', 'lmdb'],
    },
  ),
  'storage.api-version': integer(
    1,
    'Encoding of keys and values: 1, or 2 for keyspaces and versioned raw keys. It cannot be changed once the store has data.',
    {
      min: 1,
      max: 2,
    },
  ),
  'storage.enable-ttl': flag(
    false,
    'Allow a time to live (TTL) on raw keys. It cannot be changed once the store has data, and must be true in API V2.',
  ),
  'storage.max-key-size': size(8192, 'Maximum size of a key in a write, in bytes.', {
    min: 1,
    max: MIB,
    bare: true,
    ...ONLINE,
  }),

  ...DISK_ITEMS,
  ...REPAIR_ITEMS,

  'storage.flush-interval': duration(
    10 * MINUTE,
    'Flush a memtable once it has held data for this long. 0s disables periodic flushes. TiKV has no such setting.',
    { max: 24 * HOUR, ...ONLINE },
  ),
  'storage.inline-reads': flag(
    true,
    'Read blocks that are probably in the page cache on the event loop, which saves CPU time. A read that hangs there freezes the store until it returns. In an embedded database, this also allows fast syncs on the event loop. TiKV has no such setting.',
  ),
  'storage.block-cache.capacity': size(
    256 * MIB,
    'Size of the cache for SST blocks, or a percentage of memory such as "45%". Unless it is set, the cache gets what remains of memory-usage-limit.',
    { min: 0, ofMemory: true, ...ONLINE },
  ),
  'storage.block-cache.auto-size': flag(
    true,
    'Let the block cache grow beyond 256 MiB even if neither its capacity nor memory-usage-limit is set. It is off in an embedded database and in the playground, which share their machine. TiKV has no such setting.',
  ),

  'rocksdb.defaultcf.write-buffer-size': size(64 * MIB, 'Size of one memtable. All column families share it.', {
    min: MIB,
    max: 1024 * MIB,
  }),
  'rocksdb.defaultcf.max-bytes-for-level-base': size(
    256 * MIB,
    'Target size of the level into which level 0 is compacted. It applies to all column families.',
    { min: MIB, ...ONLINE },
  ),
  'rocksdb.defaultcf.target-file-size-base': size(
    8 * MIB,
    'Target size of the SST files that compactions write. It applies to all column families.',
    { min: 64 * KIB, max: 1024 * MIB, ...ONLINE },
  ),
  'rocksdb.defaultcf.dynamic-level-bytes': dynamicLevelBytes('default'),
  'rocksdb.writecf.dynamic-level-bytes': dynamicLevelBytes('write'),
  'rocksdb.lockcf.dynamic-level-bytes': dynamicLevelBytes('lock'),
  'rocksdb.raftcf.dynamic-level-bytes': dynamicLevelBytes('raft'),
  'rocksdb.titan.enabled': flag(
    true,
    'Store large values in blob files, unless storage.enable-ttl is set. If false, existing blob files remain readable, but new values stay in SST files.',
  ),
  'rocksdb.titan.disable-gc': flag(
    false,
    'Disable garbage collection of blob files. Their space is then reclaimed only by ordinary compactions.',
    ONLINE,
  ),
  'rocksdb.defaultcf.titan.min-blob-size': size(32 * 1024, 'Minimum size of a value that is stored in a blob file.', {
    min: 1,
    ...ONLINE,
  }),
  'rocksdb.defaultcf.titan.blob-file-compression': text(
    'zstd',
    'Compression of each value in a blob file: none or zstd. The other algorithms of TiKV are accepted and treated as zstd.',
    {
      oneOf: BLOB_COMPRESSIONS,
      spellings: {
        no: 'none',
        snappy: 'zstd',
        zlib: 'zstd',
        bz2: 'zstd',
        bzip2: 'zstd',
        'zstd-not-final': 'zstd',
        lz4: 'zstd',
        lz4hc: 'zstd',
      },
    },
  ),
  'rocksdb.defaultcf.titan.discardable-ratio': float(
    0.5,
    'Fraction of garbage at which a blob file is garbage collected.',
    {
      max: 1,
      ...ONLINE,
    },
  ),
  'rocksdb.defaultcf.titan.blob-run-mode': text(
    'normal',
    'Mode of blob storage: normal, read-only (no new blobs are written) or fallback (compactions move values back into SST files).',
    {
      oneOf: BLOB_RUN_MODES,
      spellings: { knormal: 'normal', kreadonly: 'read-only', kfallback: 'fallback' },
      ...ONLINE,
    },
  ),
  'rocksdb.write-buffer-limit': size(
    0,
    'Maximum total size of all memtables. With 0, only flow control limits their number.',
    { min: 0 },
  ),
  'rocksdb.max-background-jobs': integer(
    0,
    'Maximum number of flushes and compactions that run at the same time. One is reserved for flushes, and one compaction can always run. 0 means one for each core, from 3 to 9, and 2 in an embedded database.',
    { min: 0, ...ONLINE },
  ),
  'rocksdb.max-open-files': integer(
    40_960,
    'Maximum number of SST and blob files that are kept open for reading. -1 means no limit.',
    { min: -1 },
  ),
  'storage.io-rate-limit.max-bytes-per-sec': size(
    0,
    'Maximum rate at which flushes and compactions write, like rocksdb.rate-bytes-per-sec. The lower of the two applies. 0 means no limit.',
    ONLINE,
  ),
  'storage.scheduler-pending-write-threshold': size(
    100 * MIB,
    'Reject transactional writes with ServerIsBusy while this many bytes are proposed but not yet applied.',
    { min: 1 },
  ),
  'rocksdb.rate-bytes-per-sec': size(
    10 * 1024 * MIB,
    'Maximum write throughput of flushes and compactions, in bytes per second. 0 means no limit.',
    {
      min: 0,
      ...ONLINE,
    },
  ),

  'storage.max-ts.max-drift': duration(
    60 * SECOND,
    'Maximum time by which the timestamp of a request may be ahead of the latest timestamp from PD.',
    {
      min: 1,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'storage.max-ts.cache-sync-interval': duration(
    15 * SECOND,
    'Interval at which the store fetches a timestamp from PD to enforce max-drift.',
    {
      min: 100,
      max: HOUR,
    },
  ),
  'storage.max-ts.action-on-invalid-update': text(
    'error',
    'Action when a timestamp exceeds max-drift: error rejects the request, and log only logs it. panic is treated as error, so that no client can stop a store.',
    { oneOf: ['error', 'log', 'panic'], ...ONLINE },
  ),

  'storage.flow-control.enable': flag(
    true,
    'Throttle writes, and eventually reject them, when flushes and compactions fall behind.',
    ONLINE,
  ),
  'storage.flow-control.memtables-threshold': integer(
    5,
    'Throttle writes when this many memtables are waiting to be flushed.',
    {
      min: 1,
      max: 15,
      ...ONLINE,
    },
  ),
  'storage.flow-control.l0-files-threshold': integer(
    20,
    'Throttle writes when a column family has this many L0 files.',
    {
      min: 1,
      ...ONLINE,
    },
  ),
  'storage.flow-control.soft-pending-compaction-bytes-limit': size(
    192 * 1024 * MIB,
    'Reject some writes when pending compaction bytes exceed this limit.',
    { min: MIB, ...ONLINE },
  ),
  'storage.flow-control.hard-pending-compaction-bytes-limit': size(
    1024 * 1024 * MIB,
    'Reject all writes when pending compaction bytes exceed this limit.',
    {
      min: 2 * MIB,
      ...ONLINE,
    },
  ),
  'raft-engine.dir': text('', 'Directory of the raft log. If empty, raft-engine in storage.data-dir is used.'),
  'raft-engine.target-file-size': size(
    64 * MIB,
    'Size of one segment file of the raft log. At most an eighth of purge-threshold is used.',
    {
      min: MIB,
      max: 1024 * MIB,
    },
  ),
  'raft-engine.purge-threshold': size(
    1024 * MIB,
    'Size limit of the raft log. Near it, the store flushes its memtables and truncates the logs that hold old files, even if a lagging replica then needs a snapshot.',
    {
      min: 2 * MIB,
    },
  ),
  'raft-engine.batch-compression-threshold': size(
    8192,
    'Compress raft log batches of at least this size. 0 disables compression.',
    { min: 0 },
  ),
  'raft-engine.recovery-mode': text(
    'tolerate-tail-corruption',
    'What a store does with a corrupt or outdated raft log. By default it restores the entries from other replicas, and does not start if a region has none. With tolerate-any-corruption it continues at once and may lose acknowledged writes; use that for one start only. absolute-consistency is the same as the default.',
    {
      oneOf: ['tolerate-tail-corruption', 'absolute-consistency', 'tolerate-any-corruption'],
      spellings: { 'tolerate-corrupted-tail-records': 'tolerate-tail-corruption' },
    },
  ),
  'raft-engine.max-concurrent-writes': integer(
    3,
    'Maximum number of concurrent writes to the raft log. They overlap only on a disk that takes at least 2 ms per synced write and is not slowed down by it, such as a network volume.',
    { min: 1, max: 16 },
  ),
  'raft-engine.memory-limit': size(64 * MIB, 'Size of the cache for raft log entries.', {
    min: 0,
  }),

  'causal-ts.renew-interval': duration(
    100,
    'Interval at which the cached timestamps for raw writes in API V2 are renewed.',
    {
      min: 1,
      max: MINUTE,
    },
  ),
  'causal-ts.renew-batch-min-size': integer(100, 'Minimum number of timestamps that one renewal requests from PD.', {
    min: 1,
    max: 10_000,
  }),
  'causal-ts.renew-batch-max-size': integer(8192, 'Maximum number of timestamps that one renewal requests from PD.', {
    min: 1,
    max: 10_000,
  }),
  'causal-ts.alloc-ahead-buffer': duration(
    3 * SECOND,
    'Cache enough timestamps for raw writes to continue for this long while PD is unavailable.',
    {
      min: 1,
      max: HOUR,
    },
  ),

  'pessimistic-txn.wait-for-lock-timeout': duration(
    SECOND,
    'Maximum time that a pessimistic lock request waits for another transaction to release its lock.',
    {
      min: 1,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'pessimistic-txn.wake-up-delay-duration': duration(
    20,
    'After a lock is released, the oldest waiter is woken first, and the other waiters after this delay.',
    {
      max: MINUTE,
      ...ONLINE,
    },
  ),
  'pessimistic-txn.pipelined': flag(
    true,
    'Acknowledge a pessimistic lock once it is proposed, without waiting for raft to commit it.',
    ONLINE,
  ),
  'pessimistic-txn.in-memory': flag(
    true,
    'Keep pessimistic locks in the memory of the leader instead of replicating them. This requires pipelined.',
    ONLINE,
  ),
  'pessimistic-txn.in-memory-peer-size-limit': size(
    512 * KIB,
    'Maximum memory for the in-memory pessimistic locks of one region.',
    {
      min: 0,
      ...ONLINE,
    },
  ),
  'pessimistic-txn.in-memory-instance-size-limit': size(
    100 * MIB,
    'Maximum memory for the in-memory pessimistic locks of the whole store.',
    {
      min: 0,
      ...ONLINE,
    },
  ),

  'gc.ratio-threshold': float(
    1.1,
    'A negative value pauses all garbage collection, as BR requires during a point-in-time restore. Any other value enables it.',
    { min: -1_000_000, ...ONLINE },
  ),
  'gc.batch-keys': integer(512, 'Maximum number of keys that garbage collection processes in one write.', {
    min: 1,
    max: 65_536,
    ...ONLINE,
  }),
  'gc.enable-compaction-filter': flag(
    true,
    'Remove MVCC versions below the GC safe point during compactions, instead of scanning regions for them.',
    ONLINE,
  ),
  'gc.max-write-bytes-per-sec': size(
    0,
    'Maximum write throughput of garbage collection, in bytes per second. 0 means no limit.',
    { min: 0, ...ONLINE },
  ),

  'resolved-ts.enable': flag(
    true,
    'Maintain resolved timestamps, up to which any replica can serve stale reads.',
    ONLINE,
  ),
  'resolved-ts.advance-ts-interval': duration(20 * SECOND, 'Interval at which resolved timestamps are advanced.', {
    min: 100,
    max: HOUR,
    ...ONLINE,
  }),

  ...FEED_ITEMS,

  'pd.endpoints': list(['127.0.0.1:2379'], 'Client addresses of the placement driver (PD) members.'),
  'pd.retry-interval': duration(300, 'Delay between attempts to connect to PD at startup.', { min: 10, max: HOUR }),
  'pd.retry-max-count': integer(-1, 'Maximum number of attempts to connect to PD at startup. -1 means no limit.', {
    min: -1,
  }),
  'pd.retry-log-every': integer(10, 'Log every Nth failed attempt to connect to PD.', { min: 1 }),

  'readpool.unified.max-thread-count': integer(
    -1,
    'Maximum number of reader threads, which run long coprocessor requests. -1 means 80% of the cores of the store but at least two, and none with fewer than two cores. 0 keeps all requests on the event loop.',
    { min: -1, ...ONLINE },
  ),
  'readpool.unified.min-thread-count': integer(
    0,
    'Number of reader threads that start with the first coprocessor request, and do not stop when they are idle. The default in TiKV is 1.',
    { min: 0, ...ONLINE },
  ),
  'readpool.unified.max-tasks-per-worker': integer(
    2000,
    'Maximum number of scans and coprocessor requests in progress. Further requests fail with ServerIsBusy.',
    { min: 2, ...ONLINE },
  ),

  'coprocessor.region-max-size': size(
    144 * MIB,
    'Split a region when it exceeds this size. The default is 1.5 times region-split-size.',
    { min: 4096, ...ONLINE },
  ),
  'coprocessor.region-split-size': size(
    96 * MIB,
    'Target size of the regions that a split creates. The default in TiKV is 256MB.',
    { min: 1024, ...ONLINE },
  ),
  'coprocessor.region-max-keys': integer(
    1_440_000,
    'Split a region when it has more than this many transactional keys. Raw keys are not counted.',
    { min: 4, ...ONLINE },
  ),
  'coprocessor.region-split-keys': integer(960_000, 'Target number of keys in the regions that a split creates.', {
    min: 2,
    ...ONLINE,
  }),
  'coprocessor.batch-split-limit': integer(10, 'Maximum number of split keys in one split of a region.', {
    min: 1,
    max: 1024,
    ...ONLINE,
  }),

  ...SPLIT_ITEMS,

  ...IMPORT_ITEMS,

  ...RAFTSTORE_ITEMS,

  ...SECURITY_ITEMS,
} as const satisfies Readonly<Record<string, ConfigItem<unknown>>>;

export type ConfigKey = keyof typeof ITEMS;
export const CONFIG_KEYS = Object.keys(ITEMS) as readonly ConfigKey[];

/** All settings by path. Durations are in milliseconds and sizes in bytes. */
export type StoreConfig = ConfigOf<typeof ITEMS> & {
  /** The TiKV keys that were set but have no effect. The store logs one warning for them. */
  readonly ignoredKeys: readonly string[];
  /** The ignored settings that promise security, privacy, durability or a bound on a resource. */
  readonly unkeptPromises: readonly { readonly key: string; readonly reason: string }[];
  /** The keys that were set explicitly. All other keys have their defaults. */
  readonly configuredKeys: readonly string[];
};
