/**
 * PD's multi-version key-value store, with etcd's revision semantics. There is one global revision, which every writing
 * transaction increments by one. Each key retains its versions since the last compaction.
 *
 * The version objects are indexed twice: by key (`#keys`, for reads) and by revision (`#log`, for watches). A key
 * changes at most once per revision, which transaction validation guarantees. Keys are latin1 strings. The store owns
 * values and versions and never mutates them, so readers may keep references.
 *
 * The store uses no clock and no disk, and returns errors as values.
 */
import { assert, compareBytes, EMPTY_BYTES, must, partitionPoint } from '@tessera/base';
import { OrderedMap } from './ordered-map.ts';

const FIRST_REVISION = 1; // DRAWN: 2_147_483_630, 4_294_967_280

export interface KeyVersion {
  readonly key: string;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of changes since creation, starting at 1. 0 marks a deletion. */
  readonly version: number;
  /** The ID of the attached lease, or 0n. */
  readonly lease: bigint;
}

export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value';

export interface RangeOptions {
  readonly from: string;
  /** The exclusive upper bound. Undefined means no upper bound. */
  readonly to: string | undefined;
  /** The revision to read at. 0 means the latest. */
  readonly revision?: number;
  /** The maximum number of keys. 0 means no limit. */
  readonly limit?: number;
  readonly countOnly?: boolean;
  readonly sort?: { readonly target: SortTarget; readonly descending: boolean };
  /** Inclusive bounds on the mod and create revisions. 0 means no bound. */
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
}

export interface RangeResult {
  readonly kvs: readonly KeyVersion[];
  /** The number of keys in the range, regardless of the limit and the filters. */
  readonly count: number;
  readonly more: boolean;
}

export type RevisionError = 'compacted' | 'future';

/** The memory of one version in addition to its key and value (objects and index slots), measured on V8. */
const VERSION_OVERHEAD_BYTES = 160;

export class MvccKv {
  /** The revision of the last write. A fresh store is at 1, so that the first write is 2, as in etcd. */
  #revision = FIRST_REVISION;
  #compactRevision = 0;
  #keys = new OrderedMap<KeyVersion[]>();
  #log: KeyVersion[] = [];
  #sizeBytes = 0;
  #liveBytes = 0;
  /** The revision being written; 0 outside `write`. */
  #writing = 0;

  get revision(): number {
    return this.#revision;
  }

  /** Reads below this revision are rejected. It is 0 before the first compaction. */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  /** The approximate memory usage of all versions. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The part of {@link sizeBytes} that no compaction can free. */
  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** The live version of `key`. */
  get(key: string): KeyVersion | undefined {
    const last = this.#keys.get(key)?.at(-1);
    return last === undefined || last.version === 0 ? undefined : last;
  }

  checkRevision(revision: number): RevisionError | undefined {
    if (revision > this.#revision) return 'future';
    return revision > 0 && revision < this.#compactRevision ? 'compacted' : undefined;
  }

  range(options: RangeOptions): RangeResult | RevisionError {
    const revision = options.revision ?? 0;
    const error = this.checkRevision(revision);
    if (error !== undefined) return error;
    const limit = options.limit ?? 0;
    const filtered = (options.minModRevision ?? 0) > 0 || (options.maxModRevision ?? 0) > 0;
    const filteredCreate = (options.minCreateRevision ?? 0) > 0 || (options.maxCreateRevision ?? 0) > 0;
    const needsAll = options.sort !== undefined || filtered || filteredCreate;
    let kvs: KeyVersion[] = [];
    let count = 0;
    for (const version of this.#live(options.from, options.to, revision)) {
      count++;
      if (options.countOnly !== true && (needsAll || limit <= 0 || kvs.length < limit)) kvs.push(version);
    }
    if (options.countOnly === true) return { kvs, count, more: false };
    let more = !needsAll && kvs.length < count;
    if (filtered || filteredCreate) kvs = kvs.filter((kv) => inBounds(kv, options));
    if (options.sort !== undefined) sortVersions(kvs, options.sort.target, options.sort.descending);
    if (limit > 0 && kvs.length > limit) {
      kvs.length = limit;
      more = true;
    }
    return { kvs, count, more };
  }

  *#live(from: string, to: string | undefined, revision: number): Generator<KeyVersion, void, undefined> {
    for (const { value: versions } of this.#keys.entries(from, to)) {
      const version = revision === 0 ? versions.at(-1) : versionAt(versions, revision);
      if (version !== undefined && version.version > 0) yield version;
    }
  }

