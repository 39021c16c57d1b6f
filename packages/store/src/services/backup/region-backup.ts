/**
 * Backs up the part of a range that belongs to one region. A snapshot of the region is written to SST files
 * (`range-ssts.ts`), and each file goes to the storage as soon as it is large enough.
 */

import { createHash } from 'node:crypto';
import type { KeyRange } from '@tessera/base';
import { type PieceMemory, toHex } from '@tessera/base';
import { dataEndKey, dataKey, decodeBytes, encodeBytes, keyspaceModeOf } from '@tessera/codec';
import {
  CF,
  CF_NAMES,
  type ColumnFamily,
  type EngineSnapshot,
  type KvEngine,
  runRead,
  type SnapshotInput,
} from '@tessera/engine';
import type { Clock, Job, JobContext, Random, Tasks } from '@tessera/env';
import type { ExternalStorage } from '@tessera/external-storage';
import type { CipherInfo, FileInit } from '@tessera/proto/backup';
import { Context } from '@tessera/proto/kvrpcpb';
import type { Peer, Region } from '@tessera/proto/metapb';
import { mvcc, type RaftKv, type RegionSnapshot, type TxnStorage } from '@tessera/storage';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { holdRegion } from '../../core/raft/region-read.ts';
import { BackupError } from './backup-error.ts';
import { type FinishedTable, IV_BYTES, PIECE_BYTES_MAX } from './backup-sst.ts';
import { findLock, type Versions } from './committed-rows.ts';
import { job as checksumJob, rangeChecksum } from './range-checksum.ts';
import { fileName, job, type RangeInput, type RangeRows, type RangeTables, rangeTables } from './range-ssts.ts';
import { boundaryFor, type RawForms, rawBounds, rawKeyOfBoundary } from './raw-rows.ts';

/** A range with at most this many rows is read on the event loop. */
const FEW_ROWS = 16;
/** Its files are built in memory, and their values may be large. */
const FEW_ROWS_FILE_BYTES = 8 * 1024 * 1024;

export interface RegionBackupContext {
  readonly storeId: number;
  readonly kv: RaftKv;
  readonly engine: KvEngine;
  readonly txn: Pick<TxnStorage, 'checkMemoryLocks' | 'concurrency' | 'missingHistory' | 'gcThreshold' | 'fences'>;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly background: BackgroundMetrics;
}

export interface BackupPlan {
  readonly storage: ExternalStorage;
  /** Waits until the rate limit allows this many more bytes. */
  readonly throttle: (bytes: number) => Promise<void>;
  readonly compression: 'none' | 'zstd';
  readonly cipher: CipherInfo | undefined;
  readonly random: Random;
  /** Buffers for the chunks of files, shared with helper threads. */
  readonly memory: PieceMemory;
  /** The target size of the keys and values in one set of files, before compression. */
  readonly fileBytes: number;
  /** Undefined for a raw backup. */
  readonly versions: Versions | undefined;
  readonly raw: RawForms & { readonly cf: ColumnFamily };
  /** Raw keys that have expired by this Unix time are omitted. The default is the present. */
  readonly expirySeconds: number | undefined;
  /** Whether only the checksum of a first part of the range is computed. */
  readonly isChecksumOnly: boolean;
  readonly replicaRead: boolean;
  readonly cancelled: () => boolean;
  /** Called when a region has been read, with the memory of the files that still have to be written to the storage. */
  readonly uploading?: (bytes: number) => void;
  /** Reports the time that the last files took to resource control, and resolves when reading may continue. */
  readonly pace: (tookMs: number) => Promise<void>;
}

/** A completed part of the range, in user keys. An empty end key is unbounded. */
export interface BackedUp {
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  readonly files: readonly FileInit[];
}

/** `range` has user keys within the region. A {@link BackupError} tells the client how to proceed. */
export async function backUpRegion(
  dependencies: RegionBackupContext,
  plan: BackupPlan,
  region: Region,
  peer: Peer,
  range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array },
  done: (part: BackedUp) => void,
): Promise<void> {
  const { versions } = plan;
  const context = new Context();
  Object.assign(context, { regionId: region.id, regionEpoch: region.regionEpoch, peer, replicaRead: plan.replicaRead });
  const bound = (key: Uint8Array): Uint8Array => (key.length === 0 ? key : encodeBytes(key));
  const [start, end] =
    versions === undefined
      ? rawBounds(range.startKey, range.endKey, plan.raw.from)
      : [bound(range.startKey), bound(range.endKey)];
  const keyRanges = [{ startKey: start, endKey: end }];
  if (versions !== undefined && !plan.replicaRead) {
    const lock = dependencies.txn.checkMemoryLocks(keyRanges, versions.ts);
    if (lock !== undefined) throw new BackupError({ kind: 'kvError', value: { locked: lock } });
  }
  const check = plan.replicaRead && versions !== undefined ? { startTs: versions.ts, keyRanges } : undefined;
  const held = await holdRegion(dependencies.kv, context, check);
  if (held.kind === 'refused') {
    const { locked, error } = held;
    throw new BackupError(
      locked === undefined ? { kind: 'regionError', value: error } : { kind: 'kvError', value: { locked } },
    );
  }
  try {
    checkHistory(dependencies, plan, range);
    checkFences(dependencies, plan, held, range);
    const lower = dataKey(start);
    const upper = dataEndKey(end);
    if (versions !== undefined) await checkLocks(dependencies, held, lower, upper, versions, context);
    const backup = new RegionBackup(dependencies, plan, region, held, range, done);
    await (plan.isChecksumOnly ? backup.checksum(lower, upper) : backup.run(lower, upper));
  } finally {
    held.release();
  }
}

