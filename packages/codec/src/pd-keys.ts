/**
 * The keys that Tessera reserves in PD's etcd key space. Servers, clients and commands of different releases share them,
 * and access rules depend on them, so a key never changes. A name that ends with a slash is a prefix. The owner of a key,
 * which its comment names, defines the value.
 */
export const PD_KEYS = {
  /** The user list (`access`). It is not under `/pd/CLUSTER-ID`, because a member needs it before it knows the ID. */
  users: '/tessera/users',
  /** The console's event log, and the facts from which events are derived (`pd/src/console`). */
  events: '/tessera/events/',
  eventFacts: '/tessera/event-facts',
  /** The grants with which stores rebalance while PD is unavailable (`balance-grant.ts`). */
  balanceGrants: 'tessera/balance/',

  /** The log backup, in BR's layout (`log-task.ts` in the store). */
  logBackup: '/tidb/br-stream/',
  /** The definitions of log backup tasks, which contain credentials. */
  logBackupTasks: '/tidb/br-stream/info/',
  /** The backup schedule and the state of backups (`backup/src/schedule/status.ts`). */
  backup: '/tessera/backup/',
  backupScheduler: '/tessera/backup/scheduler',
  backupSchedule: '/tessera/backup/schedule',
  backupProgress: '/tessera/backup/schedule-progress',
  lastBackup: '/tessera/backup/last',
  logBackupStart: '/tessera/backup/log-start',
  uncertainTimes: '/tessera/backup/uncertain/',

  /** The records of `tessera copy` (`copy-records.ts` in pd-client). */
  copy: '/tessera/copy/',
  incomingCopy: '/tessera/copy/incoming',
  outgoingCopy: '/tessera/copy/outgoing',

  /** The history records (`packages/history`). */
  historyStart: '/tessera/history/start',
  historyId: '/tessera/history/id',
  historyLost: '/tessera/history/lost',
  restarts: '/tessera/history/restarts/',
  timelineMarkers: '/tessera/history/marks/',
  ingestions: '/tessera/history/ingestions/',
  rangeDeletions: '/tessera/range-deletions/',
  restores: '/tessera/restore/',
  /** Every user may read the keys that begin with this, to validate cursors. They contain no keys or values of users. */
  txnRestores: '/tessera/restore/txn',

  /** The `keepVersionsMs` of an embedded database, in decimal or `Infinity` (`embedded/src/retention.ts`). */
  retention: '/tessera/keep-versions-ms',
  /** The names of the application keys that a restore has written (`backup/src/restore`). */
  restoredApplicationKeys: '/tessera/application-keys',
  /** The state of `tessera migrate`, and a key that it reads but never writes (`backup/src/migrate`). */
  migration: '/tessera/migration',
  migrationProbe: '/tessera/migration-probe',
  /** The generation of PD's state, in decimal (`pd/src/state/generation.ts`). */
  generation: '/tessera/pd-generation',
  /** The record of a committed move of PD, in TiKV's PD and then in Tessera's (`pd/src/takeover`). */
  pdMove: '/tessera/pd-move',
  pdTakenOver: '/tessera/pd-taken-over',
  /** The cluster ID of the etcd that PD has replaced. TiCDC names its GC safe point after it. */
  etcdClusterId: '/tessera/pd-etcd-cluster-id',
  /** Present in a PD that has handed its cluster to TiKV's PD. Its state never changes again. */
  pdRetired: '/tessera/pd-retired',
} as const;

/** These prefixes contain all of Tessera's own keys. A backup does not carry them to another cluster. */
export const RESERVED_PREFIXES = ['/tessera/', 'tessera/'] as const;
