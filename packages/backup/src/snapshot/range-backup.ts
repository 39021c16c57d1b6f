/**
 * Has the leader of each region write its part of a key range to external storage (`backup.Backup`). A part is
 * accepted only if it starts where the previous one ended, so a region that splits, moves or has a lock is requested
 * again from the end of its last file.
 */

import { describeError, earlierEnd, equalBytes, ignoreFault, type KeyRange, overlapping, splitAt } from '@tessera/base';
import type { Client } from '@tessera/client';
import { inKeyspace, keyLayoutOf, timeoutOf } from '@tessera/client/extension';
import { keyspaceIdAt } from '@tessera/codec';
import { storageOf } from '@tessera/external-storage';
import {
  Backup,
  type BackupResponse,
  type CipherInfoInit,
  CompressionType,
  type File,
  type StorageBackend,
} from '@tessera/proto/backup';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, Retry } from '../common/bulk-cluster.ts';
import { runConcurrently } from '../common/run-concurrently.ts';
import type { Part } from './checkpoints.ts';

/** The number of regions that one store backs up concurrently. */
const REGIONS_PER_STORE = 2;
/** A checksum writes nothing, so only a frozen store needs this long for a region. */
const CHECKSUM_TIMEOUT_MS = 120_000;
const STORAGE_UNREACHABLE = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH/;

export interface RangeRequest {
  readonly place: StorageBackend;
  readonly raw: boolean;
  /** The snapshot timestamp. It is ignored for raw keys. */
  readonly ts: bigint;
  /** If not zero, only the changes after this timestamp are included, deletions too. */
  readonly since: bigint;
  /** Sorted, disjoint ranges in which the newest version of each key is included, however old it is, and even if it deletes. */
  readonly fullRanges?: readonly KeyRange[] | undefined;
  /** The API version that raw keys are written in. The default is that of the cluster. */
  readonly apiVersion?: number | undefined;
  /** Requests only checksums (see `verify/checksums.ts`). */
  readonly isChecksumOnly?: boolean | undefined;
  /** Reads the raw keys of API V2 as of `ts`, without those that expire by the Unix time `expirySeconds`. */
  readonly rawSnapshot?: { readonly ts: bigint; readonly expirySeconds: number } | undefined;
  readonly cipher?: CipherInfoInit | undefined;
  readonly compress?: boolean | undefined;
  /** The limit for all stores together. */
  readonly bytesPerSec?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface RangeListener {
  /** Called when files have been written. `apiVersion` is the format of their keys, as the store reports it. */
  part(part: Part, apiVersion: number): void;
  /** Called at the start and after each region. It may throw to stop the backup. */
  regions?(done: number, total: number): void;
}

/** Runs a backup that stores nothing. The returned files carry the counts and checksums of what the range contains. */
export async function dryRun(client: Client, range: KeyRange, request: Omit<RangeRequest, 'place'>): Promise<File[]> {
  using cluster = new BulkCluster(client);
  const files: File[] = [];
  const listener = { part: (part: Part) => void files.push(...part.files) };
  await new RangeBackup(cluster, { ...request, place: storageOf('noop://') }, listener).run([range]);
  return files;
}

export class RangeBackup {
  readonly #cluster: BulkCluster;
  readonly #request: RangeRequest;
  readonly #listener: RangeListener;

  constructor(cluster: BulkCluster, request: RangeRequest, listener: RangeListener) {
    this.#cluster = cluster;
    this.#request = request;
    this.#listener = listener;
  }

  async run(ranges: readonly KeyRange[]): Promise<void> {
    const tasks: KeyRange[] = [];
    const { fullRanges = [] } = this.#request;
    for (const range of ranges.flatMap((whole) => splitAt(whole, overlapping(fullRanges, whole)))) {
      for (const task of await this.#cluster.partsOf(range, this.#request.raw)) tasks.push(task);
    }
    let done = 0;
    this.#listener.regions?.(done, tasks.length);
    const stores = await this.#cluster.client.pd.getAllStores({ excludeTombstoneStores: true });
    const concurrency = Math.max(1, Math.min(tasks.length, stores.length * REGIONS_PER_STORE));
    await runConcurrently(tasks, concurrency, async (task) => {
      await this.#backUpTask(task, concurrency);
      done++;
      this.#listener.regions?.(done, tasks.length);
    });
  }

  /** Backs up as much of the start of the range as one request to one store covers. */
  async runFirstPart(range: KeyRange): Promise<void> {
    await this.#backUpPart(range.startKey, range, 1);
  }

  get #action(): string {
    return this.#request.isChecksumOnly === true ? 'compute the checksum of' : 'back up';
  }

  /** A task was one region when the backup started. It may span several regions by now. */
  async #backUpTask(task: KeyRange, concurrency: number): Promise<void> {
    for (let from: Uint8Array | undefined = task.startKey; from !== undefined; )
      from = await this.#backUpPart(from, task, concurrency);
  }

