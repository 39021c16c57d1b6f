/** The stream on which a store reports the regions that it leads and receives scheduling commands for them. */
import { type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { type Failure, unknown } from '../cluster/failure.ts';
import type { QuietHeartbeat } from '../cluster/quiet-heartbeat.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { LeaderContext } from '../context.ts';
import type { HeartbeatQueue, HeartbeatTaker } from './heartbeat-queue.ts';
import { CLUSTER_MISMATCH_STATUS, type Rpc } from './rpc.ts';

/** Timing is sampled, because two clock reads and a histogram update are a large part of the cost of a heartbeat. */
const TIMED_EACH = 16;

/** PD pushes responses independently of heartbeats. An error response means that a heartbeat was ignored. */
export class RegionHeartbeatStream implements StreamReceiver, HeartbeatTaker {
  readonly #rpc: Rpc;
  readonly #pd: LeaderContext;
  readonly #call: ServerCall;
  readonly #queue: HeartbeatQueue;
  readonly #quiet: QuietHeartbeat;
  #storeId = 0;
  /** The labels of the store in metrics. */
  #labels = '';
  #taken = 0;

  constructor(rpc: Rpc, pd: LeaderContext, call: ServerCall, queue: HeartbeatQueue, quiet: QuietHeartbeat) {
    this.#queue = queue;
    this.#quiet = quiet;
    this.#rpc = rpc;
    this.#pd = pd;
    this.#call = call;
  }

  message(bytes: Uint8Array): void {
    this.#queue.add(this.#call, this, bytes);
  }

  take(bytes: Uint8Array): void {
    const isTimed = this.#taken++ % TIMED_EACH === 0;
    const beganMs = isTimed ? this.#pd.clock.monotonicMs() : 0;
    this.#takeAny(bytes);
    if (isTimed) this.#pd.metrics.times.heartbeat(this.#labels, this.#pd.clock.monotonicMs() - beganMs);
  }

  #takeAny(bytes: Uint8Array): void {
    try {
      if (!this.#takeQuiet(bytes)) this.#take(bytes);
    } catch (error) {
      this.#rpc.fail(this.#call, error);
    }
  }

  /** HOT: in most heartbeats, only the traffic statistics have changed. */
  #takeQuiet(bytes: Uint8Array): boolean {
    const region = this.#quiet.read(bytes);
    const { leaderStore, clusterId } = this.#quiet;
    if (region === undefined || leaderStore !== this.#storeId || clusterId !== this.#pd.clusterId) return false;
    if (this.#call.closed || this.#pd.cluster.missing !== undefined) return false;
    this.#pd.cluster.regions.quiet(region, this.#quiet);
    countTraffic(this.#pd, region, this.#labels);
    this.#pd.replication.regionReported(region.meta.id, undefined);
    this.#pd.metrics.regionHeartbeat(leaderStore, true);
    return true;
  }

  #take(bytes: Uint8Array): void {
    const request = pdpb.RegionHeartbeatRequest.decode(bytes);
    const mismatch = this.#rpc.mismatch(request.header);
    if (mismatch !== undefined) {
      this.#finish(CLUSTER_MISMATCH_STATUS, mismatch);
      return;
    }
    const { cluster } = this.#pd;
    const problem = cluster.missing ?? this.#bind(request.leader);
    if (problem === undefined && this.#call.closed) return;
    const failure = problem ?? cluster.regions.heartbeat(request);
    const region = failure === undefined ? cluster.regions.tree.byId(request.region?.id ?? 0) : undefined;
    if (region !== undefined) {
      countTraffic(this.#pd, region, this.#labels);
      this.#pd.replication.regionReported(region.meta.id, request.replicationStatus);
    }
    this.#pd.metrics.regionHeartbeat(request.leader?.storeId ?? 0, failure === undefined);
    if (failure !== undefined && this.#call.writable) {
      this.#call.send(pdpb.RegionHeartbeatResponse, { header: this.#rpc.failed(failure) });
    }
  }

  #bind(leader: metapb.Peer | undefined): Failure | undefined {
    if (leader === undefined) return unknown('invalid region heartbeat: region has no leader');
    if (leader.storeId === this.#storeId) return undefined;
    const store = this.#pd.cluster.stores.get(leader.storeId);
    if (store === undefined) {
      this.#finish(Status.UNKNOWN, `invalid store ID ${leader.storeId}, not found`);
      return undefined;
    }
    this.#storeId = leader.storeId;
    this.#labels = this.#pd.metrics.streamBound(store.meta);
    this.#pd.cluster.streams.bind(leader.storeId, this.#call);
    return undefined;
  }

  #finish(status: Status, message: string): void {
    this.#pd.cluster.streams.unbind(this.#call);
    this.#call.finish(status, message);
  }

  halfClosed(): void {
    this.#finish(Status.OK, '');
  }

  cancelled(): void {
    this.#pd.cluster.streams.unbind(this.#call);
  }
}

/** Records the traffic for the console's heat map and for metrics. */
function countTraffic({ cluster, clock, metrics }: LeaderContext, region: RegionInfo, labels: string): void {
  const { startKey, endKey, stats } = region;
  const { seconds, writtenBytes, readBytes, writtenKeys, readKeys } = stats;
  const nowMs = clock.wallMs();
  metrics.reports.region(stats);
  if (stats.reportedSeconds > 0) metrics.times.heartbeatDelay(labels, Math.floor(nowMs / 1000) - stats.reportedSeconds);
  cluster.traffic.add(nowMs, {
    startKey,
    endKey,
    seconds,
    amounts: [writtenBytes, readBytes, writtenKeys, readKeys],
  });
}
