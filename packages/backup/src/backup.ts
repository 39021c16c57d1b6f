/**
 * Takes a full or incremental backup of a running cluster. The stores write the SST files (`range-backup.ts`), and the
 * manifest is written last: without it there is no backup. Progress is saved in checkpoints, so the same call resumes
 * an interrupted backup at its original timestamp.
 */
import type { Client } from '@tessera/client';
import type { Random } from '@tessera/env';
import type { ExternalStorage } from '@tessera/external-storage';
import type { BackupMeta, CipherInfoInit, StorageBackend } from '@tessera/proto/backup';
import { BackupError } from './backup-error.ts';
import { announceBackup } from './backup-marker.ts';
import { BulkCluster, type UserRange } from './bulk-cluster.ts';
import { Checkpoints } from './checkpoints.ts';
import { rangesText, timestampText } from './describe.ts';
import { findMissingFiles, type Progress, summarizeFlaws, type Totals, totalsOf } from './files.ts';
import {
  LOCK_FILE,
  LOCK_TEXT,
  type ManifestInit,
  META_FILE,
  readCheckpoints,
  removeCheckpoints,
  writeMeta,
} from './manifest.ts';
import { findOmittedKeys, type KeyKind } from './omitted-keys.ts';
import { RangeBackup, type RangeListener } from './range-backup.ts';
import { checkNotDeletedAfter, rangesDeletedSince } from './range-deletions.ts';
import { gapsOf } from './ranges.ts';
import { RestoreRecords } from './restore-record.ts';
import { SafePoint } from './safe-point.ts';

const VERSION_NAME = 'tessera';
const NEW_BACKUP = 'Start a new backup in another destination.';

export interface BackupOptions {
  /** The destination as the stores address it. */
  readonly place: StorageBackend;
  /** The same destination, opened by this process. */
  readonly storage: ExternalStorage;
  readonly random: Random;
  /** Back up raw keys instead of transactional keys. */
  readonly raw?: boolean | undefined;
  /** The API version that raw keys are written in. The default is that of the cluster. */
  readonly apiVersion?: number | undefined;
  readonly range?: UserRange | undefined;
  /** The snapshot timestamp. The default is the current time. */
  readonly ts?: bigint | undefined;
  /** Makes the backup incremental. This is the `endVersion` of the previous backup. */
  readonly since?: bigint | undefined;
  readonly cipher?: CipherInfoInit | undefined;
  readonly compress?: boolean | undefined;
  /** The limit for all stores together. */
  readonly bytesPerSec?: number | undefined;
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
}

export async function backup(client: Client, options: BackupOptions): Promise<BackupResult> {
  const cluster = new BulkCluster(client);
  try {
    return await new Backup(cluster, options).run();
  } finally {
    cluster.close();
  }
}

class Backup {
  readonly #cluster: BulkCluster;
  readonly #options: BackupOptions;
  readonly #done: Checkpoints;
  #ts = 0n;
  /** The ranges that an incremental backup contains in full, because they were deleted after its start. */
  #deletedRanges: readonly UserRange[] = [];
  /** The format of the keys in the files, as the stores report it. */
  #apiVersion: number;

  constructor(cluster: BulkCluster, options: BackupOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#apiVersion = options.apiVersion ?? cluster.client.world.apiVersion;
    this.#done = new Checkpoints(options, cluster.clock, () => this.#meta());
  }

  async run(): Promise<BackupResult> {
    const { storage, cipher, random, raw = false, signal } = this.#options;
    const { client } = this.#cluster;
    const resumed = await this.#begin();
    await this.#checkNoRestoreSince();
    await using safePoint = raw ? undefined : await this.#holdSafePoint();
    await this.#checkNotDeleted(safePoint, resumed ? NEW_BACKUP : 'Use a later timestamp.');
    const { since = 0n } = this.#options;
    if (!resumed && since > 0n) this.#deletedRanges = await rangesDeletedSince(client, this.#range(), since);
    // The destination is locked only now, so that a rejected backup leaves it free.
    if (!resumed) {
      await storage.write(LOCK_FILE, LOCK_TEXT);
      await this.#done.save();
    }
    if (!raw) await announceBackup(client);
    const saving = this.#done.saveNowAndThen();
    try {
      await this.#backUpRanges(safePoint);
    } finally {
      await saving.end();
    }
    // The safe point expires if PD is unreachable for long, and GC may then have run while the stores were reading.
    await safePoint?.renew();
    await this.#checkNotDeleted(safePoint, NEW_BACKUP);
    await this.#checkNoRestoreSince();
    const files = this.#done.parts.flatMap((part) => part.files);
    const missing = await findMissingFiles(storage, files);
    if (missing.length > 0) {
      const advice = 'All stores and this process must see the same directory, for example on a shared file system';
      throw new BackupError(
        'Backup:Failed',
        `the backup is incomplete: ${summarizeFlaws(storage, missing)}. ${advice}`,
      );
    }
    const omitted = await findOmittedKeys(client, raw, signal);
    const meta = { ...this.#meta(), files, finishedTs: await client.pd.getTimestamp() };
    await writeMeta(storage, META_FILE, meta, cipher, random);
    await removeCheckpoints(storage);
    await safePoint?.end(false);
    return { meta, resumed, omitted, ...totalsOf(files) };
  }

  #range(): UserRange {
    const { range, raw = false } = this.#options;
    return range ?? this.#cluster.client.world.range(raw);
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
      this.#deletedRanges = first.deletedRanges;
      this.#done.resume(found);
      this.#apiVersion = found.at(-1)?.apiVersion ?? this.#apiVersion;
      return true;
    }
    if (await storage.exists(LOCK_FILE)) {
      const text = `${storage.url} is locked by another backup (${LOCK_FILE}): choose another destination`;
      throw new BackupError('Backup:Refused', text);
    }
    const now = await this.#cluster.client.pd.getTimestamp();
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

  /** A restore keeps the original commit timestamps, so an incremental backup would not see its keys as changes. */
  async #checkNoRestoreSince(): Promise<void> {
    const { since = 0n, raw = false } = this.#options;
    if (since === 0n) return;
    const record = await new RestoreRecords(this.#cluster.client, raw).read();
    if (record === undefined || record.writtenTs <= since) return;
    const text = `a restore wrote to this cluster at ${timestampText(record.writtenTs)}, after the previous backup`;
    throw new BackupError('Backup:Refused', `${text}. An incremental backup would omit those keys: take a full backup`);
  }

  /** A backup that fails this check can never be resumed, so its safe point is released. Raw backups have none. */
  async #checkNotDeleted(safePoint: SafePoint | undefined, advice: string): Promise<void> {
    if (safePoint === undefined) return;
    const texts = { what: 'cannot back up the snapshot at', advice };
    await checkNotDeletedAfter(this.#cluster.client, this.#range(), this.#ts, texts).catch(async (error: unknown) => {
      if (error instanceof BackupError) await safePoint.end(false);
      throw error;
    });
  }

  async #backUpRanges(safePoint: SafePoint | undefined): Promise<void> {
    const { raw = false, since = 0n, progress } = this.#options;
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
    const request = { ...this.#options, raw, since, ts: this.#ts, fullRanges: this.#deletedRanges };
    await new RangeBackup(this.#cluster, request, listener).run(gapsOf(this.#range(), parts));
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
    };
  }
}
