/**
 * Every key that this store obeys, by its dotted path: the one source for reading, checking, the sample file, GET and
 * POST /config and the command line. Names and defaults are TiKV's (`etc/config-template.toml`) unless the text says why not.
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
import { RAFTSTORE_ITEMS } from './raftstore-items.ts';
import { SECURITY_ITEMS } from './security-items.ts';
import { SERVER_ITEMS } from './server-items.ts';
import { SPLIT_ITEMS } from './split-items.ts';

export const BLOB_RUN_MODES = ['normal', 'read-only', 'fallback'] as const;
export const BLOB_COMPRESSIONS = ['none', 'zstd'] as const;

export const ITEMS = {
  'memory-usage-limit': size(
    0,
    'memory of the process, or a share such as "50%"; 0: three quarters of machine or cgroup',
    {
      min: 0,
      ofMemory: true,
    },
  ),
  'memory-usage-high-water': float(0.9, 'share of it where caches give way, then writes', { min: 0.1, max: 1 }),

  ...LOG_ITEMS,

  ...SERVER_ITEMS,

  'storage.data-dir': text('./tessera-store', 'directory of this store (TiKV: "./")'),
  'storage.engine': text('raft-kv', 'every region is replicated by raft over the LSM engine', { oneOf: ['raft-kv'] }),
  'storage.kv-engine': text('lsm', 'what keeps the data: lsm, or lmdb (optional npm package; not in TiKV)', {
    oneOf: ['lsm', 'lmdb'],
  }),
  'storage.api-version': integer(
    1,
    'format of keys and values: 1, or 2 (keyspaces, raw versions); fixed once the store has data',
    {
      min: 1,
      max: 2,
    },
  ),
  'storage.enable-ttl': flag(false, 'raw values may expire; fixed once the store has data, and must be true in API V2'),
  'storage.max-key-size': size(8192, 'longest key of a write', { min: 1, max: MIB, bare: true, ...ONLINE }),

  ...DISK_ITEMS,

  'storage.flush-interval': duration(
    10 * MINUTE,
    'what has been in memory for so long is flushed; 0s: never (not in TiKV)',
    { max: 24 * HOUR, ...ONLINE },
  ),
  'storage.block-cache.capacity': size(
    256 * MIB,
    'memory for blocks of tables that are being read, or a share such as "45%"; less, or more, where memory-usage-limit says so',
    { min: 0, ofMemory: true, ...ONLINE },
  ),

  'rocksdb.defaultcf.write-buffer-size': size(64 * MIB, 'one memtable, all column families together', {
    min: MIB,
    max: 1024 * MIB,
  }),
  'rocksdb.titan.enabled': flag(true, 'large values go to blob files; false: new ones do not'),
  'rocksdb.titan.disable-gc': flag(false, 'garbage in blob files stays until compaction passes', ONLINE),
  'rocksdb.defaultcf.titan.min-blob-size': size(32 * 1024, 'values from this size on go to blob files', {
    min: 1,
    ...ONLINE,
  }),
  'rocksdb.defaultcf.titan.blob-file-compression': text(
    'zstd',
    'of each value: none or zstd, which also stands in for the others of TiKV',
    {
      oneOf: BLOB_COMPRESSIONS,
      spellings: { no: 'none', snappy: 'zstd', zlib: 'zstd', bzip2: 'zstd', lz4: 'zstd', lz4hc: 'zstd' },
    },
  ),
  'rocksdb.defaultcf.titan.discardable-ratio': float(0.5, 'share of garbage at which a blob file is emptied', {
    max: 1,
    ...ONLINE,
  }),
  'rocksdb.defaultcf.titan.blob-run-mode': text(
    'normal',
    'normal, read-only (no new blobs) or fallback (compaction brings values back into tables)',
    { oneOf: BLOB_RUN_MODES, ...ONLINE },
  ),
  'rocksdb.write-buffer-limit': size(0, 'all memtables together; 0: as many as flow control lets wait', { min: 0 }),
  'rocksdb.max-open-files': integer(40_960, 'tables and blob files kept open for reading; -1: no limit', { min: -1 }),
  'rocksdb.rate-bytes-per-sec': size(
    10 * 1024 * MIB,
    'what flushes and compactions write at most in a second; 0: no limit',
    {
      min: 0,
      ...ONLINE,
    },
  ),

  'storage.max-ts.max-drift': duration(60 * SECOND, "how far timestamps of requests may be above PD's", {
    min: 1,
    max: HOUR,
    ...ONLINE,
  }),
  'storage.max-ts.cache-sync-interval': duration(15 * SECOND, 'how often PD is asked for that bound', {
    min: 100,
    max: HOUR,
  }),
  'storage.max-ts.action-on-invalid-update': text(
    'error',
    'what a timestamp above it meets: error (refused), log, or panic (taken for error: no client stops a store)',
    { oneOf: ['error', 'log', 'panic'], ...ONLINE },
  ),

  'storage.flow-control.enable': flag(true, 'writes wait, then are refused, when the engine does not keep up', ONLINE),
  'storage.flow-control.memtables-threshold': integer(5, 'memtables that wait for their flush, before writes wait', {
    min: 1,
    max: 15,
    ...ONLINE,
  }),
  'storage.flow-control.l0-files-threshold': integer(20, 'tables in level 0 of a family, before writes wait', {
    min: 1,
    ...ONLINE,
  }),
  'storage.flow-control.soft-pending-compaction-bytes-limit': size(
    192 * 1024 * MIB,
    'bytes that compactions must rewrite, before some writes are refused',
    { min: MIB, ...ONLINE },
  ),
  'storage.flow-control.hard-pending-compaction-bytes-limit': size(1024 * 1024 * MIB, 'and before all are', {
    min: 2 * MIB,
    ...ONLINE,
  }),
  'raft-engine.dir': text('', 'directory of the raft log; empty: raft-engine in storage.data-dir'),
  'raft-engine.target-file-size': size(64 * MIB, 'one segment file of the raft log', { min: MIB, max: 1024 * MIB }),
  'raft-engine.purge-threshold': size(1024 * MIB, 'files of the raft log above this are purged', { min: 2 * MIB }),
  'raft-engine.memory-limit': size(64 * MIB, 'memory for entries of raft logs that need not be read from disk', {
    min: 0,
  }),

  'causal-ts.renew-interval': duration(100, 'how often timestamps for raw writes of API V2 are renewed', {
    min: 1,
    max: MINUTE,
  }),
  'causal-ts.renew-batch-min-size': integer(100, 'timestamps asked for at a time, at least', { min: 1, max: 10_000 }),
  'causal-ts.renew-batch-max-size': integer(8192, 'and at most', { min: 1, max: 10_000 }),
  'causal-ts.alloc-ahead-buffer': duration(3 * SECOND, 'how long they are to last when PD is away', {
    min: 1,
    max: HOUR,
  }),

  'pessimistic-txn.wait-for-lock-timeout': duration(SECOND, 'how long a pessimistic lock request waits at most', {
    min: 1,
    max: HOUR,
    ...ONLINE,
  }),
  'pessimistic-txn.wake-up-delay-duration': duration(
    20,
    'how long a released key is kept for the one that waited longest',
    {
      max: MINUTE,
      ...ONLINE,
    },
  ),
  'pessimistic-txn.pipelined': flag(true, 'answer pessimistic locks when they are on their way through raft', ONLINE),
  'pessimistic-txn.in-memory': flag(true, 'keep pessimistic locks in memory of the leader; needs pipelined', ONLINE),
  'pessimistic-txn.in-memory-peer-size-limit': size(512 * KIB, 'memory for such locks of a region', {
    min: 0,
    ...ONLINE,
  }),
  'pessimistic-txn.in-memory-instance-size-limit': size(100 * MIB, 'memory for such locks of the store', {
    min: 0,
    ...ONLINE,
  }),

  'gc.ratio-threshold': float(
    1.1,
    'A negative value pauses all garbage collection, as BR requires during a point-in-time restore. Any other value enables it.',
    { min: -1_000_000, ...ONLINE },
  ),
  'gc.batch-keys': integer(512, 'keys of one write of garbage collection', { min: 1, max: 65_536, ...ONLINE }),
  'gc.enable-compaction-filter': flag(true, 'compactions drop versions below the GC safe point', ONLINE),
  'gc.max-write-bytes-per-sec': size(0, 'limit of what garbage collection writes; 0: none', { min: 0, ...ONLINE }),

  'resolved-ts.enable': flag(true, 'keep timestamps up to which replicas answer stale reads', ONLINE),
  'resolved-ts.advance-ts-interval': duration(20 * SECOND, 'how often those timestamps move', {
    min: 100,
    max: HOUR,
    ...ONLINE,
  }),

  ...FEED_ITEMS,

  'pd.endpoints': list(['127.0.0.1:2379'], 'members of the placement driver'),
  'pd.retry-interval': duration(300, 'pause between attempts to reach PD at start', { min: 10, max: HOUR }),
  'pd.retry-max-count': integer(-1, 'attempts to reach PD at start; -1: without end', { min: -1 }),
  'pd.retry-log-every': integer(10, 'every which failed attempt is logged', { min: 1 }),

  'readpool.unified.max-tasks-per-worker': integer(
    2000,
    'scans and plans under way; further ones hear that the store is busy',
    { min: 2, ...ONLINE },
  ),

  'coprocessor.region-max-size': size(144 * MIB, 'a larger region is split (1.5 region-split-size)', { min: 4096 }),
  'coprocessor.region-split-size': size(96 * MIB, 'what the pieces hold (TiKV: 256MB)', { min: 1024 }),
  'coprocessor.region-max-keys': integer(
    1_440_000,
    'a region with more committed rows is split; raw pairs do not count',
    { min: 4 },
  ),
  'coprocessor.region-split-keys': integer(960_000, 'rows of the pieces', { min: 2 }),
  'coprocessor.batch-split-limit': integer(10, 'cuts of one split', { min: 1, max: 1024 }),

  ...SPLIT_ITEMS,

  ...IMPORT_ITEMS,

  ...RAFTSTORE_ITEMS,

  ...SECURITY_ITEMS,
} as const satisfies Readonly<Record<string, ConfigItem<unknown>>>;

export type ConfigKey = keyof typeof ITEMS;
export const CONFIG_KEYS = Object.keys(ITEMS) as readonly ConfigKey[];

/** All settings by path; durations in milliseconds, sizes in bytes. */
export type StoreConfig = ConfigOf<typeof ITEMS> & {
  /** Keys of TiKV's that were set and have no effect here: worth one warning. */
  readonly ignoredKeys: readonly string[];
  /** Keys that somebody set; the others have their defaults. */
  readonly configuredKeys: readonly string[];
};
