/**
 * In the scenario `guests`, every third store (a "guest") poses as a TiKV store. It runs Tessera's code, but it and the
 * other stores treat each other as TiKV, so it sends no Tessera extensions. This file checks the messages that it
 * receives against TiKV rules that Tessera stores do not need.
 */
import { EntryType } from '@tessera/proto/eraftpb';
import { AdminCmdType, CmdType, RaftCmdRequest } from '@tessera/proto/raft_cmdpb';
import { ExtraMessageType, type RaftMessage, RaftSnapshotData } from '@tessera/proto/raft_serverpb';
import { BatchRaftMessage } from '@tessera/proto/tikvpb';
import { decodeConfChange, type Entry, MessageType } from '@tessera/raft';
import type { StoreKind, Transport } from '@tessera/raftstore';
import { CheckFailure } from '../checks/check-failure.ts';

const EVERY = 3;
/** TiKV stamps every batch of raft messages with the Unix time in nanoseconds, which exceeds 2^53. */
const NOW_NS = 1_790_000_000_123_456_789n;
const FAMILIES = 'default lock write';

export function isGuest(storeId: number): boolean {
  return storeId % EVERY === 0;
}

/** Returns the kinds that a store assumes for the other stores, whose ids go up to `max`. */
export function kindsFor(storeId: number, max: number): ReadonlyMap<number, StoreKind> {
  const others = Array.from({ length: max }, (_, i) => i + 1).filter((id) => id !== storeId);
  return new Map(others.filter((id) => isGuest(id) || isGuest(storeId)).map((id) => [id, 'tikv']));
}

/** Wraps the transport of store `from`. It checks what guests receive, and makes guests send what TiKV sends. */
export function withTikvRules(from: number, transport: Transport, fail: (failure: CheckFailure) => void): Transport {
  const check = (to: number, what: string | undefined): void => {
    if (what !== undefined && isGuest(to)) fail(new CheckFailure('tikv', `store ${to} is sent ${what}`));
  };
  /** The transfers that this store has offered, as `peer/term`. */
  const offered = new Set<string>();
  const transferFlaw = ({ message }: RaftMessage): string | undefined => {
    if (message?.msgType === MessageType.MsgTransferLeader) offered.add(`${message.to}/${message.logTerm}`);
    if (message?.msgType !== MessageType.MsgTimeoutNow || offered.has(`${message.to}/${message.term}`))
      return undefined;
    return 'MsgTimeoutNow without an offer, which it may ignore';
  };
  return {
    send: (to, messages) => {
      for (const envelope of messages) {
        check(to, flawOf(envelope) ?? transferFlaw(envelope));
        // A TiKV leader with a valid lease leaves the sender of this response unset.
        if (isGuest(from) && envelope.message?.msgType === MessageType.MsgReadIndexResp) envelope.message.from = 0;
      }
      transport.send(to, isGuest(from) ? asBatchFromTikv(messages) : messages);
    },
    sendSnapshot: (to, head, chunks, done) => {
      check(to, snapshotFlaw(head));
      transport.sendSnapshot(to, head, chunks, done);
    },
  };
}

/** Returns what a store decodes from TiKV's batch of these messages. A batch that it cannot decode is lost. */
function asBatchFromTikv(msgs: readonly RaftMessage[]): readonly RaftMessage[] {
  const bytes = BatchRaftMessage.encode({ msgs, lastObservedTime: NOW_NS });
  try {
    return BatchRaftMessage.decode(bytes).msgs;
  } catch {
    return [];
  }
}

function flawOf({ regionId, regionEpoch, extraMsg, message }: RaftMessage): string | undefined {
  if (regionId === 0) return 'a liveness heartbeat';
  if (regionEpoch === undefined) return 'a message without an epoch, which is dropped';
  if (extraMsg?.type === ExtraMessageType.MsgRejectRaftLogCausedByMemoryUsage) return 'a message that ends its process';
  if (message === undefined) return undefined;
  const { msgType, commit, reject } = message;
  const isAnswer = msgType === MessageType.MsgAppendResponse || msgType === MessageType.MsgHeartbeatResponse;
  if (isAnswer && !reject && commit > 0) return 'a commit index, on which it would begin merges';
  for (const entry of message.entries) {
    const flaw = msgType === MessageType.MsgAppend ? entryFlaw(entry) : undefined;
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}

function entryFlaw(entry: Entry): string | undefined {
  if (entry.entryType !== EntryType.EntryNormal) {
    const change = decodeConfChange(entry);
    if (change === undefined || change === 'malformed') return 'a broken change of members';
    const { header } = RaftCmdRequest.decode(change.context);
    return header?.peer === undefined ? 'a change of members by the rules of the first release' : undefined;
  }
  if (entry.data.length === 0) return undefined;
  const { requests, adminRequest } = RaftCmdRequest.decode(entry.data);
  const ranges = requests.filter(({ cmdType }) => cmdType === CmdType.DeleteRange).length;
  if (ranges > 0 && ranges < requests.length) return 'the deletion of a range among other writes';
  switch (adminRequest?.cmdType) {
    case AdminCmdType.ComputeHash:
      return 'an order to hash, on whose result it would end its process';
    case AdminCmdType.PrepareMerge:
    case AdminCmdType.CommitMerge:
      return 'a merge';
    default:
      return undefined;
  }
}

function snapshotFlaw({ message }: RaftMessage): string | undefined {
  const { meta } = RaftSnapshotData.decode(message?.snapshot?.data ?? new Uint8Array(0));
  const families = (meta?.cfFiles ?? []).map(({ cf }) => cf);
  const isInOrder = families.filter((cf, i) => cf !== families[i - 1]).join(' ') === FAMILIES;
  const locks = families.filter((cf) => cf === 'lock').length;
  return isInOrder && locks === 1 ? undefined : `a snapshot of the files ${families.join(' ')}`;
}
