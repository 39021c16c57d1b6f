/**
 * Computes the next recovery step for each surviving store from the latest reports. A function returns undefined if its
 * kind of step is not needed.
 */
import { fromLatin1, type KeyRange, toHex } from '@tessera/base';
import { PeerRole, type RegionInit } from '@tessera/proto/metapb';
import type { RecoveryPlanInit } from '@tessera/proto/pdpb';
import { overlap } from '../cluster/region-info.ts';
import { type Survey, spanOf } from './survey.ts';

export interface Plans {
  readonly byStore: ReadonlyMap<number, RecoveryPlanInit>;
  /** Human-readable descriptions of the actions, by store. */
  readonly actions: Readonly<Record<string, readonly string[]>>;
}

/**
 * Tombstones a TiFlash peer that has the most complete log of a region. It cannot become the leader, and it would
 * conflict with a leader that has a shorter log.
 */
export function endLearners(survey: Survey, neverLead: ReadonlySet<number>): Plans | undefined {
  const byStore = new Map<number, { readonly tombstones: number[] }>();
  for (const { region } of survey.newest) {
    const best = survey.hasQuorum(region) ? undefined : survey.bestLeader(region.id);
    if (best === undefined || !neverLead.has(best.storeId)) continue;
    const plan = byStore.get(best.storeId) ?? { tombstones: [] };
    byStore.set(best.storeId, plan);
    plan.tombstones.push(region.id);
  }
  const described = [...byStore].map(
    ([id, { tombstones }]) => [id, [`tombstone the peers of regions: ${tombstones.join(', ')}`]] as const,
  );
  return byStore.size === 0 ? undefined : { byStore, actions: actionsOf(described) };
}

/** Chooses a force leader for each region without a quorum. */
export function forceLeaders(survey: Survey, stores: readonly number[], mergesOnly: boolean): Plans | undefined {
  const wanted = new Map<number, { readonly regions: number[]; readonly failed: Set<number> }>();
  for (const { region, report } of survey.newest) {
    if (survey.hasQuorum(region) || survey.forcedLeader(region.id) !== undefined) continue;
    if (mergesOnly && !report.hasCommitMerge) continue;
    const leader = survey.bestLeader(region.id);
    if (leader === undefined) continue;
    const own = wanted.get(leader.storeId) ?? { regions: [], failed: new Set() };
    own.regions.push(region.id);
    for (const { storeId } of survey.lostMembers(leader.region)) own.failed.add(storeId);
    wanted.set(leader.storeId, own);
  }
  if (wanted.size === 0) return undefined;
  // Send a `forceLeader` part to every store, because a plan without one would make a store exit force leadership.
  const byStore = new Map<number, RecoveryPlanInit>();
  for (const id of stores) {
    const { regions = [], failed = [] } = wanted.get(id) ?? {};
    byStore.set(id, { forceLeader: { enterForceLeaders: regions, failedStores: [...failed] } });
  }
  const described = [...wanted].map(
    ([id, { regions }]) => [id, [`force leader on regions: ${regions.join(', ')}`]] as const,
  );
  return { byStore, actions: actionsOf(described) };
}

/**
 * Makes force leaders demote the lost voters, and tombstones the peers of regions that newer regions have superseded.
 */
