/** Registers the gRPC services of the core. Followers forward or reject calls to the leader's services. */
import { registerDiagnostics } from '@tessera/profiling/diagnostics';
import type { LeaderContext, MemberContext } from '../context.ts';
import type { Forwarding } from '../members/forwarding.ts';
import { registerClusterService } from './cluster-service.ts';
import { registerEtcdCluster } from './etcd-cluster.ts';
import { registerEtcdWatch } from './etcd-watch.ts';
import { registerGcService } from './gc-service.ts';
import { registerHealthService } from './health-service.ts';
import { registerKeyspaceGcService } from './keyspace-gc-service.ts';
import { registerKeyspaceService } from './keyspace-service.ts';
import { registerMemberService } from './member-service.ts';
import { registerMetaStorageService, registerMetaStorageWatch } from './meta-storage-service.ts';
import { registerRegionService } from './region-service.ts';
import type { Rpc } from './rpc.ts';
import { registerTsoService } from './tso-service.ts';

/** Registers the services that every member serves. */
export function registerMemberServices(rpc: Rpc, member: MemberContext, forwarding: Forwarding): void {
  registerMemberService(rpc, member);
  registerEtcdWatch(rpc, member);
  registerMetaStorageWatch(rpc, member, forwarding);
  registerEtcdCluster(rpc, member);
  registerHealthService(rpc, member);
  registerDiagnostics(rpc.server, member.diagnostics);
}

/** Registers the services that only the leader serves. */
export function registerLeaderServices(rpc: Rpc, pd: LeaderContext): void {
  registerClusterService(rpc, pd);
  registerRegionService(rpc, pd);
  registerTsoService(rpc, pd);
  registerGcService(rpc, pd);
  registerKeyspaceService(rpc, pd);
  registerKeyspaceGcService(rpc, pd);
  registerMetaStorageService(rpc, pd);
}
