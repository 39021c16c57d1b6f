/**
 * A key that several transactions have locked in share mode. One value in the lock CF holds all their locks. TiKV has
 * written such values since 8.5.6 (`components/txn_types/src/lock.rs`), and older stores cannot read them.
 *
 *    'H'
 *    i u8                      flags, omitted if 0; bit 0: the set may only shrink
 *    h varint n, n * compact   the lock record of each holder, of kind 'L' or 'S'
 *
 * A reader stops at the first unknown tag. The order of the holders is not significant.
 */
import { CodecError } from './codec-error.ts';
import { decodeLockRecord, encodeLockRecord, type LockRecord } from './lock-record.ts';
import { RecordReader, RecordWriter } from './record-bytes.ts';

const SHARED = 0x48;
const FLAGS = 0x69;
const HOLDERS = 0x68;
const SHRINK_ONLY = 1;

const writer = new RecordWriter();

/**
 * The immutable set of holders of a shared lock. Stored records are decoded on demand, because most commands need only
 * one of many holders.
 */
export class SharedLocks {
  readonly kind = 'shared';
  /** If true, no new holder may join until the key is free. This prevents starvation of a waiting writer. */
  readonly shrinkOnly: boolean;
  /** Parallel to `#records`. */
  readonly #startTs: readonly bigint[];
  readonly #records: readonly (LockRecord | Uint8Array)[];

  private constructor(shrinkOnly: boolean, startTs: readonly bigint[], records: readonly (LockRecord | Uint8Array)[]) {
    this.shrinkOnly = shrinkOnly;
    this.#startTs = startTs;
    this.#records = records;
  }

  static readonly NONE: SharedLocks = new SharedLocks(false, [], []);

  /** Records are views of `bytes`. Throws {@link CodecError} if the bytes are not a valid shared lock. */
  static decode(bytes: Uint8Array): SharedLocks {
    const r = new RecordReader(bytes);
    if (r.u8() !== SHARED) throw new CodecError('ValueMeta', 'not a shared lock');
    let flags = 0;
    const holders = new Map<bigint, Uint8Array>();
    while (!r.done) {
      const tag = r.u8();
      if (tag === FLAGS) flags = r.u8();
      else if (tag === HOLDERS) readHolders(r, holders);
      else break;
    }
    if (flags > SHRINK_ONLY) throw new CodecError('ValueMeta', `a shared lock with unknown flags ${flags}`);
    return new SharedLocks(flags === SHRINK_ONLY, [...holders.keys()], [...holders.values()]);
  }

  /** Borrowed until the next one is encoded. */
  encode(): Uint8Array {
    const w = writer;
    w.u8(SHARED);
    if (this.shrinkOnly) {
      w.u8(FLAGS);
      w.u8(SHRINK_ONLY);
    }
    w.u8(HOLDERS);
    w.varNumber(this.size);
    for (const record of this.#records) {
      w.compactBytes(record instanceof Uint8Array ? record : encodeLockRecord(record));
    }
    return w.finish();
  }

  get size(): number {
    return this.#startTs.length;
  }

  /** Start timestamps of the holders. */
  get holders(): readonly bigint[] {
    return this.#startTs;
  }

  has(startTs: bigint): boolean {
    return this.#startTs.includes(startTs);
  }

  get(startTs: bigint): LockRecord | undefined {
    const record = this.#records[this.#startTs.indexOf(startTs)];
    return record instanceof Uint8Array ? decodeLockRecord(record) : record;
  }

  /** Returns the locks of all holders, oldest transaction first. */
  locks(): LockRecord[] {
    const locks = this.#records.map((record) => (record instanceof Uint8Array ? decodeLockRecord(record) : record));
    return locks.sort((a, b) => (a.startTs < b.startTs ? -1 : 1));
  }

  /** Adds a holder, or replaces its lock. */
  with(lock: LockRecord): SharedLocks {
    const at = this.#startTs.indexOf(lock.startTs);
    if (at >= 0) return new SharedLocks(this.shrinkOnly, this.#startTs, this.#records.with(at, lock));
    return new SharedLocks(this.shrinkOnly, [...this.#startTs, lock.startTs], [...this.#records, lock]);
  }

  without(startTs: bigint): SharedLocks {
    const at = this.#startTs.indexOf(startTs);
    if (at < 0) return this;
    return new SharedLocks(this.shrinkOnly, this.#startTs.toSpliced(at, 1), this.#records.toSpliced(at, 1));
  }

  /** Returns the oldest holders that satisfy `isWanted`, up to `limit`. */
  filter(isWanted: (lock: LockRecord) => boolean, limit: number = Number.POSITIVE_INFINITY): SharedLocks {
    const locks = this.locks().filter(isWanted).slice(0, limit);
    return new SharedLocks(
      this.shrinkOnly,
      locks.map(({ startTs }) => startTs),
      locks,
    );
  }

  closed(): SharedLocks {
    return new SharedLocks(true, this.#startTs, this.#records);
  }
}

function readHolders(r: RecordReader, holders: Map<bigint, Uint8Array>): void {
  const count = r.varNumber();
  if (count > r.left) throw new CodecError('ValueLength', `a shared lock is too short for its ${count} holders`);
  for (let i = 0; i < count; i++) {
    const bytes = r.compactBytes();
    holders.set(startTsOf(bytes), bytes);
  }
}

/** Decodes only the start of a record: kind, primary and start timestamp. */
function startTsOf(record: Uint8Array): bigint {
  const r = new RecordReader(record);
  const kind = r.u8();
  if (kind !== 0x4c && kind !== 0x53) throw new CodecError('ValueMeta', `a shared lock has a holder of kind ${kind}`);
  r.compactBytes();
  return r.varU64();
}

/** A value in the lock CF: the lock of one transaction, or a shared lock. */
export type AnyLock = LockRecord | SharedLocks;

/** Decodes a value of the lock CF. Byte fields are views of `bytes`. Throws {@link CodecError} if it is invalid. */
export function decodeLock(bytes: Uint8Array): AnyLock {
  return bytes[0] === SHARED ? SharedLocks.decode(bytes) : decodeLockRecord(bytes);
}
