/**
 * The JSON types of the console's API under `/dashboard/api`. Stored keys and values are in hex, those of
 * applications are in the notation of `app/literal.ts`, and times are Unix milliseconds.
 * Transaction timestamps are decimal strings, because JavaScript numbers have only 53 bits.
 */

/** Write requests must carry this header, which a page of another origin cannot send. */
export const CHANGE_HEADER = 'x-tessera-console';

/** The first bytes of every key of the application API (`tessera-kv/kv`). */
export const APPLICATION_PREFIX = 'F56B76';

/** The problem that an overview lists while PD scans the regions for the first time. */
export const REGIONS_NOT_CHECKED = 'PD has not finished checking the regions, so their problems are not listed yet.';

export interface Overview {
  readonly clusterId: string;
  /** The Tessera release of the PD leader. */
  readonly version: string;
  readonly isEmbedded: boolean;
  readonly nowMs: number;
  /** Sorted by severity, most severe first. */
  readonly problems: readonly Problem[];
  /** One page of the stores. The parameter `page` selects it, and counts from 0. */
  readonly stores: readonly StoreRow[];
  readonly page: number;
  readonly pages: number;
  /** The IDs of all stores, and the sums over them. Traffic is in bytes per second. */
  readonly storeIds: readonly number[];
  readonly totals: {
    readonly up: number;
    readonly usedBytes: number;
    readonly readBytes: number;
    readonly writtenBytes: number;
  };
  /** A file system that several stores share is counted once. */
  readonly disks: { readonly count: number; readonly capacityBytes: number; readonly availableBytes: number };
  readonly regions: number;
  readonly runningOperators: number;
  /** Present while the database is the target of a copy. */
  readonly copy?:
    | {
        readonly source: string;
        readonly isLoading: boolean;
        readonly lagMs: number;
        readonly verifiedMs?: number | undefined;
      }
    | undefined;
  /** When the last full or incremental backup of the whole database was finished. */
  readonly lastBackupMs?: number | undefined;
  /** Present while a log backup runs. Only a schedule knows the start of the restorable range. */
  readonly backups?:
    | {
        readonly logUpToMs: number;
        readonly restorableFromMs?: number | undefined;
        readonly restorableToMs?: number | undefined;
        /** The time as of which the scheduled backups were last proved equal to the cluster. */
        readonly verifiedMs?: number | undefined;
      }
    | undefined;
  /** Bytes per second at each time, oldest first. The last minute is excluded. */
  readonly traffic: {
    readonly times: readonly number[];
    readonly read: readonly number[];
    readonly written: readonly number[];
  };
}

/** The load during ten seconds. Counts are per second. A value is absent if no store has reported it. */
export interface LoadPoint {
  readonly time: number;
  readonly requests?: number | undefined;
  readonly regionErrors?: number | undefined;
  readonly conflicts?: number | undefined;
  readonly failures?: number | undefined;
  readonly p50Ms?: number | undefined;
  readonly p99Ms?: number | undefined;
  readonly cpuCores?: number | undefined;
  readonly memoryBytes?: number | undefined;
}

/** The last hour of the cluster or of one store, oldest first. */
export interface Load {
  readonly points: readonly LoadPoint[];
}

export interface Problem {
  readonly level: 'bad' | 'warn' | 'info';
  readonly what: string;
  readonly todo: string;
  /** A link to the page with the details, such as `#/regions?store=3`. */
  readonly link?: string;
}

export interface ClusterEvent {
  /** Increases by one with each event. */
  readonly id: number;
  readonly atMs: number;
  readonly kind: 'failover' | 'repair' | 'copy' | 'membership' | 'setting' | 'user';
  readonly what: string;
  /** The user who made the change. It is absent for automatic events, and without `security.users`. */
  readonly user?: string;
}

export interface StoreRow {
  readonly id: number;
  readonly address: string;
  readonly state: 'Up' | 'Disconnected' | 'Down' | 'Offline' | 'Tombstone';
  readonly labels: readonly string[];
  /** The Tessera release, or `TiKV` and its version. */
  readonly version: string;
  /** The most recent load. Absent while the store sends no heartbeats. */
  readonly load?: LoadPoint | undefined;
  /** The kinds of work and the caches that held memory at the last heartbeat, largest first. */
  readonly memoryHolders: readonly { readonly name: string; readonly bytes: number }[];
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly usedBytes: number;
  readonly regions: number;
  readonly leaders: number;
  /** Bytes per second. */
  readonly readBytes: number;
  readonly writtenBytes: number;
  readonly slowScore: number;
  readonly startedMs: number;
  readonly silentMs: number;
  /** Present while the store is being removed. */
  readonly leaving?: Leaving;
}

