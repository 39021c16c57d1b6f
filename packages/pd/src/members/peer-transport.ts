/**
 * Sends Raft messages to other members, with one stream per member and one call per snapshot. Messages for an
 * unreachable member are dropped, because Raft retransmits.
 *
 * Responses travel back on the stream that the other member opened. A heartbeat and its response therefore wake each
 * side once and keep one connection alive instead of two. An idle stream is closed with its connection.
 */
import { describeError, type Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { type ClientStream, type GrpcError, type ServerCall, Status } from '@tessera/grpc';
import { Peer, RaftMessages, type RaftMessagesInit } from '@tessera/proto/pdpeer';
import { type Message, MessageType, Message as RaftMessage } from '@tessera/raft';
import type { MemberDisk } from '../state/member-disks.ts';
import type { Transport } from '../state/raft-settings.ts';
import type { MemberChannels } from './member-channels.ts';
import type { ProgressRecord } from './progress-records.ts';

export interface PeerTransportOptions {
  readonly channels: MemberChannels;
  readonly clock: Clock;
  readonly log: Logger;
  /** Returns the peer URL for a Raft ID, or undefined if there is no such member. */
  readonly urlOf: (raftId: number) => string | undefined;
  /** The peer URL of this member. */
  readonly ownUrl: string;
  /** Returns the cluster ID, which is 0n until it is known, and the generation of this member's state. */
  readonly origin: () => { readonly clusterId: bigint; readonly generation: number };
  /** Called when the member at `url` responds that it has a later generation. */
  readonly onSuperseded: (url: string, generation: number) => void;
  /** Called with each incoming message. The callee owns its bytes. */
  readonly receive: (message: Message) => void;
  /** Returns the progress records to attach to outgoing messages. */
  readonly progressRecords: () => readonly ProgressRecord[];
  /** Called with the progress records of incoming messages, before `receive`. */
  readonly onProgressRecords: (records: readonly ProgressRecord[]) => void;
  /** Returns the state of this member's disk, to attach to outgoing messages. */
  readonly disk: () => MemberDisk | undefined;
  readonly onDisk: (raftId: number, disk: MemberDisk | undefined) => void;
  readonly onUnreachable: (raftId: number) => void;
  readonly onSnapshotSent: (raftId: number, delivered: boolean) => void;
  /** Called when another member reports that this member was removed. */
  readonly onRemoved: () => void;
}

/** Messages are dropped while more than this is buffered for a member. They would be stale on arrival anyway. */
const BUFFER_BYTES_MAX = 64 << 20;
const CHUNK_BYTES = 1 << 20; // DRAWN: 1024
/**
 * An incoming stream that has been idle for this long may be dead without having been closed. Messages then use an
 * outgoing stream, which has keepalives.
 */
const RESPONSE_TIMEOUT_MS = 1000;
/** An outgoing stream is closed after this idle time. Streams between the leader and followers are never idle. */
const IDLE_MS = 10_000;
/** The status with which a member rejects messages from a removed member. */
export const REMOVED_STATUS = Status.FAILED_PRECONDITION;

interface OwnStream {
  readonly stream: ClientStream<RaftMessagesInit>;
  readonly url: string;
  usedMs: number;
}

export class PeerTransport implements Transport {
  readonly #options: PeerTransportOptions;
  readonly #streams = new Map<number, OwnStream>();
  /** The streams that other members have opened, by Raft ID. */
  readonly #callers = new Map<number, { readonly call: ServerCall; lastContactMs: number }>();
  /**
   * The URLs that members report themselves. They are newer than the member list, which a new member does not have yet.
   */
  readonly #seenAddresses = new Map<number, string>();
  #closed = false;

  constructor(options: PeerTransportOptions) {
    this.#options = options;
  }

  send(messages: readonly Message[]): void {
    const byMember = new Map<number, Message[]>();
    for (const message of messages) {
      if (message.msgType === MessageType.MsgSnapshot) void this.#sendSnapshot(message);
      else byMember.set(message.to, [...(byMember.get(message.to) ?? []), message]);
    }
    const nowMs = this.#options.clock.monotonicMs();
    for (const [to, some] of byMember) this.#sendTo(to, some, nowMs);
    for (const [to, { usedMs }] of this.#streams) if (nowMs - usedMs > IDLE_MS) this.#leave(to);
  }

  urlOf(to: number): string | undefined {
    return this.#seenAddresses.get(to) ?? this.#options.urlOf(to);
  }

  /** The peer URLs of the given members and of all members that have sent messages, except that of `self`. */
  urlsOf(raftIds: readonly number[], self: number): string[] {
    const others = [...raftIds, ...this.#seenAddresses.keys()].filter((raftId) => raftId !== self);
    return [...new Set(others.map((raftId) => this.urlOf(raftId)))].filter((url) => url !== undefined);
  }

  /** Records the peer URL of a member. */
  heard(from: number, url: string): void {
    if (this.#seenAddresses.get(from) !== url && URL.canParse(url)) this.#seenAddresses.set(from, url);
  }

  /** Handles messages from a stream that another member has opened. */
  take(call: ServerCall, received: RaftMessages): void {
    const { messages, senderUrl } = received;
    const from = messages[0]?.from ?? 0;
    const lastContactMs = this.#options.clock.monotonicMs();
    const caller = this.#callers.get(from);
    if (caller?.call === call) caller.lastContactMs = lastContactMs;
    else this.#callers.set(from, { call, lastContactMs });
    this.heard(from, senderUrl);
    this.#receive(received);
  }

  #receive({ messages, marks, disk }: RaftMessages): void {
    this.#options.onDisk(messages[0]?.from ?? 0, disk);
    this.#options.onProgressRecords(marks);
    for (const message of messages) {
      // Copy the data. Entries stay in memory for a long time, and a view would retain the whole receive buffer.
      for (const entry of message.entries) entry.data = entry.data.slice();
      this.#options.receive(message);
    }
  }

  #sendTo(to: number, messages: readonly Message[], nowMs: number): void {
    const { origin, ownUrl } = this.#options;
    const marks = this.#options.progressRecords();
    const disk = this.#options.disk();
    const caller = this.#callers.get(to);
    if (caller?.call.closed === false && caller.call.writable && nowMs - caller.lastContactMs < RESPONSE_TIMEOUT_MS) {
      caller.call.send(RaftMessages, { ...origin(), messages, marks, disk });
      return;
    }
    const own = this.#streams.get(to) ?? this.#open(to);
    if (own === undefined || own.stream.bufferedBytes > BUFFER_BYTES_MAX) return;
    own.usedMs = nowMs;
    own.stream.send({ ...origin(), messages, marks, disk, senderUrl: ownUrl });
  }

  #open(to: number): OwnStream | undefined {
    const url = this.urlOf(to);
    if (url === undefined || this.#closed) return undefined;
    const stream = this.#options.channels.to(url).stream(Peer.Raft, {
      message: (received) => {
        const { clusterId, generation } = this.#options.origin();
        if (clusterId !== received.clusterId || received.generation <= generation) this.#receive(received);
        else this.#options.onSuperseded(url, received.generation);
      },
      end: (error) => {
        if (this.#streams.get(to)?.stream === stream) this.#ended(to, error);
      },
    });
    const own = { stream, url, usedMs: 0 };
    this.#streams.set(to, own);
    return own;
  }

  /** Closes an idle stream and its connection, so that the next message uses a fresh connection. */
  #leave(to: number): void {
    const own = this.#streams.get(to);
    this.#streams.delete(to);
    if (own !== undefined) this.#options.channels.end(own.url);
  }

  #ended(to: number, error: GrpcError | undefined): void {
    this.#streams.delete(to);
    if (this.#closed) return;
    if (error?.status === REMOVED_STATUS) this.#options.onRemoved();
    this.#options.onUnreachable(to);
  }

  async #sendSnapshot(message: Message): Promise<void> {
    const { log, channels, origin, onSnapshotSent } = this.#options;
    const url = this.urlOf(message.to);
    const bytes = RaftMessage.encode(message);
    try {
      if (url === undefined || this.#closed) throw new Error('the peer URL of the member is unknown');
      await new Promise<void>((resolve, reject) => {
        let position = 0;
        const push = (): void => {
          while (position < bytes.length && stream.writable && !stream.closed) {
            stream.send({ ...origin(), data: bytes.subarray(position, position + CHUNK_BYTES) });
            position += CHUNK_BYTES;
            if (position >= bytes.length) stream.halfClose();
          }
        };
        const stream = channels.to(url).stream(Peer.Snapshot, {
          message: () => undefined,
          end: (error) => (error === undefined ? resolve() : reject(error)),
          drained: push,
        });
        push();
      });
      log.info?.('sent a snapshot to a PD member', { to: message.to, sizeBytes: bytes.length });
      onSnapshotSent(message.to, true);
    } catch (error) {
      if (this.#closed) return;
      log.warn?.('failed to send a snapshot to a PD member', { to: message.to, error: describeError(error) });
      onSnapshotSent(message.to, false);
    }
  }

  close(): void {
    this.#closed = true;
    for (const { stream } of this.#streams.values()) stream.cancel();
    this.#streams.clear();
  }
}
