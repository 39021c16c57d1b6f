/** The raftstore's settings and the reasons for their defaults. The comments name TiKV's `raftstore.*` keys. */
import type { RaftConfig } from '@tessera/raft';

export interface RaftstoreConfig {
  /**
   * `raft-base-tick-interval`. With an election timeout of 10 to 20 ticks, a failed leader is replaced within 2 s plus
   * two round trips for pre-vote and vote. That meets the failover budget of 3 s. TiKV's 1 s tick takes ten times as
   * long.
   */
  readonly tickMs: number;
  /** `raft-heartbeat-ticks`. */
  readonly heartbeatTicks: number;
  /** `raft-election-timeout-ticks`. */
  readonly electionTicks: number;
  /**
   * `raft-min-election-timeout-ticks` and `raft-max-election-timeout-ticks`: the range of the randomized election
   * timeout. 0 means `electionTicks` and twice `electionTicks`, respectively.
   */
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  /**
   * `raft-store-max-leader-lease`. It must be below `(electionTicks - 1) * tickMs`, with a 10% margin for clock drift.
   */
  readonly leaseMs: number;
  /** `raft-entry-max-size`: the limit for client writes. It can be changed at runtime. */
  entryBytesMax: number;
  /** The maximum size of a region's proposed but unapplied writes. Further writes fail with ServerIsBusy. */
  readonly pendingBytesMax: number;
  /**
   * The maximum number of pending writes, and of pending reads, per region. Further requests fail with ServerIsBusy.
   */
  readonly pendingMax: number;
  /** With at least this many concurrent writers, the leader waits to batch their writes (`proposal-batcher.ts`). */
  readonly batchWritersMin: number;
  /** `defer-spare-replicas`: under load, batch appends to replicas outside the quorum (`spare-replicas.ts`). */
  readonly defersSpares: boolean;
  /** A store defers these appends while its leaders commit at least this often per tick. */
  readonly spareCommitsMin: number;
  /** `raft-max-inflight-msgs`. */
  readonly inflightMax: number;
  /** `raft-max-size-per-msg`. */
  readonly messageBytesMax: number;
  /**
   * `leader-transfer-max-log-lag`: the maximum lag of a transfer target, in entries. Writes block during a transfer.
   */
  readonly transferLagMax: number;
  /** `raft-log-gc-tick-interval`, in ticks. */
  readonly logGcTicks: number;
  /** `raft-log-gc-threshold`: compact the log once this many entries are on all replicas. */
  readonly logGcThreshold: number;
  /** `raft-log-gc-count-limit`: the maximum number of entries kept for a lagging replica before it needs a snapshot. */
  readonly logGcCountLimit: number;
  /** The size limit of the raft log's segments. Near it, regions are forced to truncate and the engine is flushed. */
  readonly logBytesMax: number;
  /** The size of the entries that leaders keep beyond the log's limits, for members that are catching up from snapshots. */
  readonly catchUpBytesMax: number;
  /** When the raft log's files exceed this size (two segments), the oldest is purged if it has little live data. */
  readonly logTrimBytes: number;
  /** `concurrent-send-snap-limit`. */
  readonly snapshotsMax: number;
  /**
   * `snap-io-max-bytes-per-sec`: the store-wide rate limit for writing snapshot files, and separately for sending them.
   */
  readonly snapshotBytesPerSecond: number;
  /** The size of the chunks in which a corrupt key range is fetched. Each is written to the engine in one batch. */
  readonly repairChunkBytes: number;
  /** The names of corrupt files whose lost ranges a leader makes readable again if no replica has a copy. */
  readonly acceptedLosses: readonly string[];
  /** The size of one snapshot chunk. */
  readonly snapshotChunkBytes: number;
  /** `max-snapshot-file-raw-size`: the size at which a new snapshot file is started. */
  readonly snapshotTableBytes: number;
  /** `snap-min-ingest-size`: a smaller snapshot is installed in one batch, from memory. */
  readonly snapshotIngestBytesMin: number;
  /** An incoming snapshot is aborted after this many ticks in which the receiver only waits for data. */
  readonly snapshotIdleTicks: number;
  /** `hibernate-regions`: the number of idle ticks after which a region hibernates. 0 disables hibernation. */
  readonly hibernateTicks: number;
  /** `store-leases`: base leases and liveness on support between stores (`fortification.ts`). It needs hibernation. */
  readonly storeLeases: boolean;
  /** While more peers than this are awake on a store, its leaders hibernate one heartbeat after their last request. */
  readonly awakePeersMax: number;
  /** After this many ticks without a leader, a peer asks the other members whether it has been removed. */
  readonly staleCheckTicks: number;
  /** `region-max-size`: a region larger than this is split. */
  readonly regionMaxBytes: number;
  /** `region-split-size`: the target size of the regions after a split. */
  readonly regionSplitBytes: number;
  /** `region-max-keys`. */
  readonly regionMaxKeys: number;
  /** `region-split-keys`. */
  readonly regionSplitKeys: number;
  /** `batch-split-limit`: the maximum number of split keys in one split. */
  readonly batchSplitMax: number;
  /** `split-region-check-tick-interval`, in ticks. */
  readonly splitCheckTicks: number;
  /** `region-split-check-diff`: a region is checked for a split only after this many bytes were written to it. */
  readonly splitCheckDiffBytes: number;
  /**
   * `merge-max-log-gap`: the maximum lag of a member of a merge source, in entries. CommitMerge carries these entries.
   */
  readonly mergeMaxLogGap: number;
  /** `merge-check-tick-interval`, in ticks. */
  readonly mergeCheckTicks: number;
  /** `consistency-check-interval`, in ticks. Each store checks one region per interval. 0 disables the check. */
  readonly consistencyCheckTicks: number;
  /** `max-peer-down-duration`: a member that has not responded for this long is reported to PD as down. */
  readonly maxPeerDownMs: number;
  /**
   * `reject-messages-on-memory-ratio`: appends that do not fit into the memory budget are dropped only while raft entries
   * take more than this part of it. With 0, none are dropped.
   */
  readonly rejectAppendsRatio: number;
  /** Apply stalls at this many immutable memtables. The engine itself rejects writes at 16. */
  memtablesMax: number;
  /** An engine batch ends at this size, which is a few milliseconds of work with the smallest keys. */
  applyBatchBytes: number;
  /**
   * Set when the data was restored from volume snapshots taken at different times. No peer campaigns automatically,
   * because only one of them may have all entries that another has applied. Client requests are rejected.
   */
  readonly isRecovering: boolean;
  /** Continues with what a corrupt or older raft log holds, without waiting for other replicas. Writes may be lost. */
  readonly acceptsLogLoss: boolean;
}

