/**
 * Load-based splitting. The splitter samples the load of the busy regions that this store leads, which serves two ends:
 *
 * - A region that exceeds a threshold of `split` for `split.detect-times` seconds is halved. This works under any PD.
 * - Store heartbeats offer the split keys to PD, which uses them if it cannot balance the stores with whole regions.
 */
import { type Logger, toHex } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import {
  encodedBoundaryNear,
  fittingSplitKeys,
  type RaftStoreApi,
  type Replica,
  withoutParting,
} from '@tessera/raftstore';
import type { StoreConfig } from '../../config/items.ts';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import type { ReplicaLoad } from '../../core/pd/load-meter.ts';
import { LoadSamples, type SamplingOptions } from './load-samples.ts';
import { findSplitPoints, type SplitPoint } from './split-key.ts';

/** A store that uses less than this share of a core gains nothing from a split. */
const STORE_CPU_MIN = 0.05;
/** Regions with less than this share of their store's load are small enough for PD to balance. */
const SHARE_MIN = 0.08;
/** Below this work per second, a store's CPU time is not caused by the region, but by background jobs. */
const HOT_WORK_MIN = 2000;
/** PD disregards smaller differences between stores. */
const WORK_MIN = 250;
/** Sampling continues through a lull of this many seconds. */
const LULL_SECONDS = 5;

type SplitCause = 'reads' | 'cpu';

interface Watched {
  readonly replica: Replica;
  readonly version: number | undefined;
  readonly load: LoadSamples;
  /** The consecutive seconds above a threshold. */
  hotSeconds: number;
  /** The consecutive seconds above a threshold of reads. */
  readSeconds: number;
  lullSeconds: number;
}

export interface LoadSplitterOptions extends SamplingOptions {
  readonly log: Logger;
  readonly background: BackgroundMetrics;
  readonly commands: Pick<RaftStoreApi['commands'], 'setRowSampler'>;
  readonly config: () => StoreConfig;
  /** False in API V1ttl, whose boundaries no client decodes. */
  readonly servesTransactions: boolean;
  hasOtherStores(): boolean;
  split(region: Region, keys: readonly Uint8Array[]): void;
}

export class LoadSplitter {
  readonly #options: LoadSplitterOptions;
  readonly #watched = new Map<number, Watched>();

  constructor(options: LoadSplitterOptions) {
    this.#options = options;
  }

  /** HOT: called for every request. Returns undefined unless the region is being sampled. */
  samplesOf(regionId: number): LoadSamples | undefined {
    return this.#watched.size === 0 ? undefined : this.#watched.get(regionId)?.load;
  }

  /** Returns the keys at which PD may split the region. */
  offeredPoints(regionId: number): SplitPoint[] {
    const watched = this.#watched.get(regionId);
    const isEnabled = this.#options.config()['split.region-cpu-overload-threshold-ratio'] > 0;
    return (watched !== undefined && isEnabled ? this.#pointsOf(watched, 'cpu') : undefined) ?? [];
  }

  /** Called each second. */
  measured(loads: readonly ReplicaLoad[]): void {
    const config = this.#options.config();
    this.#endSecond(config);
    const cpuMax = config['split.region-cpu-overload-threshold-ratio'];
    const storeCpu = loads.reduce((sum, { cpu }) => sum + cpu, 0);
    for (const { replica, work, cpu, readQueries, bytesRead } of loads) {
      if (!replica.isLeader) continue;
      // Only another store can take over CPU time.
      const usesCpu = cpuMax > 0 && work >= WORK_MIN && this.#options.hasOtherStores();
      const hasManyReads = readQueries >= config['split.qps-threshold'] || bytesRead >= config['split.byte-threshold'];
      const isHot = hasManyReads || (usesCpu && cpu >= cpuMax && work >= HOT_WORK_MIN);
      if (!isHot && !(usesCpu && storeCpu >= STORE_CPU_MIN && cpu >= SHARE_MIN * storeCpu)) continue;
      const watched = this.#watched.get(replica.region.id) ?? this.#watch(replica, work, config);
      watched.lullSeconds = 0;
      watched.hotSeconds = isHot ? watched.hotSeconds + 1 : 0;
      watched.readSeconds = hasManyReads ? watched.readSeconds + 1 : 0;
      const seconds = config['split.detect-times'];
      if (watched.hotSeconds > seconds) this.#halve(watched, watched.readSeconds > seconds ? 'reads' : 'cpu');
    }
  }

  #endSecond(config: StoreConfig): void {
    const perSecond = config['split.sample-num'];
    const kept = Math.max(config['split.sample-threshold'], 2 * perSecond * config['split.detect-times']);
    for (const [regionId, watched] of this.#watched) {
      const { replica, version, load } = watched;
      load.endSecond(perSecond, kept);
      if (watched.lullSeconds++ > 0) [watched.hotSeconds, watched.readSeconds] = [0, 0];
      const isSame = replica.isLeader && !replica.destroyed && replica.region.regionEpoch?.version === version;
      if (isSame && watched.lullSeconds <= LULL_SECONDS) continue;
      this.#watched.delete(regionId);
      this.#options.commands.setRowSampler(regionId, undefined);
    }
  }

  #watch(replica: Replica, work: number, config: StoreConfig): Watched {
    const { id, regionEpoch } = replica.region;
    const load = new LoadSamples(this.#options, work, config['split.sample-num']);
    const watched = { replica, version: regionEpoch?.version, load, hotSeconds: 0, readSeconds: 0, lullSeconds: 0 };
    this.#watched.set(id, watched);
    this.#options.commands.setRowSampler(id, load);
    return watched;
  }

  /** Returns undefined while there are too few samples. */
  #pointsOf({ replica: { region }, load: { samples } }: Watched, cause: SplitCause): SplitPoint[] | undefined {
    const config = this.#options.config();
    if (samples.length < config['split.sample-threshold']) return undefined;
    const find = (boundaryOf: (key: Uint8Array) => Uint8Array): SplitPoint[] =>
      findSplitPoints(samples, {
        balanceMax: config['split.split-balance-score'],
        containedMax: config['split.split-contained-score'],
        fit: (key) => fittingSplitKeys(region, withoutParting(region, [boundaryOf(key)]))[0],
      });
    if (!this.#options.servesTransactions) return find((key) => key);
    const encoded = find(encodedBoundaryNear);
    // As in TiKV, the thresholds of reads may also split at a raw key.
    return cause === 'cpu' || encoded.length > 0 ? encoded : find((key) => key);
  }

  #halve(watched: Watched, cause: SplitCause): void {
    const { log, split, background } = this.#options;
    const points = this.#pointsOf(watched, cause);
    if (points === undefined) return;
    watched.hotSeconds = 0;
    const [middle] = points.sort((a, b) => Math.abs(a.share - 0.5) - Math.abs(b.share - 0.5));
    if (middle === undefined) {
      background.loadSplits.noKey++;
      return;
    }
    const { region } = watched.replica;
    background.loadSplits.split++;
    log.info?.('splitting a region because of its load', { region: region.id, key: toHex(middle.key) });
    split(region, [middle.key]);
  }
}
