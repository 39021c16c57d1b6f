/**
 * The types of this package: roles, configuration, the work for the caller (`Ready`) and call results.
 *
 * Messages, entries and snapshots are the generated eraftpb classes, so nothing is converted between the wire and the
 * core. The core never modifies a message or entry that it receives, but it retains their bytes: stepping a message
 * transfers ownership permanently. Terms and indexes are safe integers. Node id 0 means "none".
 */
import type { Logger } from '@tessera/base';
import { type ConfState, Entry, type HardState, Message, MessageType, type Snapshot } from '@tessera/proto/eraftpb';
import type { RaftStorage } from './storage.ts';

export {
  ConfChange,
  ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  ConfChangeV2,
  ConfState,
  Entry,
  EntryType,
  HardState,
  Message,
  MessageType,
  Snapshot,
  SnapshotMetadata,
} from '@tessera/proto/eraftpb';

/** The node id that means no leader, no vote or no transfer target. */
export const NONE = 0;

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * How reads are confirmed. `safe` waits for a quorum to acknowledge a round of heartbeats. `lease` skips the round if a
 * quorum acknowledged a heartbeat sent less than an election timeout ago, counted in ticks. It requires `checkQuorum`
 * and about the same tick rate on all nodes.
 */
export type ReadOnlyOption = 'safe' | 'lease';

export interface RaftConfig {
  /** The id of this node. Must be positive. */
  readonly id: number;
  readonly storage: RaftStorage;
  /** Returns an integer in [0, bound). It is the only source of randomness, and randomizes election timeouts. */
  readonly random: (bound: number) => number;
  /** The minimum number of ticks that a follower waits for its leader. Also bounds the lease and a leader transfer. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The randomized election timeout is in [min, max). Default [electionTicks, 2 x electionTicks). */
  readonly minElectionTicks?: number;
  readonly maxElectionTicks?: number;
  /** The applied index of the state machine. Entries up to it are not returned for applying again. */
  readonly applied?: number;
  /**
   * Set if this node may have responded to a leader before it was started. With `checkQuorum` it then grants no vote
   * for `electionTicks`, because it may have promised not to (see "Leader lease" in DESIGN.md). Leave it unset for a
   * peer created by a split.
   */
  readonly restarted?: boolean;
  /**
   * Appends run in the background, and committed entries are applied only once they are locally stable. Default true.
   */
  readonly asyncStorageWrites?: boolean;
  readonly preVote?: boolean;
  readonly checkQuorum?: boolean;
  readonly readOnly?: ReadOnlyOption;
  /** Followers drop proposals instead of forwarding them to the leader. Default true. */
  readonly disableProposalForwarding?: boolean;
  /** Only for callers that check configuration changes themselves. */
  readonly disableConfChangeValidation?: boolean;
  /** A leader that is removed or demoted steps down. Default true. */
  readonly stepDownOnRemoval?: boolean;
  /**
   * Sends one append message per peer and `ready()` instead of one per proposal, and coalesces acknowledgements.
   * Default true.
   */
  readonly batchAppend?: boolean;
  /** Followers learn the commit index from the next append or heartbeat instead of a separate message. */
  readonly skipBroadcastCommit?: boolean;
  /**
   * A leader commits an entry only when its own storage has it too. It can then apply every committed entry at once, so
   * reads, which wait for the commit index, never wait for its disk.
   */
  readonly commitAfterOwnSync?: boolean;
  /** Maximum size of an append message. A message can always hold one entry. Default 1 MiB. */
  readonly maxSizePerMsgBytes?: number;
  /** Maximum size of a proposed entry's data and context. Default 8 MiB. */
  readonly maxEntrySizeBytes?: number;
  /** Maximum total size of the committed entries that are being applied. Default `maxSizePerMsgBytes`. */
  readonly maxApplyingBytes?: number;
  /**
   * Maximum total size of the entries that a leader has accepted but not applied. Unlimited by default. A proposal is
   * always accepted if there are no such entries.
   */
  readonly maxUncommittedBytes?: number;
  /** Maximum number of append messages in flight to one peer. Default 256. */
  readonly maxInflightMsgs?: number;
  /** Maximum bytes in flight to one peer. Unlimited by default. The message that crosses the limit is still sent. */
  readonly maxInflightBytes?: number;
  /** Maximum number of reads that wait for a heartbeat round. Further reads are rejected. Default 4096. */
  readonly maxPendingReads?: number;
  readonly logger?: Logger;
}

/** The reason why a call was rejected. */
export type Refusal =
  /** No leader is known in this term. */
  | 'no-leader'
  /** This node is not the leader, and forwarding is disabled. */
  | 'not-leader'
  /** This node is the leader but was removed from the configuration. */
  | 'not-member'
  /** A leader transfer is in progress. */
  | 'transferring'
  | 'entry-too-large'
  /** The uncommitted tail is at its limit. */
  | 'uncommitted-limit'
  /** An earlier configuration change may not be applied yet. */
  | 'conf-change-pending'
  /** The change is invalid for the current configuration, for example because that is already joint, or not joint. */
  | 'conf-change-invalid'
  | 'too-many-reads';

