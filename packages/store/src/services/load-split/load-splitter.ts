/**
 * Load-based splitting. A region with more reads than one event loop should serve is split, so that PD can move part of
 * the load to another store. Once per second, the splitter checks the read load of each region that this store leads,
 * and samples the reads of regions above a threshold. If the load lasts for `split.detect-times` seconds, the region is
 * split at a key that balances the samples.
 *
 *  each request --> read(): takes a sample if the region is hot
 *  each second  --> tick(): closes a round of samples; after enough rounds, chooses a key --> split()
 */
import { type Logger, type Prng, toHex } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { type RaftStoreApi, readQueriesOf } from '@tessera/raftstore';
import type { StoreConfig } from '../../config/items.ts';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { chooseSplitKey, type ReadRange } from './split-key.ts';

const TICK_MS = 1000;

/** The sampled reads of a hot region. */
interface Evidence {
  /** One entry per second. */
  readonly rounds: ReadRange[][];
  /** The samples of the current second. */
  samples: ReadRange[];
  /** The number of reads in the current second, including those that were not sampled. */
  seen: number;
}

interface Totals {
  readonly queries: number;
  readonly bytes: number;
}

export interface LoadSplitterOptions {
  readonly clock: Clock;
  readonly random: Prng;
  readonly log: Logger;
  readonly background: BackgroundMetrics;
  readonly store: Pick<RaftStoreApi, 'replicas'>;
  readonly config: () => StoreConfig;
  split(region: Region, keys: readonly Uint8Array[]): void;
}

export class LoadSplitter {
  readonly #options: LoadSplitterOptions;
  readonly #busy = new Map<number, Evidence>();
  /** The read counters of each region at the last tick. */
  #totals = new Map<number, Totals>();
  #timer: Timer | undefined;

  constructor(options: LoadSplitterOptions) {
    this.#options = options;
    this.#arm();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#options.clock.setTimer(TICK_MS, () => {
      this.tick();
      this.#arm();
    });
  }

  // HOT: called for every read, and nearly always returns false.
  /** Whether reads of the region are currently sampled. */
  samples(regionId: number): boolean {
    return this.#busy.size > 0 && this.#busy.has(regionId);
  }

  /** Offers a read for reservoir sampling within the current second. `range` is called only if the read is kept. */
  read(regionId: number, range: () => ReadRange | undefined): void {
    const evidence = this.#busy.get(regionId);
    if (evidence === undefined) return;
    const kept = this.#options.config()['split.sample-num'];
    const place = evidence.samples.length < kept ? evidence.samples.length : this.#options.random.int(0, evidence.seen);
    evidence.seen++;
    if (place >= kept) return;
    const sample = range();
    if (sample !== undefined) evidence.samples[place] = sample;
  }

  tick(): void {
    const config = this.#options.config();
    const totals = new Map<number, Totals>();
    for (const peer of this.#options.store.replicas.all()) {
      if (!peer.isLeader) continue;
      const { id } = peer.region;
      const now = { queries: readQueriesOf(peer.stats), bytes: peer.stats.bytesRead };
      const before = this.#totals.get(id);
      totals.set(id, now);
      const isBusy =
        before !== undefined &&
        (now.queries - before.queries >= config['split.qps-threshold'] ||
          now.bytes - before.bytes >= config['split.byte-threshold']);
      if (isBusy) this.#witness(peer.region, config);
      else this.#busy.delete(id);
    }
    this.#totals = totals;
    for (const id of this.#busy.keys()) if (!totals.has(id)) this.#busy.delete(id);
  }

  #witness(region: Region, config: StoreConfig): void {
    const evidence = this.#busy.get(region.id);
    if (evidence === undefined) {
      this.#busy.set(region.id, { rounds: [], samples: [], seen: 0 });
      return;
    }
    if (evidence.samples.length > 0) evidence.rounds.push(evidence.samples);
    evidence.samples = [];
    evidence.seen = 0;
    if (evidence.rounds.length < config['split.detect-times']) return;
    this.#busy.delete(region.id);
    const reads = evidence.rounds.flat();
    const { random, log, split, background } = this.#options;
    const scores = {
      balanceMax: config['split.split-balance-score'],
      containedMax: config['split.split-contained-score'],
      tried: config['split.sample-num'],
    };
    const key = reads.length < config['split.sample-threshold'] ? undefined : chooseSplitKey(reads, scores, random);
    if (key === undefined) {
      background.loadSplits.noKey++;
      return;
    }
    background.loadSplits.split++;
    log.info?.('splitting a region because of its read load', { region: region.id, key: toHex(key) });
    split(region, [key]);
  }
}
