/**
 * Pure functions that compute a region after a membership change, a split or a merge. Regions are never modified in
 * place, so callers can compare an older region with the current one.
 *
 * Epochs change as in TiKV. A membership change increases confVer by the number of changes. A split into n + 1 regions
 * increases version by n. PrepareMerge increments both, RollbackMerge increments version, and a merged region's version
 * exceeds those of both inputs.
 */
import { assert, compareBytes, copyBytes, equalBytes, isBeforeEnd, must } from '@tessera/base';
import { Peer, PeerRole, type RangeFence, Region, RegionEpoch } from '@tessera/proto/metapb';
import type { BatchSplitRequest, ChangePeerRequest, RaftRequestHeader } from '@tessera/proto/raft_cmdpb';
import { ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState } from '@tessera/raft';
import { fencesWithin } from '@tessera/storage';

export function newPeer(id: number, storeId: number, role: PeerRole = PeerRole.Voter): Peer {
  const peer = new Peer();
  peer.id = id;
  peer.storeId = storeId;
  peer.role = role;
  return peer;
}

export function newEpoch(confVer: number, version: number): RegionEpoch {
  const epoch = new RegionEpoch();
  epoch.confVer = confVer;
  epoch.version = version;
  return epoch;
}

export function newRegion(
  id: number,
  startKey: Uint8Array,
  endKey: Uint8Array,
  epoch: RegionEpoch,
  peers: readonly Peer[],
  fences?: readonly RangeFence[],
): Region {
  const region = new Region();
  region.id = id;
  region.startKey = startKey;
  region.endKey = endKey;
  region.regionEpoch = epoch;
  region.peers = peers;
  if (fences !== undefined) region.rangeFences = fences;
  return region;
}

export function confVer(region: Region): number {
  return region.regionEpoch?.confVer ?? 0;
}

export function version(region: Region): number {
  return region.regionEpoch?.version ?? 0;
}

/**
 * A peer created by a message is uninitialized. It knows neither its range nor its members, so its region has no peers.
 */
export function isInitialized(region: Region): boolean {
  return region.peers.length > 0;
}

export function peerById(region: Region, id: number): Peer | undefined {
  return region.peers.find((peer) => peer.id === id);
}

export function peerOnStore(region: Region, storeId: number): Peer | undefined {
  return region.peers.find((peer) => peer.storeId === storeId);
}

export function sameEpoch(a: RegionEpoch | undefined, b: RegionEpoch | undefined): boolean {
  return (a?.version ?? 0) === (b?.version ?? 0) && (a?.confVer ?? 0) === (b?.confVer ?? 0);
}

/** Whether `a` is newer than `b`. Both parts of a region's epoch only increase. */
export function isNewerEpoch(a: RegionEpoch | undefined, b: RegionEpoch | undefined): boolean {
  return (a?.version ?? 0) > (b?.version ?? 0) || (a?.confVer ?? 0) > (b?.confVer ?? 0);
}

export function isJointRegion(region: Region): boolean {
  return region.peers.some(({ role }) => role === PeerRole.IncomingVoter || role === PeerRole.DemotingVoter);
}

/** Whether the regions are adjacent. */
export function areSiblings(a: Region, b: Region): boolean {
  return endsAt(a, b) || endsAt(b, a);
}

function endsAt(left: Region, right: Region): boolean {
  return left.endKey.length > 0 && equalBytes(left.endKey, right.startKey);
}

/** Whether both regions have members on the same stores, in the same roles. */
export function areOnSameStores(a: Region, b: Region): boolean {
  return (
    a.peers.length === b.peers.length && a.peers.every(({ storeId, role }) => peerOnStore(b, storeId)?.role === role)
  );
}

/** Whether both have the same id, epoch and key range. */
export function areEqual(a: Region, b: Region): boolean {
  return (
    a.id === b.id &&
    sameEpoch(a.regionEpoch, b.regionEpoch) &&
    equalBytes(a.startKey, b.startKey) &&
    equalBytes(a.endKey, b.endKey)
  );
}

/** Returns the region's raft configuration. */
export function confStateOf(region: Region): ConfState {
  const state = new ConfState();
  const ids = (...roles: PeerRole[]): number[] =>
    region.peers
      .filter(({ role }) => roles.includes(role))
      .map(({ id }) => id)
      .sort((a, b) => a - b);
  state.voters = ids(PeerRole.Voter, PeerRole.IncomingVoter);
  state.learners = ids(PeerRole.Learner);
  if (isJointRegion(region)) {
    state.votersOutgoing = ids(PeerRole.Voter, PeerRole.DemotingVoter);
    state.learnersNext = ids(PeerRole.DemotingVoter);
  }
  return state;
}