export type ProposeResult = 'ok' | 'forwarded' | Refusal;

export type StepResult =
  | 'ok'
  | 'forwarded'
  | Refusal
  /** The message type is never sent between nodes. */
  | 'local-message'
  /** A response from a node that is not in the configuration. */
  | 'peer-not-found'
  /** The message shows that this node has lost entries. It now has amnesia, which the owner must persist. */
  | 'entries-lost'
  /** The message's fields are inconsistent, which indicates a faulty sender. */
  | 'malformed';

/** What a node still knows about the part of its log that it has lost. */
export interface LogLoss {
  /** An index that is known to be committed, or 0. */
  readonly committed: number;
  /** The readable entries after a gap in the log. Each fragment is a consecutive part of some leader's log. */
  readonly fragments: readonly (readonly Entry[])[];
}

export interface SoftState {
  readonly leader: number;
  readonly role: Role;
}

/** A read registered with `readIndex(context)` may run once the state machine has applied `index`. */
export interface ReadState {
  readonly index: number;
  readonly context: Uint8Array;
}

/**
 * Work for the append thread. A node's appends must be written in the order in which they were returned, even those
 * without `mustSync`. When an append is stable (synced, if `mustSync`), send the `responses` that are addressed to
 * other nodes and call `onAppended`, which handles those addressed to this node.
 */
export interface StorageAppend {
  /** A suffix of the log: entries at and after `entries[0].index` that the storage holds are replaced. */
  readonly entries: readonly Entry[];
  /** Set only if it changed. */
  readonly hardState: HardState | undefined;
  /**
   * Replaces the state machine and the log. `entries` is then empty or starts directly after the snapshot. Any earlier
   * apply work that is still pending must be discarded, especially its configuration changes.
   */
  readonly snapshot: Snapshot | undefined;
  readonly mustSync: boolean;
  readonly responses: readonly Message[];
  /** The term when the append was issued. An acknowledgement from an older term proves nothing about the log. */
  readonly term: number;
  /** The last index of the log when the append was issued, or 0 if no entry was unstable. */
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** Work for the apply thread: committed entries, in order. Call `onApplied` after applying them. */
export interface StorageApply {
  readonly entries: readonly Entry[];
  readonly lastIndex: number;
  readonly sizeBytes: number;
  readonly payloadBytes: number;
}

/** The work that has accumulated since the last `ready` call. */
export interface Ready {
  /** Set only if it changed. */
  readonly softState: SoftState | undefined;
  /** Messages that can be sent immediately, before anything is stable. */
  readonly messages: readonly Message[];
  readonly append: StorageAppend | undefined;
  readonly apply: StorageApply | undefined;
  readonly readStates: readonly ReadState[];
}

/** The approximate overhead of an entry on the wire and in the log, for size limits. */
const ENTRY_OVERHEAD_BYTES = 24;

export function entrySizeBytes(entry: Entry): number {
  return ENTRY_OVERHEAD_BYTES + entry.data.length + entry.context.length;
}

export function newEntry(entryType: number, data: Uint8Array, context: Uint8Array): Entry {
  const entry = new Entry();
  entry.entryType = entryType;
  entry.data = data;
  entry.context = context;
  return entry;
}

export function newMessage(msgType: number, from: number, to: number, term: number): Message {
  const message = new Message();
  message.msgType = msgType;
  message.from = from;
  message.to = to;
  message.term = term;
  return message;
}

/** Returns whether a message type is local to a node and never sent over the network. */
export function isLocalMessage(msgType: number): boolean {
  return (
    msgType === MessageType.MsgHup ||
    msgType === MessageType.MsgBeat ||
    msgType === MessageType.MsgUnreachable ||
    msgType === MessageType.MsgSnapStatus ||
    msgType === MessageType.MsgCheckQuorum
  );
}

export function isResponse(msgType: number): boolean {
  return (
    msgType === MessageType.MsgAppendResponse ||
    msgType === MessageType.MsgRequestVoteResponse ||
    msgType === MessageType.MsgHeartbeatResponse ||
    msgType === MessageType.MsgReadIndexResp ||
    msgType === MessageType.MsgRequestPreVoteResponse
  );
}

export function snapshotIndex(snapshot: Snapshot): number {
  return snapshot.metadata?.index ?? 0;
}

export function snapshotTerm(snapshot: Snapshot): number {
  return snapshot.metadata?.term ?? 0;
}

export function isInConfState(id: number, confState: ConfState): boolean {
  return confState.voters.includes(id) || confState.learners.includes(id) || confState.votersOutgoing.includes(id);
}

/** Whether `append` has nothing but a hard state, and no node other than `id` waits for it. */
export function isPrivateState({ entries, snapshot, responses }: StorageAppend, id: number): boolean {
  return entries.length === 0 && snapshot === undefined && responses.every(({ to }) => to === id);
}