const MIB = 1024 * 1024;

export const DEFAULT_RAFTSTORE_CONFIG: RaftstoreConfig = {
  tickMs: 100,
  heartbeatTicks: 2,
  electionTicks: 10,
  electionTicksMin: 0,
  electionTicksMax: 0,
  leaseMs: 800,
  entryBytesMax: 8 * MIB,
  pendingBytesMax: 64 * MIB,
  pendingMax: 16_384,
  // With fewer writers, batching saves less than the added millisecond of latency costs.
  batchWritersMin: 16,
  defersSpares: true,
  // Batches are sent on every tick, so they would be too small to save anything at a lower rate.
  spareCommitsMin: 4,
  inflightMax: 256,
  messageBytesMax: MIB,
  transferLagMax: 128,
  logGcTicks: 30,
  logGcThreshold: 50,
  logGcCountLimit: 196_608,
  logBytesMax: 1024 * MIB,
  catchUpBytesMax: 1024 * MIB,
  logTrimBytes: 128 * MIB,
  snapshotsMax: 32,
  snapshotBytesPerSecond: 100 * MIB,
  repairChunkBytes: 2 * 1024 * 1024,
  acceptedLosses: [],
  snapshotChunkBytes: MIB,
  snapshotTableBytes: 100 * MIB,
  snapshotIngestBytesMin: 2 * MIB,
  // One minute: longer than a rate-limited sender pauses, and short enough to give up on a failed one.
  snapshotIdleTicks: 600,
  // Two election timeouts. With less, regions would hibernate between occasional writes. With more, a restart costs
  // more.
  hibernateTicks: 20,
  storeLeases: true,
  // The heartbeats of this many peers use a few percent of a core.
  awakePeersMax: 128,
  staleCheckTicks: 100,
  // The defaults of older TiKV versions. Snapshots, and the space that they occupy in transit, are about a third of the
  // size that TiKV's current 256 MB gives.
  regionMaxBytes: 144 * MIB,
  regionSplitBytes: 96 * MIB,
  regionMaxKeys: 1_440_000,
  regionSplitKeys: 960_000,
  batchSplitMax: 10,
  splitCheckTicks: 100,
  splitCheckDiffBytes: 6 * MIB,
  mergeMaxLogGap: 10,
  mergeCheckTicks: 20,
  consistencyCheckTicks: 0,
  maxPeerDownMs: 600_000,
  rejectAppendsRatio: 0.2,
  memtablesMax: 8,
  applyBatchBytes: 64 * 1024,
  isRecovering: false,
  acceptsLogLoss: false,
};

export function electionMsOf({ electionTicks, tickMs }: RaftstoreConfig): number {
  return electionTicks * tickMs;
}

/**
 * Returns the election timeouts for a peer that must wait at least `ms` for its leader, which may exceed the setting.
 */
export function electionTicksOf(
  { tickMs, electionTicks, electionTicksMin, electionTicksMax }: RaftstoreConfig,
  ms: number,
): { readonly ticks: number; readonly min: number; readonly max: number } {
  const ticks = Math.ceil(ms / tickMs);
  const min = Math.max(ticks, electionTicksMin);
  const max = ticks === electionTicks ? electionTicksMax || 2 * ticks : Math.max(2 * ticks, electionTicksMax);
  return { ticks, min, max: Math.max(max, min + 1) };
}

export function electionConfig(
  config: RaftstoreConfig,
): Pick<RaftConfig, 'electionTicks' | 'minElectionTicks' | 'maxElectionTicks'> {
  const { ticks, min, max } = electionTicksOf(config, electionMsOf(config));
  return { electionTicks: ticks, minElectionTicks: min, maxElectionTicks: max };
}
