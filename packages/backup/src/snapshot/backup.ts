/**
 * Takes a full or incremental backup of a running cluster. The stores write the SST files (`range-backup.ts`), and the
 * manifest is written last: without it there is no backup. Progress is saved in checkpoints, so the same call resumes
 * an interrupted backup at its original timestamp.
 *
 * A backup of a whole cluster has all transactional keys at one timestamp, the metadata of PD in its manifest, and a
 * second backup with all raw keys in a folder. Any other backup has one kind of keys of one keyspace.
 */

import {
  ALL_KEYS,
  assert,
  clip,
  gapsOf,
  type KeyRange,
  overlapOf,
  plural,
  splitAt,
  unionOf,
  utf8,
  widened,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { inKeyspace, keyLayoutOf } from '@tessera/client/extension';
import { DEFAULT_KEYSPACE_ID, PD_KEYS, physicalMsOf } from '@tessera/codec';
import type { Random } from '@tessera/env';
import { subfolder } from '@tessera/external-storage';
import {
  forkOf,
  HistoryRecords,
  lateIngestion,
  type Restart,
  rangesRewrittenSince,
  type TimelineMarker,
} from '@tessera/history';
import type { BackupMeta, File } from '@tessera/proto/backup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError, BackupIncompleteError } from '../common/backup-error.ts';
import { BulkCluster, Retry } from '../common/bulk-cluster.ts';
import { rangesText } from '../common/describe.ts';
import {
  checkPastState,
  checkSnapshot,
  describeFork,
  SnapshotLostError,
  warnOfDowntime,
} from '../common/history-errors.ts';
import {
  allRawKeys,
  type ClusterMetadata,
  type DataSet,
  dataSetsOf,
  hasKeys,
  type Inventory,
  readClusterMetadata,
  readInventory,
} from '../common/inventory.ts';
import {
  findOmittedKeys,
  type KeyKind,
  warnOfColumnFamilies,
  warnOfOmitted,
  warnOfPdContents,
} from '../common/omitted-keys.ts';
import { checkApiVersion } from '../common/raw-api.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { Location } from '../format/chain.ts';
import { findMissingFiles, type Progress, summarizeFlaws, type Totals, totalsOf } from '../format/files.ts';
import {
  type Contents,
  LOCK_FILE,
  LOCK_TEXT,
  type ManifestInit,
  META_FILE,
  RAW_FOLDER,
  type RangeChecksum,
  readCheckpoints,
  readMeta,
  removeCheckpoints,
  writeMeta,
} from '../format/manifest.ts';
import { readStateChecksums } from '../verify/state-checksums.ts';
import { Checkpoints } from './checkpoints.ts';
import { RangeBackup, type RangeListener } from './range-backup.ts';

const VERSION_NAME = 'tessera';
/** Each range that an incremental backup has in full costs two requests. Beyond this number, neighbors are joined. */
const FULL_RANGES_MAX = 128;
/** Long enough for a new PD leader to start serving. */
const METADATA_WAIT_MS = 10_000;
const NEW_BACKUP = 'Start a new backup in another destination.';

export interface BackupOptions extends Location {
  readonly random: Random;
  /**
   * Back up only the raw keys, or only the transactional keys. Without this option and `range`, the backup covers the
   * whole cluster, unless the client belongs to a keyspace other than the default one.
   */
  readonly raw?: boolean | undefined;
  /** The API version that raw keys are written in. The default is that of the cluster. */
  readonly apiVersion?: number | undefined;
  readonly range?: KeyRange | undefined;
  /** The snapshot timestamp. The default is the current time. */
  readonly ts?: bigint | undefined;
  /** Makes the backup incremental. This is the `endVersion` of the previous backup. */
  readonly since?: bigint | undefined;
  readonly compress?: boolean | undefined;
  /** The limit for all stores together. */
  readonly bytesPerSec?: number | undefined;
  /** The rate at which an incremental backup reads all keys for their checksums. Default: unlimited. */
  readonly verifyBytesPerSec?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

export type { Progress };

export interface BackupResult extends Totals {
  readonly meta: ManifestInit;
  /** Whether an interrupted backup was resumed. */
  readonly resumed: boolean;
  /** Set if the database also has keys of this kind, which the backup does not include. */
  readonly omitted: KeyKind | undefined;
  /** Sentences that name everything that the backup leaves out. */
  readonly warnings: readonly string[];
}

/** `nested` is the backup of raw keys inside the backup of a whole cluster. */
type Scope = 'cluster' | 'nested' | 'partial';

export async function backup(client: Client, options: BackupOptions): Promise<BackupResult> {
  const apiVersion = await checkApiVersion(client);
  const { keyspaceId = DEFAULT_KEYSPACE_ID } = keyLayoutOf(client);
  if (options.raw === undefined && options.range === undefined && keyspaceId === DEFAULT_KEYSPACE_ID) {
    return await run(inKeyspace(client, undefined), { ...options, apiVersion: apiVersion === 2 ? 2 : 0 }, 'cluster');
  }
  return await run(apiVersion === 2 ? inKeyspace(client, keyspaceId) : client, options, 'partial');
}

async function run(client: Client, options: BackupOptions, scope: Scope): Promise<BackupResult> {
  using cluster = new BulkCluster(client);
  const result = await new Backup(cluster, options, scope).run();
  if (scope !== 'nested' && options.range === undefined) await recordBackup(client);
  return result;
}

/** Lets the console report how old the last backup is. The backup is complete even if this fails. */
async function recordBackup({ pd }: Client): Promise<void> {
  try {
    const value = utf8(String(physicalMsOf(await pd.getTimestamp())));
    await pd.call(MetaStorage.Put, { key: utf8(PD_KEYS.lastBackup), value });
  } catch {}
}

/** The keys are worth keeping even if PD's HTTP API cannot be reached, so that is reported as `failure`. */
async function readMetadata(
  client: Client,
  signal: AbortSignal | undefined,
): Promise<{ readonly metadata: ClusterMetadata; readonly failure?: string }> {
  const read = (): Promise<ClusterMetadata> =>
    readClusterMetadata(client).catch((error: unknown) =>
      Promise.reject(new Retry(error instanceof SyntaxError ? `the response is not JSON: ${error.message}` : error)),
    );
  try {
    return {
      metadata: await new BulkCluster(client, METADATA_WAIT_MS).retrying('PD did not return them', read, signal),
    };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    return { metadata: { users: [], placementGroups: [] }, failure: error.message };
  }
}

class Backup {
  readonly #cluster: BulkCluster;
  readonly #options: BackupOptions;
  readonly #scope: Scope;
  readonly #history: HistoryRecords;
  readonly #done: Checkpoints;
  #ts = 0n;
  #marker: TimelineMarker = { markTs: 0n, startId: 0 };
  /** The restarts of the cluster since the start of an incremental backup. */
  #restarts: readonly Restart[] = [];
  /** The ranges that an incremental backup contains in full (see `RewrittenRanges`). */
  #deletedRanges: readonly KeyRange[] = [];
  #ingestedRanges: readonly KeyRange[] = [];
  /** The format of the keys in the files, as the stores report it. */
  #apiVersion: number;

  constructor(cluster: BulkCluster, options: BackupOptions, scope: Scope) {
    this.#scope = scope;
    this.#cluster = cluster;
    this.#history = new HistoryRecords(cluster.client.pd);
    this.#options = options;
    this.#apiVersion = options.apiVersion ?? keyLayoutOf(cluster.client).apiVersion;
    this.#done = new Checkpoints(options, cluster.clock, () => this.#meta());
  }

  async run(): Promise<BackupResult> {
    const { storage, cipher, random, raw = false } = this.#options;
    const { client } = this.#cluster;
    const resumed = await this.#begin();
    const advice = resumed ? NEW_BACKUP : 'Use a later timestamp.';
    await this.#checkTimeline(advice);
    const safePoint = raw ? undefined : await this.#holdSafePoint();
    using _ = safePoint?.renewals;
    // An import that overlaps a backup of the present only causes a warning, or no backup could succeed during it.
    const check = resumed || this.#options.ts === undefined ? checkSnapshot : checkPastState;
    await this.#checkSnapshot(safePoint, advice, check);
    const { since = 0n } = this.#options;
    if (since > 0n) {
      const { deleted, ingested } = await rangesRewrittenSince(
        new HistoryRecords(client.pd),
        this.#range(),
        raw,
        since,
      );
      // The finished parts of a resumed backup have only the deleted ranges of its first attempt in full.
      if (!resumed) this.#deletedRanges = deleted;
      this.#ingestedRanges = ingested;
    }
    // The destination is locked only now, so that a rejected backup leaves it free.
    if (!resumed) {
      await storage.write(LOCK_FILE, LOCK_TEXT);
      await this.#done.save();
    }
    // The keyspaces are listed after the timestamp was chosen, so none with data at that timestamp is missing.
    const inventory = await readInventory(client);
    const saving = this.#done.saveNowAndThen();
    try {
      await this.#backUpRanges(inventory, safePoint);
    } finally {
      await saving.end();
    }
    const state = since > 0n && !raw ? await this.#readState(inventory) : [];
    // The safe point expires if PD is unreachable for long, and GC may then have run while the stores were reading.
    await safePoint?.renew();
    await this.#checkSnapshot(safePoint, NEW_BACKUP);
    await this.#checkTimeline(NEW_BACKUP);
    const files = this.#done.parts.flatMap((part) => part.files);
    const missing = await findMissingFiles(storage, files);
    if (missing.length > 0) {
      const advice = 'All stores and this process must see the same directory, for example on a shared file system';
      throw new BackupIncompleteError(`${summarizeFlaws(storage, missing)}. ${advice}`);
    }
    const rawFiles = await this.#backUpRawKeys(inventory);
    const all = [...files, ...(rawFiles ?? [])];
    const { contents, omitted, warnings: ofContents } = await this.#describe(all, rawFiles !== undefined);
    const warnings = [...ofContents, ...(await this.#warnOfHistory())];
    const meta = { ...this.#meta(), files, contents, state, finishedTs: await client.pd.getTimestamp() };
    await writeMeta(storage, META_FILE, meta, cipher, random);
    await removeCheckpoints(storage);
    await safePoint?.release();
    return { meta, resumed, omitted, warnings, ...totalsOf(all) };
  }

  /** Reads all keys, which lets a restore detect that the chain lacks a change. */
  async #readState(inventory: Inventory): Promise<RangeChecksum[]> {
    const { signal, progress, verifyBytesPerSec } = this.#options;
    if (inventory.apiVersion === 1 && (await this.#cluster.isRawOnly())) return [];
    const sets = dataSetsOf(inventory).filter(({ isRaw }) => !isRaw);
    const { bytes } = totalsOf(this.#done.parts.flatMap((part) => part.files));
    const read = { raw: false, ts: this.#ts, apiVersion: this.#options.apiVersion, signal };
    const regions = (done: number, total: number): void => progress?.({ done, total, bytes });
    return await readStateChecksums(this.#cluster, clip(sets, this.#range()), read, regions, verifyBytesPerSec);
  }

  /** Raw keys have no snapshots: they are always copied in full, and never for an earlier timestamp. */
  async #backUpRawKeys(inventory: Inventory): Promise<readonly File[] | undefined> {
    const { ts, signal, cipher } = this.#options;
    if (this.#scope !== 'cluster' || ts !== undefined) return undefined;
    const isV2 = inventory.apiVersion === 2;
    const client = inKeyspace(this.#cluster.client, isV2 ? DEFAULT_KEYSPACE_ID : undefined);
    const options = {
      ...subfolder(this.#options, RAW_FOLDER),
      raw: true,
      since: 0n,
      range: allRawKeys(inventory.apiVersion),
    };
    if (await options.storage.exists(META_FILE)) return (await readMeta(options.storage, cipher)).files;
    // In API V1, a backup of no raw keys would still copy the long values of transactions.
    if (!isV2 && !(await hasKeys(client, { ...ALL_KEYS, isRaw: true, keyspace: undefined }, signal))) return undefined;
    return (await run(client, options, 'nested')).meta.files as readonly File[];
  }

  /** Determines what the backup contains, and what it leaves out. */
  async #describe(
    files: readonly File[],
    hasRawFolder: boolean,
  ): Promise<Pick<BackupResult, 'omitted' | 'warnings'> & { readonly contents: Contents | undefined }> {
    if (this.#scope === 'nested') return { contents: undefined, omitted: undefined, warnings: [] };
    const { raw = false, ts, signal } = this.#options;
    const { client } = this.#cluster;
    const inventory = await readInventory(client);
    const { metadata, failure } = await readMetadata(client, signal);
    const ofColumnFamilies = await warnOfColumnFamilies(client, inventory, signal);
    if (this.#scope === 'partial') {
      const { keyspaceId } = keyLayoutOf(client);
      const isOwn = (set: DataSet): boolean => set.keyspace?.id === keyspaceId;
      const sets = await findOmittedKeys(client, inventory, (set) => isOwn(set) && set.isRaw === raw, signal);
      return {
        contents: { keyspaces: inventory.keyspaces.filter(({ id }) => id === keyspaceId) },
        omitted: sets.some(isOwn) ? (raw ? 'transactional' : 'raw') : undefined,
        warnings: warnOfOmitted(
          'are not in this backup. A backup without a keyspace or a kind of keys includes everything',
          sets,
          metadata,
        ).concat(ofColumnFamilies),
      };
    }
    const sets = await findOmittedKeys(client, inventory, (set) => !set.isRaw || ts === undefined, signal);
    const warnings = warnOfOmitted(
      'are not in this backup, because raw keys cannot be read at an earlier timestamp',
      sets,
    ).concat(ofColumnFamilies);
    warnings.push(...warnOfPdContents(metadata));
    if (failure !== undefined)
      warnings.push(
        `resource groups, label rules, etcd keys, users and placement rules are not in this backup: ${failure}`,
      );
    const known = dataSetsOf(inventory);
    const strays = files.filter((file) => !known.some((set) => overlapOf(set, file)));
    if (strays.length > 0) {
      const text = `a restore skips ${plural(totalsOf(strays).pairs, 'key')} outside of the keyspaces that PD knows`;
      warnings.push(`${text}, in ${rangesText(strays.slice(0, 3))}`);
    }
    const cluster = { ...metadata, raw: hasRawFolder ? 'included' : ts === undefined ? 'none' : 'omitted' } as const;
    return {
      contents: { keyspaces: inventory.keyspaces, cluster },
      omitted: sets.length > 0 ? 'raw' : undefined,
      warnings,
    };
  }

  #range(): KeyRange {
    const { range, raw = false } = this.#options;
    return range ?? keyLayoutOf(this.#cluster.client).range(raw);
  }

  /** Chooses the timestamp. Returns true if the destination holds an interrupted backup that is resumed. */
  async #begin(): Promise<boolean> {
    const { storage, cipher, ts, since = 0n } = this.#options;
    if (await storage.exists(META_FILE)) {
      throw new BackupError('Backup:Refused', `${storage.url} already contains a backup: choose another destination`);
    }
    const found = await readCheckpoints(storage, cipher);
    const [first] = found;
    if (first !== undefined) {
      this.#ts = first.endVersion;
      this.#checkSameBackup(first);
      this.#marker = { markTs: first.markTs, startId: first.startId };
      this.#deletedRanges = first.deletedRanges;
      this.#done.resume(found);
      this.#apiVersion = found.at(-1)?.apiVersion ?? this.#apiVersion;
      return true;
    }
    if (await storage.exists(LOCK_FILE)) {
      const text = `${storage.url} is locked by another backup (${LOCK_FILE}): choose another destination`;
      throw new BackupError('Backup:Refused', text);
    }
    this.#marker = await this.#history.writeMarker();
    const now = this.#marker.markTs;
    this.#ts = ts ?? now;
    if (this.#ts > now) {
      throw new BackupError('Backup:Refused', `backup timestamp ${ts} is in the future (the cluster is at ${now})`);
    }
    if (since > this.#ts) {
      const text = `the incremental backup would start at ${since}, which is after its backup timestamp ${this.#ts}`;
      throw new BackupError('Backup:Refused', `${text}: pass the timestamp of an earlier backup`);
    }
    return false;
  }

  #checkSameBackup(first: BackupMeta): void {
    const { storage, ts = first.endVersion, since = 0n, raw = false } = this.#options;
    const isSame =
      first.clusterId === this.#cluster.client.clusterId &&
      rangesText(first.rawRanges) === rangesText([this.#range()]) &&
      first.endVersion === ts &&
      first.startVersion === since &&
      first.isRawKv === raw;
    if (isSame) return;
    const text = `${storage.url} contains an interrupted backup of another cluster or with other options`;
    throw new BackupError(
      'Backup:Refused',
      `${text}: resume it with its original command, or choose another destination`,
    );
  }

  /** GC removes deletion records, so an incremental backup needs every version since its start. */
  #holdSafePoint(): Promise<SafePoint> {
    const { client } = this.#cluster;
    const { since = 0n } = this.#options;
    if (since === 0n) return SafePoint.hold(client, this.#ts);
    return SafePoint.hold(client, since, {
      id: `${since}-${this.#ts}`,
      subject: 'the start of the incremental backup',
      advice: 'Deletions would be lost. Take a full backup, and set gc.life-time above the interval between backups',
    });
  }

  /** Rejects unless the previous backup, and the finished parts of this one, are on the cluster's timeline. */
  async #checkTimeline(advice: string): Promise<void> {
    const { since = 0n } = this.#options;
    const restarts = await this.#history.timelineSince(since > 0n ? since : this.#ts);
    const ofBase = forkOf(restarts, { ts: since });
    if (ofBase !== undefined) {
      const text = `timestamp ${since} is on another timeline, because ${describeFork(ofBase)}`;
      throw new BackupError('Backup:Refused', `${text}. An incremental backup would mix both: take a full backup`);
    }
    const ofParts = forkOf(restarts, { ts: this.#ts, ...this.#marker });
    if (ofParts !== undefined) {
      const text = `cannot back up the snapshot at timestamp ${this.#ts}, which is on another timeline`;
      throw new SnapshotLostError(`${text}: ${describeFork(ofParts)}. ${advice}`);
    }
    if (since > 0n) this.#restarts = restarts;
  }

  async #warnOfHistory(): Promise<string[]> {
    const { since = 0n, raw = false } = this.#options;
    const spots = since === 0n ? [] : await this.#history.blindSpots(since);
    const warnings = spots.map(({ text }) => `a full backup is safer than this incremental one, because ${text}`);
    if (
      !raw &&
      (await lateIngestion(new HistoryRecords(this.#cluster.client.pd), this.#range(), this.#ts)) !== undefined
    )
      warnings.push(
        'an import or a restore ran after the backup timestamp, so this backup may have a part of its keys',
      );
    return [...warnings, ...(await warnOfDowntime(this.#cluster.client, this.#ts))];
  }

  /** A backup that fails this check can never be resumed, so its safe point is released. Raw backups have none. */
  async #checkSnapshot(safePoint: SafePoint | undefined, advice: string, check = checkSnapshot): Promise<void> {
    if (safePoint === undefined) return;
    const texts = { what: 'cannot back up the snapshot at', advice };
    await check(this.#cluster.client, this.#range(), this.#ts, texts).catch(async (error: unknown) => {
      if (error instanceof BackupError) await safePoint.release();
      throw error;
    });
  }

  async #backUpRanges(inventory: Inventory, safePoint: SafePoint | undefined): Promise<void> {
    const { raw = false, since = 0n, progress } = this.#options;
    if (!raw && inventory.apiVersion === 1 && (await this.#cluster.isRawOnly())) return;
    const { parts } = this.#done;
    const state = { done: 0, total: 0, bytes: totalsOf(parts.flatMap((part) => part.files)).bytes };
    const listener: RangeListener = {
      part: (part, apiVersion) => {
        this.#apiVersion = apiVersion;
        parts.push(part);
        state.bytes += totalsOf(part.files).bytes;
        progress?.({ ...state });
      },
      regions: (done, total) => {
        if (safePoint?.lost !== undefined) throw safePoint.lost;
        state.done = done;
        state.total = total;
        progress?.({ ...state });
      },
    };
    const request = {
      ...this.#options,
      raw,
      since,
      ts: this.#ts,
      fullRanges: widened(unionOf([...this.#deletedRanges, ...this.#ingestedRanges]), FULL_RANGES_MAX),
    };
    const sets = dataSetsOf(inventory).filter(({ isRaw }) => isRaw === raw);
    const remaining = gapsOf(this.#range(), parts).flatMap((gap) => splitAt(gap, sets));
    await new RangeBackup(this.#cluster, request, listener).run(remaining);
    assert(gapsOf(this.#range(), parts).length === 0, 'the parts of a backup cover its range without a gap');
  }

  #meta(): ManifestInit {
    const { raw = false, since = 0n } = this.#options;
    return {
      clusterId: this.#cluster.client.clusterId,
      clusterVersion: '"8.5.0"',
      brVersion: VERSION_NAME,
      apiVersion: this.#apiVersion,
      isRawKv: raw,
      isTxnKv: !raw,
      rawRanges: [{ ...this.#range(), cf: 'default' }],
      startVersion: since,
      endVersion: this.#ts,
      deletedRanges: this.#deletedRanges,
      ...this.#marker,
      restarts: this.#restarts,
    };
  }
}