/**
 * Converts `changes` for raft. No changes leave a joint configuration, one is a simple change, and several enter one.
 */
export function toConfChange(changes: readonly ChangePeerRequest[], context: Uint8Array): ConfChangeV2 {
  const change = new ConfChangeV2();
  change.context = context;
  change.transition = changes.length > 1 ? ConfChangeTransition.Explicit : ConfChangeTransition.Auto;
  change.changes = changes.map(({ changeType, peer }) => {
    const single = new ConfChangeSingle();
    single.changeType = changeType;
    single.nodeId = peer?.id ?? 0;
    return single;
  });
  return change;
}

/**
 * The rules for applying a membership change. All replicas must use the same rules, because a split assigns the new
 * peer ids in the order of `Region.peers`.
 *
 *   tikv      A peer keeps its position when its role changes. A removal must match the peer exactly.
 *   appending A peer whose role changes moves to the end. Only the replay of old log entries uses these rules.
 */
export type MemberRules = 'tikv' | 'appending';

/** The header of a membership change names its proposer, except in entries from before `SINCE.memberRules`. */
export function rulesOf(header: RaftRequestHeader | undefined): MemberRules {
  return header?.peer === undefined ? 'appending' : 'tikv';
}

/** Returns the region after the changes, or the reason why they are invalid (TiKV's `exec_change_peer_v2`). */
export function changeMembers(
  region: Region,
  changes: readonly ChangePeerRequest[],
  rules: MemberRules = 'tikv',
): Region | string {
  const next = changes.length === 0 ? leaveJoint(region) : changeRoles(region, changes, rules);
  if (typeof next === 'string') return next;
  const voters = next.peers.filter(({ role }) => role === PeerRole.Voter || role === PeerRole.IncomingVoter);
  return voters.length === 0 ? 'a region needs a voter' : next;
}

function leaveJoint(region: Region): Region | string {
  if (!isJointRegion(region)) return 'the region is not in joint state';
  let fixed = 0;
  const peers = region.peers.map((peer) => {
    if (peer.role !== PeerRole.IncomingVoter && peer.role !== PeerRole.DemotingVoter) return peer;
    fixed++;
    return newPeer(peer.id, peer.storeId, peer.role === PeerRole.IncomingVoter ? PeerRole.Voter : PeerRole.Learner);
  });
  return withPeers(region, peers, fixed);
}

function changeRoles(region: Region, changes: readonly ChangePeerRequest[], rules: MemberRules): Region | string {
  if (isJointRegion(region)) return 'the region is in joint state';
  const joint = changes.length > 1;
  let peers = region.peers;
  const seen = new Set<number>();
  for (const { changeType, peer } of changes) {
    if (peer === undefined || peer.id === 0 || peer.storeId === 0)
      return 'a change must specify a peer id and a store id';
    if (seen.has(peer.id)) return `peer ${peer.id} is changed twice`;
    seen.add(peer.id);
    const present = peers.find(({ storeId }) => storeId === peer.storeId);
    if (present !== undefined && present.id !== peer.id) return `store ${peer.storeId} has peer ${present.id}`;
    const role = roleAfter(changeType, present?.role, joint);
    if (typeof role === 'string') return role;
    if (rules === 'tikv' && role === undefined && present?.role !== peer.role) {
      return `peer ${peer.id} has a different role than the removal request specifies`;
    }
    const at = peers.findIndex(({ id }) => id === peer.id);
    const next = role === undefined ? [] : [newPeer(peer.id, peer.storeId, role)];
    if (rules === 'tikv' && at >= 0) peers = peers.toSpliced(at, 1, ...next);
    else peers = [...peers.filter(({ id }) => id !== peer.id), ...next];
  }
  return withPeers(region, peers, changes.length);
}

/** Returns the peer's new role, undefined if the peer is removed, or an error message. */
function roleAfter(changeType: number, role: PeerRole | undefined, joint: boolean): PeerRole | undefined | string {
  switch (changeType) {
    case ConfChangeType.AddNode:
      if (role === PeerRole.Voter) return 'the peer is already a voter';
      return joint ? PeerRole.IncomingVoter : PeerRole.Voter;
    case ConfChangeType.AddLearnerNode:
      if (role === PeerRole.Learner) return 'the peer is already a learner';
      return joint && role === PeerRole.Voter ? PeerRole.DemotingVoter : PeerRole.Learner;
    case ConfChangeType.RemoveNode:
      if (role === undefined) return 'the peer is not a member of the region';
      if (joint && role === PeerRole.Voter) return 'can not remove voter directly';
      return undefined;
    default:
      return 'unknown change type';
  }
}

