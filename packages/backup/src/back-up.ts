/**
 * Backs up a cluster while it runs: the leader of each region writes its part to external storage (`backup.Backup`), and the list of all files
 * is written last. Without that list there is no backup; what was done until a crash is in checkpoints, and the same call goes on from there.
 */
import { describeError } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { Random } from '@tessera/env';
import type { ExternalStorage } from '@tessera/external-storage';
import {
  Backup,
  type BackupMeta,
  type BackupMetaInit,
  type BackupResponse,
  type CipherInfoInit,
  CompressionType,
  type File,
  type StorageBackend,
} from '@tessera/proto/backup';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import { BulkCluster, Retry, type UserRange } from './bulk-cluster.ts';
import { BulkError } from './bulk-error.ts';
import { Checkpoints, type Part } from './checkpoints.ts';
import { LOCK_FILE, LOCK_TEXT, META_FILE, readCheckpoints, removeCheckpoints, writeMeta } from './manifest.ts';
import { gapsOf, least } from './ranges.ts';
import { SafePoint } from './safe-point.ts';

/** Parts a store works on at once. */
const PARTS_PER_STORE = 2;
const VERSION_NAME = 'tessera';

export interface BackUpOptions {
  /** As stores reach it, and as this process does. */
  readonly place: StorageBackend;
  readonly storage: ExternalStorage;
  readonly random: Random;
  /** Raw pairs instead of transactional ones. */
  readonly raw?: boolean | undefined;
  /** API of the raw pairs in the backup; default: that of the cluster. */
  readonly apiVersion?: number | undefined;
  readonly range?: UserRange | undefined;
  /** The moment that is backed up; default: now. */
  readonly ts?: bigint | undefined;
  /** Only what changed since: the `endVersion` of an earlier backup. */
  readonly since?: bigint | undefined;
  readonly cipher?: CipherInfoInit | undefined;
  readonly compress?: boolean | undefined;
  /** Of all stores together. */
  readonly bytesPerSec?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

export interface Progress {
  /** Regions, or files. */
  readonly done: number;
  readonly total: number;
  readonly bytes: number;
}

export interface BackUpResult {
  readonly meta: BackupMetaInit;
  /** It went on from an earlier run. */
  readonly resumed: boolean;
  readonly files: number;
  readonly pairs: number;
  readonly bytes: number;
}

export async function backUp(client: Client, options: BackUpOptions): Promise<BackUpResult> {
  const cluster = new BulkCluster(client);
  try {
    return await new BackUp(cluster, options).run();
  } finally {
    cluster.close();
  }
}

class BackUp {
  readonly #cluster: BulkCluster;
  readonly #options: BackUpOptions;
  readonly #done: Checkpoints;
  #ts = 0n;
  /** Of the pairs in the files, as stores say. */
  #apiVersion: number;
  #regions = 0;
  #regionsDone = 0;
  #bytes = 0;

  constructor(cluster: BulkCluster, options: BackUpOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#apiVersion = options.apiVersion ?? cluster.client.world.apiVersion;
    this.#done = new Checkpoints(options, cluster.clock, () => this.#meta([]));
  }

  async run(): Promise<BackUpResult> {
    const { storage, cipher, random, raw = false } = this.#options;
    const { client } = this.#cluster;
    const resumed = await this.#begin();
    await using safePoint = raw ? undefined : await SafePoint.hold(client, this.#ts);
    // Whoever is refused, such as for a moment that is too old, has not taken the place.
    if (!resumed) {
      await storage.write(LOCK_FILE, LOCK_TEXT);
      await this.#done.save();
    }
    const range = this.#range();
    const saving = this.#done.saveNowAndThen();
    try {
      await this.#backUpAll(range, safePoint);
    } finally {
      await saving.end();
    }
    const meta = this.#meta(this.#done.parts);
    await writeMeta(storage, META_FILE, meta, cipher, random);
    await removeCheckpoints(storage);
    await safePoint?.end(false);
    const files = meta.files ?? [];
    const sum = (of: (file: File) => number): number => (files as File[]).reduce((total, file) => total + of(file), 0);
    return {
      ...{ meta, resumed, files: files.length },
      ...{ pairs: sum(({ totalKvs }) => totalKvs), bytes: sum(({ size }) => size) },
    };
  }

  #range(): UserRange {
    const { range, raw = false } = this.#options;
    const whole = this.#cluster.client.world.range(raw);
    return range ?? whole;
  }

