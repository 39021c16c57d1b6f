/** Configuration keys of the `raftstore` section. See `items.ts`. */
import { IMPORT_RAFTSTORE_ITEMS } from './import-items.ts';
import { duration, flag, float, HOUR, integer, MIB, MINUTE, ONLINE, SECOND, size } from './item-kinds.ts';

export const RAFTSTORE_ITEMS = {
  'raftstore.capacity': size(
    0,
    'Storage capacity that this store reports to PD and enforces. 0 means the size of the disk.',
  ),
  'raftstore.pd-heartbeat-tick-interval': duration(
    MINUTE,
    'Interval at which a leader sends a region heartbeat to PD.',
    {
      min: 100,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.pd-store-heartbeat-tick-interval': duration(
    10 * SECOND,
    'Interval at which the store sends a store heartbeat to PD.',
    {
      min: 100,
      max: HOUR,
      ...ONLINE,
    },
  ),
  ...IMPORT_RAFTSTORE_ITEMS,
  'raftstore.hibernate-regions': flag(
    true,
    'Let idle regions hibernate, so that they need no ticks and no raft heartbeats.',
  ),
  'raftstore.store-leases': flag(
    true,
    'Derive leader leases from heartbeats between stores, so that regions need no heartbeats or lease renewals of their own. Requires `raftstore.hibernate-regions`.',
  ),
  'raftstore.max-peer-down-duration': duration(
    10 * MINUTE,
    'Report a replica to PD as down when it has been unreachable for this long.',
    {
      min: SECOND,
      max: 24 * HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.split-region-check-tick-interval': duration(
    10 * SECOND,
    'Interval at which regions that have grown are checked for a split.',
    {
      orZero: true,
      min: 100,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.merge-check-tick-interval': duration(
    2 * SECOND,
    'Interval at which a region merge in progress is checked and advanced.',
    {
      min: 10,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.merge-max-log-gap': integer(
    10,
    'Maximum number of raft log entries by which a replica may lag when its region is merged.',
    {
      min: 1,
      max: 10_000,
      ...ONLINE,
    },
  ),
  'raftstore.region-split-check-diff': size(6 * MIB, 'Check a region for a split after it has grown by this amount.', {
    min: 1,
    ...ONLINE,
  }),
  'raftstore.raft-base-tick-interval': duration(
    100,
    'Duration of one raft tick. The default in TiKV is 1s, but failover within 3 s needs shorter ticks.',
    {
      min: 10,
      max: MINUTE,
    },
  ),
  'raftstore.raft-heartbeat-ticks': integer(2, 'Number of ticks between the heartbeats of a leader.', {
    min: 1,
    max: 1000,
  }),
  'raftstore.raft-election-timeout-ticks': integer(
    10,
    'Number of ticks without a leader before a follower starts an election. The timeout is randomized up to twice this value.',
    {
      min: 2,
      max: 10_000,
    },
  ),
  'raftstore.raft-min-election-timeout-ticks': integer(
    0,
    'Lower bound of the randomized election timeout, in ticks. 0 means raft-election-timeout-ticks.',
  ),
  'raftstore.raft-max-election-timeout-ticks': integer(
    0,
    'Exclusive upper bound of the randomized election timeout, in ticks. 0 means twice raft-election-timeout-ticks.',
  ),
  'raftstore.raft-store-max-leader-lease': duration(
    800,
    'Duration of the leader lease, during which a leader serves reads without contacting a quorum. The default in TiKV is 9s.',
    {
      min: 0,
      max: HOUR,
    },
  ),
  'raftstore.raft-log-gc-tick-interval': duration(3 * SECOND, 'Interval at which raft logs are truncated.', {
    min: 10,
    max: HOUR,
    ...ONLINE,
  }),
  'raftstore.raft-log-gc-threshold': integer(
    50,
    'Minimum number of fully replicated entries that triggers the truncation of a raft log.',
    { min: 1, ...ONLINE },
  ),
  'raftstore.max-snapshot-file-raw-size': size(100 * MIB, 'Maximum amount of data in one file of a raft snapshot.', {
    orZero: true,
    min: 1024,
    ...ONLINE,
  }),
  'raftstore.leader-transfer-max-log-lag': integer(
    128,
    'Maximum number of entries by which the target of a leader transfer may lag.',
    {
      min: 10,
      ...ONLINE,
    },
  ),
  'raftstore.raft-log-gc-count-limit': integer(
    196_608,
    'Maximum number of raft log entries that are retained for a lagging replica. A replica that lags further needs a snapshot.',
    { min: 1, ...ONLINE },
  ),
  'raftstore.raft-max-size-per-msg': size(MIB, 'Maximum total size of the entries in one raft message.', {
    min: 1024,
    max: 1024 * MIB,
  }),
  'raftstore.raft-max-inflight-msgs': integer(256, 'Maximum number of raft append messages in flight to one replica.', {
    min: 1,
    max: 16_384,
  }),
  'raftstore.defer-spare-replicas': flag(
    true,
    'While a store commits many writes, batch the entries for replicas that the quorum does not need. They lag by at most one tick.',
  ),
  'raftstore.region-compact-check-interval': duration(
    5 * MINUTE,
    'Interval at which SST files are checked for tombstones, obsolete versions and expired keys.',
    {
      orZero: true,
      min: 1000,
      max: 24 * HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.region-compact-min-tombstones': integer(
    10_000,
    "Minimum number of tombstones in a region's worth of data that triggers a compaction. See also region-compact-tombstones-percent.",
    {
      min: 1,
      ...ONLINE,
    },
  ),
  'raftstore.region-compact-tombstones-percent': integer(
    30,
    'Minimum percentage of tombstones in an SST file that triggers its compaction. See also region-compact-min-tombstones.',
    { min: 1, max: 100, ...ONLINE },
  ),
  'raftstore.region-compact-min-redundant-rows': integer(
    50_000,
    "Minimum number of obsolete MVCC versions in a region's worth of data that triggers a compaction. See also region-compact-redundant-rows-percent.",
    {
      min: 1,
      ...ONLINE,
    },
  ),
  'raftstore.region-compact-redundant-rows-percent': integer(
    20,
    'Minimum percentage of obsolete MVCC versions in an SST file that triggers its compaction. See also region-compact-min-redundant-rows. An idle store also compacts while more than this percentage of its bytes are garbage.',
    { min: 1, max: 100, ...ONLINE },
  ),
  'raftstore.consistency-check-interval': duration(
    0,
    'Interval at which the replicas of one region are compared by checksum. 0s disables the consistency check.',
    {
      max: 24 * HOUR,
      ...ONLINE,
    },
  ),
  'raftstore.evict-cache-on-memory-ratio': float(
    0.1,
    'When memory usage is near the high-water mark, evict the raft entry cache if it takes at least this fraction of the memory.',
    { min: 0, max: 1, ...ONLINE },
  ),
  'raftstore.raft-entry-max-size': size(
    8 * MIB,
    'Maximum size of one raft entry, which limits the size of a single write.',
    { min: 1024, max: 1024 * MIB, ...ONLINE },
  ),
} as const;
