/** The service on the peer URL: it receives raft messages and snapshots, and reports the members and their progress. */

import { earlyRefusal } from '@tessera/base/version';
import { type GrpcServer, type ServerCall, Status, type StreamReceiver, wrongServer } from '@tessera/grpc';
import { MembersResponse, Peer, RaftMessages, SnapshotChunk, SnapshotDone } from '@tessera/proto/pdpeer';
import { Message as RaftMessage } from '@tessera/raft';
import { readClusterId } from '../cluster/identity.ts';
import { generationOf } from '../state/generation.ts';
import { raftIdOf } from '../state/members.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';
import { type PeerTransport, REMOVED_STATUS } from './peer-transport.ts';
import type { RestartGuard } from './restart-guard.ts';

/** More than the key quota, the key history and the regions of a large cluster need. */
const SNAPSHOT_BYTES_MAX = 4 * 2 ** 30;

export function registerPeerService(
  server: GrpcServer,
  log: ReplicatedLog,
  transport: PeerTransport,
  guard: RestartGuard,
): void {
  server.stream(Peer.Raft, (call) => ({
    message: (bytes) => {
      const received = RaftMessages.decode(bytes);
      const [first] = received.messages;
      if (rejectsGeneration(log, call, received)) return;
      if (rejectsSender(log, call, received.clusterId, first?.from ?? 0)) {
        if (first !== undefined) guard.addressedByOtherCluster(first);
      } else if (first !== undefined && first.to !== log.raft.id) {
        const { status, message } = wrongServer(`the PD member with the Raft ID ${first.to}`);
        call.finish(status, message);
      } else transport.take(call, received);
    },
    halfClosed: () => call.finish(),
  }));
  server.stream(Peer.Snapshot, (call) => new SnapshotReceiver(log, guard, call));
  server.unary(Peer.Members, (call) => {
    const { raft } = log;
    const isVoter = log.confState.voters.includes(raft.id);
    call.reply(MembersResponse, {
      clusterId: readClusterId(log.state.kv) ?? 0n,
      generation: generationOf(log.state.kv),
      leaderMemberId: log.leaderId ?? 0n,
      members: log.state.members.all(),
      removedMemberId: log.state.members.removed(),
      marks: guard.progressRecords,
      node: raft.id,
      term: raft.term,
      lastIndex: isVoter ? raft.lastIndex : 0,
      lastTerm: isVoter ? (raft.termAt(raft.lastIndex) ?? 0) : 0,
    });
  });
}

/**
 * Nothing that a member knows applies to one of another generation. The one with the earlier generation exits when a
 * response to its own call shows that, because a request must not be able to stop a member.
 */
function rejectsGeneration(log: ReplicatedLog, call: ServerCall, { clusterId, generation }: RaftMessages): boolean {
  const own = generationOf(log.state.kv);
  if (generation === own || clusterId === 0n || clusterId !== readClusterId(log.state.kv)) return false;
  if (generation > own) {
    call.finish(Status.UNAVAILABLE, `this member has the earlier generation ${own}`);
    return true;
  }
  if (generation === 0) {
    call.finish(Status.PERMISSION_DENIED, earlyRefusal('the PD member'));
    return true;
  }
  call.send(RaftMessages, { clusterId, generation: own });
  call.finish(REMOVED_STATUS, 'the member was superseded');
  return true;
}

function rejectsSender(log: ReplicatedLog, call: ServerCall, clusterId: bigint, from: number): boolean {
  const ours = readClusterId(log.state.kv) ?? 0n;
  if (clusterId !== 0n && ours !== 0n && clusterId !== ours) {
    call.finish(Status.INVALID_ARGUMENT, `this member belongs to cluster ${ours}, not ${clusterId}`);
    return true;
  }
  if (!log.state.members.removed().some((memberId) => raftIdOf(memberId) === from)) return false;
  call.finish(REMOVED_STATUS, 'the member was removed from the cluster');
  return true;
}

class SnapshotReceiver implements StreamReceiver {
  readonly #log: ReplicatedLog;
  readonly #guard: RestartGuard;
  readonly #call: ServerCall;
  #chunks: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(log: ReplicatedLog, guard: RestartGuard, call: ServerCall) {
    this.#log = log;
    this.#guard = guard;
    this.#call = call;
  }

  message(bytes: Uint8Array): void {
    const { clusterId, generation, data } = SnapshotChunk.decode(bytes);
    const { kv } = this.#log.state;
    if (clusterId === readClusterId(kv) && generation !== generationOf(kv)) {
      this.#call.finish(Status.INVALID_ARGUMENT, 'the snapshot is from another generation of PD');
      return;
    }
    if (this.#sizeBytes === 0 && rejectsSender(this.#log, this.#call, clusterId, 0)) return;
    this.#sizeBytes += data.length;
    if (this.#sizeBytes > SNAPSHOT_BYTES_MAX) this.#call.finish(Status.RESOURCE_EXHAUSTED, 'the snapshot is too large');
    else this.#chunks.push(data);
  }

  halfClosed(): void {
    this.#guard.receive(RaftMessage.decode(Buffer.concat(this.#chunks)));
    this.#chunks = [];
    this.#call.reply(SnapshotDone, {});
  }
}
