/**
 * Every PD config key by its dotted path, with its type, default and bounds. Names and defaults are those of TiKV PD
 * unless a comment explains the difference.
 *
 * - `inert`: the key is accepted because config files of TiKV clusters contain it, but it has no effect. PD logs a
 *   warning at startup if its value is not the default. `ignored-keys.ts` in the base package classifies these keys.
 * - `online`: the key can be changed with POST /config, and the change is persisted in the cluster.
 */

import {
  type ConfigItem,
  type ConfigOf,
  duration,
  flag,
  float,
  integer,
  list,
  map,
  size,
  text,
  type UnkeptPromise,
} from '@tessera/base/config';
import { DATA_ENCRYPTION_METHODS, MASTER_KEY_TYPES } from '@tessera/encryption';
import { GC_ITEMS } from './gc-items.ts';
import { REPLICATION_MODE_ITEMS } from './replication-mode-items.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const MIB = 1 << 20;
const INERT = { inert: true } as const;
const ONLINE = { online: true } as const;
/** The value is stored, displayed and changeable online, but no scheduler uses it yet. */
const PLANNED = { online: true, inert: true } as const;

/** The schedulers that balance. The others carry out an administrator's request or relieve an unhealthy store. */
export const BALANCER_NAMES: readonly string[] = [
  'balance-range',
  'scatter-range',
  'balance-hot-region',
  'forecast-leader',
  'balance-leader',
  'balance-region',
];

