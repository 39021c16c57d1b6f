/**
 * Encodes writes as raft entries in the raft_cmdpb.RaftCmdRequest format, so that existing tools can read the log. The
 * key prefix 'z' is removed on encoding and restored on apply.
 *
 * A region's writes in one iteration share one entry. The entry is applied completely, or not at all if the region's
 * version no longer matches its header.
 */
import { copyPart, copyRange, EMPTY_BYTES, equalBytes, LastView, LONG_COPY_BYTES, viewOf } from '@tessera/base';
import { DATA_END_KEY, DATA_PREFIX } from '@tessera/codec';
import {
  BATCH_DELETE,
  BATCH_PUT,
  type BatchCursor,
  CF,
  CF_NAMES,
  type ColumnFamily,
  columnFamilyByName,
  type SliceSource,
  type WriteBatch,
} from '@tessera/engine';
import { fieldBytes, Reader, Writer } from '@tessera/proto';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { Peer, Region } from '@tessera/proto/metapb';
import {
  AdminCmdType,
  type AdminRequestInit,
  CmdType,
  DeleteRangeRequest,
  DeleteRequest,
  RaftCmdRequest,
  RaftRequestHeader,
  Request,
} from '@tessera/proto/raft_cmdpb';
import { UnknownEntryError } from '../common/errors.ts';

/** RaftCmdRequest.header and .requests. */
const HEADER_TAG = 10;
const REQUEST_TAG = 18;
/** Smaller entries are copied out of the builder's buffer, which is then reused. A larger entry takes over the buffer. */
const COPIED_BYTES = 1024 * 1024; // DRAWN: 200
const FIRST_BYTES = 1024;
/** The total size of the buffers that are kept for reuse. */
const SPARE_BYTES_MAX = 4 * 1024 * 1024; // DRAWN: 1024
/**
 * TiKV's `WriteBatchFlags::FLASHBACK` in `RaftRequestHeader.flags`. A region accepts entries with this flag only during
 * a flashback, and no other entries then.
 */
const FLASHBACK_FLAG = 8;

export function isFlashbackEntry(header: RaftRequestHeader | undefined): boolean {
  return ((header?.flags ?? 0) & FLASHBACK_FLAG) !== 0;
}

function writeHeader(writer: Writer, region: Region): void {
  writer.tag(HEADER_TAG);
  const at = writer.begin();
  const flags = region.isInFlashback ? FLASHBACK_FLAG : 0;
  RaftRequestHeader.write({ regionId: region.id, regionEpoch: region.regionEpoch, flags }, writer);
  writer.end(at);
}

/**
 * Field tags of RaftRequestHeader, RegionEpoch, Request and PutRequest, for coding puts and deletes without allocation.
 */
const TAG = {
  epoch: 42,
  flags: 80,
  version: 16,
  cmdType: 8,
  put: 34,
  delete: 42,
  deleteRange: 66,
  cf: 10,
  key: 18,
  value: 26,
} as const;

/** The encoded `cf` field of PutRequest and DeleteRequest, for each column family. */
const FAMILY_FIELDS: readonly Uint8Array[] = CF_NAMES.map((cf) => DeleteRequest.encode({ cf }));

/** Maps the first byte of a name to the only column family that can have that name. */
const FAMILY_BY_INITIAL = new Uint8Array(256);
for (const [cf, name] of CF_NAMES.entries()) FAMILY_BY_INITIAL[name.charCodeAt(0)] = cf;

/** A cached view of the buffer that the last entry was written to. */
const entryView = new LastView();

/** The maximum overhead of a request beyond its key and value: tags, lengths and the column family name. */
const REQUEST_BYTES_MAX = 48;