  /** Whether it goes on with what an earlier run left at the place; else the place is free. */
  async #begin(): Promise<boolean> {
    const { storage, cipher, ts, since = 0n } = this.#options;
    if (await storage.exists(META_FILE)) {
      throw new BulkError('Backup:Refused', `${storage.url} holds a backup already: name another place`);
    }
    const found = await readCheckpoints(storage, cipher);
    const [first] = found;
    if (first !== undefined) {
      this.#ts = first.endVersion;
      this.#checkSame(first);
      this.#done.resume(found);
      for (const { files } of this.#done.parts) for (const { size } of files) this.#bytes += size;
      this.#apiVersion = found.at(-1)?.apiVersion ?? this.#apiVersion;
      return true;
    }
    if (await storage.exists(LOCK_FILE)) {
      throw new BulkError(
        'Backup:Refused',
        `${storage.url} has the lock of another backup (${LOCK_FILE}): name another place`,
      );
    }
    const now = await this.#cluster.client.pd.getTimestamp();
    this.#ts = ts ?? now;
    if (this.#ts > now) throw new BulkError('Backup:Refused', 'the moment to back up has not been yet');
    if (since > this.#ts)
      throw new BulkError('Backup:Refused', 'the earlier backup is of a later moment than this one');
    return false;
  }

  #checkSame(first: BackupMeta): void {
    const wanted = this.#meta([]);
    const sameRange =
      JSON.stringify(first.rawRanges.map(textOfRange)) === JSON.stringify((wanted.rawRanges ?? []).map(textOfRange));
    const { ts = first.endVersion, since = 0n, raw = false } = this.#options;
    if (sameRange && ts === first.endVersion && since === first.startVersion && raw === first.isRawKv) return;
    const { storage } = this.#options;
    throw new BulkError(
      'Backup:Refused',
      `${storage.url} holds another backup that was broken off: finish it with its own options, or name another place`,
    );
  }

  async #backUpAll(range: UserRange, safePoint: SafePoint | undefined): Promise<void> {
    const { raw = false, signal } = this.#options;
    const tasks: UserRange[] = [];
    for (const gap of gapsOf(range, this.#done.parts)) {
      for (const part of await this.#cluster.partsOf(gap, raw)) tasks.push(part);
    }
    this.#regions = tasks.length;
    this.#tell();
    const stores = await this.#cluster.client.pd.getAllStores({ excludeTombstoneStores: true });
    const atOnce = Math.min(tasks.length, stores.length * PARTS_PER_STORE);
    const queue = tasks[Symbol.iterator]();
    const failed = new AbortController();
    const work = async (): Promise<void> => {
      for (const task of queue) {
        signal?.throwIfAborted();
        failed.signal.throwIfAborted();
        if (safePoint?.lost !== undefined) throw safePoint.lost;
        await this.#backUpRange(task, atOnce);
        this.#regionsDone++;
        this.#tell();
      }
    };
    const workers = Array.from({ length: atOnce }, async () => {
      await work().catch((error) => {
        failed.abort(error);
        throw error;
      });
    });
    const outcomes = await Promise.allSettled(workers);
    if (outcomes.some(({ status }) => status === 'rejected')) throw failed.signal.reason;
  }

  /** Part by part, whatever regions become of it meanwhile. */
  async #backUpRange(task: UserRange, atOnce: number): Promise<void> {
    const { raw = false, signal } = this.#options;
    let startKey: Uint8Array | undefined = task.startKey;
    while (startKey !== undefined) {
      const from: Uint8Array = startKey;
      startKey = await this.#cluster.retrying(
        'a region was not backed up',
        async () => {
          const found = await this.#cluster.regionOf(from, raw);
          if (found === undefined) throw new Retry('PD knows no leader of a region');
          const regionEnd = this.#cluster.client.world.keyOfBorder(found.region.endKey, raw);
          const endKey = least(regionEnd, task.endKey);
          return await this.#ask(found.leader.storeId, { startKey: from, endKey }, task, atOnce);
        },
        signal,
      );
    }
  }

