/** The region states that `/pd/api/v1/regions/check/...` lists, each as a predicate on one region. */
import * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { Stores } from '../cluster/stores.ts';
import type { PdConfig } from '../config/items.ts';
import type { RuleSet } from './rule-set.ts';

export interface CheckContext {
  /** How many peers the region should have. */
  readonly replicasOf: (region: RegionInfo) => number;
  readonly stores: Stores;
  /** A region up to this size may be merged. */
  readonly undersizedMib: number;
}

/** A region above these limits should have been split. They are TiKV's region-max-size and region-max-keys. */
const OVERSIZED_MIB = 384;
const OVERSIZED_KEYS = 3_840_000;

export function regionCheckContext(config: PdConfig, stores: Stores, rules: RuleSet): CheckContext {
  const maxReplicas = config['replication.max-replicas'];
  const byRules = config['replication.enable-placement-rules'];
  return {
    replicasOf: (region) => {
      // No rule applies to a region that is about to be split at a rule boundary.
      const wanted = byRules ? rules.applied(region) : [];
      return wanted.reduce((sum, { count }) => sum + count, 0) || maxReplicas;
    },
    stores,
    undersizedMib: config['schedule.max-merge-region-size'],
  };
}

export const REGION_CHECKS: Readonly<Record<string, (region: RegionInfo, context: CheckContext) => boolean>> = {
  'miss-peer': (region, { replicasOf }) => region.meta.peers.length < replicasOf(region),
  'extra-peer': (region, { replicasOf }) => region.meta.peers.length > replicasOf(region),
  'down-peer': ({ downPeers }) => downPeers.length > 0,
  'pending-peer': ({ pendingPeers }) => pendingPeers.length > 0,
  'learner-peer': ({ meta }) => meta.peers.some(({ role }) => role === metapb.PeerRole.Learner),
  'offline-peer': ({ meta }, { stores }) =>
    meta.peers.some(({ storeId }) => stores.get(storeId)?.meta.state !== metapb.StoreState.Up),
  'empty-region': ({ stats }) => stats.approximateSizeMib <= 1,
  'oversized-region': ({ stats }) =>
    stats.approximateSizeMib >= OVERSIZED_MIB || stats.approximateKeys >= OVERSIZED_KEYS,
  'undersized-region': ({ stats }, { undersizedMib }) => stats.approximateSizeMib <= undersizedMib,
  'no-leader': ({ leader }) => leader === undefined,
};