/** Encodes a put or a delete as a `Request`. The lengths are computed first, so nothing is moved or allocated. */
function writeRequest(writer: Writer, { view }: WriteBatch, cursor: BatchCursor, cmdType: number, tag: number): void {
  const { keyEnd, valueStart, valueEnd } = cursor;
  const keyStart = cursor.keyStart + 1;
  const family = FAMILY_FIELDS[cursor.cf] as Uint8Array;
  const length = family.length + fieldBytes(keyEnd - keyStart) + fieldBytes(valueEnd - valueStart);
  writer.ensure(valueEnd - keyStart + REQUEST_BYTES_MAX);
  const { buffer } = writer;
  let at = writeHead(buffer, writer.position, REQUEST_TAG, 2 + fieldBytes(length));
  at = writeHead(buffer, at, TAG.cmdType, cmdType);
  at = writeHead(buffer, at, tag, length);
  for (let i = 0; i < family.length; i++) buffer[at++] = family[i] as number;
  const target = entryView.of(buffer);
  if (keyEnd > keyStart) {
    at = writeHead(buffer, at, TAG.key, keyEnd - keyStart);
    copyRange(target, at, view, keyStart, keyEnd - keyStart);
    at += keyEnd - keyStart;
  }
  if (valueEnd > valueStart) at = writeHead(buffer, at, TAG.value, valueEnd - valueStart);
  if (valueEnd - valueStart >= LONG_COPY_BYTES) copyPart(buffer, at, cursor.bytes, valueStart, valueEnd);
  else copyRange(target, at, view, valueStart, valueEnd - valueStart);
  writer.position = at + valueEnd - valueStart;
}

/** Writes a one-byte tag and a varint, and returns the offset after them. */
function writeHead(buffer: Uint8Array, from: number, tag: number, value: number): number {
  let at = from;
  let rest = value;
  buffer[at++] = tag;
  for (; rest > 127; rest >>>= 7) buffer[at++] = rest | 128;
  buffer[at++] = rest;
  return at;
}

function writeDeleteRange(writer: Writer, cursor: BatchCursor): void {
  const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
  const cf = CF_NAMES[cursor.cf];
  const startKey = bytes.subarray(keyStart + 1, keyEnd);
  const end = bytes.subarray(valueStart, valueEnd);
  const endKey = equalBytes(end, DATA_END_KEY) ? EMPTY_BYTES : end.subarray(1);
  writer.tag(REQUEST_TAG);
  const at = writer.begin();
  Request.write({ cmdType: CmdType.DeleteRange, deleteRange: { cf, startKey, endKey } }, writer);
  writer.end(at);
}

/**
 * The buffers that no region is using. If each region grew its own, an entry would allocate several times its size
 * outside the heap, and V8 would respond by marking the whole heap.
 */
const spares: Writer[] = [];
let spareBytes = 0;

function takeWriter(): Writer {
  const writer = spares.pop();
  if (writer === undefined) return new Writer(FIRST_BYTES);
  spareBytes -= writer.buffer.length;
  writer.position = 0;
  return writer;
}

function keepWriter(writer: Writer): void {
  if (spareBytes + writer.buffer.length > SPARE_BYTES_MAX) return;
  spareBytes += writer.buffer.length;
  spares.push(writer);
}

// HOT: every written key passes here.
/** Collects the writes of one region for its next entry. */
export class CommandBuilder {
  /** Undefined between entries. */
  #writer: Writer | undefined;
  #requests = 0;

  get empty(): boolean {
    return this.#requests === 0;
  }

  get sizeBytes(): number {
    return this.#writer?.position ?? 0;
  }