  /** What is left of `task`; undefined: nothing. */
  async #ask(storeId: number, range: UserRange, task: UserRange, atOnce: number): Promise<Uint8Array | undefined> {
    const { place, raw = false, since = 0n, cipher, compress = true, bytesPerSec = 0 } = this.#options;
    const { apiVersion, signal } = this.#options;
    const { client } = this.#cluster;
    const answers: BackupResponse[] = [];
    const store = await this.#cluster.store(storeId).catch((error) => {
      throw new Retry(error);
    });
    await new Promise<void>((resolve, reject) => {
      const receiver = {
        message: (answer: BackupResponse) => void answers.push(answer),
        end: (error: unknown) => {
          if (error === undefined) resolve();
          else reject(new Retry(error));
        },
      };
      const stream = store.stream(Backup.backup, receiver, { signal });
      stream.send({
        ...{ clusterId: client.clusterId, ...range, storageBackend: place, isRawKv: raw, cf: 'default' },
        ...{ startVersion: since, endVersion: raw ? 0n : this.#ts, cipherInfo: cipher },
        compressionType: compress ? CompressionType.ZSTD : CompressionType.UNKNOWN,
        rateLimit: bytesPerSec === 0 ? 0 : Math.max(1, Math.floor(bytesPerSec / atOnce)),
        dstApiVersion: apiVersion ?? client.world.apiVersion,
      });
      stream.halfClose();
    }).catch((error) => {
      this.#cluster.doubt(storeId);
      if (answers.length === 0) throw error;
    });
    let at = range.startKey;
    for (const { startKey, endKey, files, error, apiVersion } of answers) {
      if (error !== undefined) {
        await this.#settle(error);
        break;
      }
      // One that a store took up behind a part that failed.
      if (!sameKey(startKey, at)) break;
      this.#apiVersion = apiVersion;
      this.#add({ startKey, endKey, files });
      if (endKey.length === 0 || sameKey(endKey, task.endKey)) return undefined;
      at = endKey;
    }
    if (sameKey(at, range.startKey)) throw new Retry(`store ${storeId} did not back up its part`);
    return at;
  }

  /** Does what an error asks for; throws unless the part may be asked for again. */
  async #settle({ detail, msg }: NonNullable<BackupResponse['error']>): Promise<void> {
    if (detail?.kind === 'regionError') return;
    if (detail?.kind === 'kvError' && detail.value.locked !== undefined) {
      await this.#resolve(detail.value.locked);
      return;
    }
    const text = msg !== '' ? msg : (detail?.kind ?? 'unknown error');
    throw new BulkError('Backup:Failed', `a store can not back up its part: ${text}`);
  }

  /** A read of the key ends the lock of a transaction that is over, or waits for it. */
  async #resolve({ key }: LockInfo): Promise<void> {
    const snapshot = await this.#cluster.client.snapshot(this.#ts);
    await snapshot.get(this.#cluster.client.world.withoutPrefix(key)).catch((error) => {
      throw new Retry(`a lock stands in the way: ${describeError(error)}`);
    });
  }

  #add(part: Part): void {
    this.#done.parts.push(part);
    for (const { size } of part.files) this.#bytes += size;
    this.#tell();
  }

  #tell(): void {
    this.#options.progress?.({ done: this.#regionsDone, total: this.#regions, bytes: this.#bytes });
  }

  #meta(parts: readonly Part[]): BackupMetaInit {
    const { raw = false, since = 0n } = this.#options;
    const { clusterId } = this.#cluster.client;
    const { startKey, endKey } = this.#range();
    return {
      ...{ clusterId, clusterVersion: '"8.5.0"', brVersion: VERSION_NAME, isRawKv: raw, isTxnKv: !raw },
      ...{ startVersion: since, endVersion: this.#ts, apiVersion: this.#apiVersion },
      rawRanges: [{ startKey, endKey, cf: 'default' }],
      files: parts.flatMap(({ files }) => files),
    };
  }
}

function sameKey(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

function textOfRange({
  startKey,
  endKey,
}: {
  startKey?: Uint8Array | undefined;
  endKey?: Uint8Array | undefined;
}): string {
  return [startKey, endKey].map((key) => Buffer.from(key ?? []).toString('hex')).join('-');
}
