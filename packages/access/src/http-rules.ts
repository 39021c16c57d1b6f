/**
 * The authorization rules for HTTP routes, with one line per path and its methods. A route without a rule is available
 * only to servers, and a test fails until it has one.
 */
import type { Need, Rule } from './decision.ts';
import type { HttpRules } from './http-gate.ts';

function table(lines: Partial<Record<Need, string>>): HttpRules {
  const rules = new Map<string, Rule>();
  for (const [need, text] of Object.entries(lines) as [Need, string][]) {
    for (const line of text.trim().split('\n')) {
      const [methods = '', path = ''] = line.trim().split(' ');
      for (const method of methods.split('|')) rules.set(`${method} ${path}`, { need });
    }
  }
  return rules;
}

export const PD_ROUTES: HttpRules = table({
  open: `
    GET /health
    GET /pd/api/v1/health
    GET /pd/api/v1/ping
    GET /pd/api/v2/livez
    GET /pd/api/v2/livez/etcd-serializable-read
    GET /pd/api/v2/ready
    GET /pd/api/v2/readyz
    GET /pd/api/v2/readyz/etcd-data-corruption
    GET /pd/api/v2/readyz/etcd-linearizable-read
    GET /pd/api/v2/readyz/etcd-non-learner
    GET /pd/api/v2/readyz/etcd-serializable-read
    GET /pd/api/v2/readyz/leader-promotion
    GET /pd/health
    GET /pd/ping
    GET /ping
  `,
  // Key lookups are forwarded to the store that has the keys, and that store applies the user's permissions.
  user: `
    GET /dashboard/api/entries
    GET /dashboard/api/entries/apps
    GET|POST /dashboard/api/entries/entry
    GET /dashboard/api/heat
    GET|POST /dashboard/api/keys
    GET /dashboard/api/keys/spaces
    GET /dashboard/api/keys/{key}
    GET /dashboard/api/load
    GET /dashboard/api/operators
    GET /dashboard/api/overview
    GET /dashboard/api/queues
    GET|POST /dashboard/api/queues/jobs
    GET /dashboard/api/regions
    GET /dashboard/api/regions/{id}
    GET /dashboard/api/settings
    GET /dashboard/api/settings/stores
    GET /dashboard/api/tables
    GET /dashboard/api/tables/rows
    GET /dashboard/api/tables/tidb
    GET /metrics
    GET /pd/api/v1/admin/cluster/markers/pitr-restore-mode
    GET /pd/api/v1/admin/cluster/markers/snapshot-recovering
    GET /pd/api/v1/admin/unsafe/remove-failed-stores/show
    GET /pd/api/v1/balance-grants
    GET /pd/api/v1/checker/{name}
    GET /pd/api/v1/cluster
    GET /pd/api/v1/cluster/status
    GET /pd/api/v1/config
    GET /pd/api/v1/config/cluster-version
    GET /pd/api/v1/config/default
    GET /pd/api/v1/config/label-property
    GET /pd/api/v1/config/pd-server
    GET /pd/api/v1/config/placement-rule
    GET /pd/api/v1/config/placement-rule/{group}
    GET /pd/api/v1/config/region-label/rule/{id}
    GET /pd/api/v1/config/region-label/rules
    GET /pd/api/v1/config/region-label/rules/ids
    GET /pd/api/v1/config/replicate
    GET /pd/api/v1/config/replication-mode
    GET /pd/api/v1/config/rule/{group}/{id}
    GET /pd/api/v1/config/rule_group/{id}
    GET /pd/api/v1/config/rule_groups
    GET /pd/api/v1/config/rules
    GET /pd/api/v1/config/rules/group/{group}
    GET /pd/api/v1/config/rules/key/{key}
    GET /pd/api/v1/config/rules/region/{region}
    GET /pd/api/v1/config/rules/region/{region}/detail
    GET /pd/api/v1/config/schedule
    GET /pd/api/v1/encryption
    GET /pd/api/v1/gc/safepoint
    GET /pd/api/v1/hotspot/buckets
    GET /pd/api/v1/hotspot/regions/history
    GET /pd/api/v1/hotspot/regions/read
    GET /pd/api/v1/hotspot/regions/write
    GET /pd/api/v1/hotspot/stores
    GET /pd/api/v1/labels
    GET /pd/api/v1/labels/stores
    GET /pd/api/v1/leader
    GET /pd/api/v1/members
    GET|POST /pd/api/v1/metric/query
    GET|POST /pd/api/v1/metric/query_range
    GET /pd/api/v1/min-resolved-ts
    GET /pd/api/v1/min-resolved-ts/{id}
    GET /pd/api/v1/operators
    GET /pd/api/v1/operators/records
    GET /pd/api/v1/operators/{id}
    GET /pd/api/v1/region/id/{id}
    GET /pd/api/v1/region/id/{id}/label/{key}
    GET /pd/api/v1/region/id/{id}/labels
    GET /pd/api/v1/region/key/{key}
    GET /pd/api/v1/regions
    GET /pd/api/v1/regions/check/down-peer
    GET /pd/api/v1/regions/check/empty-region
    GET /pd/api/v1/regions/check/extra-peer
    GET /pd/api/v1/regions/check/hist-keys
    GET /pd/api/v1/regions/check/hist-size
    GET /pd/api/v1/regions/check/learner-peer
    GET /pd/api/v1/regions/check/miss-peer
    GET /pd/api/v1/regions/check/no-leader
    GET /pd/api/v1/regions/check/offline-peer
    GET /pd/api/v1/regions/check/oversized-region
    GET /pd/api/v1/regions/check/pending-peer
    GET /pd/api/v1/regions/check/undersized-region
    GET /pd/api/v1/regions/confver
    GET /pd/api/v1/regions/count
    GET /pd/api/v1/regions/cpu
    GET /pd/api/v1/regions/explain/{id}
    GET /pd/api/v1/regions/key
    GET /pd/api/v1/regions/keys
    GET /pd/api/v1/regions/keyspace/id/{id}
    GET /pd/api/v1/regions/range-holes
    GET /pd/api/v1/regions/readflow
    GET /pd/api/v1/regions/readquery
    GET /pd/api/v1/regions/replicated
    GET /pd/api/v1/regions/sibling/{id}
    GET /pd/api/v1/regions/size
    GET /pd/api/v1/regions/store/{id}
    GET /pd/api/v1/regions/version
    GET /pd/api/v1/regions/writeflow
    GET /pd/api/v1/regions/writequery
    GET /pd/api/v1/replication_mode/status
    GET /pd/api/v1/scheduler-config
    GET /pd/api/v1/scheduler-config/{name}
    GET /pd/api/v1/scheduler-config/{name}/config
    GET /pd/api/v1/scheduler-config/{name}/list
    GET /pd/api/v1/scheduler-config/{name}/roles
    GET /pd/api/v1/schedulers
    GET /pd/api/v1/schedulers/diagnostic/{name}
    GET /pd/api/v1/stats/region
    GET /pd/api/v1/status
    GET /pd/api/v1/store/{id}
    GET /pd/api/v1/stores
    GET /pd/api/v1/stores/check
    GET /pd/api/v1/stores/limit
    GET /pd/api/v1/stores/limit/scene
    GET /pd/api/v1/stores/progress
    GET /pd/api/v1/version
    GET /pd/api/v2/affinity-groups
    GET /pd/api/v2/affinity-groups/{id}
    GET /pd/api/v2/gc/safepoint/{keyspace}
    GET /pd/api/v2/keyspaces
    GET /pd/api/v2/keyspaces/id/{id}
    GET /pd/api/v2/keyspaces/{name}
    GET /pd/api/v2/maintenance
    GET /pd/api/v2/maintenance/{type}
    GET /pd/api/v2/meta-service-groups
    GET /pd/api/v2/ms/members/{service}
    GET /pd/api/v2/ms/primary/{service}
    GET /pd/api/v2/tso/keyspace-groups
    GET /pd/api/v2/tso/keyspace-groups/{id}
    GET /prometheus/targets
    GET /resource-manager/api/v1/config/group/{name}
    GET /resource-manager/api/v1/config/groups
    GET /resource-manager/api/v1/config/keyspace/service-limit
    GET /resource-manager/api/v1/config/keyspace/service-limit/{keyspace}
    GET /version
    GET /pd/api/v1/service-middleware/config
    GET /resource-manager/api/v1/config/controller
  `,
  read: `
    GET /dashboard/api/busy
    GET /dashboard/api/locks
    GET /dashboard/api/slow
  `,
  admin: `
    GET /dashboard/api/events
    GET /dashboard/api/flame
    POST /dashboard/api/settings
    POST /dashboard/api/settings/stores
    GET /debug/pprof/{name}
    POST /pd/api/v1/admin/base-alloc-id
    DELETE /pd/api/v1/admin/cache/region/{id}
    DELETE /pd/api/v1/admin/cache/regions
    DELETE|POST /pd/api/v1/admin/cluster/markers/pitr-restore-mode
    DELETE|POST /pd/api/v1/admin/cluster/markers/snapshot-recovering
    POST /pd/api/v1/admin/log
    POST /pd/api/v1/admin/reset-ts
    DELETE /pd/api/v1/admin/storage/region/{id}
    POST /pd/api/v1/admin/unsafe/remove-failed-stores
    POST /pd/api/v1/admin/unsafe/remove-failed-stores/abort
    POST /pd/api/v1/checker/{name}
    POST /pd/api/v1/config
    POST /pd/api/v1/config/cluster-version
    POST /pd/api/v1/config/label-property
    POST /pd/api/v1/config/pd-server
    POST /pd/api/v1/config/placement-rule
    DELETE|POST /pd/api/v1/config/placement-rule/{group}
    POST /pd/api/v1/config/region-label/rule
    DELETE /pd/api/v1/config/region-label/rule/{id}
    PATCH /pd/api/v1/config/region-label/rules
    POST /pd/api/v1/config/replicate
    POST /pd/api/v1/config/replication-mode
    POST /pd/api/v1/config/rule
    DELETE /pd/api/v1/config/rule/{group}/{id}
    POST /pd/api/v1/config/rule_group
    DELETE /pd/api/v1/config/rule_group/{id}
    POST /pd/api/v1/config/rules
    POST /pd/api/v1/config/rules/batch
    POST /pd/api/v1/config/schedule
    GET /pd/api/v1/debug/pprof/{name}
    DELETE /pd/api/v1/gc/safepoint/{service}
    POST /pd/api/v1/leader/resign
    POST /pd/api/v1/leader/transfer/{name}
    DELETE /pd/api/v1/members/id/{id}
    DELETE|POST /pd/api/v1/members/name/{name}
    DELETE|POST /pd/api/v1/operators
    DELETE /pd/api/v1/operators/{id}
    DELETE|POST /pd/api/v1/plugin
    POST /pd/api/v1/regions/accelerate-schedule
    POST /pd/api/v1/regions/accelerate-schedule/batch
    POST /pd/api/v1/regions/scatter
    POST /pd/api/v1/regions/split
    POST /pd/api/v1/scheduler-config/{name}/config
    DELETE /pd/api/v1/scheduler-config/{name}/delete/{id}
    DELETE|PUT /pd/api/v1/scheduler-config/{name}/job
    POST /pd/api/v1/scheduler-config/{name}/roles
    POST /pd/api/v1/schedulers
    DELETE|POST /pd/api/v1/schedulers/{name}
    DELETE /pd/api/v1/store/{id}
    DELETE|POST /pd/api/v1/store/{id}/label
    POST /pd/api/v1/store/{id}/limit
    POST /pd/api/v1/store/{id}/state
    POST /pd/api/v1/store/{id}/weight
    POST /pd/api/v1/stores/limit
    POST /pd/api/v1/stores/limit/scene
    DELETE /pd/api/v1/stores/remove-tombstone
    POST|DELETE /pd/api/v1/balance-grants/{name}
    GET|POST /pd/api/v1/users
    DELETE|PUT /pd/api/v1/users/{name}
    POST /pd/api/v1/users/{name}/tokens
    DELETE /pd/api/v1/users/{name}/tokens/{id}
    POST /pd/api/v1/tso/allocator/transfer/{name}
    PATCH|POST /pd/api/v2/affinity-groups
    DELETE|PUT /pd/api/v2/affinity-groups/{id}
    POST /pd/api/v2/keyspaces
    POST /pd/api/v2/keyspaces/id
    PATCH /pd/api/v2/keyspaces/{name}/config
    PUT /pd/api/v2/keyspaces/{name}/state
    DELETE|PUT /pd/api/v2/maintenance/{type}/{id}
    PATCH /pd/api/v2/meta-service-groups
    PATCH /pd/api/v2/meta-service-groups/{id}/status
    POST /pd/api/v2/ms/tso/primary/evict
    POST /pd/api/v2/tso/keyspace-groups
    DELETE|PATCH /pd/api/v2/tso/keyspace-groups/{id}
    POST /pd/api/v2/tso/keyspace-groups/{id}/alloc
    DELETE /pd/api/v2/tso/keyspace-groups/{id}/keyspaces
    DELETE|POST /pd/api/v2/tso/keyspace-groups/{id}/merge
    DELETE|POST /pd/api/v2/tso/keyspace-groups/{id}/split
    PATCH /pd/api/v2/tso/keyspace-groups/{id}/{node}
    GET /profiles
    GET /profiles/{id}
    POST|PUT /resource-manager/api/v1/config/group
    DELETE /resource-manager/api/v1/config/group/{name}
    POST /resource-manager/api/v1/config/keyspace/service-limit
    POST /resource-manager/api/v1/config/keyspace/service-limit/{keyspace}
    POST /pd/api/v1/service-middleware/config
    POST /pd/api/v1/service-middleware/config/grpc-rate-limit
    POST /pd/api/v1/service-middleware/config/rate-limit
    POST /resource-manager/api/v1/config/controller
  `,
});

/** The routes of a store's status port. */
export const STORE_ROUTES: HttpRules = table({
  open: `
    GET /status
  `,
  user: `
    GET /metrics
    GET /config
    GET /config/online
    GET /encryption
    GET /engine_type
    GET /resource_groups
    GET /region/{id}
  `,
  read: `
    GET /busy-keys
    GET /slow-log
  `,
  admin: `
    POST /config
    PUT /log-level
    GET /repair
    POST /repair/accept-loss
    POST /repair/scrub
    GET /profiles
    GET /profiles/{id}
    GET /debug/pprof/{name}
  `,
});
