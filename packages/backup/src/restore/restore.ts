/**
 * Loads the files of one backup, which `restore-chain.ts` has validated. Regions are split first, then every replica
 * downloads its files and the leader ingests them (`ImportSST`). A checkpoint next to the backup lists the files that
 * are complete, so that a resumed restore skips them. Ingesting a file twice changes nothing.
 */

import {
  clip,
  compareBytes,
  EMPTY_BYTES,
  equalBytes,
  fromUtf8,
  ignoreFault,
  type KeyRange,
  overlapOf,
  runConcurrently,
  settleAll,
  toHex,
  utf8,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, type RangeFence, timeoutOf } from '@tessera/client/extension';
import { keyAtBoundary } from '@tessera/codec';
import { ifDenied } from '@tessera/external-storage';
import type { GrpcClient } from '@tessera/grpc';
import type { File } from '@tessera/proto/backup';
import { DownloadRequestType, ImportSST, type SSTMetaInit } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { deleteRanges } from '../common/delete-ranges.ts';
import { type ChainBackup, type CheckOptions, narrowed } from '../format/chain.ts';
import { totalsOf } from '../format/files.ts';
import { metaOf, SstLoader } from '../load/sst-loader.ts';
import { importErrorOf } from './import-error.ts';
import { PrefixMove, type Slice } from './prefix-move.ts';
import { checkRestored } from './restore-checksum.ts';

/** The size of the files in flight for each store, within these limits on the number of their groups. */
const BYTES_PER_STORE = 32 * 1024 * 1024;
const GROUPS_PER_STORE_MIN = 2;
const GROUPS_PER_STORE_MAX = 16;
/** The amount of data for one region. It is below the size at which stores split regions. */
const REGION_BYTES = 64 * 1024 * 1024;
/** The time that a rate limit needs is added to this. */
const DOWNLOAD_TIMEOUT_MS = 300_000;
const CHECKPOINT_MS = 15_000;
const LIMIT_TIMEOUT_MS = 10_000;
/** Replaces a checkpoint that cannot be deleted. */
const FINISHED = utf8('finished');

export interface RestoreOptions extends CheckOptions {
  /** Restore only this part of the backups. */
  readonly range?: KeyRange | undefined;
  /** Skips the checks of the target's contents. For a transactional key, the newer version wins. */
  readonly allowNonEmpty?: boolean | undefined;
  /** The download limit of each store. */
  readonly bytesPerSec?: number | undefined;
}

/** The files of one key range, which are ingested together. The range is in terms of the target's keys. */
interface Group extends KeyRange {
  readonly files: File[];
}

export class BackupRestore {
  readonly #cluster: BulkCluster;
  readonly #backup: ChainBackup;
  readonly #options: RestoreOptions;
  readonly #move: PrefixMove | undefined;
  /** There is one checkpoint for each target cluster, keyspace and slice. */
  readonly #checkpointName: string;
  readonly #loader: SstLoader;
  readonly #groups: readonly Group[];
  /** The name of the first file of each group that has been ingested. */
  readonly #done = new Set<string>();
  #bytes = 0;
  /** The size of the groups that are in flight. */
  #loadingBytes = 0;

  constructor(client: Client, whole: ChainBackup, options: RestoreOptions, slice?: Slice) {
    const backup = slice === undefined ? whole : narrowed(whole, slice);
    const { meta } = backup;
    const prefixes = [keyLayoutOf(client).prefix(meta.isRawKv), slice?.startKey ?? EMPTY_BYTES].filter(
      ({ length }) => length > 0,
    );
    this.#checkpointName = [`restore/${client.clusterId}`, ...prefixes.map((prefix) => toHex(prefix))].join('-');
    this.#cluster = new BulkCluster(client);
    this.#backup = backup;
    this.#options = options;
    this.#move = slice ? slice.move : PrefixMove.of(meta, keyLayoutOf(client).prefix(meta.isRawKv));
    this.#loader = new SstLoader(this.#cluster, meta.isRawKv);
    this.#groups = this.#groupFiles();
  }

  get files(): File[] {
    return this.#groups.flatMap((group) => group.files);
  }

