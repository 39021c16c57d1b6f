/** The keys of the section `raftstore`: a part of `items.ts`. */
import { IMPORT_RAFTSTORE_ITEMS } from './import-items.ts';
import { duration, flag, float, HOUR, integer, MIB, MINUTE, ONLINE, SECOND, size } from './item-kinds.ts';

export const RAFTSTORE_ITEMS = {
  'raftstore.capacity': size(0, 'bytes this store may hold, as told to PD; 0: those of the disk'),
  'raftstore.pd-heartbeat-tick-interval': duration(MINUTE, 'how often each region is reported to PD', {
    min: 100,
    max: HOUR,
    ...ONLINE,
  }),
  'raftstore.pd-store-heartbeat-tick-interval': duration(10 * SECOND, 'how often the store is reported to PD', {
    min: 100,
    max: HOUR,
    ...ONLINE,
  }),
  ...IMPORT_RAFTSTORE_ITEMS,
  'raftstore.hibernate-regions': flag(true, 'idle regions take neither ticks nor messages'),
  'raftstore.max-peer-down-duration': duration(10 * MINUTE, 'silence after which PD hears that a replica is down', {
    min: SECOND,
    max: 24 * HOUR,
  }),
  'raftstore.split-region-check-tick-interval': duration(10 * SECOND, 'how often regions that grew are measured', {
    min: 100,
    max: HOUR,
  }),
  'raftstore.merge-check-tick-interval': duration(2 * SECOND, 'how often a region that is being merged goes on', {
    min: 10,
    max: HOUR,
  }),
  'raftstore.merge-max-log-gap': integer(10, 'entries that a replica may lack when its region is merged', {
    min: 1,
    max: 10_000,
  }),
  'raftstore.region-split-check-diff': size(6 * MIB, 'growth after which a region is measured', { min: 1 }),
  'raftstore.raft-base-tick-interval': duration(
    100,
    'a tick of raft (TiKV: 1s): failover within 3 s needs short ones',
    {
      min: 10,
      max: MINUTE,
    },
  ),
  'raftstore.raft-heartbeat-ticks': integer(2, 'ticks between heartbeats of a leader', { min: 1, max: 1000 }),
  'raftstore.raft-election-timeout-ticks': integer(10, 'ticks without a leader before an election, up to twice', {
    min: 2,
    max: 10_000,
  }),
  'raftstore.raft-min-election-timeout-ticks': integer(
    0,
    'the shortest wait before an election; 0: raft-election-timeout-ticks',
  ),
  'raftstore.raft-max-election-timeout-ticks': integer(
    0,
    'waits are shorter than this; 0: twice raft-election-timeout-ticks',
  ),
  'raftstore.raft-store-max-leader-lease': duration(800, 'how long a leader reads without asking (TiKV: 9s)', {
    min: 0,
    max: HOUR,
  }),
  'raftstore.raft-log-gc-tick-interval': duration(3 * SECOND, 'how often raft logs are cut', { min: 10, max: HOUR }),
  'raftstore.raft-log-gc-threshold': integer(50, 'entries that all replicas have, before the log is cut', { min: 1 }),
  'raftstore.max-snapshot-file-raw-size': size(100 * MIB, 'where a file of a snapshot ends', { min: 1024 }),
  'raftstore.leader-transfer-max-log-lag': integer(128, 'entries that a replica may lag and still be made leader', {
    min: 10,
  }),
  'raftstore.raft-log-gc-count-limit': integer(196_608, 'entries kept for a replica that lags', { min: 1 }),
  'raftstore.raft-max-size-per-msg': size(MIB, 'entries in one message of raft', { min: 1024, max: 1024 * MIB }),
  'raftstore.raft-max-inflight-msgs': integer(256, 'messages under way to a replica', { min: 1, max: 16_384 }),
  'raftstore.defer-spare-replicas': flag(
    true,
    'with many writers in a region, replicas that commits do not need get several entries at a time, a tick late at most',
  ),
  'raftstore.region-compact-check-interval': duration(5 * MINUTE, 'how often tables are searched for garbage', {
    min: 1000,
    max: 24 * HOUR,
    ...ONLINE,
  }),
  'raftstore.region-compact-min-tombstones': integer(10_000, 'deletions about a region, before it is compacted', {
    min: 1,
  }),
  'raftstore.region-compact-tombstones-percent': integer(30, 'and of a hundred entries', { min: 1, max: 100 }),
  'raftstore.region-compact-min-redundant-rows': integer(
    50_000,
    'old versions about a region, before it is compacted',
    {
      min: 1,
    },
  ),
  'raftstore.region-compact-redundant-rows-percent': integer(20, 'and of a hundred versions', { min: 1, max: 100 }),
  'raftstore.consistency-check-interval': duration(0, 'how often a replica of some region is compared; 0s: never', {
    max: 24 * HOUR,
  }),
  'raftstore.evict-cache-on-memory-ratio': float(
    0.1,
    'near the high-water mark of memory the cache of entries is emptied when it takes this share of it',
    { min: 0, max: 1 },
  ),
  'raftstore.raft-entry-max-size': size(8 * MIB, 'largest single write', { min: 1024, max: 1024 * MIB, ...ONLINE }),
} as const;
