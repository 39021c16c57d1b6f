/**
 * Writes buffered changes to the storage of a task in TiKV's format (`router.rs` of its backup-stream component). One
 * file holds the changes of all regions, in parts by region, TiDB table and column family. The metadata that lists the
 * parts is written last, and a file without metadata is ignored. `log-layout.ts` in codec has the names.
 *
 * Each metadata file names its predecessor (`tesserapb.LogChain`), so that a lost file is detected. It can also hold
 * range deletions (`tesserapb.LogRangeDeletions`). BR ignores these fields.
 */

import { createHash } from 'node:crypto';
import { compareBytes, concatBytes, SerialQueue, toHex, utf8 } from '@tessera/base';
import {
  CodecError,
  Crc64Xor,
  decodeBytes,
  decodeWriteRecord,
  encodedBytesLength,
  encodeWriteRecord,
  LogEventCursor,
  LogEvents,
  TIMESTAMP_BYTES,
  timestampOfKey,
} from '@tessera/codec';
import {
  dataFileName,
  flushName,
  flushNamePrefix,
  headName,
  LATE_FLUSH,
  parseFlushName,
} from '@tessera/codec/log-layout';
import type { Clock, Disk, Random, Tasks } from '@tessera/env';
import {
  compressLogPart,
  type ExternalStorage,
  openStorage,
  readLogTimeline,
  writeLogGap,
  writeLogMarker,
} from '@tessera/external-storage';
import { type HistoryRecords, logForkOf, type RangeDeletion, type Restart } from '@tessera/history';
import {
  type CipherInfoInit,
  type CompressionType,
  type DataFileGroupInit,
  type DataFileInfoInit,
  FileType,
  Metadata,
  MetaVersion,
  type StreamBackupTaskInfo,
} from '@tessera/proto/backup';
import type { Region } from '@tessera/proto/metapb';
import { LogChain, LogRangeDeletions, LogTables } from '@tessera/proto/tesserapb';
import { inOwnStorage } from './log-marker.ts';
import type { LoggedChanges } from './region-log.ts';

/** A part of this size is compressed in a few milliseconds. The store yields between parts. */
const PART_BYTES = 256 * 1024; // DRAWN: 512
/** The store also yields after it has assigned this many bytes to parts. Each event counts with a fixed cost. */
const STEP_BYTES = 256 * 1024; // DRAWN: 512
const EVENT_COST_BYTES = 256;
const IV_BYTES = 16;
const TABLE_PREFIX = 0x74;
const META_PREFIX = 0x6d;

export interface LogPlace {
  readonly storage: ExternalStorage;
  /** The start of the task, which identifies its storage. */
  readonly startTs: bigint;
  readonly compressionType: CompressionType;
  readonly cipher: CipherInfoInit | undefined;
}

export interface LogFilesContext {
  readonly storeId: number;
  readonly random: Random;
  readonly tasks: Tasks;
  readonly history: HistoryRecords;
}

export interface LogFlush {
  readonly changes: readonly LoggedChanges[];
  /** A current timestamp from PD. */
  readonly flushTs: bigint;
  readonly resolvedTs: bigint;
  /** If present, the changes are the contents of SST files that were ingested at this timestamp. */
  readonly ingestedTs?: bigint;
  /** The history records of range deletions. They are stored in the metadata. */
  readonly deletions?: readonly RangeDeletion[];
}

interface Part {
  readonly region: Region;
  readonly cf: 'default' | 'write';
  readonly tableId: number;
  readonly isMeta: boolean;
  readonly events: LogEvents;
  readonly sum: Crc64Xor;
  minTs: bigint;
  maxTs: bigint;
  minStartTs: bigint;
  startKey: Uint8Array;
  endKey: Uint8Array;
}

/** A complete part, which no longer holds its uncompressed events. */
interface PackedPart extends Omit<Part, 'events'>, ReturnType<typeof compressLogPart> {
  readonly eventBytes: number;
}

interface LogFilesParts extends Omit<LogFilesContext, 'storeId'> {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly store: { readonly storeId: number };
}

