/**
 * The service `backup.Backup`, as BR uses it with TiKV. It writes the regions that this store leads to external
 * storage, and streams back each completed part of the range with its files. A failed part is reported with its error,
 * and the client requests it again from the current leader.
 */
import {
  compareBytes,
  describeError,
  EMPTY_BYTES,
  earlierEnd,
  isBeforeEnd,
  type KeyRange,
  type Logger,
  laterStart,
  PieceMemory,
  partitionPoint,
} from '@tessera/base';
import { keyAtBoundary } from '@tessera/codec';
import { columnFamilyByName } from '@tessera/engine';
import { type Clock, type Disk, type MemoryShare, type Random, RateLimiter } from '@tessera/env';
import { openStorage } from '@tessera/external-storage';
import { type GrpcServerApi, PushedStream, type ServerCall } from '@tessera/grpc';
import { Backup, BackupRequest, BackupResponse, CompressionType } from '@tessera/proto/backup';
import type { Peer, Region } from '@tessera/proto/metapb';
import { mvcc, type ResourceControl, type StorageApi } from '@tessera/storage';
import { BackupError, backupErrorOf } from './backup-error.ts';
import { cipherOf, PIECE_BYTES_MAX } from './backup-sst.ts';
import { canConvert, rawKeyOfBoundary } from './raw-rows.ts';
import { type BackupPlan, backUpRegion, type RegionBackupContext } from './region-backup.ts';

/** One request works on this many regions, so that one is read while the files of another are written. */
const REGIONS_AT_ONCE = 2;
/** The helper thread of one region's backup, and its iterators, pages and blocks with values of the largest size. */
const REGION_BYTES = 48 * 1024 * 1024;
/** The next region is read while files are uploaded to a bucket, as long as those take at most this much memory. */
const UPLOADS_BYTES_MAX = 16 * 1024 * 1024;
const APIS: readonly (StorageApi | undefined)[] = ['V1', 'V1ttl', 'V2'];

/** A replica on this store. */
export interface LocalPeer {
  readonly region: Region;
  readonly peer: Peer;
  readonly isLeader: boolean;
}

/** A range of user keys within one replica. */
type Part = LocalPeer & { readonly range: KeyRange };

/** Returns the intersections of a range with `regions`, which are in key order. */
function partsOf(range: KeyRange, regions: readonly Part[]): Part[] {
  const parts: Part[] = [];
  const first = partitionPoint(regions.length, (i) => !isBeforeEnd(range.startKey, (regions[i] as Part).range.endKey));
  for (let i = first; i < regions.length; i++) {
    const one = regions[i] as Part;
    if (!isBeforeEnd(one.range.startKey, range.endKey)) break;
    const startKey = laterStart(range.startKey, one.range.startKey);
    const endKey = earlierEnd(range.endKey, one.range.endKey);
    if (isBeforeEnd(startKey, endKey)) parts.push({ ...one, range: { startKey, endKey } });
  }
  return parts;
}

export interface BackupServiceOptions extends RegionBackupContext {
  readonly log: Logger;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly clusterId: bigint;
  readonly api: StorageApi;
  readonly resources: ResourceControl;
  readonly memory: MemoryShare;
  /** `backup.sst-max-size` */
  fileBytes(): number;
  peers(): readonly LocalPeer[];
  /** Makes the timestamps of later raw writes greater than all timestamps issued so far. */
  flushCausalTs(): Promise<unknown>;
  readonly streams: { add(call: ServerCall): void; delete(call: ServerCall): void };
}

export class BackupService {
  readonly #options: BackupServiceOptions;

  constructor(options: BackupServiceOptions) {
    this.#options = options;
  }

  register(server: GrpcServerApi): void {
    const { streams, log } = this.#options;
    server.stream(Backup.backup, (call) => {
      streams.add(call);
      return new PushedStream(call, async (bytes, stream) => {
        try {
          await this.#backup(call, stream, BackupRequest.decode(bytes));
        } catch (error) {
          log.warn?.('backup request failed', { error: describeError(error) });
          if (!call.closed) call.send(BackupResponse, { error: backupErrorOf(error) });
        }
        streams.delete(call);
        call.finish();
      });
    });
  }

  async #backup(call: ServerCall, stream: PushedStream, request: BackupRequest): Promise<void> {
    const { clusterId, clock, log } = this.#options;
    if (request.clusterId !== 0n && request.clusterId !== clusterId) {
      const value = { current: clusterId, request: request.clusterId };
      throw new BackupError(
        { kind: 'clusterIdError', value },
        `cluster ID mismatch: this cluster is ${clusterId}, but the request is for ${request.clusterId}`,
      );
    }
    const limiter = new RateLimiter(clock, request.rateLimit);
    const plan = this.#planOf(call, request, (bytes) => limiter.take(bytes));
    if (request.isRawKv) await this.#options.flushCausalTs();
    const refusal = request.isRawKv ? undefined : await this.#options.txn.concurrency.refusalOf(request.endVersion);
    if (refusal !== undefined) throw new BackupError(undefined, refusal.message);
    const { startKey, endKey, subRanges } = request;
    const ranges = subRanges.length === 0 ? [{ startKey, endKey }] : subRanges;
    for (const range of request.isRawKv ? [] : ranges) {
      const missing = this.#options.txn.missingHistory.rejectionOf(request.endVersion, range);
      if (missing !== undefined) throw new BackupError(undefined, missing);
    }
    const { background } = this.#options.tasks;
    const regions = await this.#regionsOf(plan);
    const parts = (await background.map(ranges, (range) => partsOf(range, regions))).flat();
    if (!plan.isChecksumOnly)
      log.info?.('backup started', { regions: parts.length, storage: plan.storage.url, ts: request.endVersion });
    const next = parts[Symbol.iterator]();
    const running: Promise<void>[] = [];
    let uploadsBytes = 0;
    const work = async (): Promise<void> => {
      for (const part of next) {
        await background.yield();
        if (!(await stream.ready())) return;
        // A helper thread writes the files of a directory as it builds them. Other files are built in memory.
        const isBuffered = !plan.isChecksumOnly && plan.storage.remote === undefined;
        const memory = await this.#options.memory.reserve(REGION_BYTES + (isBuffered ? plan.fileBytes : 0));
        const read = Promise.withResolvers<void>();
        let ownBytes = 0;
        const uploading = (bytes: number): void => {
          if (!isBuffered || uploadsBytes + bytes > UPLOADS_BYTES_MAX) return;
          ownBytes = bytes;
          uploadsBytes += bytes;
          // The storage joins the chunks of a file, which takes as much memory again.
          memory.resize(2 * bytes);
          read.resolve();
        };
        const ended = (): void => {
          uploadsBytes -= ownBytes;
          memory.release();
          read.resolve();
        };
        running.push(this.#backUpPart(call, { ...plan, uploading }, part).finally(ended));
        await read.promise;
      }
    };
    await Promise.all(Array.from({ length: REGIONS_AT_ONCE }, work));
    await Promise.all(running);
  }

