/**
 * Raft log recovery: reads every segment in order and rebuilds the index of each region.
 *
 * - A torn last batch (a power loss during its write, so it was never acknowledged) is dropped with a warning. An
 *   unreadable last batch counts as torn unless `EXTENT` records it as synced, or all its sectors were written.
 * - The batches that were written concurrently with a torn one are dropped with it. Batches are acknowledged in order, so
 *   they were not acknowledged either.
 * - A trailing segment that is empty or has no header yet (it was preallocated) is reused.
 * - Anything else is corruption: an unreadable batch followed by one that was written after its sync, a missing
 *   segment, or a gap in a
 *   region's entries. The error names the file and offset. If the caller collects the errors instead of throwing them,
 *   recovery continues and keeps everything that is readable.
 */
import { compareBytes, copyBytes, type Logger, must, silentLogger } from '@tessera/base';
import { type Disk, type MemoryShare, Reservation, salvageFile } from '@tessera/env';
import { decompressFrames } from './compression.ts';
import { readExtent } from './extent.ts';
import {
  ALIGNMENT,
  alignUp,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  corruption,
  decodeBatchHeader,
  decodeSegmentHeader,
  HEADER_BYTES,
  RaftLogError,
  type SegmentHeader,
  segmentFileName,
  ZERO_FILLED_OFFSET,
} from './format.ts';
import { ITEM, type PayloadVisitor, readPayload, unsyncedBefore } from './items.ts';
import { type BatchLocation, entryChecksum, RegionIndex, type Slot } from './region-index.ts';

export interface RecoveredSegment extends SegmentHeader {
  /** The offset of the next batch. */
  writeOffset: number;
  readonly sizeBytes: number;
}

export interface Recovered {
  readonly regions: Map<number, RegionIndex>;
  /**
   * For regions whose entries corruption has interrupted: the runs of entries before the last one, which is indexed.
   */
  readonly earlierRuns: Map<number, Slot[][]>;
  /** Oldest first. */
  readonly segments: RecoveredSegment[];
  /** Trailing files without a valid header, which must be prepared again. */
  readonly unused: number[];
  readonly nextSequence: number;
  /** The location of the torn batch that was dropped at the end of the log, if any. */
  readonly torn: Place | undefined;
  readonly hasBadSectors: boolean;
  /** Whether `EXTENT` describes exactly this log, whose last batch is in its last segment. All of it is then durable. */
  readonly isSynced: boolean;
}

export interface Place {
  readonly file: string;
  readonly offset: number;
}

/** Called for each corruption. If the callback returns instead of throwing, recovery continues. */
export type OnCorruption = (damage: RaftLogError) => void;

function refuse(damage: RaftLogError): never {
  throw damage;
}

/** A region that is being rebuilt. It may have temporary gaps; see `rewrite` in items.ts. */
interface Draft {
  readonly slots: Map<number, Slot>;
  first: number;
  last: number;
  state: Uint8Array | undefined;
  stateLocation: BatchLocation | undefined;
}

/** The position at which reading a segment stopped. */
interface SegmentEnd extends Place {
  /** The bytes at this position are neither zeros nor left over from an earlier use of the file. */
  readonly torn: boolean;
  /** All sectors of the unreadable batch at this position were written, so no power loss has torn it. */
  readonly isComplete: boolean;
}

/** Readable batches at the end of a segment that follow an unreadable one, and were written before it was synced. */
interface Orphans extends Place {
  readonly header: SegmentHeader;
  readonly bytes: Uint8Array;
  readonly lastSequence: number;
}

