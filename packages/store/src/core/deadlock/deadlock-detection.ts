/**
 * Reports this store's lock waits to the deadlock detector leader, which holds the wait-for graph. If this store is the
 * leader, it receives the waits of the other stores.
 */
import type { GrpcServerApi } from '@tessera/grpc';
import type { DeadlockDetector } from '@tessera/storage';
import type { PeerStreams } from '../common/peer-streams.ts';
import { DeadlockLink, type DeadlockLinkOptions } from './deadlock-link.ts';
import { registerDeadlockService } from './deadlock-service.ts';

export function connectDeadlockDetection(
  server: GrpcServerApi,
  detector: DeadlockDetector,
  peerStreams: PeerStreams,
  options: Omit<DeadlockLinkOptions, 'found'>,
): DeadlockLink {
  const link = new DeadlockLink({ ...options, found: (response) => detector.found(response) });
  detector.link = link;
  registerDeadlockService(server, detector, peerStreams);
  return link;
}