  /**
   * Runs `body` as the next revision. The revision advances only if `body` writes. `body` must not throw, so the caller
   * must validate the request first.
   */
  write<T>(body: () => T): T {
    assert(this.#writing === 0, 'nested write of the key-value store');
    this.#writing = this.#revision + 1;
    const before = this.#log.length;
    const result = body();
    if (this.#log.length > before) this.#revision = this.#writing;
    this.#writing = 0;
    return result;
  }

  /** Stores a value, taking ownership of it, and returns the replaced version. Must be called inside {@link write}. */
  put(key: string, value: Uint8Array, lease: bigint): KeyVersion | undefined {
    const previous = this.get(key);
    this.#append({
      // All versions of a key share one string.
      key: previous?.key ?? key,
      value,
      createRevision: previous?.createRevision ?? this.#writing,
      modRevision: this.#writing,
      version: (previous?.version ?? 0) + 1,
      lease,
    });
    return previous;
  }

  /** Deletes the live keys in the range and returns their last versions. Must be called inside {@link write}. */
  deleteRange(from: string, to: string | undefined): readonly KeyVersion[] {
    const doomed = [...this.#live(from, to, 0)];
    for (const { key } of doomed) {
      this.#append({ key, value: EMPTY_BYTES, createRevision: 0, modRevision: this.#writing, version: 0, lease: 0n });
    }
    return doomed;
  }

  #append(version: KeyVersion): void {
    assert(this.#writing > 0, 'write outside a transaction');
    const versions = this.#keys.get(version.key);
    assert(versions?.at(-1)?.modRevision !== this.#writing, 'a key changed twice in one revision');
    this.#index(version, versions);
    this.#log.push(version);
  }

  #index(version: KeyVersion, versions: KeyVersion[] | undefined): void {
    this.#sizeBytes += sizeOf(version);
    this.#liveBytes += liveSizeOf(version) - liveSizeOf(versions?.at(-1));
    if (versions === undefined) this.#keys.set(version.key, [version]);
    else versions.push(version);
  }

  /** Returns the first revision whose compaction frees `bytes`, or the current one if none does. */
  revisionThatFrees(bytes: number): number {
    let freed = 0;
    for (const version of this.events(this.#compactRevision + 1)) {
      freed += liveSizeOf(this.previousOf(version)) + (version.version === 0 ? sizeOf(version) : 0);
      if (freed >= bytes) return version.modRevision;
    }
    return this.#revision;
  }

  /** Discards the versions that no read at or after `revision` can see. The caller must have validated `revision`. */
  compact(revision: number): void {
    assert(revision > this.#compactRevision && revision <= this.#revision, 'compaction revision out of bounds');
    this.#compactRevision = revision;
    const cut = this.#logIndex(revision);
    const touched = new Set<string>();
    // Include `revision` itself: its versions may shadow older ones, and a deletion may remove a key entirely.
    const end = this.#logIndex(revision + 1);
    for (let i = 0; i < end; i++) touched.add((this.#log[i] as KeyVersion).key);
    for (const key of touched) this.#compactKey(key, revision);
    this.#log = this.#log.slice(cut);
  }

  #compactKey(key: string, revision: number): void {
    const versions = this.#keys.get(key);
    if (versions === undefined) return;
    let keep = versionIndex(versions, revision);
    if (keep >= 0 && (versions[keep] as KeyVersion).version === 0) keep++;
    const removed = versions.splice(0, Math.max(0, keep));
    for (const version of removed) this.#sizeBytes -= sizeOf(version);
    if (versions.length === 0) this.#keys.delete(key);
  }

  /** Index in the log of the first event at or after `revision`. */
  #logIndex(revision: number): number {
    return partitionPoint(this.#log.length, (i) => (this.#log[i] as KeyVersion).modRevision < revision);
  }

  /** Yields the changes from `revision` on, in order. Changes below the compaction revision are no longer available. */
  *events(revision: number): Generator<KeyVersion, void, undefined> {
    for (let i = this.#logIndex(revision); i < this.#log.length; i++) yield this.#log[i] as KeyVersion;
  }

  /** Returns the live version that `version` replaced, or undefined if there was none or it has been compacted. */
  previousOf(version: KeyVersion): KeyVersion | undefined {
    const versions = this.#keys.get(version.key);
    if (versions === undefined) return undefined;
    const previous = versionAt(versions, version.modRevision - 1);
    return previous === undefined || previous.version === 0 ? undefined : previous;
  }

  /** Returns all retained versions in revision order. Versions that watches can see are also in execution order. */
  versions(): KeyVersion[] {
    const older: KeyVersion[] = [];
    for (const { value: versions } of this.#keys.entries()) {
      for (const version of versions) if (version.modRevision < this.#compactRevision) older.push(version);
    }
    older.sort((a, b) => a.modRevision - b.modRevision || (a.key < b.key ? -1 : 1));
    return older.concat(this.#log);
  }

  /** Replaces the content of the store with the output of {@link versions}. */
  restore(revision: number, compactRevision: number, versions: Iterable<KeyVersion>): void {
    this.#keys = new OrderedMap<KeyVersion[]>();
    this.#log = [];
    this.#sizeBytes = this.#liveBytes = 0;
    this.#revision = revision;
    this.#compactRevision = compactRevision;
    for (const version of versions) {
      if (version.modRevision >= compactRevision) this.#log.push(version);
      if (version.version === 0 && version.modRevision <= compactRevision) continue;
      this.#index(version, this.#keys.get(version.key));
    }
  }
}

function sizeOf(version: KeyVersion): number {
  return version.key.length + version.value.length + VERSION_OVERHEAD_BYTES;
}

function liveSizeOf(version: KeyVersion | undefined): number {
  return version === undefined || version.version === 0 ? 0 : sizeOf(version);
}

/** Index of the last version at or before `revision`; -1 when all are later. */
function versionIndex(versions: readonly KeyVersion[], revision: number): number {
  return partitionPoint(versions.length, (i) => must(versions[i], 'version in bounds').modRevision <= revision) - 1;
}

function versionAt(versions: readonly KeyVersion[], revision: number): KeyVersion | undefined {
  return versions[versionIndex(versions, revision)];
}

function inBounds(kv: KeyVersion, options: RangeOptions): boolean {
  return (
    kv.modRevision >= (options.minModRevision ?? 0) &&
    kv.modRevision <= (options.maxModRevision || Number.POSITIVE_INFINITY) &&
    kv.createRevision >= (options.minCreateRevision ?? 0) &&
    kv.createRevision <= (options.maxCreateRevision || Number.POSITIVE_INFINITY)
  );
}

/** Sorts in place; ties keep the order of keys. */
function sortVersions(kvs: KeyVersion[], target: SortTarget, descending: boolean): void {
  const sign = descending ? -1 : 1;
  kvs.sort((a, b) => sign * compareBy(target, a, b));
}

function compareBy(target: SortTarget, a: KeyVersion, b: KeyVersion): number {
  switch (target) {
    case 'key':
      return a.key < b.key ? -1 : 1;
    case 'version':
      return a.version - b.version;
    case 'create':
      return a.createRevision - b.createRevision;
    case 'mod':
      return a.modRevision - b.modRevision;
    case 'value':
      return compareBytes(a.value, b.value);
  }
}
