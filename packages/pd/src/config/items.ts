/**
 * Every config key that PD knows, by its dotted path: type, default, bounds. Names and defaults are TiKV PD's unless a
 * comment says why not.
 *
 * `inert`: accepted, because files of a TiKV cluster have it, but without effect here yet; a value other than the
 * default is reported at the start. `online`: may be changed by POST /config and is then kept in the cluster.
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
} from '@tessera/base/config';
import { DATA_ENCRYPTION_METHODS } from '@tessera/encryption';
import { GC_ITEMS } from './gc-items.ts';
import { REPLICATION_MODE_ITEMS } from './replication-mode-items.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const MIB = 1 << 20;
const INERT = { inert: true } as const;
const ONLINE = { online: true } as const;
/** Kept and shown, changeable, and without effect until there is a scheduler that obeys it. */
const PLANNED = { online: true, inert: true } as const;

export const ITEMS = {
  name: text('pd', { about: 'name of this member' }),
  'data-dir': text('', { about: 'where the state is kept; empty: default.NAME' }),
  'client-urls': text('http://127.0.0.1:2379', { about: 'where clients and stores connect' }),
  'advertise-client-urls': text('', { about: 'what they are told to connect to; empty: client-urls' }),
  'peer-urls': text('http://127.0.0.1:2380', { about: 'where other members connect' }),
  'advertise-peer-urls': text('', { about: 'what they are told to connect to; empty: peer-urls' }),
  'initial-cluster': text('', { about: 'name=url of every first member, separated by commas; empty: this one alone' }),
  'initial-cluster-state': text('new', {
    about: 'existing: this member was added to the cluster of initial-cluster by the etcd API',
    oneOf: ['new', 'existing'],
  }),
  'initial-cluster-token': text('pd-cluster', { about: 'tells clusters with the same names of members apart' }),
  join: text('', { about: 'client URLs of members of a cluster that this one joins at its first start' }),
  'force-new-cluster': flag(false, {
    about: 'this member goes on alone with what it has, for a cluster that has lost its majority',
  }),
  'enable-grpc-gateway': flag(true, INERT),
  lease: integer(5, { min: 1, ...INERT }),
  'log-file': text('', INERT),
  'log-level': text('', INERT),
  'max-concurrent-tso-proxy-streamings': integer(5000, INERT),
  'tso-proxy-recv-from-client-timeout': duration(HOUR, INERT),
  'tso-save-interval': duration(5 * SECOND, {
    about: 'how far timestamps are reserved ahead on disk',
    min: 100,
    max: 10 * MINUTE,
  }),
  // Bounds of TiKV PD. Physical time is read from the clock at each request here; the key bounds nothing but itself.
  'tso-update-physical-interval': duration(50, { min: 1, max: 10 * SECOND, ...INERT }),
  'enable-local-tso': flag(false, INERT),
  'cluster-version': text('', INERT),
  labels: map({}, INERT),
  // TiKV PD has 8GiB on disk. Here the keys live in memory and a snapshot is one pass over them.
  'quota-backend-bytes': size(256 * MIB, {
    about: 'size of the keys that others keep here through the etcd API; more are refused',
    min: MIB,
  }),
  'auto-compaction-mode': text('periodic', {
    about: 'old revisions of those keys go by age (periodic) or by number (revision)',
    oneOf: ['periodic', 'revision'],
  }),
  'auto-compaction-retention-v2': text('1h', {
    about: 'how old, or how many, may stay; in files auto-compaction-retention, too',
  }),
  // TiKV PD: 500ms and 3s, so that a dead leader is replaced after three to ten seconds.
  'tick-interval': duration(100, { about: 'how often members hear of their leader', min: 10 }),
  'election-interval': duration(SECOND, {
    about: 'silence after which another member leads',
    min: 100,
  }),
  'enable-prevote': flag(true, INERT),
  'max-request-bytes': size(150 * MIB, { about: 'largest request', min: 1024 }),

  'log.level': text('info', {
    about: 'debug, info, warn, error or fatal',
    oneOf: ['debug', 'info', 'warn', 'error', 'fatal'],
    spellings: { warning: 'warn', dpanic: 'fatal', panic: 'fatal' },
  }),
  'log.format': text('text', {
    about: 'text (the unified format of TiKV) or json; console is text',
    oneOf: ['text', 'json', 'console'],
  }),
  'log.disable-timestamp': flag(false, INERT),
  'log.file.filename': text('', { about: 'file that gets the log; empty: standard error' }),
  'log.file.max-size': integer(300, INERT),
  'log.file.max-days': integer(0, INERT),
  'log.file.max-backups': integer(0, INERT),

  'profiling.size-limit': size(64 * MIB, {
    about: 'profiles of the last days, in the data directory; 0: none are taken (not in TiKV PD)',
    min: 0,
  }),

  'security.cacert-path': text('', { about: 'PEM file of the authority that signs clients and servers' }),
  'security.cert-path': text('', { about: 'PEM file of this member' }),
  'security.key-path': text('', { about: 'PEM file of its private key' }),
  'security.cert-allowed-cn': list([], {
    about: 'a client certificate must contain one of these as common name; empty: any',
  }),
  'security.users': flag(false, {
    about: 'clients need a token or a known certificate; see docs/operations/authentication.md',
  }),
  'security.cluster-token-path': text('', {
    about: 'file with the token that placement drivers and stores show each other',
  }),
  'security.cluster-cn': list([], {
    about: 'common names of the certificates of placement drivers and stores, which need no token then',
  }),
  // TiKV PD: "MARKER" puts marks around what true leaves out.
  'security.redact-info-log': flag(false, { spellings: { marker: 'true' }, ...INERT }),
  'security.encryption.data-encryption-method': text('plaintext', {
    about: 'Cipher for encryption at rest of the journal and the region metadata.',
    oneOf: DATA_ENCRYPTION_METHODS,
  }),
  'security.encryption.data-key-rotation-period': duration(168 * HOUR, {
    about: 'Age at which a new data key is generated.',
    min: 60 * SECOND,
  }),
  'security.encryption.master-key.type': text('plaintext', {
    about: 'Source of the master key: "file", or "plaintext" for no encryption.',
    oneOf: ['plaintext', 'file'],
  }),
  'security.encryption.master-key.path': text('', {
    about: 'File with the master key: 64 hexadecimal digits and a newline.',
  }),
  'security.encryption.previous-master-key.type': text('plaintext', {
    about: 'Source of the old master key during a key rotation.',
    oneOf: ['plaintext', 'file'],
  }),
  'security.encryption.previous-master-key.path': text('', {
    about: 'File with the old master key during a key rotation.',
  }),

  'metric.job': text('pd', INERT),
  'metric.address': text('', INERT),
  'metric.interval': duration(15 * SECOND, INERT),

  'schedule.max-snapshot-count': integer(64, {
    about: 'a store that sends or receives more snapshots gets no new replicas',
    ...ONLINE,
  }),
  'schedule.max-pending-peer-count': integer(64, {
    about: 'a store with more replicas that lag gets no new ones; 0: no limit',
    ...ONLINE,
  }),
  'schedule.max-merge-region-size': integer(54, {
    about: 'regions up to this many MiB are merged with a neighbour; 0: none',
    ...ONLINE,
  }),
  'schedule.max-merge-region-keys': integer(0, {
    about: 'and up to this many keys; 0: follows from the size',
    ...ONLINE,
  }),
  'schedule.split-merge-interval': duration(HOUR, {
    about: 'a region is not merged within this time after its split, nor after a start',
    ...ONLINE,
  }),
  'schedule.switch-witness-interval': duration(HOUR, PLANNED),
  'schedule.enable-one-way-merge': flag(false, { about: 'regions are merged into the next one only', ...ONLINE }),
  'schedule.enable-cross-table-merge': flag(true, {
    about: 'regions of different tables of TiDB may be merged',
    ...ONLINE,
  }),
  'schedule.patrol-region-interval': duration(10, {
    about: 'pause between looks at a batch of regions',
    min: 1,
    ...ONLINE,
  }),
  'schedule.max-store-down-time': duration(30 * MINUTE, {
    about: 'silence after which the replicas of a store are made elsewhere',
    ...ONLINE,
  }),
  'schedule.max-store-preparing-time': duration(48 * HOUR, PLANNED),
  'schedule.leader-schedule-limit': integer(4, { about: 'moves of leaders under way for balance; 0: none', ...ONLINE }),
  'schedule.leader-schedule-policy': text('count', {
    about: 'leaders are balanced by their number (count) or their size',
    oneOf: ['count', 'size'],
    ...ONLINE,
  }),
  'schedule.region-schedule-limit': integer(2048, {
    about: 'moves of replicas under way for balance; 0: none',
    ...ONLINE,
  }),
  'schedule.witness-schedule-limit': integer(4, PLANNED),
  'schedule.replica-schedule-limit': integer(64, { about: 'repairs of regions under way; 0: none', ...ONLINE }),
  'schedule.merge-schedule-limit': integer(8, { about: 'merges under way; 0: none', ...ONLINE }),
  'schedule.hot-region-schedule-limit': integer(4, { about: 'moves of hot regions under way; 0: none', ...ONLINE }),
  'schedule.affinity-schedule-limit': integer(0, { about: 'moves of affinity groups under way; 0: none', ...ONLINE }),
  'schedule.split-scatter-schedule-limit': integer(4, PLANNED),
  'schedule.hot-region-cache-hits-threshold': integer(3, {
    about: 'reports for which a region must have been hot before it is moved',
    ...ONLINE,
  }),
  'schedule.store-balance-rate': float(15, PLANNED),
  'schedule.tolerant-size-ratio': float(0, {
    about: 'difference that balance leaves alone, in regions; 0: chosen from the load of the store',
    ...ONLINE,
  }),
  'schedule.low-space-ratio': float(0.8, {
    about: 'a store that is fuller than this gets no more replicas',
    max: 1,
    ...ONLINE,
  }),
  'schedule.high-space-ratio': float(0.7, {
    about: 'with score formula v1, free space counts for balance in stores that are fuller than this',
    max: 1,
    ...ONLINE,
  }),
  'schedule.region-score-formula-version': text('v2', {
    about: 'how size and free space make the score of a store',
    oneOf: ['v1', 'v2'],
    ...ONLINE,
  }),
  'schedule.scheduler-max-waiting-operator': integer(5, PLANNED),
  'schedule.enable-remove-down-replica': flag(true, {
    about: 'replicas on stores that are down are replaced',
    ...ONLINE,
  }),
  'schedule.enable-replace-offline-replica': flag(true, {
    about: 'replicas on stores that are being removed are moved',
    ...ONLINE,
  }),
  'schedule.enable-make-up-replica': flag(true, { about: 'missing replicas are made', ...ONLINE }),
  'schedule.enable-remove-extra-replica': flag(true, { about: 'surplus replicas are removed', ...ONLINE }),
  'schedule.enable-location-replacement': flag(true, {
    about: 'replicas move to where labels keep them further apart',
    ...ONLINE,
  }),
  'schedule.enable-debug-metrics': flag(false, PLANNED),
  'schedule.enable-joint-consensus': flag(true, PLANNED),
  'schedule.enable-tikv-split-region': flag(true, { about: 'regions may be split', ...ONLINE }),
  'schedule.enable-heartbeat-breakdown-metrics': flag(true, PLANNED),
  'schedule.enable-heartbeat-concurrent-runner': flag(true, PLANNED),
  'schedule.hot-regions-write-interval': duration(10 * MINUTE, {
    about: 'how often hot regions are written down',
    min: 1000,
    ...ONLINE,
  }),
  'schedule.hot-regions-reserved-days': integer(7, { about: 'how long that is kept; 0: never written', ...ONLINE }),
  'schedule.max-movable-hot-peer-size': integer(512, PLANNED),
  'schedule.enable-diagnostic': flag(true, PLANNED),
  'schedule.enable-witness': flag(false, PLANNED),
  'schedule.slow-store-evicting-affected-store-ratio-threshold': float(0.3, {
    about: 'evict-slow-trend-scheduler acts when this share of stores answers less',
    max: 1,
    ...ONLINE,
  }),
  'schedule.store-limit-version': text('v1', { oneOf: ['v1', 'v2'], ...PLANNED }),
  'schedule.halt-scheduling': flag(false, { about: 'nothing is moved, repaired or merged', ...ONLINE }),
  'schedule.patrol-region-worker-count': integer(1, { min: 1, max: 8, ...PLANNED }),
  'schedule.max-affinity-merge-region-size': integer(256, { about: 'MiB of merged regions of one group', ...ONLINE }),
  'schedule.default-store-limit.add-peer': float(15, { about: 'replicas that a store may get in a minute', ...ONLINE }),
  'schedule.default-store-limit.remove-peer': float(15, {
    about: 'replicas that a store may lose in a minute',
    ...ONLINE,
  }),

  'replication.max-replicas': integer(3, {
    about:
      'Number of replicas of each region. If it is not set and all stores run in one process, no replicas are added.',
    min: 1,
    max: 127,
    ...ONLINE,
  }),
  // TiKV PD: none. Stores of one process share a host (`tessera store --threads`); where nobody sets the label it changes nothing.
  'replication.location-labels': list(['host'], {
    about: 'labels of stores that keep replicas apart, the largest unit first (TiKV PD: none)',
    ...ONLINE,
  }),
  'replication.strictly-match-label': flag(false, {
    about: 'stores that lack one of these labels, or have others, are refused',
    ...ONLINE,
  }),
  'replication.enable-placement-rules': flag(true, {
    about: 'placement rules say where replicas are, not only max-replicas',
    ...ONLINE,
  }),
  'replication.enable-placement-rules-cache': flag(false, PLANNED),
  'replication.isolation-level': text('', {
    about: 'One of location-labels. Two replicas of a region never share its value, even if a replica is then missing.',
    ...ONLINE,
  }),

  'pd-server.use-region-storage': flag(true, PLANNED),
  'pd-server.max-gap-reset-ts': duration(24 * HOUR, {
    about: 'how far ahead the clock of timestamps may be set by hand',
    ...ONLINE,
  }),
  'pd-server.key-type': text('table', {
    about: 'table (TiDB), raw or txn: whether borders of tables count for merges',
    oneOf: ['table', 'raw', 'txn'],
    ...ONLINE,
  }),
  'pd-server.runtime-services': list([], PLANNED),
  'pd-server.metric-storage': text('', PLANNED),
  'pd-server.dashboard-address': text('auto', PLANNED),
  'pd-server.flow-round-by-digit': integer(3, PLANNED),
  'pd-server.min-resolved-ts-persistence-interval': duration(SECOND, {
    about: 'how often the least resolved timestamp of the stores is saved; 0s: never',
    ...ONLINE,
  }),
  'pd-server.server-memory-limit': float(0, { max: 0.99, ...PLANNED }),
  'pd-server.server-memory-limit-gc-trigger': float(0.7, { max: 0.99, ...PLANNED }),
  'pd-server.enable-gogc-tuner': flag(true, PLANNED),
  'pd-server.gc-tuner-threshold': float(0.6, { max: 0.9, ...PLANNED }),
  'pd-server.block-safe-point-v1': flag(false, { about: 'the older calls for safe points are refused', ...ONLINE }),

  ...GC_ITEMS,

  'dashboard.allow-writes': flag(false, { about: 'keys can be changed and deleted in the console', ...ONLINE }),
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

  'keyspace.pre-alloc': list([], { about: 'keyspaces that are made at the first start' }),
  'keyspace.wait-region-split': flag(true, {
    about: 'a new keyspace is ready when its regions are split off',
    ...ONLINE,
  }),
  'keyspace.wait-region-split-timeout': duration(30 * SECOND, { about: 'how long it waits for that', ...ONLINE }),
  'keyspace.check-region-split-interval': duration(50, { about: 'how often it looks', min: 1, ...ONLINE }),
} as const satisfies Record<string, ConfigItem<unknown>>;

export type ConfigKey = keyof typeof ITEMS;
export const CONFIG_KEYS = Object.keys(ITEMS) as readonly ConfigKey[];

/** Marks a config whose `replication.max-replicas` was set in the file or online, even if to the default value. */
export const EXPLICIT_MAX_REPLICAS: unique symbol = Symbol('explicit max-replicas');

/** All settings by dotted path: durations in milliseconds, sizes in bytes. */
export type PdConfig = ConfigOf<typeof ITEMS> & { readonly [EXPLICIT_MAX_REPLICAS]?: true };