export const ITEMS = {
  name: text('pd', { about: 'Name of this PD member. It must be unique in the cluster.' }),
  'data-dir': text('', { about: 'Directory that holds the data of this member. If empty, default.NAME is used.' }),
  'client-urls': text('http://127.0.0.1:2379', { about: 'URL on which PD listens for clients and stores.' }),
  'advertise-client-urls': text('', {
    about: 'URLs that clients and stores use to reach this member. If empty, client-urls is used.',
  }),
  'peer-urls': text('http://127.0.0.1:2380', { about: 'URL on which PD listens for other PD members.' }),
  'advertise-peer-urls': text('', {
    about: 'URLs that other PD members use to reach this member. If empty, peer-urls is used.',
  }),
  'initial-cluster': text('', {
    about: 'Comma-separated name=url list of the initial members. If empty, this member starts a cluster alone.',
  }),
  'initial-cluster-state': text('new', {
    about:
      'Use "new" to bootstrap a cluster, or "existing" if this member was added to the cluster in initial-cluster through the etcd API.',
    oneOf: ['new', 'existing'],
  }),
  'initial-cluster-token': text('pd-cluster', {
    about: 'Token that distinguishes clusters whose members have the same names.',
  }),
  join: text('', { about: 'Client URLs of an existing PD cluster that this member joins at its first start.' }),
  'force-new-cluster': flag(false, {
    about: 'Recover from quorum loss by starting a single-member cluster from the data of this member.',
  }),
  'rebuild-from': text('', {
    about: 'Comma-separated addresses of running stores from which a new member rebuilds a PD that is lost entirely.',
  }),
  'rebuild-keyspaces': text('', {
    about: 'Comma-separated name=id list of the keyspaces of API V2, for use with rebuild-from.',
  }),
  'take-over': text('', {
    about:
      "Comma-separated client URLs of TiKV's PD, which a new member stands by to replace. See `tessera migrate pd`.",
  }),
  'enable-grpc-gateway': flag(true, INERT),
  lease: integer(5, { min: 1, ...INERT }),
  'log-file': text('', INERT),
  'log-level': text('', INERT),
  'max-concurrent-tso-proxy-streamings': integer(5000, INERT),
  'tso-proxy-recv-from-client-timeout': duration(HOUR, INERT),
  'tso-save-interval': duration(5 * SECOND, {
    about: 'Length of the window of timestamps that PD reserves on disk in advance.',
    min: 100,
    max: 10 * MINUTE,
  }),
  // The bounds are TiKV PD's. The key has no effect, because every request reads physical time from the clock.
  'tso-update-physical-interval': duration(50, { min: 1, max: 10 * SECOND, ...INERT }),
  'enable-local-tso': flag(false, INERT),
  'cluster-version': text('', INERT),
  labels: map({}, INERT),
  // TiKV PD allows 8GiB on disk. Here the keys are in memory, and a snapshot encodes all of them in one pass.
  'quota-backend-bytes': size(256 * MIB, {
    about:
      'Maximum size of the key-value store behind the etcd API. History is compacted early at this quota, or if it exceeds both a quarter of it and 16MiB. Puts are rejected if live keys fill it.',
    min: MIB,
  }),
  'auto-compaction-mode': text('periodic', {
    about: 'Compact old revisions of etcd keys by age ("periodic") or by count ("revision").',
    oneOf: ['periodic', 'revision'],
  }),
  'auto-compaction-retention-v2': text('1h', {
    about:
      'History that automatic compaction retains, as a duration or a number of revisions. Config files may also use the name auto-compaction-retention.',
  }),
  // TiKV PD uses 500ms and 3s, and takes three to ten seconds to replace a failed leader.
  'tick-interval': duration(100, {
    about: 'Duration of one Raft tick. The PD leader sends a heartbeat every four ticks.',
    min: 10,
  }),
  'election-interval': duration(SECOND, {
    about: 'Time without a heartbeat from the PD leader after which the members elect a new leader.',
    min: 100,
  }),
  'enable-prevote': flag(true, INERT),
  'max-request-bytes': size(150 * MIB, { about: 'Maximum size of a gRPC request.', min: 1024 }),

  'log.level': text('info', {
    about:
      'Minimum level of log messages: debug, info, warn, error or fatal. An online change applies to the leader, and is not saved.',
    ...ONLINE,
    oneOf: ['debug', 'info', 'warn', 'error', 'fatal'],
    spellings: { warning: 'warn', dpanic: 'fatal', panic: 'fatal' },
  }),
  'log.format': text('text', {
    about: 'Log format: "text" (the unified log format of TiKV) or "json". The value "console" is the same as text.',
    oneOf: ['text', 'json', 'console'],
  }),
  'log.disable-timestamp': flag(false, INERT),
  'log.file.filename': text('', { about: 'Path of the log file. If empty, PD logs to standard error.' }),
  'log.file.max-size': integer(300, { about: 'Size in MiB at which the log file is rotated. 0 selects the default.' }),
  'log.file.max-days': integer(0, { about: 'Delete rotated log files after this many days. 0 keeps them.' }),
  'log.file.max-backups': integer(0, { about: 'Maximum number of rotated log files to keep. 0 keeps all of them.' }),

  'profiling.size-limit': size(64 * MIB, {
    about: 'Maximum disk space for continuous profiling in the data directory. 0 disables it. TiKV PD has no such key.',
    min: 0,
  }),

  'security.cacert-path': text('', {
    about: 'Path of the PEM file with the CA certificate that signs client and server certificates.',
  }),
  'security.cert-path': text('', { about: 'Path of the PEM file with the TLS certificate of this member.' }),
  'security.key-path': text('', { about: 'Path of the PEM file with the TLS private key of this member.' }),
  'security.cert-allowed-cn': list([], {
    about:
      'Common names that are accepted in client certificates. If this list and cert-allowed-san are empty, any certificate signed by the CA is accepted.',
  }),
  'security.cert-allowed-san': list([], {
    about:
      'Subject alternative names (DNS names, IP addresses, URIs or email addresses) that are accepted in client certificates, compared exactly. A certificate must match this list or cert-allowed-cn.',
  }),
  'security.cert-allowed-match': text('exact', {
    about:
      'How cert-allowed-cn is compared. With "exact", the common name must equal an entry. With "substring", it must contain one, so prod-db also admits nonprod-db.',
    oneOf: ['exact', 'substring'],
  }),
  'security.users': flag(false, {
    about:
      'Require clients to authenticate with a token or a known certificate. See docs/operations/authentication.md.',
  }),
  'security.initial-users-path': text('', {
    about: 'Path of a user list, as written by tessera init, that PD stores if the cluster has never had users.',
  }),
  'security.cluster-token-path': text('', {
    about: 'Path of the file with the token that PD members and stores use to authenticate to each other.',
  }),
  'security.cluster-cn': list([], {
    about: 'Certificate common names that identify PD members and stores, which then need no cluster token.',
  }),
  // In TiKV PD, "MARKER" wraps user data in markers, whereas true omits it.
  'security.redact-info-log': flag(false, {
    about: 'Replace user data, such as keys, with a question mark in the logs.',
    spellings: { marker: 'true' },
  }),
  'security.encryption.data-encryption-method': text('plaintext', {
    about:
      'Cipher for encryption at rest of the journal and the region metadata. A new directory with a master key needs this key.',
    oneOf: DATA_ENCRYPTION_METHODS,
  }),
  'security.encryption.data-key-rotation-period': duration(168 * HOUR, {
    about: 'Age at which a new data key is generated.',
    min: 60 * SECOND,
  }),
  'security.encryption.master-key.type': text('plaintext', {
    about: 'Source of the master key: "file", "kms", or "plaintext" for no encryption.',
    oneOf: MASTER_KEY_TYPES,
  }),
  'security.encryption.master-key.path': text('', {
    about: 'File with the master key: 64 hexadecimal digits and a newline.',
  }),
  'security.encryption.master-key.key-id': text('', {
    about: 'ID, ARN or alias of the AWS KMS key that is the master key.',
  }),
  'security.encryption.master-key.region': text('', {
    about: 'Region of that KMS key. Empty means the region of its ARN, or AWS_REGION.',
  }),
  'security.encryption.master-key.endpoint': text('', {
    about: 'URL of the KMS service. Empty means the public endpoint of the region.',
  }),
  'security.encryption.master-key.vendor': text('', {
    about: 'Vendor of the KMS. Empty means AWS.',
    oneOf: ['', 'aws', 'AWS'],
  }),
  'security.encryption.previous-master-key.type': text('plaintext', {
    about: 'Source of the old master key during a key rotation.',
    oneOf: MASTER_KEY_TYPES,
  }),
  'security.encryption.previous-master-key.path': text('', {
    about: 'File with the old master key during a key rotation.',
  }),
  'security.encryption.previous-master-key.key-id': text('', {
    about: 'ID, ARN or alias of the AWS KMS key that is the previous master key.',
  }),
  'security.encryption.previous-master-key.region': text('', {
    about: 'Region of that KMS key. Empty means the region of its ARN, or AWS_REGION.',
  }),
  'security.encryption.previous-master-key.endpoint': text('', {
    about: 'URL of the KMS service. Empty means the public endpoint of the region.',
  }),
  'security.encryption.previous-master-key.vendor': text('', {
    about: 'Vendor of the KMS. Empty means AWS.',
    oneOf: ['', 'aws', 'AWS'],
  }),

  'metric.job': text('pd', INERT),
  'metric.address': text('', INERT),
  'metric.interval': duration(15 * SECOND, INERT),

  'schedule.max-snapshot-count': integer(64, {
    about: 'A store that is sending or receiving more snapshots than this gets no new replicas.',
    ...ONLINE,
  }),
  'schedule.max-pending-peer-count': integer(64, {
    about: 'A store with more pending (lagging) peers than this gets no new replicas. 0 means no limit.',
    ...ONLINE,
  }),
  'schedule.max-merge-region-size': integer(54, {
    about: 'Maximum size in MiB of a region that is merged into an adjacent region. 0 disables merging.',
    ...ONLINE,
  }),
  'schedule.max-merge-region-keys': integer(0, {
    about:
      'Maximum number of keys in a region that is merged into an adjacent region. 0 derives it from max-merge-region-size.',
    ...ONLINE,
  }),
  'schedule.split-merge-interval': duration(HOUR, {
    about: 'Minimum time after a region split, or after PD starts, before a region can be merged.',
    ...ONLINE,
  }),
  'schedule.switch-witness-interval': duration(HOUR, PLANNED),
  'schedule.enable-one-way-merge': flag(false, {
    about: 'Merge a region only into the next region, never into the previous one.',
    ...ONLINE,
  }),
  'schedule.enable-cross-table-merge': flag(true, {
    about: 'Allow merging regions that belong to different TiDB tables.',
    ...ONLINE,
  }),
  'schedule.patrol-region-interval': duration(10, {
    about: 'Pause between two batches of regions that the checkers inspect.',
    min: 1,
    ...ONLINE,
  }),
  'schedule.max-store-down-time': duration(30 * MINUTE, {
    about: 'Time without heartbeats after which a store is Down and its replicas are rebuilt on other stores.',
    ...ONLINE,
  }),
  'schedule.max-store-group-size': integer(32, {
    about:
      'Maximum number of stores in a store group. PD keeps the replicas of a region in one group, which limits the connections and heartbeats of each store. 0 disables store groups.',
    ...ONLINE,
  }),
  'schedule.scheduler-priorities': list(BALANCER_NAMES, {
    about:
      'The balancing schedulers, from the highest priority to the lowest. A scheduler that waits for a store limit goes before those after it, and before those that are not listed. Repairs always go first.',
    ...ONLINE,
  }),
  'schedule.max-store-preparing-time': duration(48 * HOUR, PLANNED),
  'schedule.leader-schedule-limit': integer(4, {
    about:
      'Maximum number of concurrent leader transfers for balancing. 0 disables them. If it is not set, it grows to one per 2,000 regions, up to 64.',
    ...ONLINE,
  }),
  'schedule.leader-schedule-policy': text('count', {
    about: 'Balance leaders by their number ("count") or by the size of their regions ("size").',
    oneOf: ['count', 'size'],
    ...ONLINE,
  }),
  'schedule.region-schedule-limit': integer(2048, {
    about: 'Maximum number of concurrent replica moves for balancing. 0 disables them.',
    ...ONLINE,
  }),
  'schedule.witness-schedule-limit': integer(4, PLANNED),
  'schedule.replica-schedule-limit': integer(64, {
    about: 'Maximum number of concurrent replica repairs. 0 disables them.',
    ...ONLINE,
  }),
  'schedule.merge-schedule-limit': integer(8, {
    about: 'Maximum number of concurrent region merges. 0 disables them.',
    ...ONLINE,
  }),
  'schedule.hot-region-schedule-limit': integer(4, {
    about: 'Maximum number of concurrent moves of hot regions. 0 disables them.',
    ...ONLINE,
  }),
  'schedule.affinity-schedule-limit': integer(0, {
    about: 'Maximum number of concurrent region moves for affinity groups. 0 disables them.',
    ...ONLINE,
  }),
  'schedule.split-scatter-schedule-limit': integer(4, PLANNED),
  'schedule.hot-region-cache-hits-threshold': integer(3, {
    about: 'Number of reports in which a region must be hot before the hot-region scheduler moves it.',
    ...ONLINE,
  }),
  'schedule.store-balance-rate': float(15, PLANNED),
  'schedule.tolerant-size-ratio': float(0, {
    about: 'Imbalance between stores, in regions, that balancing tolerates. 0 derives it from the load of the store.',
    ...ONLINE,
  }),
  'schedule.low-space-ratio': float(0.8, {
    about: 'A store whose fraction of used disk space exceeds this ratio gets no new replicas.',
    max: 1,
    ...ONLINE,
  }),
  'schedule.high-space-ratio': float(0.7, {
    about:
      'With score formula v1, free space affects the score of a store whose fraction of used disk space exceeds this ratio.',
    max: 1,
    ...ONLINE,
  }),
  'schedule.region-score-formula-version': text('v2', {
    about: 'Formula that computes the region score of a store from its data size and free space: v1 or v2.',
    oneOf: ['v1', 'v2'],
    ...ONLINE,
  }),
  'schedule.scheduler-max-waiting-operator': integer(5, PLANNED),
  'schedule.enable-remove-down-replica': flag(true, {
    about: 'Replace replicas on stores that are down.',
    ...ONLINE,
  }),
  'schedule.enable-replace-offline-replica': flag(true, {
    about: 'Move replicas off stores that are being removed.',
    ...ONLINE,
  }),
  'schedule.enable-make-up-replica': flag(true, { about: 'Add replicas to regions that have too few.', ...ONLINE }),
  'schedule.enable-remove-extra-replica': flag(true, {
    about: 'Remove replicas from regions that have too many.',
    ...ONLINE,
  }),
  'schedule.enable-location-replacement': flag(true, {
    about: 'Move replicas to stores whose location labels isolate them better.',
    ...ONLINE,
  }),
  'schedule.enable-debug-metrics': flag(false, PLANNED),
  'schedule.enable-joint-consensus': flag(true, PLANNED),
  'schedule.enable-tikv-split-region': flag(true, { about: 'Allow stores to split regions.', ...ONLINE }),
  'schedule.enable-heartbeat-breakdown-metrics': flag(true, PLANNED),
  'schedule.enable-heartbeat-concurrent-runner': flag(true, PLANNED),
  'schedule.hot-regions-write-interval': duration(10 * MINUTE, {
    about: 'Interval at which PD records the hot regions in the hot-region history.',
    min: 1000,
    ...ONLINE,
  }),
  'schedule.hot-regions-reserved-days': integer(7, {
    about: 'Number of days for which the hot-region history is retained. 0 disables the history.',
    ...ONLINE,
  }),
  'schedule.max-movable-hot-peer-size': integer(512, {
    about: 'Region size in MiB above which split-bucket-scheduler splits a hot bucket off its region.',
    ...ONLINE,
  }),
  'schedule.enable-diagnostic': flag(true, PLANNED),
  'schedule.enable-witness': flag(false, PLANNED),
  'schedule.slow-store-evicting-affected-store-ratio-threshold': float(0.3, {
    about: 'Fraction of stores whose throughput must drop before evict-slow-trend-scheduler evicts a slow store.',
    max: 1,
    ...ONLINE,
  }),
  'schedule.store-limit-version': text('v1', { oneOf: ['v1', 'v2'], ...PLANNED }),
  'schedule.halt-scheduling': flag(false, {
    about: 'Halt all scheduling: no region is moved, repaired or merged.',
    ...ONLINE,
  }),
  'schedule.patrol-region-worker-count': integer(1, { min: 1, max: 8, ...PLANNED }),
  'schedule.max-affinity-merge-region-size': integer(256, {
    about: 'Size limit in MiB for merging regions of the same affinity group.',
    ...ONLINE,
  }),
  'schedule.default-store-limit.add-peer': float(15, {
    about: 'Default maximum number of replicas added to a store per minute.',
    ...ONLINE,
  }),
  'schedule.default-store-limit.remove-peer': float(15, {
    about: 'Default maximum number of replicas removed from a store per minute.',
    ...ONLINE,
  }),

  'replication.max-replicas': integer(3, {
    about:
      'Number of replicas of each region. If it is not set and all stores run in one process, no replicas are added.',
    min: 1,
    max: 127,
    ...ONLINE,
  }),
  // TiKV PD has no default. Stores in one process share a host (`tessera store --threads`). The default has no effect
  // if no store has the label.
  'replication.location-labels': list(['host'], {
    about:
      'Store labels that describe failure domains, largest first. PD spreads replicas across them. TiKV PD has none by default.',
    ...ONLINE,
  }),
  'replication.strictly-match-label': flag(false, {
    about: 'Reject stores that lack one of the location labels or have other labels.',
    ...ONLINE,
  }),
  'replication.enable-placement-rules': flag(true, {
    about: 'Place replicas according to placement rules, and not only according to max-replicas.',
    ...ONLINE,
  }),
  'replication.enable-placement-rules-cache': flag(false, PLANNED),
  'replication.isolation-level': text('', {
    about: 'Location label whose value two replicas of a region must never share, even if a replica is then missing.',
    ...ONLINE,
  }),

  'pd-server.use-region-storage': flag(true, PLANNED),
  'pd-server.max-gap-reset-ts': duration(24 * HOUR, {
    about: 'Maximum distance by which an operator can advance the timestamp oracle manually.',
    ...ONLINE,
  }),
  'pd-server.key-type': text('table', {
    about:
      'Type of the keys in the cluster: "table" (TiDB), "raw" or "txn". It determines whether merges consider table boundaries.',
    oneOf: ['table', 'raw', 'txn'],
    ...ONLINE,
  }),
  'pd-server.runtime-services': list([], PLANNED),
  'pd-server.metric-storage': text('', PLANNED),
  'pd-server.dashboard-address': text('auto', PLANNED),
  'pd-server.flow-round-by-digit': integer(3, PLANNED),
  'pd-server.min-resolved-ts-persistence-interval': duration(SECOND, {
    about: 'Interval at which the minimum resolved timestamp of the stores is persisted. 0s disables persisting it.',
    ...ONLINE,
  }),
  'pd-server.server-memory-limit': float(0, { max: 0.99, ...PLANNED }),
  'pd-server.server-memory-limit-gc-trigger': float(0.7, { max: 0.99, ...PLANNED }),
  'pd-server.enable-gogc-tuner': flag(true, PLANNED),
  'pd-server.gc-tuner-threshold': float(0.6, { max: 0.9, ...PLANNED }),
  'pd-server.block-safe-point-v1': flag(false, { about: 'Reject the legacy (v1) safe point RPCs.', ...ONLINE }),

  ...GC_ITEMS,

  'dashboard.allow-writes': flag(false, {
    about: 'Allow users of the web console to change and delete entries, keys and the jobs of queues.',
    ...ONLINE,
  }),
  'dashboard.allowed-hosts': list([], {
    about:
      'Host names under which browsers may use the console and the HTTP API without TLS, in addition to IP addresses, localhost and the names in client-urls.',
    ...ONLINE,
  }),
  'dashboard.tidb-cacert-path': text('', INERT),
  'dashboard.tidb-cert-path': text('', INERT),
  'dashboard.tidb-key-path': text('', INERT),
  'dashboard.public-path-prefix': text('', INERT),
  'dashboard.internal-proxy': flag(false, INERT),
  'dashboard.enable-telemetry': flag(false, INERT),
  'dashboard.enable-experimental': flag(false, INERT),
  'dashboard.disable-custom-prom-addr': flag(false, INERT),

  ...REPLICATION_MODE_ITEMS,

  'keyspace.pre-alloc': list([], { about: 'Names of the keyspaces that PD creates at startup if they do not exist.' }),
  'keyspace.wait-region-split': flag(true, {
    about: 'Enable a new keyspace only after regions have been split at its boundaries.',
    ...ONLINE,
  }),
  'keyspace.wait-region-split-timeout': duration(30 * SECOND, {
    about: 'Maximum time to wait for the region splits of a new keyspace.',
    ...ONLINE,
  }),
  'keyspace.check-region-split-interval': duration(50, {
    about: 'Interval at which PD checks whether the regions of a new keyspace have been split.',
    min: 1,
    ...ONLINE,
  }),
} as const satisfies Record<string, ConfigItem<unknown>>;