  /** Returns the key at which the rest of `task` starts, or undefined if the task is complete. */
  #backUpPart(from: Uint8Array, task: KeyRange, concurrency: number): Promise<Uint8Array | undefined> {
    const { raw, signal } = this.#request;
    const attempt = async (): Promise<Uint8Array | undefined> => {
      const found = await this.#cluster.regionOf(from, raw);
      const regionEnd = keyLayoutOf(this.#cluster.client).keyOfBoundary(found.region.endKey, raw);
      const range = { startKey: from, endKey: earlierEnd(regionEnd, task.endKey) };
      return await this.#accept(await this.#send(found.leader.storeId, range, concurrency), range, task);
    };
    return this.#cluster.retrying(`failed to ${this.#action} a region`, attempt, signal);
  }

  async #send(storeId: number, range: KeyRange, concurrency: number): Promise<BackupResponse[]> {
    const { place, raw, ts, since, cipher, compress = true, bytesPerSec = 0, apiVersion, signal } = this.#request;
    const { fullRanges = [], isChecksumOnly = false, rawSnapshot } = this.#request;
    const { client } = this.#cluster;
    const responses: BackupResponse[] = [];
    const store = await this.#cluster.store(storeId).catch((error) => {
      throw new Retry(error);
    });
    await new Promise<void>((resolve, reject) => {
      const receiver = {
        message: (response: BackupResponse) => void responses.push(response),
        end: (error: unknown) => {
          if (error === undefined) resolve();
          else reject(new Retry(error));
        },
      };
      const stream = store.stream(Backup.backup, receiver, {
        signal,
        ...(isChecksumOnly && { timeoutMs: timeoutOf(client, CHECKSUM_TIMEOUT_MS) }),
      });
      stream.send({
        ...range,
        clusterId: client.clusterId,
        storageBackend: place,
        isRawKv: raw,
        cf: 'default',
        startVersion: overlapping(fullRanges, range).length > 0 ? 1n : since,
        endVersion: raw ? 0n : ts,
        cipherInfo: cipher,
        compressionType: compress ? CompressionType.ZSTD : CompressionType.UNKNOWN,
        rateLimit: bytesPerSec === 0 ? 0 : Math.max(1, Math.floor(bytesPerSec / concurrency)),
        dstApiVersion: apiVersion ?? keyLayoutOf(client).apiVersion,
        checksumOnly: isChecksumOnly,
        rawTs: rawSnapshot?.ts,
        rawExpirySeconds: rawSnapshot?.expirySeconds,
      });
      stream.halfClose();
    }).catch((error) => {
      this.#cluster.suspect(storeId);
      if (responses.length === 0 || !(error instanceof Retry)) throw error;
    });
    return responses;
  }

  /** Returns the key at which the rest of `task` starts, or undefined if the task is complete. */
  async #accept(responses: BackupResponse[], range: KeyRange, task: KeyRange): Promise<Uint8Array | undefined> {
    let at = range.startKey;
    for (const { startKey, endKey, files, error, apiVersion } of responses) {
      if (error !== undefined) {
        await this.#handle(error, this.#request.apiVersion ?? keyLayoutOf(this.#cluster.client).apiVersion);
        break;
      }
      // The store may have continued after a part that failed.
      if (!equalBytes(startKey, at)) break;
      this.#listener.part({ startKey, endKey, files }, apiVersion);
      if (endKey.length === 0 || equalBytes(endKey, task.endKey)) return undefined;
      at = endKey;
    }
    if (equalBytes(at, range.startKey)) throw new Retry('the leader did not back up its part of the range');
    return at;
  }

  /** Returns if the part can be requested again, and throws otherwise. */
  async #handle({ detail, msg }: NonNullable<BackupResponse['error']>, apiVersion: number): Promise<void> {
    if (detail?.kind === 'regionError') return;
    if (detail?.kind === 'kvError' && detail.value.locked !== undefined) {
      await this.#resolveLock(detail.value.locked, apiVersion);
      return;
    }
    const text = msg !== '' ? msg : (detail?.kind ?? 'unknown error');
    // This process has reached the storage, so it may be having an outage.
    if (STORAGE_UNREACHABLE.test(text)) throw new Retry(text);
    throw new BackupError('Backup:Failed', `a store failed to ${this.#action} a region: ${text}`);
  }

  /** Reading the key resolves the lock of a finished transaction, or waits for a running one. */
  async #resolveLock({ key }: LockInfo, apiVersion: number): Promise<void> {
    const keyspaceId = apiVersion === 2 ? keyspaceIdAt(key, 0) : -1;
    const client = inKeyspace(this.#cluster.client, keyspaceId < 0 ? undefined : keyspaceId);
    const snapshot = await client.snapshot(this.#request.ts);
    await snapshot.get(keyLayoutOf(client).withoutPrefix(key)).catch((error) => {
      ignoreFault(error);
      throw new Retry(`a lock blocks the backup: ${describeError(error)}`);
    });
  }
}
