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
  /** A region above the oversized limits should have been split. One below `undersizedMib` may be merged. */
  readonly oversizedMib: number;
  readonly oversizedKeys: number;
  readonly undersizedMib: number;
}

/** Defaults of TiKV: region-max-size 384 MiB, region-max-keys 3.84 million. */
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
    oversizedMib: OVERSIZED_MIB,
    oversizedKeys: OVERSIZED_KEYS,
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
  'oversized-region': ({ stats }, { oversizedMib, oversizedKeys }) =>
    stats.approximateSizeMib >= oversizedMib || stats.approximateKeys >= oversizedKeys,
  'undersized-region': ({ stats }, { undersizedMib }) => stats.approximateSizeMib <= undersizedMib,
  'no-leader': ({ leader }) => leader === undefined,
};
