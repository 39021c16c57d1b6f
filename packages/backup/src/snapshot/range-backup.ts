/**
 * Has the leader of each region write its part of a key range to external storage (`backup.Backup`). A part is
 * accepted only if it starts where the previous one ended, so a region that splits, moves or has a lock is requested
 * again from the end of its last file.
 */

import {
  describeError,
  earlierEnd,
  endsNoLater,
  equalBytes,
  ignoreFault,
  isBeforeEnd,
  type KeyRange,
  latin1,
  overlapping,
  settleAll,
  splitAt,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { inKeyspace, keyLayoutOf, timeoutOf } from '@tessera/client/extension';
import { keyspaceIdAt } from '@tessera/codec';
import { BACKUP_NEEDS_TTL, isStorageUnreachable, RANGE_FENCED } from '@tessera/codec/error-texts';
import { storageOf } from '@tessera/external-storage';
import {
  Backup,
  type BackupResponse,
  type CipherInfoInit,
  CompressionType,
  type File,
  type StorageBackend,
} from '@tessera/proto/backup';
import { APIVersion, type LockInfo, RequestOrigin } from '@tessera/proto/kvrpcpb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, Retry } from '../common/bulk-cluster.ts';
import type { Part } from './checkpoints.ts';

/** The number of regions in one request. A store has one request at a time, and decides how many regions it reads at once. */
const BATCH_REGIONS = 256;
/** Only a frozen store completes no checksum in this time. The rest of a request that times out is sent again. */
const CHECKSUM_TIMEOUT_MS = 120_000;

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
  /** Whether the raw keys of API V1 include the long values of transactions, as in the backups of BR. */
  readonly hasTxnRows?: boolean | undefined;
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
  /** The end keys of the planned parts that are not complete, and the number of all those parts. */
  readonly #openEnds = new Set<string>();
  #total = 0;
  /** The number of stores that share the rate limit. */
  #stores = 1;
  /** The `kvrpcpb.APIVersion` of the files. */
  #apiVersion: number;

  constructor(cluster: BulkCluster, request: RangeRequest, listener: RangeListener) {
    this.#cluster = cluster;
    this.#request = request;
    this.#listener = listener;
    this.#apiVersion = request.apiVersion ?? keyLayoutOf(cluster.client).apiVersion;
  }

  /** The ranges must be disjoint. No part spans two of them. */
  async run(ranges: readonly KeyRange[]): Promise<void> {
    const { fullRanges = [], raw, since, signal } = this.#request;
    const planned = (parts: readonly KeyRange[], stores: number): void => {
      for (const { endKey } of parts) this.#openEnds.add(latin1(endKey));
      [this.#total, this.#stores] = [parts.length, stores];
      this.#listener.regions?.(0, parts.length);
    };
    const what = `failed to ${this.#action} a region`;
    await this.#cluster.visit(
      ranges.flatMap((whole) => splitAt(whole, overlapping(fullRanges, whole))),
      { what, form: raw ? 'raw' : 'txn', perStore: 1, batchSize: BATCH_REGIONS, signal, planned },
      async (parts) => {
        const { storeId } = parts[0].leader;
        // A request has one start timestamp.
        const { full, changes = [] } = Object.groupBy(
          parts.flatMap((part) => part.ranges),
          (range) => (overlapping(fullRanges, range).length > 0 ? 'full' : 'changes'),
        );
        return full === undefined
          ? await this.#backUp(storeId, changes, since)
          : [...(await this.#backUp(storeId, full, 1n)), ...changes];
      },
    );
  }

  /** Backs up as much of the start of the range as one request for one region covers. */
  async runFirstPart({ startKey, endKey }: KeyRange): Promise<void> {
    const { raw, since, signal } = this.#request;
    const attempt = async (): Promise<void> => {
      const { region, leader } = await this.#cluster.regionOf(startKey, raw);
      const regionEnd = keyLayoutOf(this.#cluster.client).keyOfBoundary(region.endKey, raw);
      await this.#backUp(leader.storeId, [{ startKey, endKey: earlierEnd(regionEnd, endKey) }], since);
    };
    await this.#cluster.retrying(`failed to ${this.#action} a region`, attempt, signal);
  }

  get #action(): string {
    return this.#request.isChecksumOnly === true ? 'compute the checksum of' : 'back up';
  }

  /** Returns what remains of the ranges. It throws {@link Retry} only if it has accepted nothing, so no part is repeated. */
  async #backUp(storeId: number, ranges: readonly KeyRange[], since: bigint): Promise<KeyRange[]> {
    const rest = new Map(ranges.map((range) => [latin1(range.startKey), range]));
    const locks: LockInfo[] = [];
    let hasProgress = false;
    const accept = ({ startKey, endKey, files, error, apiVersion }: BackupResponse): void => {
      if (error !== undefined) {
        locks.push(...this.#locksOf(error));
        return;
      }
      const range = rest.get(latin1(startKey));
      // The store may have continued after a part that failed.
      if (range === undefined || !isBeforeEnd(startKey, endKey) || !endsNoLater(endKey, range.endKey)) return;
      rest.delete(latin1(startKey));
      if (!equalBytes(endKey, range.endKey)) rest.set(latin1(endKey), { startKey: endKey, endKey: range.endKey });
      hasProgress = true;
      this.#listener.part({ startKey, endKey, files }, apiVersion);
      if (this.#openEnds.delete(latin1(endKey)))
        this.#listener.regions?.(this.#total - this.#openEnds.size, this.#total);
    };
    try {
      await this.#send(storeId, ranges, since, accept);
      await settleAll(locks.map((lock) => this.#resolveLock(lock)));
    } catch (error) {
      if (!hasProgress || !(error instanceof Retry)) throw error;
    }
    if (!hasProgress) throw new Retry('the leader did not back up its part of the range');
    return [...rest.values()];
  }

  /** If `accept` throws, the request is cancelled. */
  async #send(
    storeId: number,
    ranges: readonly KeyRange[],
    since: bigint,
    accept: (response: BackupResponse) => void,
  ): Promise<void> {
    const { place, raw, ts, cipher, compress = true, bytesPerSec = 0, signal } = this.#request;
    const { isChecksumOnly = false, rawSnapshot } = this.#request;
    const { client } = this.#cluster;
    const store = await this.#cluster.store(storeId).catch((error) => {
      throw new Retry(error);
    });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let isCancelled = false;
    const receiver = {
      message: (response: BackupResponse): void => {
        try {
          if (!isCancelled) accept(response);
        } catch (error) {
          isCancelled = true;
          reject(error);
          stream.cancel();
        }
      },
      end: (error: unknown): void => {
        if (error === undefined || isCancelled) resolve();
        else {
          this.#cluster.suspect(storeId);
          reject(new Retry(error));
        }
      },
    };
    const stream = store.stream(Backup.backup, receiver, {
      signal,
      ...(isChecksumOnly && { timeoutMs: timeoutOf(client, CHECKSUM_TIMEOUT_MS) }),
    });
    stream.send({
      // A store that does not know `sub_ranges` backs up only the first range.
      ...ranges[0],
      subRanges: ranges.length > 1 ? ranges : [],
      clusterId: client.clusterId,
      storageBackend: place,
      isRawKv: raw,
      ...(raw &&
        this.#request.hasTxnRows !== true && { context: { requestOrigin: RequestOrigin.RequestOriginTessera } }),
      cf: 'default',
      startVersion: since,
      endVersion: raw ? 0n : ts,
      cipherInfo: cipher,
      compressionType: compress ? CompressionType.ZSTD : CompressionType.UNKNOWN,
      rateLimit: bytesPerSec === 0 ? 0 : Math.max(1, Math.floor(bytesPerSec / this.#stores)),
      dstApiVersion: this.#apiVersion,
      checksumOnly: isChecksumOnly,
      rawTs: rawSnapshot?.ts,
      rawExpirySeconds: rawSnapshot?.expirySeconds,
    });
    stream.halfClose();
    await promise;
  }

  /** Returns the locks to resolve before the part is requested again. Throws if the error concerns the whole request. */
  #locksOf({ detail, msg }: NonNullable<BackupResponse['error']>): LockInfo[] {
    if (detail?.kind === 'regionError' && RANGE_FENCED.isIn(detail.value.message))
      throw new Retry(detail.value.message);
    if (detail?.kind === 'regionError') return [];
    if (detail?.kind === 'kvError' && detail.value.locked !== undefined) return [detail.value.locked];
    const text = msg !== '' ? msg : (detail?.kind ?? 'unknown error');
    if (BACKUP_NEEDS_TTL.isIn(text)) {
      this.#apiVersion = APIVersion.V1TTL;
      throw new Retry(text);
    }
    // This process has reached the storage, so it may be having an outage.
    if (isStorageUnreachable(text)) throw new Retry(text);
    throw new BackupError('Backup:Failed', `a store failed to ${this.#action} a region: ${text}`);
  }

  /** Reading the key resolves the lock of a finished transaction, or waits for a running one. */
  async #resolveLock({ key }: LockInfo): Promise<void> {
    const keyspaceId = this.#apiVersion === APIVersion.V2 ? keyspaceIdAt(key, 0) : -1;
    const client = inKeyspace(this.#cluster.client, keyspaceId < 0 ? undefined : keyspaceId);
    const snapshot = await client.snapshot(this.#request.ts);
    await snapshot.get(keyLayoutOf(client).withoutPrefix(key)).catch((error) => {
      ignoreFault(error);
      throw new Retry(`a lock blocks the backup: ${describeError(error)}`);
    });
  }
}
