/**
 * Balances the leaders of key ranges while PD is unavailable, within the grants that PD has issued before. A grant's
 * lease starts at this store's last contact with PD. Balancing stops as soon as PD is reachable again. Membership
 * changes are always left to PD.
 */

import { describeError, fromUtf8, type Logger, rangeCovers } from '@tessera/base';
import { type BalanceGrant, PD_KEYS, parseBalanceGrant } from '@tessera/codec';
import { type Clock, PeriodicTask } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import { PeerRole } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { RaftStoreApi, Replica } from '@tessera/raftstore';
import { chooseMove, type SharedRegion } from './choice.ts';

const TICK_MS = 1000;
/**
 * How long PD must be unavailable. This is longer than a PD election, and longer than PD keeps transferring leaders to
 * a store that misses heartbeats.
 */
const PD_DOWN_MS = 30_000;
/** A peer that has not responded for this long is not given a leadership. */
const SILENT_MS = 10_000;

export interface RangeBalanceOptions {
  readonly clock: Clock;
  readonly pd: PdClient;
  readonly store: RaftStoreApi;
  readonly log: Logger;
  /** Whether a stream to PD is open. */
  readonly hasContact: () => boolean;
  readonly instruct: (step: pdpb.RegionHeartbeatResponse) => void;
}

/** Runs until `parts` is disposed. */
export function openRangeBalance(options: RangeBalanceOptions, parts: AsyncDisposableStack): void {
  const { clock, pd, log, hasContact } = options;
  const closing = new AbortController();
  parts.defer(async () => closing.abort());
  let grants: readonly BalanceGrant[] = [];
  const take = (pairs: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): void => {
    grants = pairs.flatMap(({ key, value }) => {
      try {
        return [parseBalanceGrant(value)];
      } catch (error) {
        log.warn?.('ignored an invalid balance grant from PD', { key: fromUtf8(key), error: describeError(error) });
        return [];
      }
    });
  };
  void pd.follow(PD_KEYS.balanceGrants, take, closing.signal);
  let lastContactMs = clock.monotonicMs();
  const movedMs = new Map<BalanceGrant, number>();
  const tick = (): void => {
    const nowMs = clock.monotonicMs();
    if (hasContact()) {
      lastContactMs = nowMs;
      movedMs.clear();
    }
    for (const grant of nowMs - lastContactMs < PD_DOWN_MS ? [] : grants) {
      const isDue = nowMs - (movedMs.get(grant) ?? 0) >= 60_000 / grant.movesPerMinute;
      if (isDue && nowMs - lastContactMs < grant.leaseMs && moveOne(options, grant)) movedMs.set(grant, nowMs);
    }
  };
  const ticks = new PeriodicTask(clock, TICK_MS, tick).start();
  parts.defer(() => ticks.close());
}

function moveOne({ store, log, instruct }: RangeBalanceOptions, grant: BalanceGrant): boolean {
  const shared = [...store.replicas.all()].flatMap((peer) => sharedOf(store, peer, grant));
  const choice = chooseMove(store.storeId, shared);
  const region = choice === undefined ? undefined : store.replicas.get(choice.regionId)?.region;
  const peer = region?.peers.find(({ storeId }) => storeId === choice?.to);
  if (region === undefined || peer === undefined) return false;
  log.info?.('PD is unavailable: transferring a leader to a store with fewer leaders', {
    region: region.id,
    store: peer.storeId,
  });
  const step = { regionId: region.id, regionEpoch: region.regionEpoch, transferLeader: { peer } };
  instruct(pdpb.RegionHeartbeatResponse.decode(pdpb.RegionHeartbeatResponse.encode(step)));
  return true;
}

/** Skips regions that are in a membership change or whose leader is unknown. */
function sharedOf(store: RaftStoreApi, peer: Replica, grant: BalanceGrant): SharedRegion[] {
  const { region, leader } = peer;
  const voters = region.peers.filter(({ role }) => role === PeerRole.Voter);
  const isJoint = region.peers.some(({ role }) => role !== PeerRole.Voter && role !== PeerRole.Learner);
  if (leader === undefined || isJoint || !peer.initialized || !rangeCovers(grant, region)) return [];
  if (!voters.some(({ id }) => id === peer.peerId)) return [];
  const successors = voters.filter((one) => store.replicas.isUpToDate(region.id, one, SILENT_MS));
  const storesOf = (some: typeof voters): number[] => some.map(({ storeId }) => storeId);
  return [{ id: region.id, leader: leader.storeId, voters: storesOf(voters), successors: storesOf(successors) }];
}