export interface Leaving {
  /** Progress, from 0 to 1. */
  readonly done: number;
  readonly mibPerSecond: number;
  readonly leftSeconds?: number;
  /** The reasons why regions remain on the store, most frequent first. */
  readonly reasons: readonly {
    readonly kind: 'moving' | 'throttled' | 'disabled' | 'blocked';
    readonly why: string;
    readonly regions: number;
    readonly example: number;
  }[];
  /** Whether the reasons are based on only a sample of the store's regions. */
  readonly isSample: boolean;
}

export interface Heat {
  readonly startsMs: readonly number[];
  readonly endsMs: readonly number[];
  /** The row boundaries, one more than there are rows. The last is '' at the end of the key space. */
  readonly keys: readonly string[];
  /** Rates per second, indexed by column and then by row. */
  readonly rates: readonly (readonly number[])[];
}

/** A key range that received many requests. */
export interface BusyRange {
  /** The first and last sampled user key of the range, in hex. Both are inclusive. */
  readonly first: string;
  readonly last: string;
  /** Requests per second. */
  readonly rate: number;
  /** The fraction of all requests that fell into this range. */
  readonly share: number;
  /** The fraction of the range's requests that were reads. */
  readonly reads: number;
  readonly regionIds: readonly number[];
  /** The stores that served the requests. */
  readonly storeIds: readonly number[];
}

/** The hot key ranges of the last minute, hottest first. */
export interface Busy {
  readonly ranges: readonly BusyRange[];
  readonly sources: readonly SourceState[];
}

export interface PeerCell {
  readonly storeId: number;
  readonly role: 'leader' | 'voter' | 'learner' | 'joining' | 'leaving';
  readonly trouble?: 'down' | 'catching up';
}

export interface RegionRow {
  readonly id: number;
  readonly startKey: string;
  readonly endKey: string;
  readonly peers: readonly PeerCell[];
  readonly sizeMib: number;
  readonly keys: number;
  /** Bytes per second. */
  readonly readBytes: number;
  readonly writtenBytes: number;
}

export interface RegionList {
  readonly total: number;
  readonly matching: number;
  readonly regions: readonly RegionRow[];
}

export interface OperatorRow {
  readonly regionId: number;
  readonly what: string;
  readonly why: string;
  readonly steps: readonly string[];
  readonly step: number;
  readonly state: 'running' | 'success' | 'timeout' | 'cancelled' | 'replaced';
  readonly outcome: string;
  readonly startedMs: number;
  readonly durationMs: number;
}

export interface RegionDetail extends RegionRow {
  readonly verdict: string;
  readonly epoch: string;
  readonly term: number;
  readonly lastOperator?: OperatorRow;
}

export interface Operators {
  readonly standstill?: string;
  readonly running: readonly OperatorRow[];
  /** Newest first. */
  readonly finished: readonly OperatorRow[];
  readonly schedulers: readonly { readonly name: string; readonly status: string; readonly summary: string }[];
}

export interface KeySpaces {
  /** Whether keys can be changed here (`dashboard.allow-writes`). */
  readonly writable: boolean;
  /** Empty under API V1, which has no keyspaces. */
  readonly keyspaces: readonly { readonly id: number; readonly name: string }[];
  /** Where the first data was found. Present only if there is some, and if the request has the parameter `start`. */
  readonly start?: KeyStart;
}

export interface KeyStart {
  readonly mode: KeyMode;
  readonly keyspace?: number;
  readonly from: string;
}

export type KeyMode = 'raw' | 'txn';

/** A value of an application, formatted for display. */
export interface Shown {
  readonly text: string;
  /** Present if the text is only the beginning of the value. */
  readonly isCut?: true;
}

/** A decoded record of the key-value API. */
export interface ShownRecord extends Shown {
  readonly expiresMs?: number;
}