export async function recover(
  disk: Disk,
  directory: string,
  ids: readonly number[],
  log: Logger,
  onCorruption: OnCorruption = refuse,
  memory?: MemoryShare,
): Promise<Recovered> {
  const replay = new Replay(onCorruption);
  const segments: RecoveredSegment[] = [];
  const unused: number[] = [];
  const extent = await readExtent(disk, directory);
  let badEnd: RaftLogError | undefined;
  let hasBadSectors = false;
  const pathOf = (id: number): string => `${directory}/${segmentFileName(id)}`;
  // All segments share one buffer, because V8 would keep several of them as garbage.
  let buffer = new Uint8Array(0);
  using reservation = memory && new Reservation(memory);
  const bufferOf = (sizeBytes: number): Uint8Array => {
    if (sizeBytes > buffer.length || replay.keepsBytes) {
      reservation?.resize(sizeBytes);
      buffer = new Uint8Array(sizeBytes);
    }
    return buffer.subarray(0, sizeBytes);
  };
  // A log that never had a batch has lost nothing.
  if (extent !== undefined && extent.sequence > 0 && extent.firstSegment < (ids[0] ?? Number.POSITIVE_INFINITY)) {
    replay.damaged(corruption(pathOf(extent.firstSegment), 0, 'segment is missing'));
  }
  for (const [position, id] of ids.entries()) {
    const file = pathOf(id);
    const before = ids[position - 1];
    if (before !== undefined && id !== before + 1) {
      replay.damaged(corruption(pathOf(before + 1), 0, 'segment is missing'));
    }
    const { bytes, badSectors } = await salvageFile(disk, file, bufferOf);
    const stored = decodeSegmentHeader(file, bytes);
    // A recycled file keeps its old header until the new one is written.
    const header = stored?.id === id ? stored : replay.lostHeader(file, id, bytes);
    if (header === undefined) {
      if (badSectors.includes(0)) replay.damaged(corruption(file, 0, 'unreadable sector'));
      unused.push(id);
      continue;
    }
    if (unused.length > 0) {
      replay.damaged(corruption(pathOf(id - 1), 0, 'unreadable segment header'));
      unused.length = 0;
    }
    const writeOffset = replay.segment(file, header, bytes);
    segments.push({ ...header, writeOffset, sizeBytes: bytes.length });
    // A bad sector can hide the last batch. Further ahead, it only makes the rest of the segment unusable.
    const hidden = badSectors.find((at) => at === writeOffset || (at > writeOffset && replay.end?.torn === true));
    if (writeOffset > HEADER_BYTES) badEnd = undefined;
    if (hidden !== undefined) badEnd = corruption(file, hidden, 'unreadable sector');
    hasBadSectors ||= badSectors.length > 0;
  }
  const synced = extent?.sequence ?? 0;
  if (synced >= replay.nextSequence || replay.end?.isComplete === true || badEnd !== undefined) replay.salvageOrphans();
  const { end, nextSequence } = replay;
  const isLost = synced >= nextSequence || end?.isComplete === true || badEnd !== undefined;
  if (isLost) {
    const file = end?.file ?? pathOf(ids[0] ?? extent?.firstSegment ?? 1);
    replay.damaged(badEnd ?? corruption(file, end?.offset ?? 0, `batch ${nextSequence} was written but is unreadable`));
  }
  const torn = end?.torn === true && !isLost ? { file: end.file, offset: end.offset } : undefined;
  if (torn !== undefined) log.warn?.('raft log: dropped a torn batch at the end', torn);
  // Sequence numbers are not reused, and the gap keeps the loss visible until the owner has dealt with it.
  const next = isLost ? Math.max(nextSequence, synced) + 1 : nextSequence;
  const isRecorded = synced === next - 1 && extent?.firstSegment === ids[0] && torn === undefined && !isLost;
  const isSynced = isRecorded && unused.length === 0 && (segments.at(-1)?.writeOffset ?? 0) > HEADER_BYTES;
  return { ...replay.regions(directory), isSynced, segments, unused, nextSequence: next, torn, hasBadSectors };
}

/**
 * Returns the leading segments that are not part of the log, although they make it look corrupt: those that were put
 * back after the log had dropped them, or an empty one that a start created while all segments were absent.
 */
export async function foreignSegments(
  disk: Disk,
  directory: string,
  ids: readonly number[],
  { segments: [first] }: Recovered,
): Promise<number[]> {
  const { firstSegment = 0 } = (await readExtent(disk, directory)) ?? {};
  const isEmpty = first?.id === 1 && first.writeOffset === HEADER_BYTES && !ids.includes(2);
  const foreign = ids.filter((id) => id < firstSegment || (id === 1 && isEmpty));
  if (foreign.length === 0 || foreign.length === ids.length) return [];
  const damage: RaftLogError[] = [];
  await recover(disk, directory, ids.slice(foreign.length), silentLogger, (error) => damage.push(error));
  return damage.length === 0 ? foreign : [];
}