  /** Copies all operations of `batch` into the entry, for the current epoch of `region`. */
  add(region: Region, batch: WriteBatch): void {
    this.#writer ??= takeWriter();
    const writer = this.#writer;
    if (this.#requests === 0) writeHeader(writer, region);
    const cursor = batch.cursor();
    while (cursor.next()) {
      if (cursor.kind === BATCH_PUT) writeRequest(writer, batch, cursor, CmdType.Put, TAG.put);
      else if (cursor.kind === BATCH_DELETE) writeRequest(writer, batch, cursor, CmdType.Delete, TAG.delete);
      else writeDeleteRange(writer, cursor);
      this.#requests++;
    }
  }

  /** Returns the entry's data, which the caller then owns, and resets the builder. */
  take(): Uint8Array {
    const writer = this.#writer ?? takeWriter();
    this.#writer = undefined;
    this.#requests = 0;
    if (writer.position > COPIED_BYTES) return writer.view();
    const data = writer.finish();
    keepWriter(writer);
    return data;
  }
}

/** Encodes an IngestSST command. */
export function encodeTables(region: Region, metas: readonly SSTMeta[]): Uint8Array {
  return RaftCmdRequest.encode({
    header: { regionId: region.id, regionEpoch: region.regionEpoch },
    requests: metas.map((sst) => ({ cmdType: CmdType.IngestSST, ingestSst: { sst } })),
  });
}

/** Passing `proposer` selects TiKV's rules for membership changes (`MemberRules`). */
export function encodeAdmin(region: Region, adminRequest: AdminRequestInit, proposer?: Peer): Uint8Array {
  const header = { regionId: region.id, regionEpoch: region.regionEpoch, peer: proposer };
  return RaftCmdRequest.encode({ header, adminRequest });
}

/** Unlike other admin commands, it also takes effect during a flashback, whose writes can fill the log. */
export function encodeCompactLog(region: Region, compactIndex: number, compactTerm: number): Uint8Array {
  const header = {
    regionId: region.id,
    regionEpoch: region.regionEpoch,
    flags: region.isInFlashback ? FLASHBACK_FLAG : 0,
  };
  const adminRequest = { cmdType: AdminCmdType.CompactLog, compactLog: { compactIndex, compactTerm } };
  return RaftCmdRequest.encode({ header, adminRequest });
}

let scratch = new Uint8Array(1024);

/** Returns 'z' + key, valid until the next call. */
function prefixed(key: Uint8Array): Uint8Array {
  if (scratch.length <= key.length) scratch = new Uint8Array(key.length * 2);
  scratch[0] = DATA_PREFIX;
  scratch.set(key, 1);
  return scratch.subarray(0, key.length + 1);
}

function family(name: string): ColumnFamily {
  // TiKV omits the name of the default column family.
  const found = name === '' ? CF.default : columnFamilyByName(name);
  if (found === undefined) throw new UnknownEntryError(`it writes to the unknown column family "${name}"`);
  return found;
}

// HOT: every written key of every replica passes here.
/**
 * Adds the command's writes to `batch` and returns true, if it is a write command whose header matches `region`.
 * Otherwise, and for IngestSST, it adds nothing and returns false. Throws {@link UnknownEntryError} for an unsupported
 * request, in which case `batch` may hold part of the command.
 */
export function applyWrites(data: Uint8Array, region: Region, batch: WriteBatch): boolean {
  const reader = new Reader(data);
  if (reader.tag() !== HEADER_TAG || !headerFits(reader, region)) return false;
  // A command without requests has no effect in TiKV either.
  if (reader.position < reader.limit && data[reader.position] !== REQUEST_TAG) return false;
  const source = { bytes: data, view: viewOf(data) };
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag !== REQUEST_TAG) unknownField('a write command', tag);
    if (!applyRequest(reader, source, batch)) return false;
  }
  return true;
}

function unknownField(what: string, tag: number): never {
  throw new UnknownEntryError(`${what} has the unknown field ${tag >>> 3}`);
}

/** Checks `region_epoch.version` and `flags` of a RaftRequestHeader against the region. */
function headerFits(reader: Reader, region: Region): boolean {
  let version = 0;
  let flags = 0;
  const end = reader.enter();
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === TAG.flags) {
      flags = reader.uint64();
      continue;
    }
    if (tag !== TAG.epoch) {
      reader.skip(tag);
      continue;
    }
    const outer = reader.enter();
    while (reader.position < reader.limit) {
      const inner = reader.tag();
      if (inner === TAG.version) version = reader.uint64();
      else reader.skip(inner);
    }
    reader.leave(outer);
  }
  reader.leave(end);
  return version === (region.regionEpoch?.version ?? 0) && ((flags & FLASHBACK_FLAG) !== 0) === region.isInFlashback;
}