function checkHistory({ txn }: RegionBackupContext, { versions, raw }: BackupPlan, range: KeyRange): void {
  // Raw keys have versions only in API V2.
  if (versions === undefined && raw.from !== 'V2') return;
  const { ts, after = 0n } = versions ?? raw;
  // A start of 0 or 1 requests every key that exists, which needs no earlier history.
  const oldestTs = after > 1n ? after : ts;
  const rejection = oldestTs === undefined ? undefined : txn.gcThreshold.rejectionOf(oldestTs, range);
  if (rejection !== undefined) throw new BackupError(undefined, rejection);
}

/** A restore counts and checks the keys that it has fenced with requests that store no files. */
function checkFences({ txn }: RegionBackupContext, plan: BackupPlan, held: RegionSnapshot, range: KeyRange): void {
  if (plan.versions === undefined || plan.isChecksumOnly || plan.storage.kind === 'noop') return;
  const rejection = txn.fences.rejectionOfBackup(held, plan.versions.ts, range);
  if (rejection === undefined) return;
  throw 'error' in rejection
    ? new BackupError(undefined, rejection.error.abort)
    : new BackupError({ kind: 'regionError', value: rejection.regionError });
}

async function checkLocks(
  { engine }: RegionBackupContext,
  { data }: RegionSnapshot,
  lower: Uint8Array,
  upper: Uint8Array,
  { ts }: Versions,
  context: Context,
): Promise<void> {
  const view = mvcc.readViewOf(context, ts);
  for (let from: Uint8Array | undefined = lower; from !== undefined;) {
    const start: Uint8Array = from;
    const { error, next } = await runRead(engine, data, () => findLock(data, start, upper, view));
    if (error !== undefined) throw new BackupError({ kind: 'kvError', value: error });
    from = next;
  }
}

class RegionBackup {
  readonly #dependencies: RegionBackupContext;
  readonly #plan: BackupPlan;
  readonly #region: Region;
  readonly #snapshot: RegionSnapshot;
  readonly #range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array };
  readonly #done: (part: BackedUp) => void;