class Replay {
  readonly #drafts = new Map<number, Draft>();
  readonly #onCorruption: OnCorruption;
  /** The expected sequence number of the next batch. Undefined accepts any. */
  #expected: number | undefined;
  nextSequence = 1;
  /** The sequence numbers at which batches may be missing. */
  readonly #losses: number[] = [];
  /** The end of the last segment that contains a batch. */
  end: SegmentEnd | undefined;
  /** They are dropped, unless it turns out that the unreadable batch before them was synced. */
  #orphans: Orphans | undefined;

  constructor(onCorruption: OnCorruption) {
    this.#onCorruption = onCorruption;
  }

  /** Whether it still needs the bytes of an earlier segment. */
  get keepsBytes(): boolean {
    return this.#orphans !== undefined;
  }

  damaged(damage: RaftLogError): void {
    this.#onCorruption(damage);
    this.#losses.push(this.nextSequence);
    this.#expected = undefined;
  }

  /** Replays the batches of one segment and returns the offset after the last one. */
  segment(file: string, header: SegmentHeader, bytes: Uint8Array): number {
    const first = decodeBatchHeader(bytes, HEADER_BYTES, header.nonce);
    // After a power loss, the log continues with the sequence number of the torn batch.
    if (first !== undefined && first.sequence > (this.#orphans?.lastSequence ?? 0)) this.salvageOrphans();
    return this.#batches(file, header, bytes, HEADER_BYTES, true);
  }

  /** Reports the unreadable batch before the orphans, if there are any, as corrupt, and replays them. */
  salvageOrphans(): void {
    const orphans = this.#orphans;
    if (orphans !== undefined) this.#batches(orphans.file, orphans.header, orphans.bytes, orphans.offset, false);
  }

  #batches(file: string, header: SegmentHeader, bytes: Uint8Array, from: number, mayBeTorn: boolean): number {
    let offset = from;
    let hasOrphans = false;
    for (;;) {
      const batch = decodeBatchHeader(bytes, offset, header.nonce);
      if (batch === undefined) {
        const next = nextBatch(bytes, offset, header.nonce);
        if (next === undefined) break;
        // No batch is written concurrently with the first one of a segment.
        const lastSequence =
          mayBeTorn && offset > HEADER_BYTES ? this.#lastOrphan(bytes, next, header.nonce) : undefined;
        if (lastSequence !== undefined) {
          this.#orphans = { file, offset, header, bytes, lastSequence };
          hasOrphans = true;
          break;
        }
        this.damaged(corruption(file, offset, 'unreadable batch'));
        offset = next;
        continue;
      }
      if (batch.sequence !== this.nextSequence && this.#isMisplaced(bytes, offset, header.nonce, batch.sequence)) {
        this.damaged(corruption(file, offset, `expected batch ${this.nextSequence} but found batch ${batch.sequence}`));
        offset += ALIGNMENT;
        continue;
      }
      this.#orphans = undefined;
      this.#checkSequence(file, offset, batch.sequence);
      const end = offset + BATCH_HEADER_BYTES + batch.payloadBytes;
      const place = { segment: header.id, offset, sequence: batch.sequence };
      if (!this.#batch(bytes, end, batch.items, place)) this.damaged(corruption(file, offset, 'malformed batch'));
      offset += alignUp(end - offset);
      this.nextSequence = batch.sequence + 1;
      this.#expected = this.nextSequence;
    }
    const isComplete = isCompleteBatch(bytes, offset, header.nonce, this.nextSequence);
    const torn =
      hasOrphans || isComplete || looksLikeBatch(bytes, offset, header.nonce) || hasOrphanedSectors(bytes, offset);
    if (offset > HEADER_BYTES || this.end === undefined || torn) {
      this.end = { file, offset, torn, isComplete };
    }
    return offset;
  }

  /**
   * Returns the sequence number of the last readable batch from `first` on, if all of them were written while the
   * expected batch was not synced yet.
   */
  #lastOrphan(bytes: Uint8Array, first: number, nonce: bigint): number | undefined {
    let last = this.nextSequence;
    for (let at: number | undefined = first; at !== undefined; at = nextBatch(bytes, at, nonce)) {
      const { sequence, payloadBytes, items } = must(decodeBatchHeader(bytes, at, nonce), 'raft log: a readable batch');
      const start = at + BATCH_HEADER_BYTES;
      const firstUnsynced = sequence - unsyncedBefore(bytes, start, start + payloadBytes, items);
      if (sequence <= last || firstUnsynced > this.nextSequence) return undefined;
      last = sequence;
    }
    return last;
  }

  /**
   * A segment receives batches only after its header is synced. A file without a valid header can therefore contain
   * only batches from an earlier use, with lower sequence numbers. A higher one shows that the header was lost, and
   * the header is then rebuilt from that batch. Returns undefined for an unused file.
   */
  lostHeader(file: string, id: number, bytes: Uint8Array): SegmentHeader | undefined {
    for (let at = HEADER_BYTES; at + BATCH_HEADER_BYTES <= bytes.length; at += ALIGNMENT) {
      const batch = decodeBatchHeader(bytes, at, undefined);
      if (batch === undefined || batch.sequence < this.nextSequence) continue;
      this.damaged(corruption(file, 0, 'unreadable segment header'));
      return { id, nonce: new DataView(bytes.buffer, bytes.byteOffset + at).getBigUint64(8, true), isCompressed: true };
    }
    return undefined;
  }

  /**
   * Whether a misdirected write has put this batch here. Replaying it out of order would undo or hide other changes.
   */
  #isMisplaced(bytes: Uint8Array, offset: number, nonce: bigint, sequence: number): boolean {
    if (sequence < this.nextSequence) return true;
    const next = nextBatch(bytes, offset, nonce);
    const following = next === undefined ? undefined : decodeBatchHeader(bytes, next, nonce)?.sequence;
    return following !== undefined && following >= this.nextSequence && following < sequence;
  }