function withPeers(region: Region, peers: readonly Peer[], changes: number): Region {
  return newRegion(
    region.id,
    region.startKey,
    region.endKey,
    newEpoch(confVer(region) + changes, version(region)),
    peers,
    region.rangeFences,
  );
}

/** Returns the source after PrepareMerge. Its epoch is newer, so commands proposed at the old epoch are rejected. */
export function prepareMerge(region: Region): Region {
  const epoch = newEpoch(confVer(region) + 1, version(region) + 1);
  const { id, startKey, endKey, peers, rangeFences } = region;
  return newRegion(id, startKey, endKey, epoch, peers, fencesWithin(rangeFences, startKey, endKey));
}

export function rollbackMerge(region: Region): Region {
  const epoch = newEpoch(confVer(region), version(region) + 1);
  return newRegion(region.id, region.startKey, region.endKey, epoch, region.peers, region.rangeFences);
}

/** Returns `target` extended by the range of the adjacent `source`. */
export function commitMerge(target: Region, source: Region): Region {
  assert(areSiblings(target, source), 'merged regions are adjacent');
  const epoch = newEpoch(confVer(target), Math.max(version(target), version(source)) + 1);
  const [left, right] = endsAt(target, source) ? [target, source] : [source, target];
  const fences = fencesWithin([...left.rangeFences, ...right.rangeFences], left.startKey, right.endKey);
  return newRegion(target.id, left.startKey, right.endKey, epoch, target.peers, fences);
}

/**
 * Returns the region with a flashback started, or finished if `startTs` is undefined. The epoch keeps its value, as in
 * TiKV, but is a new object, so that writes from before and after are not batched together.
 */
export function withFlashback(
  { id, startKey, endKey, regionEpoch, peers, rangeFences }: Region,
  startTs: bigint | undefined,
): Region {
  const epoch = newEpoch(regionEpoch?.confVer ?? 0, regionEpoch?.version ?? 0);
  const region = newRegion(id, startKey, endKey, epoch, peers, rangeFences);
  if (startTs !== undefined) {
    region.isInFlashback = true;
    region.flashbackStartTs = startTs;
  }
  return region;
}

export function withFences(region: Region, rangeFences: readonly RangeFence[]): Region {
  return Object.assign(new Region(), region, { rangeFences });
}

export interface SplitResult {
  /** The region that keeps its id. */
  readonly derived: Region;
  /** The new regions, in key order. */
  readonly created: readonly Region[];
}

/** Returns the result of a split, or the reason why it is invalid. The checks follow TiKV's `validate_split_region`. */
export function splitRegion(region: Region, split: BatchSplitRequest): SplitResult | string {
  const { requests } = split;
  if (requests.length === 0) return 'no split keys';
  let previous = region.startKey;
  for (const { splitKey, newPeerIds, newRegionId } of requests) {
    if (splitKey.length === 0 || compareBytes(splitKey, previous) <= 0)
      return 'split keys must increase within the region';
    if (!isBeforeEnd(splitKey, region.endKey)) return 'split key is outside the region';
    if (newPeerIds.length !== region.peers.length || newPeerIds.includes(0) || newRegionId === 0)
      return 'a split needs a new region id and one new peer id for each peer';
    previous = splitKey;
  }
  const epoch = newEpoch(confVer(region), version(region) + requests.length);
  const bounds = [region.startKey, ...requests.map(({ splitKey }) => copyBytes(splitKey)), region.endKey];
  const bound = (at: number): Uint8Array => must(bounds[at], 'a bound of a split');
  const part = (id: number, at: number, peers: readonly Peer[]): Region =>
    newRegion(id, bound(at), bound(at + 1), epoch, peers, fencesWithin(region.rangeFences, bound(at), bound(at + 1)));
  const rightDerive = split.rightDerive;
  const created = requests.map(({ newRegionId, newPeerIds }, i) => {
    const at = rightDerive ? i : i + 1;
    const peers = region.peers.map((peer, p) => newPeer(newPeerIds[p] as number, peer.storeId, peer.role));
    return part(newRegionId, at, peers);
  });
  const at = rightDerive ? requests.length : 0;
  return { derived: part(region.id, at, region.peers), created };
}
