/**
 * The leader's components that timestamps, routing and garbage collection do not need: scheduling, the HTTP API, the
 * console, and the gRPC services for splits, etcd clients, resource groups and other members.
 */
import { watchCluster } from './console/cluster-events.ts';
import { EventLog } from './console/event-log.ts';
import { StoreReach } from './console/store-reach.ts';
import type { PdContext } from './context.ts';
import { createHttpApi } from './http/api.ts';
import type { ManagementModule, StartManagement } from './leading.ts';
import { Membership } from './members/membership.ts';
import { AffinityGroups } from './placement/affinity-groups.ts';
import { LabelProperties } from './placement/label-properties.ts';
import { RegionLabelStore } from './placement/region-labels.ts';
import { publishControllerConfig } from './resource/controller-config.ts';
import { ResourceGroups } from './resource/resource-groups.ts';
import { groupStores, openScheduling } from './schedule/open.ts';
import { registerManagementServices } from './services/register-management.ts';

/** The interval at which schedulers persist what they have learned. A failover loses at most this much. */
const MEMORY_MS = 300_000;
/** The interval at which new stores are assigned to store groups. */
const GROUPS_MS = 1000;

const startManagement: StartManagement = (parts, core, rpc, extensions, scope) => {
  const { env, log } = parts;
  const { storage, keys, clock, keyspaces } = core;
  const regionLabels = new RegionLabelStore(storage, keys, clock, log);
  const affinity = new AffinityGroups(storage, keys, clock, regionLabels, log);
  const labelProperties = new LabelProperties(storage, keys.labelProperties);
  const firstKeyspaceId = parts.splitsDefaultKeyspace ? 0 : 1;
  const { coordinator, schedulers, stop } = openScheduling({
    ...core,
    nextKeyspace: (fromId) => keyspaces.nextId(Math.max(fromId, firstKeyspaceId)),
    rules: core.placementRules,
    regionLabels,
    affinity,
    labelProperties,
    config: () => core.settings.current,
    metrics: core.metrics.schedule,
    log,
    onOrder: (storeId) => parts.observer?.ordered(storage.log.term, storeId),
  });
  scope.atEnd(stop);
  if (!parts.isEmbedded)
    scope.every(GROUPS_MS, groupStores({ cluster: core.cluster, config: () => core.settings.current, log }));
  scope.every(MEMORY_MS, () => schedulers.keepMemories());
  const pd: PdContext = {
    ...core,
    membership: new Membership(core, parts.forwarding),
    scheduling: coordinator,
    schedulers,
    regionLabels,
    affinity,
    labelProperties,
    resourceGroups: new ResourceGroups(storage, clock),
  };
  registerManagementServices(rpc, pd);
  const events = new EventLog(storage, clock);
  // The servers of an embedded database restart with their application, and never fail over.
  if (!parts.isEmbedded) watchCluster(pd, events, extensions);
  publishControllerConfig(storage);
  return createHttpApi(pd, rpc.names, new StoreReach(env, pd.cluster.stores, parts), events, extensions, log);
};

/** A member of a cluster starts these components as soon as it becomes the leader. */
export const MANAGEMENT: ManagementModule = { load: async () => startManagement, isDeferred: false };