  /** A gap in the sequence numbers means that a batch in between is unreadable. */
  #checkSequence(file: string, offset: number, sequence: number): void {
    const expected = this.#expected;
    if (expected === undefined || expected === sequence) return;
    const end = this.end;
    this.damaged(
      end !== undefined && end.file !== file
        ? corruption(end.file, end.offset, `unreadable batch ${expected}`)
        : corruption(file, offset, `expected batch ${expected} but found batch ${sequence}`),
    );
  }

  #draft(region: number): Draft {
    let draft = this.#drafts.get(region);
    if (draft === undefined) {
      draft = { slots: new Map(), first: 0, last: -1, state: undefined, stateLocation: undefined };
      this.#drafts.set(region, draft);
    }
    return draft;
  }

  #batch(bytes: Uint8Array, end: number, items: number, place: BatchLocation): boolean {
    return readPayload(bytes, place.offset + BATCH_HEADER_BYTES, end, items, {
      ...this.#visitor(bytes, place.offset, place),
      frames: (frames, count) => {
        const raw = decompressFrames(bytes.subarray(frames.bounds[0]), frames);
        const bounds = frames.bounds.map((position) => position - place.offset);
        const inner = { ...place, frames: { ...frames, bounds } };
        return (
          raw !== undefined && readPayload(raw, 0, raw.length, count, this.#visitor(raw, -BATCH_HEADER_BYTES, inner))
        );
      },
    });
  }

  /** Replays the items of a batch whose header is at `origin` of `bytes`. */
  #visitor(bytes: Uint8Array, origin: number, place: BatchLocation): PayloadVisitor {
    return {
      entry: (kind, region, index, term, position, length) => {
        const draft = this.#draft(region);
        const present = draft.slots.get(index);
        if (kind === ITEM.rewrite && present !== undefined && present.term !== term) return;
        if (kind === ITEM.entries) for (let i = index; i <= draft.last; i++) draft.slots.delete(i);
        // The cache starts cold, because the log may be much larger than the cache.
        const slot = {
          region,
          index,
          term,
          place,
          position: position - origin,
          length,
          checksum: entryChecksum(bytes, position, length),
          data: undefined,
          head: undefined,
        };
        draft.slots.set(index, slot);
        draft.last = kind === ITEM.entries ? index : Math.max(draft.last, index);
        draft.first = draft.slots.size === 1 ? index : Math.min(draft.first, index);
      },
      state: (region, position, length) => {
        const draft = this.#draft(region);
        draft.state = copyBytes(bytes.subarray(position, position + length));
        draft.stateLocation = place;
      },
      compact: (region, index) => {
        const draft = this.#draft(region);
        for (let i = draft.first; i < index && draft.slots.size > 0; i++) draft.slots.delete(i);
        draft.first = Math.max(draft.first, index);
      },
      remove: (region) => {
        this.#drafts.delete(region);
      },
    };
  }

  /**
   * Whether `next` may not continue `last` although its index does. A lost batch between them may have overwritten
   * `last`, unless both have the same term.
   */
  #mayBeUnrelated(last: Slot, next: Slot): boolean {
    if (last.term === next.term) return false;
    return this.#losses.some((sequence) => last.place.sequence < sequence !== next.place.sequence < sequence);
  }

  regions(directory: string): Pick<Recovered, 'regions' | 'earlierRuns'> {
    const regions = new Map<number, RegionIndex>();
    const earlierRuns = new Map<number, Slot[][]>();
    const gaps: RaftLogError[] = [];
    for (const [id, draft] of this.#drafts) {
      let region = new RegionIndex(id);
      let last: Slot | undefined;
      for (const slot of [...draft.slots.values()].sort((a, b) => a.index - b.index)) {
        if (last !== undefined && (slot.index !== last.index + 1 || this.#mayBeUnrelated(last, slot))) {
          const text = `${directory}: region ${id} is missing entry ${last.index + 1}`;
          if (slot.index !== last.index + 1) gaps.push(new RaftLogError('KV:RaftLog:Corruption', text));
          earlierRuns.set(id, [...(earlierRuns.get(id) ?? []), [...region.slots()]]);
          region = new RegionIndex(id);
        }
        region.append(slot);
        last = slot;
      }
      region.state = draft.state;
      region.stateLocation = draft.stateLocation;
      regions.set(id, region);
    }
    for (const gap of gaps) this.#onCorruption(gap);
    return { regions, earlierRuns };
  }
}

