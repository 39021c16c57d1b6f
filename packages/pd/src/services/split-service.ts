/** pdpb.PD: splits, scattering and operators. */
import { utf8 } from '@tessera/base';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { Failure, unknown } from '../cluster/failure.ts';
import { splitRegions } from '../cluster/region-splitter.ts';
import type { PdContext } from '../context.ts';
import type { OperatorState } from '../schedule/operator.ts';
import { NOT_FOUND } from './region-lookup.ts';
import { scatterRegions } from './region-scatterer.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;

export function registerSplitService(rpc: Rpc, pd: PdContext): void {
  const { cluster } = pd;
  const ask = async (region: metapb.Region | undefined, count: number, isWanted: boolean) => {
    if (!pd.settings.current['schedule.enable-tikv-split-region']) {
      return unknown('[PD:schedule:ErrSchedule]schedule failed to process tikv split');
    }
    const refusal = pd.scheduling.rejectsSplit(region?.id ?? 0, isWanted);
    if (refusal !== undefined) return unknown(refusal);
    if (pd.replication.pausesSplits) return unknown('region split is paused by replication mode');
    if (pd.recovery.isRunning) return unknown('unsafe recovery is running, so regions cannot be split');
    const ids = await cluster.askSplit(region, count);
    if (ids instanceof Failure) return ids;
    pd.scheduling.splitAsked([region?.id ?? 0, ...ids.map(({ regionId }) => regionId)]);
    return ids;
  };
  rpc.pd(PD.AskSplit, async ({ region }) => {
    const ids = await ask(region, 1, true);
    if (ids instanceof Failure) return ids;
    return { newRegionId: ids[0]?.regionId, newPeerIds: ids[0]?.peerIds };
  });
  rpc.pd(PD.AskBatchSplit, async ({ region, splitCount, reason }) => {
    const ids = await ask(region, splitCount, reason === pdpb.SplitReason.ADMIN);
    if (ids instanceof Failure) return ids;
    return { ids: ids.map(({ regionId, peerIds }) => ({ newRegionId: regionId, newPeerIds: peerIds })) };
  });
  const record = async (parts: readonly metapb.Region[]) =>
    cluster.missing ?? (await cluster.regions.split(parts, pd.tasks.raft, pd.closing)) ?? {};
  rpc.pd(PD.ReportSplit, ({ left, right }) => {
    if (left === undefined || right === undefined) return unknown('invalid split report: a side is missing');
    return record([left, right]);
  });
  rpc.pd(PD.ReportBatchSplit, ({ regions }) => record(regions));
  rpc.pd(PD.SplitRegions, async ({ splitKeys, retryLimit }) => {
    if (cluster.missing !== undefined) return cluster.missing;
    const { regionIds, percentage } = await splitRegions(pd, splitKeys, retryLimit);
    return { regionsId: regionIds, finishedPercentage: percentage };
  });
  rpc.pd(PD.SplitAndScatterRegions, async ({ splitKeys, group, retryLimit }) => {
    if (cluster.missing !== undefined) return cluster.missing;
    const { regionIds, percentage } = await splitRegions(pd, splitKeys, retryLimit);
    const scattered = await scatterRegions(pd, regionIds, group, retryLimit);
    return {
      regionsId: regionIds,
      splitFinishedPercentage: percentage,
      scatterFinishedPercentage: scattered.percentage,
    };
  });
  rpc.pd(PD.ScatterRegion, async (request) => {
    if (cluster.missing !== undefined) return cluster.missing;
    const single = request.region?.id ?? request.regionId;
    if (request.regionsId.length === 0 && cluster.regions.tree.byId(single) === undefined) return NOT_FOUND;
    const wanted = request.regionsId.length > 0 ? request.regionsId : [single];
    const { percentage, failures } = await scatterRegions(pd, wanted, request.group, request.retryLimit);
    const [why] = failures.values();
    // A request for a single region fails with the reason. A request for several lists the failed regions.
    if (request.regionsId.length === 0 && why !== undefined) return unknown(why);
    return { finishedPercentage: percentage, failedRegionsId: [...failures.keys()] };
  });
  rpc.pd(PD.GetOperator, ({ regionId }) => {
    const operator = pd.scheduling.operators.latest(regionId);
    if (operator === undefined) return NOT_FOUND;
    const status = STATUSES[operator.state];
    return { regionId, desc: utf8(operator.desc), kind: utf8(operator.kind), status };
  });
}

const STATUSES: Readonly<Record<OperatorState, pdpb.OperatorStatus>> = {
  running: pdpb.OperatorStatus.RUNNING,
  success: pdpb.OperatorStatus.SUCCESS,
  timeout: pdpb.OperatorStatus.TIMEOUT,
  cancelled: pdpb.OperatorStatus.CANCEL,
  replaced: pdpb.OperatorStatus.REPLACE,
};