/** Throws if the task has settings that are not supported. */
export function openLogFiles(
  { disk, clock, random, tasks, store, history }: LogFilesParts,
  { securityConfig, storage, compressionType, startTs }: StreamBackupTaskInfo,
): LogFiles {
  const security = securityConfig?.encryption;
  if (security?.kind === 'masterKeyConfig')
    throw new Error('log backup encryption with a master key is not supported: use a data key');
  const place = { storage: openStorage({ disk, clock }, storage), startTs, compressionType, cipher: security?.value };
  return new LogFiles({ storeId: store.storeId, random, tasks, history }, place);
}

export class LogFiles {
  readonly #dependencies: LogFilesContext;
  readonly #place: LogPlace;
  /** The name of this store's last metadata file, or undefined if it has not been looked up yet. */
  #last: string | undefined;
  #lastFlushTs = 0n;
  readonly #flushes = new SerialQueue();

  constructor(dependencies: LogFilesContext, place: LogPlace) {
    this.#dependencies = dependencies;
    this.#place = place;
  }

  /** Returns the restart after which the cluster no longer continues this log, if there is one. */
  findFork(checkpoint: bigint): Promise<Restart | undefined> {
    const { storage } = this.#place;
    return inOwnStorage(storage, this.#place, () =>
      logForkOf(this.#dependencies.history, checkpoint, () => readLogTimeline(storage)),
    );
  }

  /** Records that the log ends at its checkpoint, unless another timeline has continued it. */
  async writeGap(checkpoint: bigint): Promise<void> {
    const { storage } = this.#place;
    if ((await this.findFork(checkpoint)) === undefined)
      await inOwnStorage(storage, this.#place, () => writeLogGap(storage, this.#dependencies.storeId));
  }

  /** The flush is durable when this resolves. Flushes are serialized, because each names its predecessor. */
  write(flush: LogFlush): Promise<void> {
    return this.#flushes.run(() => this.#write(flush));
  }

  async #write(flush: LogFlush): Promise<void> {
    const { changes, deletions = [] } = flush;
    // The names must sort in the order in which they were written.
    const flushTs = flush.flushTs > this.#lastFlushTs ? flush.flushTs : this.#lastFlushTs + 1n;
    this.#lastFlushTs = flushTs;
    const parts: PackedPart[] = [];
    for (const { region, writes, values } of changes) {
      for (const [cf, events] of [['default', values] as const, ['write', writes] as const]) {
        for (const part of partsOf(region, cf, events.view())) {
          if (part !== undefined) parts.push(this.#pack(part));
          await this.#letOthersRun();
        }
        await this.#letOthersRun();
      }
    }
    if (parts.length === 0 && deletions.length === 0) return;
    this.#last = await inOwnStorage(this.#place.storage, this.#place, () =>
      this.#writeFiles(parts, { ...flush, flushTs }),
    );
  }

  #pack({ events, ...part }: Part): PackedPart {
    const { cipher, compressionType } = this.#place;
    const newIv = (): Uint8Array => this.#dependencies.random.fill(new Uint8Array(IV_BYTES));
    return { ...part, ...compressLogPart(events.view(), compressionType, cipher, newIv), eventBytes: events.length };
  }

