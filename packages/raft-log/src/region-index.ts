/**
 * Locates the entries of one region. Every entry belongs to a batch in a segment, and recent entries are also cached.
 *
 * Invariant: the slots are the live entries `firstIndex .. lastIndex`, without gaps.
 */
import { assert, crc32OfRange, must } from '@tessera/base';
import type { Frames, LogEntry } from './items.ts';

/** The approximate size of the numbers that precede an entry or a state in a batch. */
const FRAMING_BYTES = 8;

/** The location of a batch, filled in when the batch is written. */
export interface BatchLocation {
  segment: number;
  /** Offset of the batch's header in the file. */
  offset: number;
  sequence: number;
  /** Present if the batch is compressed. Its bounds count from the start of the batch. */
  frames?: Frames;
}

export interface Slot {
  readonly region: number;
  readonly index: number;
  readonly term: number;
  place: BatchLocation;
  /** Offset of the entry's bytes from the start of the uncompressed batch. */
  position: number;
  readonly length: number;
  /** The checksum of the entry's bytes, with which it is verified without the rest of its batch. */
  readonly checksum: number;
  /** Absent once evicted. */
  data: Uint8Array | undefined;
  /** As in {@link LogEntry}; absent once evicted. */
  head: Uint8Array | undefined;
}

/** Returns the checksum of an entry as a signed number, which V8 stores without an allocation. */
export function entryChecksum(bytes: Uint8Array, position: number, length: number): number {
  return crc32OfRange(bytes, position, position + length) | 0;
}

export class RegionIndex {
  readonly region: number;
  #slots: Slot[] = [];
  /** Slots before this position are compacted. They are removed from the array in bulk. */
  #head = 0;
  /** The owner has released the cached entries up to this index. */
  released = 0;
  state: Uint8Array | undefined;
  /** Where `state` was last written. */
  stateLocation: BatchLocation | undefined;

  constructor(region: number) {
    this.region = region;
  }

  get length(): number {
    return this.#slots.length - this.#head;
  }

  /** Undefined when there are no entries. */
  get firstIndex(): number | undefined {
    return this.#slots[this.#head]?.index;
  }

  get lastIndex(): number | undefined {
    return this.length === 0 ? undefined : this.#slots[this.#slots.length - 1]?.index;
  }

  at(index: number): Slot | undefined {
    const first = this.firstIndex;
    if (first === undefined || index < first) return undefined;
    return this.#slots[this.#head + index - first];
  }

  /** Appends a slot, first dropping all slots at or after its index (entries that a new leader overwrites). */
  append(slot: Slot): void {
    const last = this.lastIndex;
    if (last !== undefined && slot.index <= last) {
      const keep = slot.index - (this.firstIndex as number);
      assert(keep >= 0, 'raft log: append below the first entry');
      this.#slots.length = this.#head + keep;
    } else assert(last === undefined || slot.index === last + 1, 'raft log: append leaves a gap');
    this.#slots.push(slot);
    this.released = Math.min(this.released, slot.index - 1);
  }

  /** Discards the entries below `index`. */
  compact(index: number): void {
    const first = this.firstIndex;
    if (first === undefined || index <= first) return;
    this.#head = Math.min(this.#slots.length, this.#head + index - first);
    if (this.#head * 2 > this.#slots.length) {
      this.#slots = this.#slots.slice(this.#head);
      this.#head = 0;
    }
  }

  *slots(): Iterable<Slot> {
    for (let i = this.#head; i < this.#slots.length; i++) yield this.#slots[i] as Slot;
  }

  /** Returns the size and the highest index of the entries in the segments up to `segment`. */
  entriesUpTo(segment: number): { region: number; lastIndex: number; bytes: number } {
    const found = { region: this.region, lastIndex: 0, bytes: 0 };
    for (let i = this.#head; i < this.#slots.length; i++) {
      const { place, index, length } = this.#slots[i] as Slot;
      if (place.segment === 0 || place.segment > segment) continue;
      found.lastIndex = index;
      found.bytes += length + FRAMING_BYTES;
    }
    return found;
  }

  /**
   * Returns the cached entries `[low, high)` up to a total of `maxBytes`, but at least one. Returns undefined if one of
   * them is not cached. The range must be within the region's log.
   */
  cached(low: number, high: number, maxBytes: number): LogEntry[] | undefined {
    const entries: LogEntry[] = [];
    let bytes = 0;
    for (let index = low; index < high; index++) {
      const slot = must(this.at(index), 'raft log: entry out of range');
      bytes += slot.length;
      if (bytes > maxBytes && entries.length > 0) break;
      if (slot.data === undefined) return undefined;
      entries.push(slot as LogEntry);
    }
    return entries;
  }
}

/** Splits ordered slots into runs of consecutive indexes. */
export function runsOf(slots: readonly Slot[]): Slot[][] {
  const runs: Slot[][] = [];
  for (const slot of slots) {
    const run = runs.at(-1);
    if (run?.at(-1)?.index === slot.index - 1) run.push(slot);
    else runs.push([slot]);
  }
  return runs;
}

/** The live data of one region in a segment: the entries in `slots`, and possibly its state. */
export interface Live {
  readonly index: RegionIndex;
  readonly slots: Slot[];
}

/** Returns the live data in a segment, or undefined if its live entries exceed `bytesMax`. */
export function liveIn(
  regions: Iterable<RegionIndex>,
  segment: number,
  bytesMax = Number.POSITIVE_INFINITY,
): Live[] | undefined {
  const live: Live[] = [];
  let bytes = 0;
  for (const index of regions) {
    const slots: Slot[] = [];
    for (const slot of index.slots()) {
      if (slot.place.segment !== segment) continue;
      slots.push(slot);
      bytes += slot.length;
      if (bytes > bytesMax) return undefined;
    }
    if (slots.length > 0 || index.stateLocation?.segment === segment) live.push({ index, slots });
  }
  return live;
}

/** Returns about how many bytes a rewrite of the live data of `segment` appends. */
export function rewrittenBytes(live: readonly Live[], segment: number): number {
  let bytes = 0;
  for (const { index, slots } of live) {
    if (index.stateLocation?.segment === segment) bytes += (index.state?.length ?? 0) + FRAMING_BYTES;
    for (const { length } of slots) bytes += length + FRAMING_BYTES;
  }
  return bytes;
}

/** Returns `rewrittenBytes` for all segments, in one pass. */
export function liveBytesBySegment(regions: Iterable<RegionIndex>): Map<number, number> {
  const bytes = new Map<number, number>();
  const add = ({ segment }: BatchLocation, length: number): void => {
    bytes.set(segment, (bytes.get(segment) ?? 0) + length + FRAMING_BYTES);
  };
  for (const index of regions) {
    if (index.stateLocation !== undefined) add(index.stateLocation, index.state?.length ?? 0);
    for (const { place, length } of index.slots()) add(place, length);
  }
  return bytes;
}
