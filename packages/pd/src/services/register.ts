/** Registers all gRPC services. Followers forward or reject calls to the leader's services. */
import { registerDiagnostics } from '@tessera/profiling/diagnostics';
import type { MemberContext, PdContext } from '../context.ts';
import { registerClusterService } from './cluster-service.ts';
import { registerEtcdCluster } from './etcd-cluster.ts';
import { registerEtcdKv } from './etcd-kv.ts';
import { registerEtcdLease } from './etcd-lease.ts';
import { registerEtcdMembership } from './etcd-membership.ts';
import { registerEtcdWatch } from './etcd-watch.ts';
import { registerGcService } from './gc-service.ts';
import { registerGlobalConfigService } from './global-config-service.ts';
import { registerHealthService } from './health-service.ts';
import { registerKeyspaceGcService } from './keyspace-gc-service.ts';
import { registerKeyspaceService } from './keyspace-service.ts';
import { registerMemberService } from './member-service.ts';
import { registerMetaStorageService } from './meta-storage-service.ts';
import { registerRegionService } from './region-service.ts';
import { registerRegionSync } from './region-sync-service.ts';
import { registerResourceService } from './resource-service.ts';
import type { Rpc } from './rpc.ts';
import { registerTsoService } from './tso-service.ts';
import { registerUserService } from './user-service.ts';

/** Registers the services that every member serves. */
export function registerMemberServices(rpc: Rpc, member: MemberContext): void {
  registerMemberService(rpc, member);
  registerEtcdWatch(rpc, member);
  registerEtcdCluster(rpc, member);
  registerHealthService(rpc, member);
  registerDiagnostics(rpc.server, member.diagnostics);
}

/** Registers the services that only the leader serves. */
export function registerLeaderServices(rpc: Rpc, pd: PdContext): void {
  registerClusterService(rpc, pd);
  registerRegionService(rpc, pd);
  registerRegionSync(rpc, pd);
  registerTsoService(rpc, pd);
  registerGcService(rpc, pd);
  registerGlobalConfigService(rpc, pd);
  registerKeyspaceService(rpc, pd);
  registerKeyspaceGcService(rpc, pd);
  registerMetaStorageService(rpc, pd);
  registerResourceService(rpc, pd);
  registerUserService(rpc, pd);
  registerEtcdKv(rpc, pd);
  registerEtcdLease(rpc, pd);
  registerEtcdMembership(rpc, pd);
}