  /** Returns the name of the metadata file. */
  async #writeFiles(parts: readonly PackedPart[], flush: LogFlush): Promise<string> {
    const { flushTs, resolvedTs, ingestedTs = 0n, deletions = [] } = flush;
    const { storage } = this.#place;
    const { storeId, history } = this.#dependencies;
    await writeLogMarker(storage, storeId, await history.writeMarker());
    const fileGroups = parts.length === 0 ? [] : [await this.#writeParts(parts, resolvedTs, ingestedTs)];
    const previous = this.#last ?? (await this.#lastWritten(flushTs));
    const deletedTs = deletions.map(({ ts }) => ts);
    const minTs = leastTs([...fileGroups.map((group) => group.minTs ?? 0n), ...deletedTs]);
    const maxTs = greatestTs([...fileGroups.map((group) => group.maxTs ?? 0n), ...deletions.map(({ endTs }) => endTs)]);
    const minStartTs = leastTs([...parts.map((part) => part.minStartTs), ...deletedTs]);
    const isMeta = parts.some((part) => part.isMeta);
    const metadata = concatBytes(
      Metadata.encode({ fileGroups, storeId, resolvedTs, minTs, maxTs, metaVersion: MetaVersion.V2 }),
      LogTables.encode({ ingestedTs }),
      LogRangeDeletions.encode({ deletions }),
    );
    const checksum = createHash('sha256').update(metadata).digest();
    const name = flushName({ flushTs, storeId: BigInt(storeId), minStartTs, minTs, maxTs }, isMeta);
    await storage.write(name, concatBytes(metadata, LogChain.encode({ previous, checksum })));
    await storage.write(headName({ kind: 'store', storeId: BigInt(storeId) }), utf8(name));
    // If this file and its successor were both lost, no data file would show it. A restore that needs a late flush may
    // not read its successor.
    const isLate = (ingestedTs || minTs) + LATE_FLUSH < flushTs;
    if (fileGroups.length === 0 || isLate) await storage.write(headName({ kind: 'flush', flush: name }), utf8(name));
    return name;
  }

  /** Finds the last metadata file that an earlier process of this store wrote. Returns '' if there is none. */
  async #lastWritten(flushTs: bigint): Promise<string> {
    const storeId = BigInt(this.#dependencies.storeId);
    // The listing begins with the last 70 minutes at most, and grows by a factor of 16 until it has a file.
    for (const digits of [6, 5, 4, 0]) {
      const found = await this.#place.storage.list(flushNamePrefix(flushTs, digits));
      const last = found.findLast(({ name }) => parseFlushName(name)?.storeId === storeId);
      if (last !== undefined) return last.name;
    }
    return '';
  }

  async #writeParts(parts: readonly PackedPart[], resolvedTs: bigint, ingestedTs: bigint): Promise<DataFileGroupInit> {
    const { storage, compressionType } = this.#place;
    const { random, storeId } = this.#dependencies;
    const infos: DataFileInfoInit[] = [];
    const packed: Uint8Array[] = [];
    let length = 0;
    for (const part of parts) {
      const { bytes, sha256, fileEncryptionInfo } = part;
      infos.push({
        sha256,
        fileEncryptionInfo,
        compressionType,
        cf: part.cf,
        type: FileType.Put,
        isMeta: part.isMeta,
        numberOfEntries: part.sum.pairs,
        crc64xor: part.sum.checksum,
        length: part.eventBytes,
        minTs: part.minTs,
        maxTs: part.maxTs,
        minBeginTsInDefaultCf: part.minStartTs,
        resolvedTs,
        startKey: part.startKey,
        endKey: part.endKey,
        tableId: part.tableId,
        regionId: part.region.id,
        regionStartKey: part.region.startKey,
        regionEndKey: part.region.endKey,
        regionEpoch: part.region.regionEpoch === undefined ? [] : [part.region.regionEpoch],
        rangeOffset: length,
        rangeLength: bytes.length,
      });
      packed.push(bytes);
      length += bytes.length;
    }
    const minTs = leastTs(parts.map((part) => part.minTs));
    const maxTs = greatestTs([ingestedTs, ...parts.map((part) => part.maxTs)]);
    // Files are grouped by the day of their newest change, so that none is expired too early.
    const path = dataFileName({ storeId: BigInt(storeId), minTs, maxTs }, uuid(random));
    await storage.write(path, concatBytes(...packed));
    return { path, dataFilesInfo: infos, minTs, maxTs, minResolvedTs: resolvedTs, length };
  }

  #letOthersRun(): Promise<void> {
    return this.#dependencies.tasks.background.yield();
  }
}

/**
 * Divides events into parts by TiDB table and size, and yields undefined at the end of each step. Rollbacks and entries that
 * are not versions are omitted.
 */
