/** Converts regions and operators to the console's row types. */
import { toHex } from '@tessera/base';
import type { OperatorRow, PeerCell, RegionRow } from '@tessera/dashboard/api';
import type * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../cluster/region-info.ts';
import { downSeconds, isPending } from '../cluster/region-peers.ts';
import type { PdContext } from '../context.ts';
import type { Operator } from '../schedule/operator.ts';
import { describeStep } from '../schedule/steps.ts';

/** Indexed by `metapb.PeerRole`. */
const ROLES = ['voter', 'learner', 'joining', 'leaving'] as const;

/** A leader reports a peer as down only after minutes, and a region whose leader is down reports nothing. */
export function isOnSilentStore({ cluster: { stores } }: PdContext, { storeId }: metapb.Peer): boolean {
  const store = stores.get(storeId);
  const state = store && stores.reportedState(store);
  return state === 'Disconnected' || state === 'Down';
}

function peerCell(pd: PdContext, region: RegionInfo, peer: metapb.Peer): PeerCell {
  const { id, storeId, role } = peer;
  const shown = region.leader?.id === id ? 'leader' : (ROLES[role] ?? 'voter');
  if (downSeconds(region, id) > 0 || isOnSilentStore(pd, peer)) return { storeId, role: shown, trouble: 'down' };
  return isPending(region, id) ? { storeId, role: shown, trouble: 'catching up' } : { storeId, role: shown };
}

export function regionRow(pd: PdContext, region: RegionInfo): RegionRow {
  const { meta, stats } = region;
  const rate = (amount: number): number => (stats.seconds === 0 ? 0 : amount / stats.seconds);
  return {
    id: meta.id,
    startKey: toHex(meta.startKey),
    endKey: toHex(meta.endKey),
    peers: meta.peers.map((peer) => peerCell(pd, region, peer)).sort((a, b) => a.storeId - b.storeId),
    sizeMib: stats.approximateSizeMib,
    keys: stats.approximateKeys,
    readBytes: rate(stats.readBytes),
    writtenBytes: rate(stats.writtenBytes),
  };
}

export function operatorRow(pd: PdContext, operator: Operator): OperatorRow {
  const { state, createdMs, finishedMs, finishedWallMs } = operator;
  const isRunning = state === 'running';
  const durationMs = (isRunning ? pd.clock.monotonicMs() : finishedMs) - createdMs;
  return {
    regionId: operator.regionId,
    what: `${operator.desc}: ${operator.brief}`,
    why: operator.reason,
    steps: operator.steps.map(describeStep),
    step: operator.step,
    state,
    outcome: operator.outcome,
    startedMs: (isRunning ? pd.clock.wallMs() : finishedWallMs) - durationMs,
    durationMs,
  };
}
