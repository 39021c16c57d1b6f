/**
 * Requests for PD's peer port: raft messages that claim to come from another member, and snapshots. They continue the
 * receiver's term and log, so that raft accepts them and their entries are applied.
 */
import { concatBytes, must } from '@tessera/base';
import { DecodeError } from '@tessera/proto';
import { EntryType, MessageType } from '@tessera/proto/eraftpb';
import { TxnRequest } from '@tessera/proto/etcdserverpb';
import { type MembersResponse, Peer, PutMember, RaftMessages } from '@tessera/proto/pdpeer';
import { decodeConfChange, type Entry, Message } from '@tessera/raft';
import type { Fields, MessageGenerator } from './messages.ts';

/** The messages of PD's commands. The first byte of a command is its position in this list, counted from 1. */
const COMMANDS = [
  'etcdserverpb.TxnRequest',
  'etcdserverpb.CompactionRequest',
  'etcdserverpb.LeaseGrantRequest',
  'etcdserverpb.LeaseRevokeRequest',
  'pdpb.ScanRegionsResponse',
  'pdpeer.PutMember',
];
const ODD_URLS = ['', 'a', 'a:b', 'http://127.0.0.1:20171'];

const nodeOf = (memberId = 0n): number => Number(BigInt.asUintN(53, memberId));

/** Whether the transaction deletes a range that begins before or among PD's own keys, which start with a slash. */
function deletesOwnKeys({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(({ request }) => {
    if (request?.kind === 'requestTxn') return deletesOwnKeys(request.value);
    return request?.kind === 'requestDeleteRange' && (request.value.key[0] ?? 0) <= '/'.charCodeAt(0);
  });
}

/** Whether the entry is well-formed and changes the members or deletes PD's own keys. */
function rewritesCluster(entry: Entry): boolean {
  if (entry.entryType !== EntryType.EntryNormal) return decodeConfChange(entry) !== 'malformed';
  try {
    const [command, body] = [COMMANDS[(entry.data[0] ?? 0) - 1], entry.data.subarray(1)];
    if (command === 'etcdserverpb.TxnRequest') return deletesOwnKeys(TxnRequest.decode(body));
    if (command !== 'pdpeer.PutMember') return false;
    return PutMember.decode(body).record?.member?.peerUrls.every((url) => URL.canParse(url)) === true;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

export class PeerRequests {
  readonly #g: MessageGenerator;
  /** What the receiver reports about itself. */
  readonly #receiver: MembersResponse;
  readonly #nodes: readonly number[];

  constructor(generator: MessageGenerator, receiver: MembersResponse) {
    this.#g = generator;
    this.#receiver = receiver;
    this.#nodes = receiver.members.map(({ member }) => nodeOf(member?.memberId));
  }

  /** Returns the messages of one call. */
  messages(path: string): Uint8Array[] {
    const g = this.#g;
    const { random } = g;
    const damaged = (bytes: Uint8Array): Uint8Array => (random.chance(0.03) ? g.corrupt(bytes) : bytes);
    if (path === Peer.Raft.path) {
      return Array.from({ length: random.int(1, 4) }, () => {
        const sender_url = random.chance(0.9) ? undefined : random.pick(ODD_URLS);
        const batch = g.message('pdpeer.RaftMessages', 0, { messages: [this.#message()], sender_url });
        return this.#withoutLies(RaftMessages, damaged(batch));
      });
    }
    if (path !== Peer.Snapshot.path) return [damaged(new Uint8Array(0))];
    const whole = this.#withoutLies(Message, damaged(this.#message(MessageType.MsgSnapshot)));
    const at = random.int(0, whole.length + 1);
    const { clusterId } = g.cluster;
    return [whole.subarray(0, at), whole.subarray(at)].map((data) =>
      g.plain('pdpeer.SnapshotChunk', { cluster_id: random.chance(0.95) ? clusterId : 1, data }),
    );
  }

  #message(type?: number): Uint8Array {
    const g = this.#g;
    const { random } = g;
    const { node, lastIndex, lastTerm, leaderMemberId } = this.#receiver;
    const others = [...this.#nodes.filter((other) => other !== node), 900];
    const from = random.chance(0.5) ? nodeOf(leaderMemberId) : random.pick(others);
    const term = this.#receiver.term + random.pick([0, 0, 0, 1]);
    const index = lastIndex + random.pick([0, 0, 0, -1, 1]);
    const entries = Array.from({ length: random.int(0, 3) }, (_, i) => this.#entry({ index: index + i + 1, term }));
    const likely = [MessageType.MsgAppend, MessageType.MsgPropose, random.pick(Object.values(MessageType))];
    const msg_type = type ?? random.pick(likely);
    const snapshot = msg_type === MessageType.MsgSnapshot ? this.#snapshot(term) : undefined;
    const position = { term, log_term: lastTerm, index };
    return g.message('eraftpb.Message', 1, { msg_type, from, to: node, ...position, entries, snapshot });
  }

  #entry(position: Fields): Uint8Array {
    const g = this.#g;
    const { random } = g;
    const { member } = random.pick(this.#receiver.members);
    const about = g.message('pdpb.Member', 3, { member_id: member?.memberId, peer_urls: random.pick(ODD_URLS) });
    const record = g.message('pdpeer.MemberRecord', 2, random.chance(0.5) ? { member: about } : {});
    const entry_type = random.pick([0, 0, 0, 0, EntryType.EntryConfChange, EntryType.EntryConfChangeV2]);
    const kind = random.int(0, COMMANDS.length);
    const change = entry_type === EntryType.EntryConfChange ? 'eraftpb.ConfChange' : 'eraftpb.ConfChangeV2';
    const data =
      entry_type === EntryType.EntryNormal
        ? concatBytes(Uint8Array.of(kind + 1), g.message(must(COMMANDS[kind], 'a command'), 1, { record }))
        : g.message(change, 2, { context: g.payload(record) });
    return g.message('eraftpb.Entry', 2, { ...position, entry_type, data: g.payload(data) });
  }

  #snapshot(term: number): Uint8Array {
    const g = this.#g;
    const conf_state = g.message('eraftpb.ConfState', 3, { voters: this.#nodes });
    const index = this.#receiver.lastIndex + g.random.int(0, 5);
    const metadata = g.message('eraftpb.SnapshotMetadata', 2, { conf_state, index, term });
    return g.message('eraftpb.Snapshot', 2, { metadata, data: g.wildBytes() });
  }

  /**
   * Removes the well-formed claims that a member believes by design: evidence that it has lost data, which makes it
   * exit, a commit index, and entries that rewrite the cluster. Other forged entries are still applied when the
   * real leader commits their index.
   */
  #withoutLies(type: typeof Message | typeof RaftMessages, bytes: Uint8Array): Uint8Array {
    let decoded: Message | RaftMessages;
    try {
      decoded = type.decode(bytes);
    } catch (error) {
      if (error instanceof DecodeError) return bytes;
      throw error;
    }
    if (decoded instanceof RaftMessages)
      decoded.marks = decoded.marks.filter(({ node }) => !this.#nodes.includes(node));
    for (const message of decoded instanceof RaftMessages ? decoded.messages : [decoded]) {
      message.commit = 0;
      if (message.msgType !== MessageType.MsgAppend) continue;
      message.entries = message.entries.filter((entry) => !rewritesCluster(entry));
    }
    return decoded instanceof RaftMessages ? RaftMessages.encode(decoded) : Message.encode(decoded);
  }
}
