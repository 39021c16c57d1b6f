/**
 * Metrics of the stages of the write path and of messages to other stores, under TiKV's names. There is one observation
 * per raft entry, which carries the writes of one event-loop iteration.
 */

import { readCounts } from '@tessera/engine';
import { exponentialBuckets, family, HistogramFamily, type Sample } from '@tessera/profiling/metrics';
import type { Observer, RaftStoreApi, ReadCounts } from '@tessera/raftstore';
import type { RaftTransportStats } from './raft-transport.ts';

const SECONDS = exponentialBuckets(1e-5, 2, 26);
const BYTES = exponentialBuckets(8, 2, 22);
const COUNTS = exponentialBuckets(1, 2, 20);

/** The series of reads in the histogram of requests. */
const SNAPSHOT = 1;

type EndedProposal = Parameters<NonNullable<Observer['proposalApplied']>>[0];

export class RaftMetrics implements Observer {
  readonly #append = new HistogramFamily(
    'tikv_raftstore_append_log_duration_seconds',
    'Time from proposing a raft entry until the leader has persisted it',
    SECONDS,
  );
  readonly #commit = new HistogramFamily(
    'tikv_raftstore_commit_log_duration_seconds',
    'Time from proposing a raft entry until it is committed',
    SECONDS,
  );
  readonly #apply = new HistogramFamily(
    'tikv_raftstore_apply_log_duration_seconds',
    'Time from committing a raft entry until it is applied',
    SECONDS,
  );
  readonly #request = new HistogramFamily(
    'tikv_storage_engine_async_request_duration_seconds',
    'Time from proposing a raft entry until it is applied, and time for which a read waits for its snapshot',
    SECONDS,
    ['type="write"', 'type="snapshot"'],
  );
  readonly #logLag = new HistogramFamily(
    'tikv_raftstore_log_lag',
    'Number of raft entries that the slowest peer of a region lacks, sampled by its leader at each scrape',
    COUNTS,
  );
  readonly #reads: ReadCounts;
  /** The number of reads without a wait that the histogram includes. */
  #immediateReads = 0;
  readonly #size = new HistogramFamily(
    'tikv_raftstore_propose_log_size',
    'Size of a proposed raft entry in bytes',
    BYTES,
  );
  readonly #writes = new HistogramFamily(
    'tikv_raftstore_apply_proposal',
    'Number of writes batched into a raft entry',
    COUNTS,
  );
  readonly #splitChecks = new HistogramFamily(
    'tikv_raftstore_check_split_duration_seconds',
    'Duration of region split checks',
    SECONDS,
  );
  #splitsWanted = 0;
  #destroyed = 0;
  /** The number of errors that have stopped the store. */
  faults = 0;
  #applied = 0;
  #entries = 0;

  constructor(reads: ReadCounts) {
    this.#reads = reads;
    reads.waited.install((durationMs) => this.#request.observe(SNAPSHOT, durationMs / 1000));
  }

  proposalApplied({ proposedMs, persistedMs, committedMs, appliedMs, bytes, listeners }: EndedProposal): void {
    if (persistedMs > 0) this.#append.observe(0, (persistedMs - proposedMs) / 1000);
    this.#commit.observe(0, Math.max(0, committedMs - proposedMs) / 1000);
    this.#apply.observe(0, Math.max(0, appliedMs - committedMs) / 1000);
    this.#request.observe(0, (appliedMs - proposedMs) / 1000);
    this.#size.observe(0, bytes);
    this.#writes.observe(0, listeners.length);
    this.#applied += listeners.length;
    this.#entries++;
  }

  failed(): void {
    this.faults++;
  }

  splitChecked(durationMs: number, isWanted: boolean): void {
    this.#splitChecks.observe(0, durationMs / 1000);
    if (isWanted) this.#splitsWanted++;
  }

  destroyed(): void {
    this.#destroyed++;
  }

  /** `rejected` has the numbers of region errors, with the labels of `tikv_storage_engine_async_request_total`. */
  text(store: RaftStoreApi, sent: RaftTransportStats, rejected: readonly Sample[]): string {
    const immediateReads = this.#reads.leased + this.#reads.stale;
    this.#request.observe(SNAPSHOT, 0, immediateReads - this.#immediateReads);
    this.#immediateReads = immediateReads;
    let leaderless = 0;
    let inFlashback = 0;
    for (const { leader, region, logLag } of store.replicas.all()) {
      if (logLag !== undefined) this.#logLag.observe(0, logLag);
      if (leader === undefined) leaderless++;
      if (region.isInFlashback) inFlashback++;
    }
    const awake = store.replicas.awakeCount;
    const { immutableMemtables, level0Files, pendingCompactionBytes } = store.engine.signals();
    const hits = readCounts.blocksUsed - readCounts.blockReads;
    const histograms = [
      this.#append,
      this.#commit,
      this.#apply,
      this.#request,
      this.#logLag,
      this.#size,
      this.#writes,
      this.#splitChecks,
      sent.batches,
      sent.lookUps,
    ];
    return [
      ...histograms.map((one) => one.text()),
      family('tikv_raftstore_check_split_total', 'counter', 'Number of region split checks, by result', [
        ['type="all"', this.#splitChecks.count(0)],
        ['type="success"', this.#splitsWanted],
        ['type="ignore"', this.#splitChecks.count(0) - this.#splitsWanted],
      ]),
      family('tikv_raftstore_clean_region_count', 'counter', 'Number of peers destroyed together with their data', [
        ['type="destroy"', this.#destroyed],
      ]),
      family('tikv_server_raft_message_flush_total', 'counter', 'Number of raft message batches sent to other stores', [
        ['reason="eof"', sent.batches.count(0)],
      ]),
      family('tikv_raftstore_leader_missing', 'gauge', 'Number of regions whose leader is unknown to this store', [
        ['', leaderless],
      ]),
      family(
        'tikv_raftstore_peer_in_flashback_state',
        'gauge',
        'Number of peers whose region is in the flashback state',
        [['', inFlashback]],
      ),
      family('tikv_raftstore_proposal_total', 'counter', 'Number of raft entries proposed by this store and applied', [
        ['type="normal"', this.#entries],
      ]),
      family('tikv_raftstore_hibernated_peer_state', 'gauge', 'Number of awake and hibernated peers', [
        ['state="awaken"', awake],
        ['state="hibernated"', store.replicas.count - awake],
      ]),
      family('tikv_raftstore_snapshot_pending_applies', 'gauge', 'Number of raft snapshots being applied', [
        ['', store.snapshots.applyingCount],
      ]),
      family('tikv_raftstore_slow_score', 'gauge', 'Slow score of the disk, from 1 (healthy) to 100', [
        ['', store.slowness.value],
      ]),
      family('tikv_raftstore_raft_sent_message_total', 'counter', 'Number of outgoing raft messages, sent or dropped', [
        ['type="all",status="accept"', sent.sent],
        ['type="all",status="drop"', sent.dropped],
      ]),
      family(
        'tikv_server_report_failure_msg_total',
        'counter',
        'Number of outgoing raft messages dropped because the target store was unreachable or too slow',
        [['type="unreachable",store_id="all"', sent.dropped]],
      ),
      family('tikv_server_snapshot_task_total', 'counter', 'Number of outgoing raft snapshots, sent or failed', [
        ['type="sent"', sent.snapshotsSent],
        ['type="failed"', sent.snapshotsFailed],
      ]),
      family(
        'tikv_storage_engine_async_request_total',
        'counter',
        'Number of applied writes, granted snapshots and region errors',
        [
          ['type="write",status="success"', this.#applied],
          ['type="snapshot",status="success"', this.#request.count(SNAPSHOT)],
          ...rejected,
        ],
      ),
      family('tikv_engine_cache_efficiency', 'counter', 'Number of block cache hits and misses', [
        ['db="kv",type="block_cache_hit"', hits],
        ['db="kv",type="block_cache_miss"', readCounts.blockReads],
      ]),
      family('tikv_scheduler_memtable', 'gauge', 'Number of immutable memtables, as seen by flow control', [
        ['cf="all"', immutableMemtables],
      ]),
      family('tikv_scheduler_l0', 'gauge', 'Maximum number of L0 files in any column family', [
        ['cf="all"', Math.max(0, ...level0Files)],
      ]),
      family(
        'tikv_scheduler_pending_compaction_bytes',
        'gauge',
        'Maximum pending compaction bytes in any column family',
        [['cf="all"', Math.max(0, ...pendingCompactionBytes)]],
      ),
    ].join('');
  }
}
