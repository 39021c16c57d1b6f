/** Connects the replication modes to the cluster state. */
import type { Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { Cluster } from '../cluster/cluster.ts';
import type { IdAllocator } from '../cluster/id-allocator.ts';
import type { Scope } from '../common/scope.ts';
import type { PdConfig } from '../config/items.ts';
import type { RuleStore } from '../placement/rule-store.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { ReplicationModes } from './replication-modes.ts';

export interface ReplicationParts {
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly clock: Clock;
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly ids: IdAllocator;
  readonly rules: RuleStore;
  readonly config: () => PdConfig;
}

export function openReplication(parts: ReplicationParts, scope: Scope): ReplicationModes {
  const { storage, keys, clock, log, cluster, ids, rules, config } = parts;
  const modes = new ReplicationModes({
    storage,
    clock,
    config,
    key: keys.replicationMode('dr-auto-sync'),
    log: log.child({ name: 'replication-mode' }),
    allocateId: () => ids.allocate(1),
    stores: () => cluster.stores.views(),
    rules: () => rules.current.all(),
    regions: cluster.regions.tree,
  });
  scope.every(
    () => modes.intervalMs,
    () => void modes.tick(),
  );
  return modes;
}
