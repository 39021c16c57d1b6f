/**
 * Maintains the buckets of all regions that this store leads. Every `raftstore.report-region-buckets-tick-interval`, it
 * reports their traffic to PD and then splits the buckets that have grown.
 *
 *  entry applied --> written keys --+
 *  response sent --> read range ----+--> RegionBuckets --tick--> PD: ReportBuckets
 *                                             |                  followers: MsgRefreshBuckets
 *                                             +--> Replica.buckets: for coprocessor responses
 *
 * An idle region keeps reporting until PD no longer considers any of its buckets hot.
 */
import { type Logger, toHex } from '@tessera/base';
import { BatchCursor } from '@tessera/engine';
import { type Clock, PeriodicTask } from '@tessera/env';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { BucketsInit, Region, RegionEpoch } from '@tessera/proto/metapb';
import type { ChangeListener, Observer, RaftStoreApi, Replica } from '@tessera/raftstore';
import { ITEMS, type StoreConfig } from '../../config/items.ts';
import type { ReadRange } from '../load-split/split-key.ts';
import { RegionBuckets } from './region-buckets.ts';

/** PD lowers a bucket's hot degree by one for each idle report, from a maximum of 20. */
const QUIET_REPORTS = 20;
/** The bucket versions of a later term are always higher than those of an earlier term. */
const VERSIONS_OF_TERM = 2 ** 32;
const NO_BYTES = new Uint8Array(0);

export interface BucketKeeperOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly store: RaftStoreApi;
  readonly config: () => StoreConfig;
  /** Sends a report to PD. Delivery is not guaranteed. */
  report(buckets: BucketsInit, regionEpoch: RegionEpoch | undefined): void;
}

/** The bucket state of one region that this store leads. */
class Led implements ChangeListener {
  readonly peer: Replica;
  /** The region at the time its buckets were created. */
  readonly region: Region;
  readonly buckets: RegionBuckets;
  version = 0;
  quietReports = 0;
  /** The values of `peer.stats` at the last response. */
  #bytesRead: number;
  #keysRead: number;

  constructor(peer: Replica) {
    this.peer = peer;
    this.region = peer.region;
    this.buckets = new RegionBuckets(peer.region);
    this.#bytesRead = peer.stats.bytesRead;
    this.#keysRead = peer.stats.keysRead;
  }

  // HOT: called for every applied entry.
  applied(_index: number, operations: Uint8Array): void {
    const cursor = new BatchCursor(operations);
    while (cursor.next()) {
      const { bytes, keyStart, keyEnd, valueEnd } = cursor;
      // Skip the data prefix of the engine key.
      this.buckets.wrote(bytes.subarray(keyStart + 1, keyEnd), valueEnd - keyStart);
    }
  }

  /** Attributes all reads of the region since the last response to this one. Most reads complete without yielding. */
  answered({ start, end }: ReadRange): void {
    const { bytesRead, keysRead } = this.peer.stats;
    this.buckets.read(start, end, bytesRead - this.#bytesRead, keysRead - this.#keysRead);
    this.#bytesRead = bytesRead;
    this.#keysRead = keysRead;
  }
}

export class BucketKeeper implements Observer {
  readonly #options: BucketKeeperOptions;
  readonly #led = new Map<number, Led>();
  #lastTickMs: number;
  readonly #ticks: PeriodicTask;

  constructor(options: BucketKeeperOptions) {
    this.#options = options;
    this.#lastTickMs = options.clock.monotonicMs();
    const key = 'raftstore.report-region-buckets-tick-interval';
    // The task also runs while reports are disabled, because they can be enabled online.
    const report = (): void => {
      if (options.config()[key] > 0) this.tick();
    };
    this.#ticks = new PeriodicTask(options.clock, () => options.config()[key] || ITEMS[key].default, report).start();
  }

  close(): void {
    this.#ticks.stop();
  }