  #planOf(call: ServerCall, request: BackupRequest, throttle: (bytes: number) => Promise<void>): BackupPlan {
    const { api, fileBytes, random, resources, disk, clock, background } = this.#options;
    const lane = resources.laneOf(request.context);
    const cf = columnFamilyByName(request.cf);
    if (cf === undefined) throw new BackupError(undefined, `invalid cf ${request.cf}`);
    const to = request.isRawKv ? APIS[request.dstApiVersion] : api;
    // A client that does not specify an API version gets the stored format.
    const raw = {
      cf,
      from: api,
      to: to === 'V1' && api === 'V1ttl' ? api : (to ?? api),
      after: request.startVersion,
      ts: request.rawTs || undefined,
      hidesTxnRows: request.cf === 'default' && mvcc.hidesTxnRows(request.context, api),
    };
    if (to === undefined || !canConvert(raw)) {
      throw new BackupError(undefined, `invalid backup version, cur: ${api}, dst: ${request.dstApiVersion}`);
    }
    cipherOf(request.cipherInfo);
    return {
      storage: openStorage({ disk, clock, asked: background.storageAsked.bind(background) }, request.storageBackend),
      cipher: request.cipherInfo,
      random,
      throttle,
      raw,
      // Each block records its compression, so every reader handles zstd, whichever type was requested.
      compression: request.compressionType === CompressionType.UNKNOWN ? 'none' : 'zstd',
      fileBytes: fileBytes(),
      versions: request.isRawKv ? undefined : { ts: request.endVersion, after: request.startVersion },
      expirySeconds: request.rawExpirySeconds || undefined,
      isChecksumOnly: request.checksumOnly,
      replicaRead: request.replicaRead,
      memory: new PieceMemory(PIECE_BYTES_MAX, []),
      cancelled: () => call.closed,
      pace: async (tookMs) => (lane === undefined ? undefined : await resources.rest(lane, tookMs)),
    };
  }

  /** The regions that this store leads, or has a replica of if replica reads are allowed, in key order. */
  async #regionsOf({ versions, raw, replicaRead }: BackupPlan): Promise<Part[]> {
    const userKey = (border: Uint8Array): Uint8Array => {
      if (border.length === 0) return EMPTY_BYTES;
      return versions === undefined ? rawKeyOfBoundary(border, raw.from) : keyAtBoundary(border);
    };
    const peers = this.#options.peers().filter(({ isLeader }) => isLeader || replicaRead);
    const regions = await this.#options.tasks.background.map(peers, (one) => {
      const range = { startKey: userKey(one.region.startKey), endKey: userKey(one.region.endKey) };
      // Such a region ends before the first key of this kind.
      if (range.endKey.length === 0 && one.region.endKey.length > 0) return [];
      return isBeforeEnd(range.startKey, range.endKey) ? [{ ...one, range }] : [];
    });
    return regions.flat().sort((a, b) => compareBytes(a.range.startKey, b.range.startKey));
  }

  async #backUpPart(call: ServerCall, plan: BackupPlan, part: Part): Promise<void> {
    const apiVersion = APIS.indexOf(plan.raw.to);
    const replicaRead = plan.replicaRead && !part.isLeader;
    const { clock } = this.#options;
    const metrics = plan.isChecksumOnly ? undefined : this.#options.background;
    const startMs = clock.monotonicMs();
    let sizeBytes = 0;
    try {
      await backUpRegion(this.#options, { ...plan, replicaRead }, part.region, part.peer, part.range, (done) => {
        for (const { size = 0 } of done.files) sizeBytes += size;
        if (!call.closed) call.send(BackupResponse, { ...done, apiVersion });
      });
      metrics?.backedUp(clock.monotonicMs() - startMs, sizeBytes);
    } catch (error) {
      metrics?.backedUp(clock.monotonicMs() - startMs, undefined);
      const failure = backupErrorOf(error, part.region.id);
      // Locks and region errors have details, and the client retries them.
      const message =
        failure.detail === undefined ? 'failed to back up a region' : 'the backup of a region needs a retry';
      this.#options.log.info?.(message, { region: part.region.id, error: failure.msg });
      if (!call.closed) call.send(BackupResponse, { ...part.range, error: failure, apiVersion });
    }
  }
}
