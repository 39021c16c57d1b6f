/**
 * The interface between the core of a store and its services. The core imports no service. Instead, `store.ts` passes
 * this object to the `open` function of each service, which registers its handlers and hooks through it. A service
 * assigns no field of the core: where the core calls a service, it offers a `Hook`.
 */

import type { GrpcServerApi } from '@tessera/grpc';
import type { PeerStreams } from './common/peer-streams.ts';
import type { Replicated } from './raft/replicate.ts';
import type { Rpc } from './rpc/open-rpc.ts';
import type { RequestHooks } from './rpc/service-context.ts';
import type { StoreContext } from './store-context.ts';

/** The ports, the configuration and the identity of the store. */
type Resources = Pick<
  StoreContext,
  'env' | 'log' | 'online' | 'ident' | 'pd' | 'encryption' | 'clusterState' | 'memory'
>;

/** A service registers raftstore observers, metrics and its shutdown step with these. */
type Registries = Pick<StoreContext, 'observers' | 'background' | 'parts'>;

export interface ServiceHost extends Resources, Registries {
  readonly replication: Replicated;
  readonly storages: Rpc['storages'];
  /** Takes the gRPC methods of a service. */
  readonly server: GrpcServerApi;
  /** Takes the calls that a stopping store does not wait for. */
  readonly peerStreams: PeerStreams;
  readonly requests: RequestHooks;
}
