/**
 * Receives raft messages (BatchRaft, Raft) and snapshots (Snapshot) from other stores. The byte fields of a message are
 * views of received chunks, and raft retains entries until the raft log has copied them.
 */

import { ignoreFault, type Logger } from '@tessera/base';
import { type GrpcServerApi, type ServerCall, Status } from '@tessera/grpc';
import { Done, RaftMessage } from '@tessera/proto/raft_serverpb';
import { BatchRaftMessage, Tikv } from '@tessera/proto/tikvpb';
import type { RaftStoreApi } from '@tessera/raftstore';
import type { PeerStreams } from '../common/peer-streams.ts';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import { SnapshotCall } from './snapshot-call.ts';
import type { ThresholdKeeper } from './threshold-keeper.ts';

export interface RaftServiceOptions {
  /** Returns undefined until raftstore is open. Until then, calls fail with UNAVAILABLE. */
  store(): RaftStoreApi | undefined;
  readonly log: Logger;
  readonly thresholds: ThresholdKeeper;
  /** `server.concurrent-recv-snap-limit`. */
  readonly snapshotsMax: number;
  readonly peerStreams: PeerStreams;
  readonly background: BackgroundMetrics;
}

export function registerRaftService(server: GrpcServerApi, options: RaftServiceOptions): void {
  const { peerStreams: streams, background } = options;
  const rejected = background.rejectedRaftMessages;
  const messages =
    (decode: (bytes: Uint8Array) => Pick<BatchRaftMessage, 'msgs' | 'gcThreshold'>) => (call: ServerCall) => {
      let unsavedThresholds = 0;
      const adopt = (gcThreshold: string): void => {
        const saved = options.thresholds.receive(gcThreshold);
        if (saved === undefined) return;
        unsavedThresholds++;
        // A full disk must not stop replication, which brings the deletions that free it. The next poll saves again.
        void saved.catch(ignoreFault).then(() => unsavedThresholds--);
      };
      streams.add(call);
      const close = (status: Status, message: string): void => {
        streams.delete(call);
        call.finish(status, message);
      };
      return {
        message(bytes: Uint8Array): void {
          const store = options.store();
          if (store === undefined || store.stopped) {
            close(Status.UNAVAILABLE, 'raftstore is not running on this store');
            return;
          }
          let received: readonly RaftMessage[];
          try {
            const { msgs, gcThreshold } = decode(bytes);
            if (gcThreshold !== '') adopt(gcThreshold);
            // Entries may delete history up to that threshold, so they are dropped until it is durable. Raft repeats them.
            received = unsavedThresholds === 0 ? msgs : msgs.filter(({ message }) => !message?.entries.length);
          } catch (error) {
            // The gRPC server logs the error with the sender's address, and fails the stream.
            rejected.malformed++;
            throw error;
          }
          background.raftMessages += received.length;
          store.commands.receiveMessages(received);
          const addressee = received[0]?.toPeer?.storeId ?? store.storeId;
          if (addressee === store.storeId) return;
          // The sender has an outdated address. Closing the stream makes it look up the address again.
          rejected.forOtherStore += received.filter(({ toPeer }) => toPeer?.storeId !== store.storeId).length;
          close(Status.FAILED_PRECONDITION, `this is store ${store.storeId}, not store ${addressee}`);
        },
        halfClosed(): void {
          streams.delete(call);
          call.reply(Done, {});
        },
        cancelled: () => streams.delete(call),
      };
    };
  server.stream(
    Tikv.BatchRaft,
    messages((bytes) => BatchRaftMessage.decode(bytes)),
  );
  server.stream(
    Tikv.Raft,
    messages((bytes) => ({ msgs: [RaftMessage.decode(bytes)], gcThreshold: '' })),
  );
  let receiving = 0;
  server.stream(Tikv.Snapshot, (call) => {
    if (receiving >= options.snapshotsMax) {
      call.finish(Status.RESOURCE_EXHAUSTED, `${receiving} snapshots are being received already`);
      return { message: () => {}, halfClosed: () => {} };
    }
    receiving++;
    const snapshot = new SnapshotCall(call, options, () => {
      receiving--;
      streams.delete(call);
    });
    streams.add(call, () => snapshot.stop());
    return snapshot;
  });
}