export interface Apps {
  readonly apps: readonly string[];
  /** Whether there are more apps than are listed. */
  readonly isPartial: boolean;
}

export interface ListedEntry {
  /** Absent if the stored key is not a tuple. */
  readonly key: string | undefined;
  readonly storedKey: string;
  /** Absent if the application cannot read the value. */
  readonly value: ShownRecord | undefined;
  readonly valueBytes: number;
}

export interface EntryPage {
  /** The requested prefix, formatted like the keys. */
  readonly prefix: string;
  /** The prefixes with one more part that have entries. */
  readonly prefixes: readonly string[];
  readonly hasMorePrefixes: boolean;
  readonly entries: readonly ListedEntry[];
  /** The cursor of the next page. Absent on the last page. */
  readonly next?: string;
}

export interface EntryDetail {
  readonly key: string;
  readonly storedKey: string;
  /** Changes with the stored value. It is empty if the entry does not exist. */
  readonly version: string;
  /** Absent if the entry does not exist, or if the application cannot read it. */
  readonly value: ShownRecord | undefined;
  /** Present if the entry does not exist, and its app has no other entries. */
  readonly isFirst?: true;
  /** Present if the entry does not exist, and the console does not create it. */
  readonly whyNotCreatable?: string;
}

export interface EntryChange {
  /** The change is rejected unless the entry still has this version. */
  readonly version: string;
  /** If absent, the entry is deleted. */
  readonly value?: string;
}

export interface Pair {
  readonly key: string;
  /** Truncated if it is long. */
  readonly value: string;
  readonly valueBytes: number;
  /** The decoded value, if it is a record of the key-value API. */
  readonly record?: ShownRecord | undefined;
  /** Present instead of a value if a transaction has locked the key. */
  readonly lock?: LockInfo;
}

export interface KeyPage {
  readonly pairs: readonly Pair[];
  /** The start key of the next page. Absent on the last page. */
  readonly next?: string;
}

export interface LockInfo {
  readonly key: string;
  readonly primary: string;
  readonly startTs: string;
  readonly startedMs: number;
  readonly ttlMs: number;
  readonly kind: string;
  readonly keys: number;
}

export interface KeyVersion {
  readonly kind: string;
  readonly startTs: string;
  readonly commitTs: string;
  readonly committedMs: number;
  readonly value?: string;
  readonly valueBytes?: number;
  /** The decoded value, if it is a record of the key-value API. */
  readonly record?: ShownRecord | undefined;
}

export interface KeyDetail {
  readonly key: string;
  readonly regionId: number;
  readonly found: boolean;
  readonly value: string;
  readonly valueBytes: number;
  /** The decoded value, if it is a record of the key-value API. */
  readonly record?: ShownRecord | undefined;
  /** The reason why the bytes cannot be changed, even if writes are enabled. */
  readonly readOnly?: string;
  /** Seconds until a raw value expires. */
  readonly ttlSeconds?: number;
  /** The MVCC versions of a transactional key, newest first. */
  readonly versions?: readonly KeyVersion[];
  readonly lock?: LockInfo;
}

export interface KeyChange {
  readonly mode: KeyMode;
  readonly keyspace?: number;
  readonly key: string;
  /** If absent, the key is deleted. */
  readonly value?: string;
}

/** A table or a partition of TiDB. */
export interface TableName {
  /** The ID in its keys. */
  readonly id: number;
  readonly name: string;
  /** The names of the indexes by their ID. */
  readonly indexes: Readonly<Record<string, string>>;
}

export interface SstSummary {
  readonly name: string;
  /** The ID in the table's keys. */
  readonly id: number;
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  readonly primaryKey: readonly string[];
  readonly indexes: readonly {
    readonly name: string;
    readonly columns: readonly string[];
    readonly unique: boolean;
    readonly state: string;
    readonly error?: string;
  }[];
}

export interface TableRows {
  readonly table: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Shown[])[];
  /** The values of each row's primary key, which are never truncated. */
  readonly keys: readonly (readonly string[])[];
  /** The cursor of the next page. Absent on the last page. */
  readonly next?: string;
}