export function demotions(survey: Survey): Plans | undefined {
  const byStore = new Map<
    number,
    { demotes: NonNullable<RecoveryPlanInit['demotes']>[number][]; tombstones: number[] }
  >();
  const described = new Map<number, string[]>();
  const planOf = (storeId: number, text: string) => {
    const plan = byStore.get(storeId) ?? { demotes: [], tombstones: [] };
    byStore.set(storeId, plan);
    described.set(storeId, [...(described.get(storeId) ?? []), text]);
    return plan;
  };
  for (const { region } of survey.newest) {
    const leader = survey.hasQuorum(region) ? undefined : survey.forcedLeader(region.id);
    if (leader === undefined) continue;
    // No demotion is needed if leaving the joint state restores the quorum.
    const failedVoters = survey.hasQuorum(leader.region, true) ? [] : survey.lostMembers(leader.region);
    const text = `region ${region.id} demotes peers ${failedVoters.map(({ id, storeId }) => `${id} on store ${storeId}`).join(', ')}`;
    planOf(leader.storeId, text).demotes.push({ regionId: region.id, failedVoters });
  }
  const kept = new Set(survey.newest.map(({ region }) => region.id));
  for (const [regionId, peers] of survey.peers) {
    if (kept.has(regionId)) continue;
    for (const { storeId, region } of peers) {
      if (region.peers.length > 0 && survey.hasQuorum(region)) continue;
      planOf(storeId, `tombstone the peer of region ${regionId}`).tombstones.push(regionId);
    }
  }
  return byStore.size === 0 ? undefined : { byStore, actions: actionsOf([...described]) };
}

/** Returns the key ranges that no surviving region covers. */
export function holesOf(survey: Survey): (KeyRange<string> & { readonly storeId: number })[] {
  const holes: (KeyRange<string> & { storeId: number })[] = [];
  let end: string | undefined = '';
  let storeId = 0;
  for (const survivor of survey.newest) {
    const span = spanOf(survivor.region);
    if (end !== undefined && span.startKey !== end)
      holes.push({ startKey: end, endKey: span.startKey, storeId: survivor.storeId });
    end = span.endKey || undefined;
    storeId = survivor.storeId;
  }
  if (end !== undefined) holes.push({ startKey: end, endKey: '', storeId });
  return holes;
}

/** Returns an error message if a surviving peer has keys in one of the holes. */
export function overlapOf(survey: Survey, holes: readonly KeyRange<string>[]): string | undefined {
  for (const [id, peers] of survey.peers) {
    for (const { region, storeId } of peers) {
      if (region.peers.length === 0) continue;
      const span = spanOf(region);
      if (holes.some((hole) => overlap(hole, span))) {
        return `the peer of region ${id} on store ${storeId} has keys in the range of a new empty region`;
      }
    }
  }
  return undefined;
}

/**
 * Creates an empty region for each hole. `stores` lists the stores that can lead and must not be empty. `takeId`
 * returns a new ID, or undefined if none is available yet.
 */
export function emptyRegions(
  holes: readonly (KeyRange<string> & { readonly storeId: number })[],
  stores: readonly number[],
  takeId: () => number | undefined,
): (Plans & { readonly regions: readonly RegionInit[] }) | 'no ids yet' {
  const byStore = new Map<number, { creates: RegionInit[] }>();
  const described = new Map<number, string[]>();
  const regions: RegionInit[] = [];
  for (const [i, hole] of holes.entries()) {
    const [id, peerId] = [takeId(), takeId()];
    if (id === undefined || peerId === undefined) return 'no ids yet';
    const storeId = stores.includes(hole.storeId) ? hole.storeId : (stores[i % stores.length] as number);
    const region: RegionInit = {
      id,
      startKey: fromLatin1(hole.startKey),
      endKey: fromLatin1(hole.endKey),
      regionEpoch: { confVer: 1, version: 1 },
      peers: [{ id: peerId, storeId, role: PeerRole.Voter }],
    };
    regions.push(region);
    const plan = byStore.get(storeId) ?? { creates: [] };
    plan.creates.push(region);
    byStore.set(storeId, plan);
    described.set(storeId, [...(described.get(storeId) ?? []), `create region ${id}: ${describeRange(hole)}`]);
  }
  return { byStore, regions, actions: actionsOf([...described]) };
}

function describeRange({ startKey, endKey }: KeyRange<string>): string {
  return `[${toHex(startKey)}, ${toHex(endKey) || 'end'})`;
}

function actionsOf(described: readonly (readonly [storeId: number, texts: readonly string[]])[]): Plans['actions'] {
  return Object.fromEntries(described.map(([id, texts]) => [`store ${id}`, texts]));
}
