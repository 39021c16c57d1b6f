/**
 * The payload of a batch: an ordered list of changes to regions. Numbers are LEB128 varints.
 *
 *   entries  1, region, first index, count, then per entry: term, length, bytes
 *   state    2, region, length, bytes                 replaces the region's state
 *   compact  3, region, index                         deletes the entries below index
 *   remove   4, region                                deletes the region's entries and state
 *   rewrite  5, as entries                            live entries moved here from an old segment; replaces nothing
 *   frames   6, item count, raw length, the length of each frame, the frames, padding length, padding
 *                                                     other items, compressed in frames of 64 KiB; always the first item
 *
 * A batch that was written while n earlier ones were not synced yet ends with a `remove` of the region 2^51 + n. No such
 * region exists, so releases before `SINCE.unsyncedBatches` ignore it.
 *
 * An entry's bytes are opaque to the log, which knows only its index and term.
 */
import { must } from '@tessera/base';
import type { Disk } from '@tessera/env';

export const ITEM = { entries: 1, state: 2, compact: 3, remove: 4, rewrite: 5, frames: 6 } as const;

/** The uncompressed size of a frame. Smaller ones compress worse, and larger ones make one entry costlier to read. */
export const FRAME_BYTES = 64 << 10; // DRAWN: 256, 2048
/** Frames are padded to this fraction of their contents, so that the size of the log still bounds the time of a recovery. */
const FRAMES_SHARE_MIN = 1 / 8;
/** Not zero, because recovery takes a sector of zeros for an unwritten one. */
const PADDING = 0xff;

/** The layout of a compressed batch. */
export interface Frames {
  /** The size of the uncompressed payload. */
  readonly rawBytes: number;
  /** The position of each frame, followed by the end of the last one. */
  readonly bounds: readonly number[];
}

/** The owner stores records of its own as the states of region 0 and of the regions from this id on. */
export const PSEUDO_REGION_BASE = 2 ** 50;

const UNSYNCED_BASE = 2 ** 51;
/** The size of the item that `PayloadWriter.followsUnsynced` adds. */
export const UNSYNCED_ITEM_BYTES = 9;

/** One entry of a region's log. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** Owned by the log once appended. Must not be modified. */
  readonly data: Uint8Array;
  /**
   * An optional prefix of `data`, which saves the caller a concatenation. Absent in entries that were read from disk.
   */
  readonly head?: Uint8Array | undefined;
}

/** Enough for one event-loop iteration of a moderately loaded store. */
const FIRST_BYTES = 64 << 10;
/** If a huge batch grows the buffer beyond this size, the buffer is released afterwards. */
const KEPT_BYTES = 4 << 20;

/** A growable payload buffer that is reused across batches: `clear` keeps the memory. */
export class PayloadWriter {
  #buffer: Uint8Array;
  /** The largest buffer so far that may be kept. Its pages are resident, whereas each page of a new one costs a fault. */
  #kept: Uint8Array;
  /** Bytes used, headroom included. */
  position: number;
  items = 0;
  readonly #headroom: number;
  readonly #disk: Pick<Disk, 'memory'>;

  /** Reserves the first `headroom` bytes for a header. The buffer is allocated by `disk`. */
  constructor(headroom: number, disk: Pick<Disk, 'memory'>) {
    this.#headroom = headroom;
    this.#disk = disk;
    this.#buffer = this.#kept = this.#allocate(FIRST_BYTES);
    this.position = headroom;
  }

  #allocate(bytes: number): Uint8Array {
    return this.#disk.memory?.(bytes) ?? new Uint8Array(bytes);
  }

  get payloadBytes(): number {
    return this.position - this.#headroom;
  }

  clear(): void {
    this.#buffer = this.#kept;
    this.position = this.#headroom;
    this.items = 0;
  }

  /** Returns the first `length` bytes, padded with zeros. The view is valid until the next write or `clear`. */
  block(length: number): Uint8Array {
    this.#ensure(length - this.position);
    this.#buffer.fill(0, this.position, length);
    return this.#buffer.subarray(0, length);
  }

  #ensure(count: number): void {
    if (this.position + count <= this.#buffer.length) return;
    const grown = this.#allocate(Math.max(this.#buffer.length * 2, this.position + count));
    grown.set(this.#buffer.subarray(0, this.position));
    this.#buffer = grown;
    if (grown.length <= KEPT_BYTES) this.#kept = grown;
  }

  #varint(value: number): void {
    this.#ensure(10);
    let rest = value;
    while (rest > 127) {
      this.#buffer[this.position++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    this.#buffer[this.position++] = rest;
  }

  #bytes(bytes: Uint8Array): void {
    this.#varint(bytes.length);
    this.#raw(bytes);
  }

  #raw(bytes: Uint8Array): void {
    this.#ensure(bytes.length);
    this.#buffer.set(bytes, this.position);
    this.position += bytes.length;
  }

  /** Calls `placed` for each entry with the offset of its bytes in `block` and their length. */
  entries(
    kind: typeof ITEM.entries | typeof ITEM.rewrite,
    region: number,
    entries: readonly LogEntry[],
    placed: (i: number, position: number, length: number, block: Uint8Array) => void,
  ): void {
    this.items++;
    this.#varint(kind);
    this.#varint(region);
    this.#varint(must(entries[0], 'at least one entry').index);
    this.#varint(entries.length);
    for (let i = 0; i < entries.length; i++) {
      const { term, head, data } = entries[i] as LogEntry;
      this.#varint(term);
      this.#varint((head?.length ?? 0) + data.length);
      const position = this.position;
      if (head !== undefined) this.#raw(head);
      this.#raw(data);
      placed(i, position, this.position - position, this.#buffer);
    }
  }

  state(region: number, state: Uint8Array): void {
    this.items++;
    this.#varint(ITEM.state);
    this.#varint(region);
    this.#bytes(state);
  }

  compact(region: number, index: number): void {
    this.items++;
    this.#varint(ITEM.compact);
    this.#varint(region);
    this.#varint(index);
  }

  remove(region: number): void {
    this.items++;
    this.#varint(ITEM.remove);
    this.#varint(region);
  }

  /** Replaces all items with `frames`, their compressed form. */
  replaceWithFrames(frames: readonly Uint8Array[]): Frames {
    const { items, payloadBytes: rawBytes } = this;
    this.position = this.#headroom;
    this.items = 1;
    for (const value of [ITEM.frames, items, rawBytes]) this.#varint(value);
    for (const { length } of frames) this.#varint(length);
    const bounds = [this.position];
    for (const frame of frames) {
      this.#raw(frame);
      bounds.push(this.position);
    }
    const padding = Math.max(0, Math.ceil(rawBytes * FRAMES_SHARE_MIN) - this.payloadBytes);
    this.#varint(padding);
    this.#buffer.fill(PADDING, this.position, this.position + padding);
    this.position += padding;
    return { rawBytes, bounds };
  }

  /** Records that this many of the preceding batches are not synced yet. */
  followsUnsynced(batches: number): void {
    this.remove(UNSYNCED_BASE + batches);
  }
}

