/**
 * Sends PD the heartbeats of the regions that this store leads:
 * - for all regions when a new stream is established, over several seconds if the cluster has many stores;
 * - for one region immediately when its leader or membership changes;
 * - for each region once per interval, spread evenly over the interval;
 * - every second while replicas lag, are down, or are not yet in both data centers, because PD waits for their
 *   progress.
 */

import { type Clock, PeriodicTask, type Tasks } from '@tessera/env';
import type { PdClient, RegionHeartbeats } from '@tessera/pd-client';
import type * as pdpb from '@tessera/proto/pdpb';
import type { Observer, RaftStoreApi } from '@tessera/raftstore';
import { withoutFences } from '@tessera/storage';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import type { LoadMeter } from './load-meter.ts';
import { queryStats } from './read-traffic.ts';

const TICK_MS = 1000;
/** All stores connect to a new PD leader at the same time. Together they send it at most this many first reports. */
const CLUSTER_REPORTS_PER_TICK = 60_000;

export interface RegionReporterOptions {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly pd: PdClient;
  readonly store: RaftStoreApi;
  readonly loadMeter: Pick<LoadMeter, 'cpuOf'>;
  readonly background: BackgroundMetrics;
  /** Returns the number of stores in the cluster, as far as this store knows. */
  storeCount(): number;
  /** Called with each operator step from PD. */
  instruct(instruction: pdpb.RegionHeartbeatResponse): void;
}

export class RegionReporter implements Observer {
  /** `raftstore.pd-heartbeat-tick-interval`. */
  intervalMs = 60_000;
  sent = 0;
  readonly #options: RegionReporterOptions;
  readonly #stream: RegionHeartbeats;
  /** The regions to report in this event-loop iteration. */
  readonly #due = new Set<number>();
  /** The regions that have not been reported on the current stream, in reverse order. */
  #unreported: number[] = [];
  /** The regions of the current round that have not been reported yet. */
  #round: number[] = [];
  /**
   * Accumulates elapsed milliseconds times the number of regions. One heartbeat is due for each `intervalMs` of credit.
   */
  #credit = 0;
  /** The regions with replicas that lag or are down. */
  readonly #unhealthy = new Set<number>();
  readonly #ticks: PeriodicTask;
  #deferred = false;

  constructor(options: RegionReporterOptions) {
    this.#options = options;
    this.#stream = options.pd.regionHeartbeats({
      connected: () => {
        this.#unreported = [...options.store.replicas.regionIds()].reverse();
        this.#takeUnreported();
        this.#later();
      },
      response: (response) => options.instruct(response),
    });
    this.#ticks = new PeriodicTask(options.clock, TICK_MS, () => this.#tick()).start();
  }

  /** Whether the heartbeat stream to PD is connected. */
  get connected(): boolean {
    return this.#stream.connected;
  }

  close(): void {
    this.#ticks.stop();
    this.#stream.close();
  }

  heartbeatDue(regionId: number): void {
    this.#due.add(regionId);
    this.#later();
  }

  destroyed(regionId: number): void {
    this.#unhealthy.delete(regionId);
  }

  #takeUnreported(): void {
    const { store, storeCount } = this.#options;
    for (let left = CLUSTER_REPORTS_PER_TICK / Math.max(1, storeCount()); left > 0;) {
      const id = this.#unreported.pop();
      if (id === undefined) return;
      this.#due.add(id);
      if (store.replicas.get(id)?.isLeader === true) left--;
    }
  }

  #later(): void {
    if (this.#deferred) return;
    this.#deferred = true;
    this.#options.tasks.defer(() => this.#sendDue());
  }

  #sendDue(): void {
    const { raft } = this.#options.tasks;
    for (const id of this.#due) {
      this.#send(id);
      this.#due.delete(id);
      if (this.#due.size === 0 || raft.mayRun()) continue;
      raft.enqueue(() => this.#sendDue());
      return;
    }
    this.#deferred = false;
  }

  #tick(): void {
    const { replicas } = this.#options.store;
    this.#takeUnreported();
    for (const id of this.#unhealthy) this.#due.add(id);
    this.#credit += Math.min(TICK_MS, this.intervalMs) * replicas.count;
    const share = Math.floor(this.#credit / this.intervalMs);
    this.#credit -= share * this.intervalMs;
    for (let i = 0; i < share; i++) {
      if (this.#round.length === 0) this.#round = [...replicas.regionIds()];
      const id = this.#round.pop();
      if (id !== undefined) this.#due.add(id);
    }
    if (this.#due.size > 0) this.#later();
  }

  #send(regionId: number): void {
    this.#unhealthy.delete(regionId);
    if (!this.#stream.connected) return;
    const facts = this.#options.store.commands.takeRegionFacts(regionId);
    if (facts === undefined) return;
    if (facts.pendingPeers.length > 0 || facts.downPeers.length > 0) this.#unhealthy.add(regionId);
    if (this.#options.store.replicationMode.isCatchingUp(regionId)) this.#unhealthy.add(regionId);
    const { approximateSizeBytes, reads, ...same } = facts;
    // PD treats 0 as an unknown size.
    const approximateSize = Math.max(1, approximateSizeBytes);
    const { bytesRead, keysRead } = reads;
    const cpuUsage = Math.round(100 * this.#options.loadMeter.cpuOf(regionId));
    const traffic = { bytesRead, keysRead, cpuUsage, queryStats: queryStats(reads) };
    if (!this.#stream.send({ ...same, ...traffic, region: withoutFences(facts.region), approximateSize })) return;
    this.sent++;
    this.#options.background.regionReported(facts);
  }
}
