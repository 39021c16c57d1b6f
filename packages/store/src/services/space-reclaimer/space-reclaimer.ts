/**
 * Keeps the directory of an embedded database proportional to its live data. The usual triggers of log truncation and
 * compaction suit a server: they wait for timers, for thousands of entries and for hundreds of megabytes. This class
 * measures bytes instead, and does the work when it is called.
 *
 * For L bytes of live data, it leaves at most 1.5 L + 3 MiB in the engine. The Raft log keeps 3 MiB plus a sixteenth of
 * the engine's size, and a preallocated segment of up to twice that.
 */

import {
  CodecError,
  DATA_PREFIX,
  decodeWriteRecord,
  type GcSafePoints,
  isTxnKey,
  isVersionOf,
  keyspaceIdAt,
  liveValueLength,
  RAW_KEY_BYTE,
  type RawApi,
  safePointOf,
  TIMESTAMP_BYTES,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { CF, type EngineSnapshot, LsmEngine, runRead, type StoredSample } from '@tessera/engine';
import type { Clock } from '@tessera/env';
import { gcSafePoints } from '@tessera/pd-client';
import type { Replication } from '../../core/raft/replication.ts';
import type { DiskGuard } from '../../core/resources/disk-guard.ts';
import type { ServiceHost } from '../../core/service-host.ts';

const SLACK_BYTES = 3 * 1024 * 1024;
const LOG_SHARE = 1 / 16;
/** Garbage of this fraction of the live data triggers a full compaction, which then writes two bytes per byte freed. */
const GARBAGE_SHARE = 0.5;
/** With more live data, a full compaction would delay others for too long, and the usual triggers are effective. */
const LIVE_BYTES_MAX = 256 * 1024 * 1024;
/** This gives the fraction of garbage to within about 0.1. */
const SAMPLES = 48;
/** Twice the compaction trigger. Files pile up like this if each run closes before its compaction has finished. */
const LEVEL0_FILES_MAX = 8;
/** After this many engine writes since the last pass, the log keeps its large segments, which it would need again. */
const BUSY_WRITES = 100_000;

export interface SpaceReclaimerParts extends Replication {
  readonly engine: LsmEngine;
  readonly space: DiskGuard;
  readonly api: RawApi;
  readonly clock: Clock;
  /** Fetches the current safe points from PD. */
  safePoints(): Promise<GcSafePoints>;
}

export function openSpaceReclaimer(
  { env, pd, online, replication }: ServiceHost,
  space: DiskGuard,
): SpaceReclaimer | undefined {
  const { engine } = replication;
  if (!(engine instanceof LsmEngine)) return undefined;
  const isApiV2 = online.current['storage.api-version'] === 2;
  return new SpaceReclaimer({
    ...replication,
    engine,
    space,
    api: isApiV2 ? 'V2' : online.current['storage.enable-ttl'] ? 'V1ttl' : 'V1',
    clock: env.clock,
    safePoints: () => gcSafePoints(pd, isApiV2, {}),
  });
}

export class SpaceReclaimer {
  readonly #parts: SpaceReclaimerParts;
  #sequence: number;
  /** The size after the last full compaction that freed little, as happens while a snapshot is open. */
  #fruitlessBytes = 0;

  constructor(parts: SpaceReclaimerParts) {
    this.#parts = parts;
    this.#sequence = parts.engine.sequence;
  }

  get hasLargeLog(): boolean {
    const { raftLog, engine } = this.#parts;
    return raftLog.totalBytes > SLACK_BYTES + LOG_SHARE * engine.storedBytes;
  }

  /** False if the directory is so small that a pass would do nothing. */
  get mayHaveWork(): boolean {
    const { engine } = this.#parts;
    return (
      this.hasLargeLog ||
      engine.storedBytes > SLACK_BYTES ||
      Math.max(...engine.signals().level0Files) >= LEVEL0_FILES_MAX
    );
  }

  /**
   * Runs one pass. Passes must not overlap. With `isIdle`, the caller guarantees that no reader relies on a cached
   * safe point, so PD's current one applies without the usual delay, and the pass also waits for other compactions.
   */
  async run(isIdle: boolean): Promise<void> {
    const { engine, store, gc, space } = this.#parts;
    // On a nearly full disk, the disk guard decides what to reclaim.
    if (store.stopped || store.space.isTight) return;
    const isBusy = !isIdle && engine.sequence - this.#sequence > BUSY_WRITES;
    this.#sequence = engine.sequence;
    if (isIdle) gc.advance(await this.#parts.safePoints());
    if (this.hasLargeLog && !isBusy) await store.gc.emptyLog();
    const sizeBytes = engine.storedBytes;
    if (sizeBytes > SLACK_BYTES && sizeBytes !== this.#fruitlessBytes && (await this.#isWorthCompacting(sizeBytes))) {
      // Collecting versions in the write CF deletes their values in the default CF.
      for (const cf of [CF.write, CF.default, CF.lock]) await engine.compactRange(cf);
      if (sizeBytes - engine.storedBytes < SLACK_BYTES / 2) this.#fruitlessBytes = engine.storedBytes;
      if (this.hasLargeLog && !isBusy) await store.gc.emptyLog();
    }
    if (!isIdle) return;
    await engine.collectGarbage();
    await engine.settle();
    await space.checkNow();
  }

  async #isWorthCompacting(sizeBytes: number): Promise<boolean> {
    const { engine } = this.#parts;
    const samples = await engine.sampleStored(SAMPLES);
    using snapshot = engine.snapshot();
    let garbageBytes = 0;
    for (const sample of samples) {
      if (await runRead(engine, snapshot, () => this.#isGarbage(snapshot, sample))) garbageBytes += sizeBytes / SAMPLES;
      snapshot.unpin();
    }
    const liveBytes = sizeBytes - garbageBytes;
    return liveBytes <= LIVE_BYTES_MAX && garbageBytes > SLACK_BYTES + GARBAGE_SHARE * liveBytes;
  }

  /** This is only an estimate. The compaction filter decides what is dropped. */
  #isGarbage(snapshot: EngineSnapshot, { cf, key, isShadowed }: StoredSample): boolean {
    const { api } = this.#parts;
    const value = isShadowed ? undefined : snapshot.get(cf, key);
    if (value === undefined) return true;
    if (api === 'V1ttl') return cf === CF.default && key[0] === DATA_PREFIX && this.#hasExpired(value);
    const dataKey = key.subarray(0, -TIMESTAMP_BYTES);
    if ((cf !== CF.default && cf !== CF.write) || !isTxnKey(dataKey, 0, dataKey.length)) return false;
    const safePoint = safePointOf(this.#parts.gc.effectiveSafePoints, keyspaceIdAt(key, 1));
    const ts = timestampOfKey(key);
    if (ts > safePoint) return false;
    const isRaw = api === 'V2' && key[1] === RAW_KEY_BYTE;
    using versions = snapshot.iterator(isRaw ? cf : CF.write);
    // Find the version that a read at the safe point returns.
    for (versions.seek(versionedKey(dataKey, safePoint)); versions.valid; versions.next()) {
      if (!isVersionOf(versions.key(), dataKey)) break;
      const commitTs = timestampOfKey(versions.key());
      if (isRaw) return ts < commitTs || this.#hasExpired(versions.value());
      const { kind, startTs } = decodeWriteRecord(versions.value());
      if (kind === 'delete') return cf === CF.write || ts < startTs;
      if (kind === 'put') return cf === CF.write ? ts !== commitTs : ts < startTs;
    }
    return cf === CF.write;
  }

  #hasExpired(rawValue: Uint8Array): boolean {
    const { api, clock } = this.#parts;
    try {
      return liveValueLength(api, rawValue, Math.floor(clock.wallMs() / 1000)) < 0;
    } catch (error) {
      // The compaction filter keeps a value that it cannot parse.
      if (error instanceof CodecError) return false;
      throw error;
    }
  }
}
