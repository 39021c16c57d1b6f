/** TiKV PD's labels for rate-limiting HTTP reads, each with its route. */

const TABLE = `
  CheckRegionPlacementRule /config/rules/region/{region}/detail
  CheckRegionsReplicated /regions/replicated
  GetAllGroupConfigs /config/rule_groups
  GetAllRegionLabelRules /config/region-label/rules
  GetAllRules /config/rules
  GetAllStores /stores
  GetAllStoresLimit /stores/limit
  GetCluster /cluster
  GetClusterVersion /config/cluster-version
  GetConfig /config
  GetDefaultConfig /config/default
  GetDownPeerRegions /regions/check/down-peer
  GetEmptyRegions /regions/check/empty-region
  GetExtraPeerRegions /regions/check/extra-peer
  GetGroupConfig /config/rule_group/{id}
  GetHistoryHotRegions /hotspot/regions/history
  GetHotBuckets /hotspot/buckets
  GetHotReadRegions /hotspot/regions/read
  GetHotStores /hotspot/stores
  GetHotWriteRegions /hotspot/regions/write
  GetKeysHistogram /regions/check/hist-keys
  GetKeyspaceRegions /regions/keyspace/id/{id}
  GetLabelPropertyConfig /config/label-property
  GetLabels /labels
  GetLearnerPeerRegions /regions/check/learner-peer
  GetMembers /members
  GetMinResolvedTS /min-resolved-ts
  GetMissPeerRegions /regions/check/miss-peer
  GetOfflinePeerRegions /regions/check/offline-peer
  GetOperatorRecords /operators/records
  GetOperators /operators
  GetOperatorsByRegion /operators/{region_id}
  GetOverSizedRegions /regions/check/oversized-region
  GetPDServerConfig /config/pd-server
  GetPendingPeerRegions /regions/check/pending-peer
  GetPlacementRuleByGroup /config/placement-rule/{group}
  GetPlacementRules /config/placement-rule
  GetRangeHoles /regions/range-holes
  GetRegion /region/key/{key}
  GetRegionByID /region/id/{id}
  GetRegionCount /regions/count
  GetRegionLabelByKey /region/id/{id}/label/{key}
  GetRegionLabelRuleByID /config/region-label/rule/{id}
  GetRegionLabelRulesByIDs /config/region-label/rules/ids
  GetRegionLabels /region/id/{id}/labels
  GetRegionSiblings /regions/sibling/{id}
  GetRegionStatus /stats/region
  GetRegions /regions
  GetReplicationConfig /config/replicate
  GetReplicationModeConfig /config/replication-mode
  GetRuleByGroup /config/rules/group/{group}
  GetRuleByGroupAndID /config/rule/{group}/{id}
  GetRulesByKey /config/rules/key/{key}
  GetRulesByRegion /config/rules/region/{region}
  GetScheduleConfig /config/schedule
  GetSchedulers /schedulers
  GetSizeHistogram /regions/check/hist-size
  GetStore /store/{id}
  GetStoreMinResolvedTS /min-resolved-ts/{store_id}
  GetStoreRegions /regions/store/{id}
  GetStoresByLabel /labels/stores
  GetStoresByState /stores/check
  GetStoresProgress /stores/progress
  GetTopCPURegions /regions/cpu
  GetTopConfVerRegions /regions/confver
  GetTopKeysRegions /regions/keys
  GetTopReadFlowRegions /regions/readflow
  GetTopReadQueryRegions /regions/readquery
  GetTopSizeRegions /regions/size
  GetTopVersionRegions /regions/version
  GetTopWriteFlowRegions /regions/writeflow
  GetTopWriteQueryRegions /regions/writequery
  GetUndersizedRegions /regions/check/undersized-region
  ScanRegions /regions/key
  getDiagnosticResult /schedulers/diagnostic/{name}
`;

/** Maps each label to a `GET` route under `/pd/api/v1`. Route parameters are in braces. */
export const ROUTE_LABELS: ReadonlyMap<string, string> = new Map(
  TABLE.trim()
    .split('\n')
    .map((line) => line.trim().split(' ') as [label: string, path: string]),
);
