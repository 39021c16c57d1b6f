/** The rewrite rule of a download: which entries are kept, and how their keys and values change. */
import { compareBytes, concatBytes, EMPTY_BYTES, startsWith } from '@tessera/base';
import {
  dataKey,
  decodeBytes,
  decodeWriteRecord,
  encodeBytes,
  encodeWriteRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { type DownloadRequest, DownloadRequestType, type RewriteRule } from '@tessera/proto/import_sstpb';
import { ImportError } from './import-error.ts';

export class Rewrite {
  readonly #rule: RewriteRule | undefined;
  /** Whether the prefixes of the rule apply to keys before their memcomparable encoding. */
  readonly #isKeyspace: boolean;
  /** The bounds of the keys to keep, as they appear in the source file, without the data prefix. */
  readonly #lower: Uint8Array;
  readonly #upper: Uint8Array;
  readonly #endExclusive: boolean;
  readonly #isWrite: boolean;

  constructor({ sst: meta, rewriteRule, requestType }: DownloadRequest) {
    this.#rule = rewriteRule;
    this.#isKeyspace = requestType === DownloadRequestType.Keyspace;
    this.#isWrite = meta?.cfName === 'write';
    this.#endExclusive = meta?.endKeyExclusive === true;
    const { start = EMPTY_BYTES, end = EMPTY_BYTES } = meta?.range ?? {};
    this.#lower = this.#before(start);
    this.#upper = this.#before(end);
  }

  /** Maps a bound of the target range to the keys of the source file. */
  #before(bound: Uint8Array): Uint8Array {
    const { newKeyPrefix = EMPTY_BYTES, oldKeyPrefix = EMPTY_BYTES } = this.#rule ?? {};
    if (bound.length === 0) return bound;
    const old = startsWith(bound, newKeyPrefix)
      ? concatBytes(oldKeyPrefix, bound.subarray(newKeyPrefix.length))
      : undefined;
    // A bound beyond all keys with the prefix leaves the range open on that side.
    const key = old ?? (compareBytes(bound, newKeyPrefix) < 0 ? oldKeyPrefix : EMPTY_BYTES);
    return this.#isKeyspace && key.length > 0 ? encodeBytes(key) : key;
  }

  #isAfter(key: Uint8Array): boolean {
    if (this.#upper.length === 0) return false;
    const order = compareBytes(key, this.#upper);
    return order > 0 || (order === 0 && this.#endExclusive);
  }

  /** Whether a file with these bounds, given without the data prefix, needs no rewriting. */
  leaves(first: Uint8Array, last: Uint8Array): boolean {
    const rule = this.#rule;
    const isChanged =
      rule !== undefined &&
      (compareBytes(rule.oldKeyPrefix, rule.newKeyPrefix) !== 0 ||
        [rule.newTimestamp, rule.ignoreAfterTimestamp, rule.ignoreBeforeTimestamp].some((ts) => ts !== 0n));
    return !isChanged && compareBytes(first, this.#lower) >= 0 && !this.#isAfter(last);
  }

  /** Whether the entry is kept. `key` has no data prefix. */
  takes(key: Uint8Array): boolean {
    return compareBytes(key, this.#lower) >= 0 && !this.#isAfter(key) && !this.#isIgnored(key);
  }

  #isIgnored(key: Uint8Array): boolean {
    const { ignoreAfterTimestamp = 0n, ignoreBeforeTimestamp = 0n } = this.#rule ?? {};
    if (ignoreAfterTimestamp === 0n && ignoreBeforeTimestamp === 0n) return false;
    const ts = timestampOfKey(key);
    return (ignoreAfterTimestamp !== 0n && ts > ignoreAfterTimestamp) || ts < ignoreBeforeTimestamp;
  }

  /** Returns the rewritten key, with the data prefix. */
  keyOf(key: Uint8Array): Uint8Array {
    const { oldKeyPrefix = EMPTY_BYTES, newKeyPrefix = EMPTY_BYTES, newTimestamp = 0n } = this.#rule ?? {};
    const plain = this.#isKeyspace ? decodeBytes(key) : key;
    if (!startsWith(plain, oldKeyPrefix))
      throw new ImportError('Key in SST does not have the prefix that is to be rewritten');
    const user = concatBytes(newKeyPrefix, plain.subarray(oldKeyPrefix.length));
    const moved = this.#isKeyspace ? concatBytes(encodeBytes(user), key.subarray(-TIMESTAMP_BYTES)) : user;
    if (newTimestamp === 0n) return dataKey(moved);
    return versionedKey(dataKey(moved.subarray(0, -TIMESTAMP_BYTES)), newTimestamp);
  }

  valueOf(value: Uint8Array): Uint8Array {
    const startTs = this.#rule?.newTimestamp ?? 0n;
    if (!this.#isWrite || startTs === 0n) return value;
    return encodeWriteRecord({ ...decodeWriteRecord(value.slice()), startTs });
  }
}
