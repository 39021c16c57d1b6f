/**
 * Metrics of background work, under TiKV's names: PD calls, region heartbeats, snapshots, backups, imports and
 * CheckLeader requests. Each unit of work is one observation.
 */
import { exponentialBuckets, family, GrowingHistogram } from '@tessera/profiling/metrics';
import type { SentSnapshot } from '@tessera/raftstore';
import type { CausalTsRenewal } from '@tessera/storage';
import { ImportMetrics, snakeCase } from './import-metrics.ts';

const SECONDS = exponentialBuckets(0.0005, 2, 20);
const LONG_SECONDS = exponentialBuckets(0.01, 2, 20);
const BYTES = exponentialBuckets(1024, 2, 24);
const COUNTS = exponentialBuckets(1, 2, 20);

export class BackgroundMetrics {
  readonly #pd = new GrowingHistogram('tikv_pd_request_duration_seconds', 'Duration of PD requests', SECONDS);
  readonly #regionSize = new GrowingHistogram(
    'tikv_raftstore_region_size',
    'Approximate region size in bytes, as reported to PD',
    BYTES,
  );
  readonly #regionBytes = new GrowingHistogram(
    'tikv_region_written_bytes',
    'Bytes written to a region between two heartbeats',
    BYTES,
  );
  readonly #regionKeys = new GrowingHistogram(
    'tikv_region_written_keys',
    'Keys written to a region between two heartbeats',
    COUNTS,
  );
  readonly #snapshotSeconds = new GrowingHistogram(
    'tikv_raftstore_snapshot_duration_seconds',
    'Time to generate a raft snapshot',
    LONG_SECONDS,
  );
  readonly #sendSeconds = new GrowingHistogram(
    'tikv_server_send_snapshot_duration_seconds',
    'Time to send a raft snapshot',
    LONG_SECONDS,
  );
  readonly #snapshotBytes = new GrowingHistogram('tikv_snapshot_size', 'Size of a raft snapshot in bytes', BYTES);
  readonly #backupSeconds = new GrowingHistogram(
    'tikv_backup_range_duration_seconds',
    'Time to back up a region',
    LONG_SECONDS,
  );
  readonly #backupBytes = new GrowingHistogram(
    'tikv_backup_range_size_bytes',
    'Size of the SST files in the backup of a region',
    BYTES,
  );
  readonly #cloudSeconds = new GrowingHistogram(
    'tikv_cloud_request_duration_seconds',
    'Duration of requests to external backup storage',
    LONG_SECONDS,
  );
  readonly imports = new ImportMetrics();
  readonly #renewals = new GrowingHistogram(
    'tikv_causal_ts_provider_tso_batch_renew_duration_seconds',
    'Time to fetch a batch of timestamps for API V2 raw writes',
    SECONDS,
  );
  readonly #stock = new GrowingHistogram(
    'tikv_causal_ts_provider_tso_batch_list_counting',
    'Number of timestamps remaining and requested at each batch renewal',
    COUNTS,
  );
  #batchSize = 0;
  readonly #checkSeconds = new GrowingHistogram(
    'tikv_resolved_ts_check_leader_duration_seconds',
    'Duration of CheckLeader requests to other stores',
    SECONDS,
  );
  readonly #checkItems = new GrowingHistogram(
    'tikv_check_leader_request_item_count',
    'Number of regions in a CheckLeader request',
    COUNTS,
  );
  #backupErrors = 0;
  /** Keys that were omitted from backups because their TTL had expired. */
  expiredInBackups = 0;
  /** Requests to PD that check whether a peer is still a member of its region. */
  stalePeerChecks = 0;
  #checkLeaderBytes = new GrowingHistogram(
    'tikv_check_leader_request_size_bytes',
    'Size of a CheckLeader request',
    BYTES,
  );
  #snapshotKeys = new GrowingHistogram('tikv_snapshot_kv_count', 'Number of keys in a raft snapshot', COUNTS);
  #snapshots = 0;
  #snapshotsBytes = 0;
  /** Regions whose safe timestamp did not advance in a round. */
  notAdvanced = 0;
  /** Raft messages received from other stores. */
  raftMessages = 0;
  /** Incoming raft messages that were rejected. A batch that cannot be decoded counts as one message. */
  readonly rejectedRaftMessages = { malformed: 0, forOtherStore: 0 };
  /** Read-hot regions that were split, and those for which no split key was found. */
  readonly loadSplits = { split: 0, noKey: 0 };
  /** Metrics of optional components. */
  readonly more: (() => string)[] = [];

  pdCall(path: string, durationMs: number): void {
    this.#pd.observe(`type="${snakeCase(path)}"`, durationMs / 1000);
  }

  regionReported(region: { approximateSizeBytes: number; bytesWritten: number; keysWritten: number }): void {
    this.#regionSize.observe('', region.approximateSizeBytes);
    this.#regionBytes.observe('', region.bytesWritten);
    this.#regionKeys.observe('', region.keysWritten);
  }

  snapshotsSent(sent: readonly SentSnapshot[]): void {
    for (const { generateMs, sendMs, sizeBytes, keys } of sent) {
      this.#snapshotKeys.observe('', keys);
      this.#snapshots++;
      this.#snapshotsBytes += sizeBytes;
      this.#snapshotSeconds.observe('type="generate"', generateMs / 1000);
      this.#sendSeconds.observe('', sendMs / 1000);
      this.#snapshotBytes.observe('', sizeBytes);
    }
  }

  /** `sizeBytes` is undefined if the backup failed. */
  backedUp(durationMs: number, sizeBytes: number | undefined): void {
    this.#backupSeconds.observe('type="scan"', durationMs / 1000);
    if (sizeBytes === undefined) this.#backupErrors++;
    else this.#backupBytes.observe('cf="all"', sizeBytes);
  }

  timestampsRenewed({ count, left, durationMs, isOk }: CausalTsRenewal): void {
    this.#batchSize = count;
    this.#renewals.observe(`result="${isOk ? 'ok' : 'err'}",reason="all"`, durationMs / 1000);
    this.#stock.observe('type="tso_remain"', left);
    this.#stock.observe('type="new_batch_size"', count);
  }

  /** `cloud` is the storage provider, and `request` is the operation. */
  storageAsked(cloud: string, request: string, durationMs: number): void {
    this.#cloudSeconds.observe(`cloud="${cloud}",req="${request}"`, durationMs / 1000);
  }

  leadersChecked(regions: number, sizeBytes: number, durationMs: number): void {
    this.#checkLeaderBytes.observe('', sizeBytes);
    this.#checkSeconds.observe('type="all"', durationMs / 1000);
    this.#checkItems.observe('', regions);
  }

  text(): string {
    const histograms = [
      this.#pd,
      this.#regionSize,
      this.#regionBytes,
      this.#regionKeys,
      this.#snapshotSeconds,
      this.#sendSeconds,
      this.#snapshotBytes,
      this.#backupSeconds,
      this.#backupBytes,
      this.#cloudSeconds,
      this.imports,
      this.#renewals,
      this.#stock,
      this.#checkSeconds,
      this.#checkItems,
      this.#checkLeaderBytes,
      this.#snapshotKeys,
    ];
    return [
      ...histograms.map((one) => one.text()),
      family('tikv_causal_ts_provider_tso_batch_size', 'gauge', 'Size of the last requested timestamp batch', [
        ['', this.#batchSize],
      ]),
      family('tikv_backup_error_counter', 'counter', 'Number of failed region backups', [
        ['error="all"', this.#backupErrors],
      ]),
      family('tikv_raftstore_snapshot_total', 'counter', 'Number of raft snapshots generated and sent', [
        ['type="generate",status="success"', this.#snapshots],
      ]),
      family('tikv_snapshot_limit_transport_bytes', 'counter', 'Bytes of raft snapshots sent to other stores', [
        ['type="send"', this.#snapshotsBytes],
      ]),
      family('tikv_snapshot_limit_generate_bytes', 'counter', 'Bytes of raft snapshots written to disk', [
        ['type="io"', this.#snapshotsBytes],
      ]),
      family('tikv_backup_raw_expired_count', 'counter', 'Number of expired raw keys omitted from backups', [
        ['', this.expiredInBackups],
      ]),
      family(
        'tikv_raftstore_check_stale_peer',
        'counter',
        'Number of PD membership checks for peers without a leader',
        [['', this.stalePeerChecks]],
      ),
      family(
        'tikv_resolved_ts_fail_advance_count',
        'counter',
        'Number of times the resolved timestamp of a region did not advance',
        [['reason="not_confirmed"', this.notAdvanced]],
      ),
      family('tikv_server_raft_message_recv_total', 'counter', 'Number of raft messages received from other stores', [
        ['', this.raftMessages],
      ]),
      family('tikv_load_base_split_event', 'counter', 'Number of load-based split attempts on hot regions', [
        ['type="ready_to_split"', this.loadSplits.split],
        ['type="no_balance_key"', this.loadSplits.noKey],
      ]),
      ...this.more.map((text) => text()),
    ].join('');
  }
}