export interface Locks {
  readonly locks: readonly LockInfo[];
  readonly waits: readonly {
    readonly storeId: number;
    readonly transaction: string;
    readonly waitsFor: string;
    readonly key: string;
    readonly waitedMs: number;
  }[];
  /** The stores that did not respond, with the reason. */
  readonly silent: readonly SourceState[];
  /** Whether the scan stopped before the last region. */
  readonly isPart: boolean;
}

/** The outcome of a request to a store's status port. */
export interface SourceState {
  readonly storeId: number;
  readonly state: 'ok' | 'older' | 'unreachable';
  readonly why?: string;
}

export interface SlowRequest {
  readonly storeId: number;
  readonly time: number;
  readonly type: string;
  readonly regionId: number;
  readonly durationMs: number;
  readonly key?: string;
  readonly startTs?: string;
  readonly details: Readonly<Record<string, unknown>>;
}

/** The slow requests of one type that have the same main cause. */
export interface SlowGroup {
  readonly type: string;
  readonly cause: string;
  readonly count: number;
  readonly totalMs: number;
  readonly medianMs: number;
  readonly maxMs: number;
  /** The time of the most recent request. */
  readonly lastMs: number;
  readonly storeIds: readonly number[];
  /** The ten slowest requests. */
  readonly slowest: readonly SlowRequest[];
}

export interface SlowRequests {
  /** All requests of the period, regardless of `limit`. The group with the largest total duration comes first. */
  readonly groups: readonly SlowGroup[];
  /** Slowest first. */
  readonly requests: readonly SlowRequest[];
  readonly sources: readonly SourceState[];
}

export interface Frame {
  readonly name: string;
  readonly value: number;
  readonly children?: readonly Frame[];
}

/** The sum of a server's per-minute, per-thread profiles over a period. */
export interface Flame {
  readonly state: SourceState['state'];
  readonly why?: string;
  /** The children of the root are the threads. */
  readonly root: Frame;
  /** The number of profiles in the period (`found`) and the number that were summed (`used`). */
  readonly found: number;
  readonly used: number;
  /** The end of the period, by PD's clock. It is absent if the profiles could not be listed. */
  readonly untilMs?: number;
}

export interface Setting {
  readonly key: string;
  readonly about: string;
  readonly value: string;
  readonly initial: string;
  readonly kind: string;
  readonly choices?: readonly string[];
  /** The stores on which the setting has a different value. */
  readonly others?: readonly { readonly storeId: number; readonly value: string }[];
}

export interface StoreSettings {
  /** The values are those of the first store that responded. */
  readonly settings: readonly Setting[];
  readonly sources: readonly SourceState[];
}

/** Completed jobs are not counted, because their stored records include expired ones. */
export type CountedState = 'waiting' | 'delayed' | 'active' | 'dead';
export type JobState = CountedState | 'completed';

export interface QueueSummary {
  readonly app: string;
  readonly name: string;
  readonly counts: Readonly<Record<CountedState, number>>;
  /** The states whose counts are lower bounds, because the console stopped counting. */
  readonly capped: readonly CountedState[];
  /** It is absent unless the queue is paused. */
  readonly isPaused?: true;
}

export interface Queues {
  readonly queues: readonly QueueSummary[];
  /** Whether there may be more queues than are listed. */
  readonly isPartial: boolean;
}

/** One page of the jobs of a queue, and its repeating jobs. */
export interface QueueJobs {
  readonly jobs: readonly {
    readonly id: string;
    readonly state: JobState;
    readonly value: Shown;
    readonly attempts: number;
    readonly dueMs: number | undefined;
    readonly error: string | undefined;
    /** The stack trace of the error that made the job dead, and the chain of its causes. */
    readonly stack: string | undefined;
    readonly cause: string | undefined;
    /** When a dead job failed for the last time. */
    readonly failedMs: number | undefined;
    readonly completedMs: number | undefined;
    /** The result of a completed job, unless it is undefined. */
    readonly result: Shown | undefined;
    readonly group: string | undefined;
    readonly priority: number | undefined;
    readonly dedupeKey: string | undefined;
  }[];
  readonly next: string | undefined;
  readonly repeats: readonly { readonly name: string; readonly schedule: string; readonly nextMs: number }[];
}

export interface JobChange {
  readonly action: 'cancel' | 'revive' | 'discard' | 'cancelRepeat';
  /** The ID of the job, or the name of the repeating job. */
  readonly id: string;
}