/** Returns the offset of the first readable batch after the unreadable one at `offset`. */
function nextBatch(bytes: Uint8Array, offset: number, nonce: bigint): number | undefined {
  if (isZero(bytes.subarray(offset))) return undefined;
  for (let at = offset + ALIGNMENT; at + BATCH_HEADER_BYTES <= bytes.length; at += ALIGNMENT) {
    if (decodeBatchHeader(bytes, at, nonce) !== undefined) return at;
  }
  return undefined;
}

/** Returns whether `offset` holds the start of a batch with this segment's nonce, even an incomplete one. */
function looksLikeBatch(bytes: Uint8Array, offset: number, nonce: bigint): boolean {
  if (offset + 16 > bytes.length) return false;
  const data = new DataView(bytes.buffer, bytes.byteOffset + offset, 16);
  return data.getBigUint64(8, true) === nonce;
}

const ZEROS = new Uint8Array(64 << 10);

function isZero(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += ZEROS.length) {
    const chunk = bytes.subarray(at, at + ZEROS.length);
    if (compareBytes(chunk, ZEROS.subarray(0, chunk.length)) !== 0) return false;
  }
  return true;
}

/** Returns whether a zero-filled file has later sectors of a batch whose first sector was not written. */
function hasOrphanedSectors(bytes: Uint8Array, offset: number): boolean {
  const rest = bytes.subarray(offset);
  return bytes[ZERO_FILLED_OFFSET] === 1 && isZero(rest.subarray(0, ALIGNMENT)) && !isZero(rest);
}

/**
 * Returns whether `offset` holds a batch that was written completely. A disk writes each sector atomically, and in a
 * zero-filled file an unwritten sector is all zeros. A recycled file gives no such evidence, and neither does an
 * encrypted one, whose unwritten sectors read as noise.
 */
function isCompleteBatch(bytes: Uint8Array, offset: number, nonce: bigint, sequence: number): boolean {
  if (offset + ALIGNMENT > bytes.length) return false;
  const data = new DataView(bytes.buffer, bytes.byteOffset + offset, BATCH_HEADER_BYTES);
  // Corruption may have hit the nonce.
  const isNext = data.getUint32(0, true) === BATCH_MAGIC && data.getBigUint64(16, true) === BigInt(sequence);
  if (!isNext && data.getBigUint64(8, true) !== nonce) return false;
  const end = alignUp(offset + BATCH_HEADER_BYTES + data.getUint32(24, true));
  // The first sector is written, so a length that the writer cannot have chosen is corrupt.
  if (end > bytes.length || end === offset + ALIGNMENT) return true;
  if (bytes[ZERO_FILLED_OFFSET] !== 1 || end === bytes.length) return false;
  for (let at = offset + ALIGNMENT; at < end; at += ALIGNMENT) {
    if (isZero(bytes.subarray(at, at + ALIGNMENT))) return false;
  }
  return isZero(bytes.subarray(end, end + ALIGNMENT));
}