/** Returns false for an IngestSST request. */
function applyRequest(reader: Reader, source: SliceSource, batch: WriteBatch): boolean {
  const outer = reader.enter();
  let cmdType = 0;
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === TAG.cmdType) cmdType = reader.uint32();
    else if (tag === TAG.put && cmdType === CmdType.Put) applyKey(reader, source, batch, true);
    else if (tag === TAG.delete && cmdType === CmdType.Delete) applyKey(reader, source, batch, false);
    else if (tag === TAG.deleteRange && cmdType === CmdType.DeleteRange) applyDeleteRange(reader, batch);
    else if (cmdType === CmdType.Get || cmdType === CmdType.Snap) reader.skip(tag);
    else if (cmdType === CmdType.IngestSST) return false;
    else throw new UnknownEntryError(`it contains an unsupported request of type ${CMD_NAMES.get(cmdType) ?? cmdType}`);
  }
  if (cmdType !== CmdType.Put && cmdType !== CmdType.Delete && !APPLIED_TYPES.has(cmdType)) {
    throw new UnknownEntryError(`it contains an unsupported request of type ${CMD_NAMES.get(cmdType) ?? cmdType}`);
  }
  reader.leave(outer);
  return true;
}

/** Logs of old TiKV versions contain reads, which TiKV also skips. */
const APPLIED_TYPES: ReadonlySet<number> = new Set([
  CmdType.Put,
  CmdType.Delete,
  CmdType.DeleteRange,
  CmdType.Get,
  CmdType.Snap,
]);
const CMD_NAMES = new Map<number, string>(Object.entries(CmdType).map(([name, value]) => [value as number, name]));

/** Applies a put or a delete, whose requests start with the same fields. `source` holds the reader's bytes. */
function applyKey(reader: Reader, source: SliceSource, batch: WriteBatch, isPut: boolean): void {
  const outer = reader.enter();
  let cf: ColumnFamily = CF.default;
  let keyStart = 0;
  let keyEnd = 0;
  let valueStart = 0;
  let valueEnd = 0;
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === TAG.cf) cf = readFamily(reader);
    else if (tag === TAG.key) {
      keyStart = reader.passBytes();
      keyEnd = reader.position;
    } else if (!isPut) reader.skip(tag);
    else if (tag === TAG.value) {
      valueStart = reader.passBytes();
      valueEnd = reader.position;
    } else unknownField('a put', tag);
  }
  reader.leave(outer);
  if (isPut) batch.putSlices(cf, DATA_PREFIX, source, keyStart, keyEnd, valueStart, valueEnd);
  else batch.deleteSlice(cf, DATA_PREFIX, source, keyStart, keyEnd);
}

/** Reads the `cf` field by comparing bytes. Decoding a string would cost as much as the rest of the request. */
function readFamily(reader: Reader): ColumnFamily {
  const { buffer, position } = reader;
  const cf = FAMILY_BY_INITIAL[buffer[position + 1] ?? 0] as ColumnFamily;
  const field = FAMILY_FIELDS[cf] as Uint8Array;
  for (let i = 1; i < field.length; i++) if (field[i] !== buffer[position + i - 1]) return family(reader.string());
  reader.passBytes();
  return cf;
}

function applyDeleteRange(reader: Reader, batch: WriteBatch): void {
  const outer = reader.enter();
  const { cf, startKey, endKey, notifyOnly } = DeleteRangeRequest.merge(new DeleteRangeRequest(), reader);
  reader.leave(outer);
  // The request only notifies observers of a deletion that happens outside the log (UnsafeDestroyRange).
  if (notifyOnly) return;
  const start = prefixed(startKey).slice();
  batch.deleteRange(family(cf), start, endKey.length === 0 ? DATA_END_KEY : prefixed(endKey));
}
