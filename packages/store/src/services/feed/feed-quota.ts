/**
 * Keeps all change feeds of a store within `cdc.sink-memory-quota`. At a limit, the largest holder releases its memory,
 * so that one large transaction or slow subscriber does not affect the other regions and subscribers.
 *
 *   a quarter        what the regions hold: locks, queued entries, and the previous values that are being read
 *   three quarters   the events that subscribers have not read; one stream may use half of the quota
 */
import { assert } from '@tessera/base';

export interface RegionHolder {
  readonly pendingBytes: number;
  /** Frees the keys of the region's locks, which subscribers do not notice. */
  dropLockKeys(): void;
  /** Frees everything. The subscribers register again. */
  congested(): void;
}

export interface StreamHolder {
  readonly bufferedBytes: number;
  /** Fails the call and discards its unread events. */
  evict(): void;
}

export interface FeedQuotaOptions {
  quotaBytes(): number;
  /** Called with each change of what the regions hold. */
  regionsChanged?(deltaBytes: number): void;
  regions(): Iterable<RegionHolder>;
  streams(): Iterable<StreamHolder>;
}

const REGIONS_SHARE = 1 / 4;
const STREAM_SHARE = 1 / 2;
/** Regions release memory down to this part of their limit, so that they are not sorted again for the next entry. */
const LOW_WATERMARK = 3 / 4;

export class FeedQuota {
  readonly #options: FeedQuotaOptions;
  #regionBytes = 0;

  constructor(options: FeedQuotaOptions) {
    this.#options = options;
  }

  get regionBytes(): number {
    return this.#regionBytes;
  }

  /** Records that a region holds more or less memory. Growth may make any region release its memory during the call. */
  regionChanged(deltaBytes: number): void {
    this.#regionBytes += deltaBytes;
    assert(this.#regionBytes >= 0, 'a region releases only what it has reported');
    this.#options.regionsChanged?.(deltaBytes);
    const limitBytes = this.#options.quotaBytes() * REGIONS_SHARE;
    if (deltaBytes <= 0 || this.#regionBytes <= limitBytes) return;
    for (const release of ['dropLockKeys', 'congested'] as const) {
      for (const region of [...this.#options.regions()].sort((a, b) => b.pendingBytes - a.pendingBytes)) {
        if (this.#regionBytes <= limitBytes * LOW_WATERMARK) return;
        region[release]();
      }
    }
  }

  /** Returns whether a stream that has a backlog may add to it. Streams with a larger backlog may be evicted for it. */
  admits(stream: StreamHolder): boolean {
    const quotaBytes = this.#options.quotaBytes();
    if (stream.bufferedBytes > quotaBytes * STREAM_SHARE) return false;
    for (;;) {
      let totalBytes = 0;
      let largest = stream;
      for (const one of this.#options.streams()) {
        totalBytes += one.bufferedBytes;
        if (one.bufferedBytes > largest.bufferedBytes) largest = one;
      }
      if (totalBytes <= quotaBytes * (1 - REGIONS_SHARE)) return true;
      if (largest === stream) return false;
      largest.evict();
    }
  }
}
