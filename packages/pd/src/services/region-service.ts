/** pdpb.PD: region lookups and the heartbeat streams. */
import * as pdpb from '@tessera/proto/pdpb';
import { QuietHeartbeat } from '../cluster/quiet-heartbeat.ts';
import type { LeaderContext } from '../context.ts';
import { HeartbeatQueue } from './heartbeat-queue.ts';
import { RegionHeartbeatStream } from './region-heartbeat.ts';
import { registerRegionLookups } from './region-lookup.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;

export function registerRegionService(rpc: Rpc, pd: LeaderContext): void {
  const { cluster } = pd;
  registerRegionLookups(rpc, {
    tree: cluster.regions.tree,
    clock: pd.clock,
    tasks: pd.tasks,
    queried: (query) => pd.metrics.times.regionsQueried(query),
    get missing() {
      return cluster.missing;
    },
  });
  registerHeartbeats(rpc, pd);
}

function registerHeartbeats(rpc: Rpc, pd: LeaderContext): void {
  const queue = new HeartbeatQueue(pd.tasks);
  const quiet = new QuietHeartbeat((id) => pd.cluster.regions.tree.byId(id));
  rpc.stream(PD.RegionHeartbeat, (call) => {
    pd.witnesses?.noteRequestOfStore();
    return new RegionHeartbeatStream(rpc, pd, call, queue, quiet);
  });
  rpc.stream(PD.ReportBuckets, (call) => ({
    message: (bytes) => {
      const { header, buckets } = pdpb.ReportBucketsRequest.decode(bytes);
      if (rpc.rejectsCluster(call, header) || buckets === undefined) return;
      pd.cluster.regions.reportBuckets(buckets);
      const storeId = pd.cluster.regions.tree.byId(buckets.regionId)?.leader?.storeId ?? 0;
      pd.metrics.bucketReport(storeId, buckets.periodInMs);
      for (const { degree } of pd.hotBuckets.report(buckets)) pd.metrics.reports.bucket(degree);
    },
    halfClosed: () => call.reply(pdpb.ReportBucketsResponse, { header: rpc.header }),
  }));
}
