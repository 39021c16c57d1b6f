/**
 * Compatibility with earlier releases. The data of every release opens in every later one. Servers and clients work only
 * with those of the adjacent releases (`version.ts`).
 *
 * This is the list of the stored formats whose earlier form the code still reads, each with the release that changed
 * it. That code refers to its entry, as in `SINCE.pdMembers`, so a search for the name finds all of it.
 * `npm run check` rejects release numbers in other source files, and entries to which nothing refers.
 */
export const SINCE = {
  /** Membership changes in the raft log name their proposer, and keep the order of peers as TiKV does. */
  memberRules: '0.2.0',
  /** The registration of a store in PD has a git hash. */
  storeHashes: '0.2.0',
  /** PD has several members, and its journal is a raft log. */
  pdMembers: '0.2.0',
  /** PD keeps regions in a file of each member, and not in its replicated state. */
  regionFile: '0.2.0',

  /** Backups and logs record their key ranges, their API version and the time at which they were finished. */
  backupDescriptions: '0.3.0',
  /** A restore records its progress in the target's PD. */
  restoreRecords: '0.3.0',
  /** A directory with keys of API V1 is not switched to API V2. */
  apiVersionCheck: '0.3.0',
  /** PD validates isolation levels before it saves them. */
  isolationLevelCheck: '0.3.0',
  /** Schedulers save their times by the wall clock. */
  schedulerTimes: '0.3.0',
  /** A store saves the term of each region's applied entry. */
  appliedTerms: '0.3.0',

  /** A backup lists what it contains, including its keyspace, and a log records the names of keyspaces. */
  backupInventory: '0.4.0',
  /** Cursors and watch tokens name their database. */
  stampedPositions: '0.4.0',
  /** An embedded database is not created in a directory that has other files. */
  ownDirectories: '0.4.0',
  /**
   * The engine records which ranges a repair restores, keeps the damaged files under new names, and reports them
   * after a scrub.
   */
  fileRepairs: '0.4.0',
  /** The engine keeps two copies of its manifest. */
  secondManifest: '0.4.0',
  /** A blob record states its own position. */
  blobPlaces: '0.4.0',
  /** A batch of the raft log states how many earlier ones were not synced yet. */
  unsyncedBatches: '0.4.0',

  /**
   * PD keeps history records. Logs write timeline markers, and restores and copies record where their history begins.
   */
  historyRecords: '0.5.0',
  /** A backup has the resource groups, the label rules and the keys that applications keep in PD. */
  applicationKeys: '0.5.0',
  /** The progress of a schedule lists several restorable intervals. */
  restorableIntervals: '0.5.0',
  /**
   * Tables have migrations. Writers track their rows during a rewrite, and the names of dropped columns are recorded.
   */
  migrations: '0.5.0',
  /** A handle without a keyspace uses the default one in a cluster of API V2. */
  defaultKeyspace: '0.5.0',
  /** With `--threads`, a store in the data directory itself remains the first one. */
  rootStore: '0.5.0',

  /** A recovery that can lose writes begins a new timeline. */
  lossyRecoveries: '0.6.0',
  /** A schedule names its folders in the order of their timelines. */
  timelineOrder: '0.6.0',
  /** The record of a copy has the timestamp window of its source. */
  timestampWindows: '0.6.0',
  /** The steps of a migration are recorded with their ids, and `changeColumn` converts defaults and parses JSON. */
  stepIds: '0.6.0',
  /** A table has a marker that its first writer deletes. */
  writerMarkers: '0.6.0',

  /** The record of a migration has the data that it has touched, and ids that do not depend on Node.js. */
  touchedData: '0.7.0',
  /** The CSV export of a table has only one reading. */
  unambiguousExports: '0.7.0',
  /** A copy names itself when it changes the keyspaces of its target, so that PD can refuse all other callers. */
  standbyKeyspaces: '0.7.0',
  /** A server rejects the data directory of TiKV or its PD. */
  tikvDirectories: '0.7.0',
  /** The record of a move from TiKV's PD has the time of its commit. */
  moveTimes: '0.7.0',
  /** The size samples of SST files count bytes before compression. */
  rawSizeSamples: '0.7.0',
  /** A blob index records the compression ratio of its value. */
  blobRatios: '0.8.0',
  /** Large batches of the raft log are compressed, in segments of version 2. */
  compressedBatches: '0.8.0',
  /** A store saves its GC threshold. */
  gcThreshold: '0.9.0',

  /** Clients, PD members and handles announce their release. This entry is no format: the release gate needs it. */
  announcedReleases: '0.11.0',
  /** Every data step of a migration has an id that the developer has chosen. */
  requiredIds: '0.11.0',
  /** A table can have checks, references and exclusions. */
  constraints: '0.11.0',
} as const;