  /** The key ranges of the target that this restore fills. */
  get ranges(): KeyRange[] {
    const { rawRanges, isRawKv } = this.#backup.meta;
    const { range: wanted } = this.#options;
    const [first, last] = [this.#groups[0], this.#groups.at(-1)];
    let ranges = rawRanges.map((range) => this.#inTarget(range));
    // BR records no ranges for transactional keys.
    if (ranges.length === 0) {
      const whole = keyLayoutOf(this.#cluster.client).range(isRawKv);
      ranges = [first && last ? { startKey: first.startKey, endKey: last.endKey } : whole];
    }
    return wanted === undefined ? ranges : clip(ranges, wanted);
  }

  async run(fence: RangeFence | undefined): Promise<{ readonly resumed: boolean; readonly checked: boolean }> {
    const { bytesPerSec = 0, checksum = true, allowNonEmpty = false, range } = this.#options;
    const { meta, storage } = this.#backup;
    const resumed = await this.#readCheckpoint();
    if (!resumed) await this.#writeCheckpoint();
    try {
      // The limit is set even if it is zero, because a restore that was killed has left its own limit behind.
      await this.#limitSpeed(bytesPerSec);
      // Once the checkpoint lists a file, the deletions have been applied and must not be repeated.
      if (this.#done.size === 0) await this.#deleteRanges(fence);
      await this.#loader.importing(() => this.#load(fence));
    } finally {
      if (bytesPerSec > 0) await this.#limitSpeed(0);
      this.#cluster.close();
    }
    const checked = checksum && !allowNonEmpty && meta.startVersion === 0n && range === undefined;
    if (checked) await checkRestored(this.#cluster.client, this.#backup, this.ranges, this.#move !== undefined);
    // A role may be allowed to write objects but not to delete them, or to do neither.
    await storage
      .remove(this.#checkpointName)
      .catch(() => storage.write(this.#checkpointName, FINISHED))
      .catch(ignoreFault);
    return { resumed, checked };
  }

  async #deleteRanges(fence: RangeFence | undefined): Promise<void> {
    const { deletedRanges, isRawKv } = this.#backup.meta;
    const { range: wanted, signal } = this.#options;
    const ranges = deletedRanges.map((range) => this.#inTarget(range));
    const limited = wanted === undefined ? ranges : clip(ranges, wanted);
    await deleteRanges(this.#cluster, limited, isRawKv, { signal, fence });
  }

  #inTarget(range: KeyRange): KeyRange {
    return this.#move?.range(range) ?? range;
  }

  #groupFiles(): Group[] {
    const groups = new Map<string, Group>();
    for (const file of this.#backup.meta.files) {
      const range = this.#inTarget({ startKey: file.startKey, endKey: file.endKey });
      const { range: wanted } = this.#options;
      if (wanted !== undefined && overlapOf(range, wanted) === undefined) continue;
      const key = `${toHex(range.startKey)}-${toHex(range.endKey)}`;
      const group = groups.get(key);
      if (group === undefined) groups.set(key, { ...range, files: [file] });
      else group.files.push(file);
    }
    return [...groups.values()].sort((a, b) => compareBytes(a.startKey, b.startKey));
  }

  /** This is best effort: an unreachable or restarted store has no limit. */
  async #limitSpeed(speedLimit: number): Promise<void> {
    const stores = await this.#cluster.client.pd.getAllStores({ excludeTombstoneStores: true }).catch(ignoreFault);
    await Promise.allSettled(
      (stores ?? []).map(async ({ id }) => {
        const store = await this.#cluster.store(id);
        await store.unary(ImportSST.SetDownloadSpeedLimit, { speedLimit }, { timeoutMs: LIMIT_TIMEOUT_MS });
      }),
    );
  }

  async #load(fence: RangeFence | undefined): Promise<void> {
    const { signal, progress } = this.#options;
    const { clock } = this.#cluster;
    const report = (): void => progress?.({ done: this.#done.size, total: this.#groups.length, bytes: this.#bytes });
    const remaining = this.#groups.filter(({ files }) => !this.#done.has(files[0]?.name ?? ''));
    report();
    const stores = await this.#cluster.client.pd.getAllStores({ excludeTombstoneStores: true });
    const keys = splitKeys(remaining);
    await this.#loader.split(keys, signal);
    const isEmpty =
      this.#backup.meta.startVersion === 0n && this.#options.allowNonEmpty !== true && this.#done.size === 0;
    if (isEmpty && stores.length > 1) await this.#loader.scatter(keys, signal);
    // A single store has no other replicas to wait for, and takes the share of two.
    const concurrency = ({ files }: Group): number =>
      Math.max(2, stores.length) *
      Math.max(GROUPS_PER_STORE_MIN, Math.min(GROUPS_PER_STORE_MAX, BYTES_PER_STORE / totalsOf(files).bytes));
    let savedMs = clock.monotonicMs();
    const loadGroup = async (group: Group): Promise<void> => {
      signal?.throwIfAborted();
      const { bytes } = totalsOf(group.files);
      this.#loadingBytes += bytes;
      await this.#loader.load(
        group,
        {
          prepare: async (region, uuid) => ({ region, uuid }),
          bring: (store, { region, uuid }) => this.#download(store, region, uuid, group),
        },
        { signal, fence },
      );
      this.#done.add(group.files[0]?.name ?? '');
      this.#loadingBytes -= bytes;
      this.#bytes += bytes;
      report();
      if (clock.monotonicMs() - savedMs < CHECKPOINT_MS) return;
      savedMs = clock.monotonicMs();
      await this.#writeCheckpoint();
    };
    try {
      await runConcurrently(remaining, concurrency, loadGroup);
    } catch (error) {
      await this.#writeCheckpoint();
      throw error;
    }
  }

  async #download(store: GrpcClient, region: Region, uuid: Uint8Array, group: Group): Promise<SSTMetaInit[]> {
    const { place, cipher, meta } = this.#backup;
    const { isRawKv, apiVersion } = meta;
    const wanted = this.#options.range === undefined ? group : (overlapOf(group, this.#options.range) ?? group);
    const bounds = {
      startKey: this.#cluster.border(wanted.startKey, isRawKv),
      endKey: this.#cluster.border(wanted.endKey, isRawKv),
    };
    const part = overlapOf(region, bounds);
    if (part === undefined) return [];
    // When it rewrites the keyspace prefix, the store expects the bounds as plain keys instead of encoded ones.
    const range =
      this.#move === undefined
        ? { start: part.startKey, end: part.endKey }
        : { start: keyAtBoundary(part.startKey), end: keyAtBoundary(part.endKey) };
    const moved = this.#move && {
      requestType: DownloadRequestType.Keyspace,
      rewriteRule: { oldKeyPrefix: this.#move.from, newKeyPrefix: this.#move.to },
    };
    const download = async ({ name, cf, size, cipherIv, totalKvs, totalBytes }: File): Promise<SSTMetaInit[]> => {
      const changes = {
        cfName: cf,
        length: size,
        cipherIv,
        apiVersion,
        totalKvs,
        totalBytes,
        range,
        endKeyExclusive: true,
      };
      const sst = metaOf(region, uuid, changes);
      const request = { sst, name, storageBackend: place, isRawKv, cipherInfo: cipher, ...moved };
      const options = { timeoutMs: this.#downloadMs(), signal: this.#options.signal };
      const response = await store.unary(ImportSST.Download, request, options);
      if (response.error !== undefined) throw importErrorOf(response.error, region.id);
      return response.isEmpty || response.range === undefined ? [] : [{ ...sst, range: response.range }];
    };
    return (await settleAll(group.files.map(download))).flat();
  }

  /** A store shares its rate limit among all groups that are in flight. */
  #downloadMs(): number {
    const { bytesPerSec = 0 } = this.#options;
    const throttledMs = bytesPerSec === 0 ? 0 : Math.ceil((this.#loadingBytes * 2000) / bytesPerSec);
    return timeoutOf(this.#cluster.client, DOWNLOAD_TIMEOUT_MS) + throttledMs;
  }

  // ---- the checkpoint

  /** Whether a restore of this backup into this target was interrupted. */
  async hasCheckpoint(): Promise<boolean> {
    const { storage } = this.#backup;
    return (
      (await storage.exists(this.#checkpointName).catch(ifDenied)) === true &&
      !equalBytes(await storage.read(this.#checkpointName), FINISHED)
    );
  }

  async #readCheckpoint(): Promise<boolean> {
    if (!(await this.hasCheckpoint())) return false;
    const names = fromUtf8(await this.#backup.storage.read(this.#checkpointName)).split('\n');
    for (const name of names) if (name !== '') this.#done.add(name);
    return true;
  }

  /** Read-only storage gets no checkpoint. A resumed restore then loads all files of this backup again. */
  async #writeCheckpoint(): Promise<void> {
    await this.#backup.storage.write(this.#checkpointName, utf8([...this.#done].join('\n'))).catch(ignoreFault);
  }
}

/** Chooses region boundaries such that no region has to split while it is being filled. */
function splitKeys(groups: readonly Group[]): Uint8Array[] {
  const keys: Uint8Array[] = [];
  let bytes = 0;
  for (const { startKey, files } of groups) {
    if (bytes >= REGION_BYTES && startKey.length > 0) {
      keys.push(startKey);
      bytes = 0;
    }
    for (const { totalBytes } of files) bytes += totalBytes;
  }
  return keys;
}
