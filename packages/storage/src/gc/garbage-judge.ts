/**
 * Predicts for a sampled entry whether the compaction filters of this folder would remove it, from which the engine
 * estimates its garbage. The judge also remembers which time or safe point could change one of its verdicts.
 */
import { equalBytes } from '@tessera/base';
import {
  CodecError,
  DATA_PREFIX,
  decodeRawValue,
  decodeWriteRecord,
  type GcSafePoints,
  hasAdvanced,
  isTxnKey,
  keyspaceIdAt,
  safePointOf,
  TIMESTAMP_BYTES,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { CF, type ColumnFamily, type GarbageJudge, type Remedy, type SampledEntry } from '@tessera/engine';
import type { StorageApi } from '../common/api-check.ts';
import { isRawVersion } from './raw-filter.ts';

/** A safe point of 0 disables the collection of versions. */
export interface MvccPolicySettings extends GcSafePoints {
  readonly api: StorageApi;
  /** Unix time. */
  readonly nowSeconds: number;
}

const NEWEST_TS = 2n ** 64n - 1n;

export class MvccJudge implements GarbageJudge {
  readonly #settings: MvccPolicySettings;
  #awaitsSafePoint = false;
  #nextExpirySeconds = Number.POSITIVE_INFINITY;

  constructor(settings: MvccPolicySettings) {
    this.#settings = settings;
  }

  holdsUnder(settings: unknown): boolean {
    const [then, now] = [this.#settings, settings as MvccPolicySettings];
    // The settings go back while garbage collection is paused.
    if (hasAdvanced(now, then) || now.nowSeconds < then.nowSeconds) return false;
    return now.nowSeconds < this.#nextExpirySeconds && !(this.#awaitsSafePoint && hasAdvanced(then, now));
  }

  async remedyFor(entry: SampledEntry): Promise<Remedy | undefined> {
    const { cf, key, value } = entry;
    const { api } = this.#settings;
    if (key[0] !== DATA_PREFIX || (cf !== CF.default && cf !== CF.write)) return undefined;
    try {
      if (cf === CF.default && api === 'V1ttl') return this.#isGone(value) ? 'rewrite' : undefined;
      if (cf === CF.default && api === 'V2' && isRawVersion(key, 0, key.length)) return await this.#ofRaw(entry);
      return isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) ? await this.#ofTransaction(entry) : undefined;
    } catch (error) {
      // The filters keep what they cannot parse.
      if (error instanceof CodecError) return undefined;
      throw error;
    }
  }

  async #ofRaw(entry: SampledEntry): Promise<Remedy | undefined> {
    // The filter does not see values in blob files.
    if (entry.value === undefined) return undefined;
    for await (const visible of this.#versionsAtSafePoint(entry, CF.default)) {
      if (!equalBytes(visible.key, entry.key)) return visible.isInSameFile ? 'rewrite' : 'merge';
      return this.#isGone(entry.value) ? 'merge' : undefined;
    }
    return undefined;
  }

  async #ofTransaction(entry: SampledEntry): Promise<Remedy | undefined> {
    const ts = timestampOfKey(entry.key);
    for await (const { key, value, isInSameFile } of this.#versionsAtSafePoint(entry, CF.write)) {
      const commitTs = timestampOfKey(key);
      if (value === undefined || commitTs < ts) break;
      const { kind, startTs } = decodeWriteRecord(value);
      const isSampled = entry.cf === CF.write && commitTs === ts;
      if (kind !== 'put' && kind !== 'delete') {
        if (isSampled) return 'rewrite';
      } else if (entry.cf === CF.default) return startTs === ts ? undefined : 'referrer';
      else if (isSampled) return kind === 'put' ? undefined : 'merge';
      else return isInSameFile ? 'rewrite' : 'merge';
    }
    return undefined;
  }

  /** Yields the versions of the entry's key at or below the safe point, newest first, unless the entry is above it. */
  async *#versionsAtSafePoint(
    { key, versionsFrom }: SampledEntry,
    cf: ColumnFamily,
  ): ReturnType<SampledEntry['versionsFrom']> {
    const safePoint = safePointOf(this.#settings, keyspaceIdAt(key, 1));
    if (safePoint === 0n || timestampOfKey(key) > safePoint) {
      this.#awaitsSafePoint = true;
      return;
    }
    const row = key.subarray(0, -TIMESTAMP_BYTES);
    for await (const version of versionsFrom(cf, versionedKey(row, NEWEST_TS))) {
      if (timestampOfKey(version.key) > safePoint) {
        this.#awaitsSafePoint = true;
        return yield* versionsFrom(cf, versionedKey(row, safePoint));
      }
      yield version;
    }
  }

  /** Whether a raw value is a deletion or has expired. */
  #isGone(value: Uint8Array | undefined): boolean {
    if (value === undefined) return false;
    const { deleted, expirySeconds } = decodeRawValue(this.#settings.api, value);
    if (expirySeconds <= this.#settings.nowSeconds) return deleted || expirySeconds !== 0;
    this.#nextExpirySeconds = Math.min(this.#nextExpirySeconds, expirySeconds);
    return false;
  }
}
