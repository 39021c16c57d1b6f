/**
 * Serves FetchRange: gives another replica one chunk of a key range, as of this replica's applied index. Any replica
 * can be the source, even a quarantined one, for the ranges that it has not lost.
 */

import { copyBytes, fromLatin1, type KeySpan, latin1 } from '@tessera/base';
import type { DataRange } from '@tessera/engine';
import {
  type ColumnFamily,
  type EngineSnapshot,
  isCorruption,
  runRead,
  spansWithin,
  spansWithout,
} from '@tessera/engine';
import { sleep } from '@tessera/env';
import {
  type FetchRangeRequest,
  type FetchRangeResponseInit,
  FetchRangeResponse_Outcome as Outcome,
} from '@tessera/proto/tesserapb';
import type { ApplyQueue } from '../apply/apply-queue.ts';
import type { Peer } from '../peer/peer.ts';
import { version } from '../region/region.ts';
import type { WritingStore } from '../store/store-core.ts';
import { damagedSpans, type FamilyGroup, keyBoundaryBefore, LOCKS, spanOf, VALUES } from './damaged-ranges.ts';

export interface RepairingStore extends WritingStore {
  readonly applies: ApplyQueue;
}

/** The number of keys to read before yielding. This takes less than a millisecond. */
const PAGE_ROWS = 512; // DRAWN: 2
/** A chunk cannot end within the versions of one key. If they exceed this size, only a raft snapshot can carry them. */
const CHUNK_BYTES_MAX = 32 * 1024 * 1024;
/** The memory of a row beyond its key and value. */
const ROW_BYTES = 64;
/** Further requests are told to retry. */
const SERVED_MAX = 8; // DRAWN: 1
/** A follower learns the commit index with the next heartbeat, so it usually catches up within this time. */
const CATCH_UP_MS = 500;
export const POLL_MS = 10;

interface Row {
  readonly cf: ColumnFamily;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

interface Page {
  readonly rows: readonly Row[];
  readonly bytes: number;
  /** The start key of the next page, or undefined after the last page. */
  readonly next: string | undefined;
}

/** Whether the engine holds exactly the region's data at the peer's applied index. */
export function isAtRest({ applies, applyContext, stopped }: RepairingStore, peer: Peer): boolean {
  if (stopped || peer.destroyed || peer.installing) return false;
  return applyContext.batch.count === 0 && !applies.ingestion.holds(peer);
}

export class RangeSource {
  readonly #store: RepairingStore;
  #serving = 0;

  constructor(store: RepairingStore) {
    this.#store = store;
  }

  async serve(request: FetchRangeRequest): Promise<FetchRangeResponseInit> {
    if (this.#serving >= SERVED_MAX) return { outcome: Outcome.Retry };
    this.#serving++;
    try {
      return await this.#serve(request);
    } catch (error) {
      // This replica has just found corruption of its own. It skips that range in the next request.
      if (isCorruption(error)) return { outcome: Outcome.Retry, quarantined: true };
      throw error;
    } finally {
      this.#serving--;
    }
  }

  async #serve(request: FetchRangeRequest): Promise<FetchRangeResponseInit> {
    const store = this.#store;
    const wanted = { start: latin1(request.start), end: latin1(request.end) };
    const peer = store.peers.get(request.regionId);
    if (peer?.initialized !== true) {
      // A region that holds these keys may be about to split.
      const mayGetCopy = store.regions.find(request.start.subarray(1)) !== undefined;
      return { outcome: mayGetCopy ? Outcome.Retry : Outcome.NoCopy, quarantined: true };
    }
    for (let ms = 0; ms < CATCH_UP_MS && peer.applied < request.minAppliedIndex && !store.stopped; ms += POLL_MS) {
      await sleep(store.env.clock, POLL_MS);
    }
    const { region, applied: appliedIndex } = peer;
    const isReady = isAtRest(store, peer) && appliedIndex >= request.minAppliedIndex;
    if (!isReady || version(region) !== request.regionVersion) {
      return { outcome: Outcome.Retry, quarantined: peer.quarantined };
    }
    const lost = store.engine.damage?.lostRanges() ?? [];
    const quarantined = spansWithin(lost, spanOf(region)).length > 0;
    const group = request.locks ? LOCKS : VALUES;
    const [intact] = spansWithout(spansWithin([wanted], spanOf(region)), damagedSpans(lost, region, group));
    if (intact === undefined) return { outcome: Outcome.NoCopy, quarantined };
    using snapshot = store.engine.snapshot();
    const chunk = await this.#read(snapshot, group, intact);
    if (typeof chunk === 'number') return { outcome: chunk, quarantined };
    const [start, end] = [fromLatin1(intact.start), fromLatin1(chunk.end)];
    return { outcome: Outcome.Chunk, quarantined, appliedIndex, start, end, rows: chunk.rows };
  }

  /** Reads the beginning of `span`, until one of the column families has supplied a chunk's worth of data. */
  async #read(
    snapshot: EngineSnapshot,
    { families }: FamilyGroup,
    span: KeySpan<string>,
  ): Promise<{ rows: Row[]; end: string } | Outcome> {
    const { engine, env, config } = this.#store;
    const rows: Row[] = [];
    let { end } = span;
    for (const cf of families) {
      let bytes = 0;
      for (let from: string | undefined = span.start; from !== undefined;) {
        const bounds: DataRange = { lower: fromLatin1(from), upper: fromLatin1(end) };
        const page: Page = await runRead(engine, snapshot, () =>
          readPage(snapshot, cf, bounds, config.repairChunkBytes),
        );
        rows.push(...page.rows);
        bytes += page.bytes;
        from = page.next;
        if (from !== undefined && bytes >= config.repairChunkBytes && keyBoundaryBefore(from) > span.start) {
          end = keyBoundaryBefore(from);
          break;
        }
        if (bytes > CHUNK_BYTES_MAX && from !== undefined) return Outcome.TooLarge;
        await env.tasks.background.yield();
        if (this.#store.stopped) return Outcome.Retry;
      }
    }
    return { rows: rows.filter(({ key }) => latin1(key) < end), end };
  }
}

function readPage(snapshot: EngineSnapshot, cf: ColumnFamily, bounds: DataRange, chunkBytes: number): Page {
  const rows: Row[] = [];
  let bytes = 0;
  using iterator = snapshot.iterator(cf, bounds);
  for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
    if (rows.length === PAGE_ROWS || bytes >= chunkBytes / 8) return { rows, bytes, next: latin1(iterator.key()) };
    const row = { cf, key: copyBytes(iterator.key()), value: copyBytes(iterator.value()) };
    rows.push(row);
    bytes += row.key.length + row.value.length + ROW_BYTES;
  }
  return { rows, bytes, next: undefined };
}
