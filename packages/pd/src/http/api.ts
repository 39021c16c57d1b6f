/** PD's HTTP API, on the same port as gRPC. */

import type { Logger } from '@tessera/base';
import type { HttpResponse } from '@tessera/env';
import { createConsole, isForConsole } from '../console/console.ts';
import type { EventLog } from '../console/event-log.ts';
import type { ConsoleExtension } from '../console/extension.ts';
import { recordingChange } from '../console/request-events.ts';
import type { StoreReach } from '../console/store-reach.ts';
import type { PdContext } from '../context.ts';
import { Router, type UserRequest, withCheck } from '../port/router.ts';
import { registerAbsentApi } from './absent-api.ts';
import { registerAdminApi } from './admin-api.ts';
import { registerAffinityApi } from './affinity-api.ts';
import { registerBalanceApi } from './balance-api.ts';
import { rejectForeignPage } from './browser-check.ts';
import { needCluster, registerClusterApi } from './cluster-api.ts';
import { registerConfigApi } from './config-api.ts';
import { registerDiscoveryApi } from './discovery-api.ts';
import { registerHotApi } from './hot-api.ts';
import { registerMemberApi } from './member-api.ts';
import { registerMetrics } from './member-router.ts';
import { registerMembershipApi } from './membership-api.ts';
import { registerMetaServiceApi } from './meta-service-api.ts';
import { registerMiddlewareApi } from './middleware-api.ts';
import { registerOperationsApi } from './operations-api.ts';
import { registerOperatorApi } from './operator-api.ts';
import { registerProfileApi } from './profile-api.ts';
import { registerReadyApi } from './ready-api.ts';
import { registerRegionApi } from './region-api.ts';
import { registerRegionLabelApi } from './region-label-api.ts';
import { registerRegionStateApi } from './region-state-api.ts';
import { registerResourceApi } from './resource-api.ts';
import { registerRuleApi } from './rule-api.ts';
import { registerSchedulerApi } from './scheduler-api.ts';
import { registerStoreApi } from './store-api.ts';
import { registerUnsafeApi } from './unsafe-api.ts';
import { registerUserApi } from './user-api.ts';

export function createHttpApi(
  pd: PdContext,
  grpcNames: ReadonlySet<string>,
  reach: StoreReach,
  events: EventLog,
  extensions: readonly ConsoleExtension[],
  log: Logger,
): (request: UserRequest) => Promise<HttpResponse> {
  const router = new Router(pd.gate, pd.limits, pd.metrics);
  const bootstrapped = withCheck(router, () => needCluster(pd));
  registerMetrics(router, () => pd.metrics.render(pd, pd), pd);
  registerMemberApi(router, pd);
  registerReadyApi(router, pd);
  registerMembershipApi(router, pd);
  registerClusterApi(router, pd);
  registerStoreApi(bootstrapped, pd);
  registerRegionApi(bootstrapped, pd);
  registerRegionStateApi(bootstrapped, pd);
  registerConfigApi(router, pd);
  registerOperatorApi(bootstrapped, pd);
  registerSchedulerApi(bootstrapped, pd);
  registerAdminApi(router, pd);
  registerUnsafeApi(router, pd);
  registerResourceApi(router, pd);
  registerHotApi(bootstrapped, pd);
  registerProfileApi(router, pd);
  registerDiscoveryApi(router, pd);
  registerRuleApi(bootstrapped, pd);
  registerRegionLabelApi(router, pd);
  registerAffinityApi(bootstrapped, pd);
  registerMetaServiceApi(bootstrapped, pd);
  registerUserApi(router, pd);
  registerBalanceApi(router, pd);
  registerOperationsApi(router, pd);
  registerAbsentApi(router, pd);
  registerMiddlewareApi(router, pd, grpcNames);
  const console = createConsole(pd, reach, events, extensions);
  return async (request) => {
    const rejection = rejectForeignPage(request, pd.group, pd.settings.current['dashboard.allowed-hosts']);
    if (rejection !== undefined) return rejection;
    if (isForConsole(request)) return recordingChange(pd, events, request, () => console(request));
    // The request that disables the audit log is still logged.
    const isAudited = pd.limits.enabled.audit;
    const response = await recordingChange(pd, events, request, () => router.handle(request));
    if (isAudited) audit(log, request, response);
    return response;
  };
}

const MAX_AUDITED_TARGET = 256;

/** Logs a request that may have changed something. The body is omitted, because it may contain a password. */
function audit(log: Logger, { method, target, user }: UserRequest, { status }: HttpResponse): void {
  if (method === 'GET' || method === 'HEAD' || status === 401) return;
  const caller = user !== undefined && 'name' in user ? { user: user.name } : {};
  log.info?.('audit log', { method, target: target.slice(0, MAX_AUDITED_TARGET), ...caller, status });
}