  // HOT: called for every read.
  counts(regionId: number): boolean {
    return this.#led.size > 0 && this.#led.has(regionId);
  }

  /** Called when a read of the region has completed. */
  answered(regionId: number, range: ReadRange): void {
    this.#led.get(regionId)?.answered(range);
  }

  ingested({ id }: Region, tables: readonly SSTMeta[]): void {
    const led = this.#led.get(id);
    if (led === undefined) return;
    led.quietReports = 0;
    for (const { range, length } of tables) {
      led.buckets.ingested(range?.start ?? NO_BYTES, range?.end ?? NO_BYTES, length);
    }
  }

  tick(): void {
    const { store, clock, config } = this.#options;
    const nowMs = clock.monotonicMs();
    const periodInMs = nowMs - this.#lastTickMs;
    this.#lastTickMs = nowMs;
    const isEnabled = config()['coprocessor.enable-region-bucket'];
    for (const [id, led] of this.#led) {
      if (isEnabled && led.peer.isLeader && store.replicas.get(id) === led.peer) continue;
      this.#leave(id, led, periodInMs);
    }
    if (!isEnabled) return;
    for (const peer of store.replicas.all()) {
      if (peer.isLeader && !peer.installing && !peer.merging) store.guard(() => this.#visit(peer, periodInMs));
    }
  }

  #visit(peer: Replica, periodInMs: number): void {
    const { id } = peer.region;
    let led = this.#led.get(id);
    const isNew = led === undefined || led.region.regionEpoch?.version !== peer.region.regionEpoch?.version;
    if (led === undefined || isNew) {
      const { commands } = this.#options.store;
      if (led !== undefined) commands.stopListening(id, led);
      const begun = new Led(peer);
      begun.version = Math.max(led?.version ?? 0, peer.buckets?.version ?? 0);
      led = begun;
      this.#led.set(id, led);
      commands.listenTo(id, led);
    } else {
      led.quietReports = led.buckets.isBusy ? 0 : led.quietReports + 1;
      if (led.quietReports > QUIET_REPORTS) return;
      this.#report(led, periodInMs);
    }
    const config = this.#options.config();
    const sizes = {
      bytes: config['coprocessor.region-bucket-size'],
      mergeRatio: config['coprocessor.region-bucket-merge-size-ratio'],
    };
    const { splits } = this.#options.store;
    const hasChanged = led.buckets.refine((part, bytes) => splits.partOf(part, bytes), sizes);
    if (!hasChanged && !isNew) return;
    this.#renew(led);
    this.#report(led, periodInMs);
  }

  /** Publishes new bucket boundaries under a new version. */
  #renew(led: Led): void {
    const { store, log } = this.#options;
    const { peer, buckets } = led;
    const { keys } = buckets;
    led.version = Math.max(peer.term * VERSIONS_OF_TERM, led.version + 1);
    store.commands.publishBuckets(peer.region.id, { version: led.version, keys });
    log.debug?.('region buckets changed', { region: peer.region.id, keys: keys.map(toHex).join(', ') });
  }

  #report({ peer, buckets, version }: Led, periodInMs: number): void {
    const { region } = peer;
    const stats = buckets.take();
    this.#options.report({ regionId: region.id, version, keys: buckets.keys, stats, periodInMs }, region.regionEpoch);
  }

  /**
   * Stops tracking a region whose leadership was lost. If buckets were disabled instead, it also publishes a single
   * bucket for the whole region.
   */
  #leave(id: number, led: Led, periodInMs: number): void {
    this.#led.delete(id);
    const { peer } = led;
    const { replicas, commands } = this.#options.store;
    commands.stopListening(id, led);
    if (!peer.isLeader || replicas.get(id) !== peer) return;
    const whole = new Led(peer);
    whole.version = led.version;
    this.#renew(whole);
    this.#report(whole, periodInMs);
    commands.forgetBuckets(id);
  }
}