  constructor(
    dependencies: RegionBackupContext,
    plan: BackupPlan,
    region: Region,
    snapshot: RegionSnapshot,
    range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array },
    done: (part: BackedUp) => void,
  ) {
    this.#dependencies = dependencies;
    this.#plan = plan;
    this.#region = region;
    this.#snapshot = snapshot;
    this.#range = range;
    this.#done = done;
  }

  async run(lower: Uint8Array, upper: Uint8Array): Promise<void> {
    const { clock, background } = this.#dependencies;
    const { memory, cancelled, pace, throttle, uploading } = this.#plan;
    const isSmall = await this.#hasFewRows(lower, upper);
    let { startKey } = this.#range;
    for (let from: Uint8Array | undefined = lower; from !== undefined && !cancelled();) {
      const startedMs = clock.monotonicMs();
      const name = this.#nameOf(startKey);
      const { tables, next, memory: unused, expired } = await this.#tables(from, upper, name, isSmall);
      background.expiredInBackups += expired;
      memory.free(unused);
      if (cancelled()) return;
      await pace(clock.monotonicMs() - startedMs);
      const endKey = next === undefined ? this.#range.endKey : this.#userKeyOf(next);
      for (const { size } of tables) await throttle(size);
      if (next === undefined) uploading?.(PIECE_BYTES_MAX * tables.flatMap(({ pieces }) => pieces).length);
      await this.#save(startKey, endKey, name, tables);
      startKey = endKey;
      from = next;
    }
  }

  /** A helper thread has no cache, so for a few rows it would read mostly indexes and the blocks of other keys. */
  async #hasFewRows(lower: Uint8Array, upper: Uint8Array): Promise<boolean> {
    const { versions, raw } = this.#plan;
    const { data } = this.#snapshot;
    return await runRead(this.#dependencies.engine, data, () => {
      using rows = data.iterator(versions === undefined ? raw.cf : CF.write, { lower, upper });
      rows.seekToFirst();
      for (let i = 0; i < FEW_ROWS && rows.valid; i++) rows.next();
      return !rows.valid;
    });
  }

  async checksum(lower: Uint8Array, upper: Uint8Array): Promise<void> {
    const { startKey } = this.#range;
    const isInKeyspace = this.#plan.raw.from === 'V2' && keyspaceModeOf(startKey) !== undefined;
    const input = { ...this.#rows(lower, upper), isInKeyspace };
    const { sums, next } = await this.#read(checksumJob, rangeChecksum, input, false);
    const endKey = next === undefined ? this.#range.endKey : this.#userKeyOf(next);
    this.#done({ startKey, endKey, files: [sums] });
  }

  #tables(lower: Uint8Array, upper: Uint8Array, name: string, isSmall: boolean): Promise<RangeTables> {
    const { fileBytes, compression, cipher, random, memory, storage } = this.#plan;
    const iv = (): Uint8Array => random.fill(new Uint8Array(IV_BYTES));
    const input: RangeInput = {
      ...this.#rows(lower, upper),
      fileBytes: isSmall ? Math.min(fileBytes, FEW_ROWS_FILE_BYTES) : fileBytes,
      compression,
      memory: memory.take(),
      cipherIvs: [iv(), iv()],
      cipher: cipher && { cipherType: cipher.cipherType, cipherKey: cipher.cipherKey.slice() },
      name,
      storage: storage.remote,
    };
    return this.#read(job, rangeTables, input, isSmall);
  }

  #rows(lower: Uint8Array, upper: Uint8Array): RangeRows {
    const { versions, raw, expirySeconds } = this.#plan;
    const nowSeconds = expirySeconds ?? Math.floor(this.#dependencies.clock.wallMs() / 1000);
    return { lower, upper, versions, raw, nowSeconds };
  }

  /** Runs the job in a helper thread if the engine has threads, and otherwise `inline` on the event loop, page by page. */
  #read<I extends RangeRows, O>(
    background: Job<SnapshotInput<I>, O>,
    inline: (
      engine: KvEngine,
      data: EngineSnapshot,
      input: I,
      context: Pick<JobContext, 'cancelled' | 'pause'>,
    ) => Promise<O>,
    input: I,
    isSmall: boolean,
  ): Promise<O> {
    const { engine, tasks } = this.#dependencies;
    const { data } = this.#snapshot;
    const { versions, raw, lower, upper } = input;
    const families = versions === undefined ? [raw.cf] : [CF.default, CF.write];
    const ranges = families.map((cf) => ({ cf, lower, upper }));
    if (versions === undefined && raw.hidesTxnRows === true)
      for (const cf of [CF.lock, CF.write]) ranges.push({ cf, ...mvcc.recordsOfValues(input) });
    if (engine.readInBackground !== undefined && !isSmall)
      return engine.readInBackground(background, data, ranges, input);
    const pause = (): Promise<void> => tasks.background.yield();
    return inline(engine, data, input, { pause, cancelled: false });
  }

  #userKeyOf(key: Uint8Array): Uint8Array {
    return this.#plan.versions === undefined
      ? rawKeyOfBoundary(key.subarray(1), this.#plan.raw.from).slice()
      : decodeBytes(key, 1);
  }

  async #save(startKey: Uint8Array, endKey: Uint8Array, name: string, tables: readonly FinishedTable[]): Promise<void> {
    const { versions, raw, storage, memory } = this.#plan;
    const [start, end] =
      versions === undefined ? [boundaryFor(startKey, false, raw), boundaryFor(endKey, true, raw)] : [startKey, endKey];
    const stamps = {
      startVersion: versions?.after ?? 0n,
      endVersion: versions?.ts ?? 0n,
      startKey: start,
      endKey: end,
    };
    const writes = tables.map(async ({ cf, pieces, ...sums }): Promise<FileInit> => {
      const file = fileName(name, cf);
      if (pieces.length > 0) await storage.write(file, pieces);
      memory.free(pieces);
      return { name: file, cf: CF_NAMES[cf], ...sums, ...stamps };
    });
    // The memory stays reserved until both writes have ended.
    await Promise.allSettled(writes);
    this.#done({ startKey, endKey, files: await Promise.all(writes) });
  }

  /** The name has TiKV's format: STORE/REGION_VERSION_HASH-OF-START-KEY_TIME. */
  #nameOf(startKey: Uint8Array): string {
    const { storeId, clock } = this.#dependencies;
    const { id, regionEpoch } = this.#region;
    const hash = toHex(createHash('sha256').update(startKey).digest()).toLowerCase();
    return `${storeId}/${id}_${regionEpoch?.version ?? 0}_${hash}_${Math.floor(clock.wallMs())}`;
  }
}