/** Receives the items of a payload in order. Positions are offsets in the input bytes. */
export interface PayloadVisitor {
  entry(kind: number, region: number, index: number, term: number, position: number, length: number): void;
  state(region: number, position: number, length: number): void;
  compact(region: number, index: number): void;
  remove(region: number): void;
  /** Receives `items` compressed items, and returns false if they are malformed. If absent, frames are malformed. */
  frames?(frames: Frames, items: number): boolean;
}

/**
 * Reads `count` items from `bytes[start, end)`. Returns false if they are malformed. The checksum was valid, so that
 * indicates a bug in the writer or worse.
 */
export function readPayload(
  bytes: Uint8Array,
  start: number,
  end: number,
  count: number,
  visitor: PayloadVisitor,
): boolean {
  const cursor = new Cursor(bytes, start, end);
  for (let item = 0; item < count && !cursor.broken; item++) {
    const kind = cursor.varint();
    if (kind === ITEM.frames) {
      if (item > 0 || !readFrames(cursor, end - start, visitor)) return false;
      continue;
    }
    const region = cursor.varint();
    if (kind === ITEM.entries || kind === ITEM.rewrite) {
      const first = cursor.varint();
      const entries = cursor.varint();
      for (let i = 0; i < entries && !cursor.broken; i++) {
        const term = cursor.varint();
        const length = cursor.varint();
        const position = cursor.skip(length);
        if (!cursor.broken) visitor.entry(kind, region, first + i, term, position, length);
      }
    } else if (kind === ITEM.state) {
      const length = cursor.varint();
      const position = cursor.skip(length);
      if (!cursor.broken) visitor.state(region, position, length);
    } else if (kind === ITEM.compact) {
      const index = cursor.varint();
      if (!cursor.broken) visitor.compact(region, index);
    } else if (kind === ITEM.remove) visitor.remove(region);
    else return false;
  }
  return !cursor.broken && cursor.position === end;
}

function readFrames(cursor: Cursor, payloadBytes: number, visitor: PayloadVisitor): boolean {
  const items = cursor.varint();
  const rawBytes = cursor.varint();
  if (rawBytes * FRAMES_SHARE_MIN > payloadBytes) return false;
  const lengths = Array.from({ length: Math.ceil(rawBytes / FRAME_BYTES) }, () => cursor.varint());
  const bounds = [...lengths.map((length) => cursor.skip(length)), cursor.position];
  cursor.skip(cursor.varint());
  return !cursor.broken && visitor.frames?.({ rawBytes, bounds }, items) === true;
}

/** Returns the number of preceding batches that were not synced when this payload was written. */
export function unsyncedBefore(bytes: Uint8Array, start: number, end: number, count: number): number {
  let batches = 0;
  const ignore = (): void => {};
  const remove = (region: number): void => {
    batches = Math.max(batches, region - UNSYNCED_BASE);
  };
  return readPayload(bytes, start, end, count, {
    entry: ignore,
    state: ignore,
    compact: ignore,
    remove,
    frames: () => true,
  })
    ? batches
    : 0;
}

class Cursor {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  position: number;
  /** A read ran past the end. All values read since then are invalid. */
  broken = false;

  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#bytes = bytes;
    this.position = start;
    this.#end = end;
  }

  varint(): number {
    let value = 0;
    for (let scale = 1; scale <= 2 ** 49; scale *= 128) {
      if (this.position >= this.#end) break;
      const byte = this.#bytes[this.position++] as number;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    this.broken = true;
    return 0;
  }

  skip(length: number): number {
    const start = this.position;
    if (length > this.#end - start) this.broken = true;
    else this.position += length;
    return start;
  }
}
