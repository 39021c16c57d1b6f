/** Summarizes the replicas on the surviving stores after other stores were permanently lost. */
import { type KeyRange, latin1, partitionPoint } from '@tessera/base';
import { type Peer, PeerRole, type Region } from '@tessera/proto/metapb';
import type { PeerReport, StoreReport } from '@tessera/proto/pdpb';
import { hasQuorumWithout } from '@tessera/raft';
import { epochOf, overlap } from '../cluster/region-info.ts';

/** A surviving peer and its report. */
export interface Survivor {
  readonly storeId: number;
  readonly report: PeerReport;
  readonly region: Region;
}

export function spanOf({ startKey, endKey }: Region): KeyRange<string> {
  return { startKey: latin1(startKey), endKey: latin1(endKey) };
}

export class Survey {
  /** The surviving peers by region ID. */
  readonly peers = new Map<number, Survivor[]>();
  /** The newest surviving region for each range, in key order. */
  readonly newest: readonly Survivor[];
  readonly #isLost: (storeId: number) => boolean;

  constructor(reports: ReadonlyMap<number, StoreReport>, isLost: (storeId: number) => boolean) {
    this.#isLost = isLost;
    for (const [storeId, { peerReports }] of reports) {
      for (const report of peerReports) {
        const region = report.regionState?.region;
        if (region === undefined) continue;
        const known = this.peers.get(region.id);
        const survivor = { storeId, report, region };
        if (known === undefined) this.peers.set(region.id, [survivor]);
        else known.push(survivor);
      }
    }
    this.newest = newestOf([...this.peers.values()]);
  }

  /**
   * Returns whether the surviving peers can elect a leader. With `incoming`, only the voters that remain after a joint
   * state count.
   */
  hasQuorum({ peers }: Region, incoming = false): boolean {
    return hasQuorumWithout(peers, ({ storeId }) => this.#isLost(storeId), incoming);
  }

  lostMembers({ peers }: Region): Peer[] {
    return peers.filter(({ storeId }) => this.#isLost(storeId));
  }

  forcedLeader(regionId: number): Survivor | undefined {
    return this.peers.get(regionId)?.find(({ report }) => report.isForceLeader);
  }

  /** Returns the peer with the most complete log, the one that Raft's voting rules would elect. */
  bestLeader(regionId: number): Survivor | undefined {
    let best: Survivor | undefined;
    for (const one of this.peers.get(regionId) ?? []) if (best === undefined || isAhead(one, best)) best = one;
    return best;
  }
}

/** Picks the newest version of each region and, among overlapping regions, the one with the newer epoch. */
function newestOf(regions: readonly (readonly Survivor[])[]): Survivor[] {
  const candidates = regions
    .map((peers) => peers.reduce((a, b) => (byEpoch(a.region, b.region) < 0 ? b : a)))
    // A peer that is waiting for its first snapshot has no region metadata.
    .filter(({ region }) => region.peers.length > 0)
    .sort((a, b) => byEpoch(b.region, a.region) || a.region.id - b.region.id);
  const taken: { readonly span: KeyRange<string>; readonly survivor: Survivor }[] = [];
  for (const survivor of candidates) {
    const span = spanOf(survivor.region);
    const at = partitionPoint(
      taken.length,
      (i) => (taken[i] as { span: KeyRange<string> }).span.startKey <= span.startKey,
    );
    const neighbours = [taken[at - 1], taken[at]];
    if (neighbours.some((other) => other !== undefined && overlap(other.span, span))) continue;
    taken.splice(at, 0, { span, survivor });
  }
  return taken.map(({ survivor }) => survivor);
}

function byEpoch(a: Region, b: Region): number {
  const [one, other] = [epochOf(a), epochOf(b)];
  return one.version - other.version || one.confVer - other.confVer;
}

function isAhead(a: Survivor, b: Survivor): boolean {
  const [one, other] = [ranksOf(a), ranksOf(b)];
  const at = one.findIndex((rank, i) => rank !== other[i]);
  return at >= 0 && (one[at] as number) > (other[at] as number);
}

/** Returns the criteria for choosing a leader, most significant first. */
function ranksOf({ storeId, report, region }: Survivor): readonly number[] {
  const { raftState, appliedIndex } = report;
  const last = raftState?.lastIndex ?? 0;
  const role = region.peers.find((peer) => peer.storeId === storeId)?.role;
  const votes = role === PeerRole.Learner || role === PeerRole.DemotingVoter ? 0 : 1;
  return [
    raftState?.hardState?.term ?? 0,
    Math.max(last, appliedIndex),
    last,
    raftState?.hardState?.commit ?? 0,
    votes,
  ];
}