function* partsOf(region: Region, cf: Part['cf'], events: Uint8Array): Generator<Part | undefined> {
  let stepBytes = 0;
  const open = new Map<number, Part>();
  const cursor = new LogEventCursor(events);
  while (cursor.next()) {
    stepBytes += EVENT_COST_BYTES + cursor.valueEnd - cursor.keyStart;
    if (stepBytes >= STEP_BYTES) {
      stepBytes = 0;
      yield;
    }
    const key = events.subarray(cursor.keyStart, cursor.keyEnd);
    const event = readEvent(cf, key, events.subarray(cursor.valueStart, cursor.valueEnd));
    if (event === undefined) continue;
    const { tableId, ts, startTs, value } = event;
    let part = open.get(tableId);
    if (part === undefined) {
      part = newPart(region, cf, tableId, key[0] === META_PREFIX, key, ts, startTs);
      open.set(tableId, part);
    }
    part.events.push(key, value);
    part.sum.add(key, value);
    if (ts < part.minTs) part.minTs = ts;
    if (ts > part.maxTs) part.maxTs = ts;
    if (startTs < part.minStartTs) part.minStartTs = startTs;
    if (compareBytes(key, part.startKey) < 0) part.startKey = key.slice();
    if (compareBytes(key, part.endKey) > 0) part.endKey = key.slice();
    if (part.events.length < PART_BYTES) continue;
    open.delete(tableId);
    yield part;
  }
  yield* open.values();
}

function newPart(
  region: Region,
  cf: Part['cf'],
  tableId: number,
  isMeta: boolean,
  key: Uint8Array,
  ts: bigint,
  startTs: bigint,
): Part {
  const [startKey, endKey] = [key.slice(), key.slice()];
  return {
    region,
    cf,
    tableId,
    isMeta,
    events: new LogEvents(),
    sum: new Crc64Xor(),
    minTs: ts,
    maxTs: ts,
    minStartTs: startTs,
    startKey,
    endKey,
  };
}

interface Event {
  readonly tableId: number;
  readonly ts: bigint;
  readonly startTs: bigint;
  readonly value: Uint8Array;
}

function readEvent(cf: Part['cf'], key: Uint8Array, value: Uint8Array): Event | undefined {
  try {
    const userKey = decodeBytes(key);
    // Raw keys of API V1 are stored in the same column families.
    if (encodedBytesLength(userKey.length) + TIMESTAMP_BYTES !== key.length) return undefined;
    const ts = timestampOfKey(key);
    const tableId = tableOf(userKey);
    if (cf === 'default') return { tableId, ts, startTs: ts, value };
    const write = decodeWriteRecord(value);
    if (write.kind !== 'put' && write.kind !== 'delete') return undefined;
    // A GC fence refers to versions that a restored cluster may not have.
    const isPlain = !write.hasOverlappedRollback && write.gcFence === undefined;
    const plain = isPlain ? value : encodeWriteRecord({ ...write, hasOverlappedRollback: false, gcFence: undefined });
    return { tableId, ts, startTs: write.startTs, value: plain };
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}

/** Returns the table id of a TiDB key (`t`, then the id with its sign bit flipped), and 0 for other keys. */
function tableOf(userKey: Uint8Array): number {
  if (userKey[0] !== TABLE_PREFIX || userKey.length < 9) return 0;
  const id = new DataView(userKey.buffer, userKey.byteOffset).getBigUint64(1) ^ (1n << 63n);
  return id <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(id) : 0;
}

/** Returns the minimum, or 0 for an empty list. */
export function leastTs(all: readonly bigint[]): bigint {
  let least = all[0] ?? 0n;
  for (const ts of all) if (ts < least) least = ts;
  return least;
}

export function greatestTs(all: readonly bigint[]): bigint {
  return -leastTs(all.map((ts) => -ts));
}

function uuid(random: Random): string {
  const text = toHex(random.fill(new Uint8Array(16)));
  return [text.slice(0, 8), text.slice(8, 12), text.slice(12, 16), text.slice(16, 20), text.slice(20)].join('-');
}