export type ConfigKey = keyof typeof ITEMS;
export const CONFIG_KEYS = Object.keys(ITEMS) as readonly ConfigKey[];

/** Marks a config whose `replication.max-replicas` was set in the file or online, even if to the default value. */
export const EXPLICIT_MAX_REPLICAS: unique symbol = Symbol('explicit max-replicas');

/** Marks a config whose `schedule.leader-schedule-limit` was set in the same way. */
export const EXPLICIT_LEADER_LIMIT: unique symbol = Symbol('explicit leader-schedule-limit');

/** Marks a config that has a master key, and whose `security.encryption.data-encryption-method` was set to plaintext. */
export const EXPLICIT_PLAINTEXT: unique symbol = Symbol('explicit plaintext');

/** The keys in the file that are not in the table, and have no effect, with their values. Absent if there are none. */
export const IGNORED_SETTINGS: unique symbol = Symbol('ignored settings');

/** The values in the file that only TiKV PD supports, and that were replaced. Absent if there are none. */
export const REPLACED_SETTINGS: unique symbol = Symbol('replaced settings');

/** All settings by dotted path: durations in milliseconds, sizes in bytes. */
export type PdConfig = ConfigOf<typeof ITEMS> & {
  readonly [EXPLICIT_MAX_REPLICAS]?: true;
  readonly [EXPLICIT_LEADER_LIMIT]?: true;
  readonly [EXPLICIT_PLAINTEXT]?: true;
  readonly [IGNORED_SETTINGS]?: readonly (readonly [key: string, value: unknown])[];
  readonly [REPLACED_SETTINGS]?: readonly UnkeptPromise[];
};
