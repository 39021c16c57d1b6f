/** Registers the leader's gRPC services that an embedded database starts without. */
import type { PdContext } from '../context.ts';
import { registerEtcdKv } from './etcd-kv.ts';
import { registerEtcdLease } from './etcd-lease.ts';
import { registerEtcdMembership } from './etcd-membership.ts';
import { registerGlobalConfigService } from './global-config-service.ts';
import { registerRegionSync } from './region-sync-service.ts';
import { registerResourceService } from './resource-service.ts';
import type { Rpc } from './rpc.ts';
import { registerSplitService } from './split-service.ts';
import { registerUserService } from './user-service.ts';

export function registerManagementServices(rpc: Rpc, pd: PdContext): void {
  registerSplitService(rpc, pd);
  registerRegionSync(rpc, pd);
  registerGlobalConfigService(rpc, pd);
  registerResourceService(rpc, pd);
  registerUserService(rpc, pd);
  registerEtcdKv(rpc, pd);
  registerEtcdLease(rpc, pd);
  registerEtcdMembership(rpc, pd);
}
