/** Serves deadlock.Deadlock, through which other stores update the cluster's wait-for graph on the detector leader. */
import { type GrpcServerApi, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { Deadlock, DeadlockRequest, DeadlockResponse, WaitForEntriesResponse } from '@tessera/proto/deadlock';
import type { DeadlockDetector } from '@tessera/storage';
import type { PeerStreams } from '../common/peer-streams.ts';

export function registerDeadlockService(
  server: GrpcServerApi,
  detector: DeadlockDetector,
  peerStreams: PeerStreams,
): void {
  const end = (call: ServerCall, status?: Status, message?: string): void => {
    peerStreams.delete(call);
    call.finish(status, message);
  };
  const receive = (call: ServerCall): StreamReceiver => ({
    message(bytes: Uint8Array): void {
      // The sender then looks up the leader in PD again.
      if (!detector.leads) {
        end(call, Status.FAILED_PRECONDITION, 'this store is not the deadlock detector leader');
        return;
      }
      const response = detector.handle(DeadlockRequest.decode(bytes));
      if (response !== undefined) call.send(DeadlockResponse, response);
    },
    halfClosed: () => end(call),
    cancelled: () => peerStreams.delete(call),
  });
  server.stream(Deadlock.Detect, (call) => {
    peerStreams.add(call);
    return receive(call);
  });
  server.unary(Deadlock.GetWaitForEntries, (call) => {
    call.reply(WaitForEntriesResponse, { entries: detector.entries() });
  });
}
