/**
 * Raft's messages to other members: one stream to each, and one call for each snapshot. Raft repeats what matters, so nothing is kept
 * for a member that cannot be reached.
 *
 * What answers a member goes back on its own stream: a heartbeat and its answer wake each side once, and keep one connection
 * alive instead of two. A stream that nobody uses ends with its connection.
 */
import { describeError, type Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { type ClientStream, type GrpcError, type ServerCall, Status } from '@tessera/grpc';
import { Peer, RaftMessages, type RaftMessagesInit } from '@tessera/proto/pdpeer';
import { type Message, MessageType, Message as RaftMessage } from '@tessera/raft';
import type { Transport } from '../state/raft-settings.ts';
import type { MemberChannels } from './member-channels.ts';
import type { Mark } from './member-marks.ts';

export interface PeerTransportOptions {
  readonly channels: MemberChannels;
  readonly clock: Clock;
  readonly log: Logger;
  /** The peer URL of a member by its id in raft; undefined when it is none. */
  readonly urlOf: (raftId: number) => string | undefined;
  /** Of this member. */
  readonly ownUrl: string;
  /** 0n while it is not known. */
  readonly clusterId: () => bigint;
  /** A message of another member; its bytes belong to whoever takes it. */
  readonly receive: (message: Message) => void;
  /** Returns the marks to attach to outgoing messages. */
  readonly marks: () => readonly Mark[];
  /** Called with the marks of incoming messages, before `receive`. */
  readonly onMarks: (marks: readonly Mark[]) => void;
  readonly onUnreachable: (raftId: number) => void;
  readonly onSnapshotSent: (raftId: number, delivered: boolean) => void;
  /** Others say that this member was removed. */
  readonly onRemoved: () => void;
}

/** Unsent bytes to one member beyond which its messages are dropped: older than an election on any network. */
const BUFFER_BYTES_MAX = 64 << 20;
const CHUNK_BYTES = 1 << 20;
/** A member that was silent for so long may be gone without its connection's end: what it is told goes over a stream that is watched. */
const ANSWER_MS = 1000;
/** Between leader and followers something is said all the time. */
const IDLE_MS = 10_000;
/** The status with which a member turns away one that is none any more. */
export const REMOVED_STATUS = Status.FAILED_PRECONDITION;

interface OwnStream {
  readonly stream: ClientStream<RaftMessagesInit>;
  readonly url: string;
  usedMs: number;
}

export class PeerTransport implements Transport {
  readonly #options: PeerTransportOptions;
  readonly #streams = new Map<number, OwnStream>();
  /** The streams of other members. */
  readonly #callers = new Map<number, { readonly call: ServerCall; heardMs: number }>();
  /** Where members are as they say themselves: later than any list, and a new member has none yet. */
  readonly #heardOf = new Map<number, string>();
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

  #urlOf(to: number): string | undefined {
    return this.#heardOf.get(to) ?? this.#options.urlOf(to);
  }

  /** The peer URLs of the given members and of all members that have sent messages, except that of `self`. */
  urlsOf(raftIds: readonly number[], self: number): string[] {
    const others = [...raftIds, ...this.#heardOf.keys()].filter((raftId) => raftId !== self);
    return [...new Set(others.map((raftId) => this.#urlOf(raftId)))].filter((url) => url !== undefined);
  }

  /** Where a member is reached. */
  heard(from: number, url: string): void {
    if (this.#heardOf.get(from) !== url && URL.canParse(url)) this.#heardOf.set(from, url);
  }

  /** Messages of a member over its stream. */
  take(call: ServerCall, received: RaftMessages): void {
    const { messages, senderUrl } = received;
    const from = messages[0]?.from ?? 0;
    const heardMs = this.#options.clock.monotonicMs();
    const caller = this.#callers.get(from);
    if (caller?.call === call) caller.heardMs = heardMs;
    else this.#callers.set(from, { call, heardMs });
    this.heard(from, senderUrl);
    this.#receive(received);
  }

  #receive({ messages, marks }: RaftMessages): void {
    this.#options.onMarks(marks);
    for (const message of messages) {
      // Entries stay in memory for long; views would keep all that was received with them.
      for (const entry of message.entries) entry.data = entry.data.slice();
      this.#options.receive(message);
    }
  }

  #sendTo(to: number, messages: readonly Message[], nowMs: number): void {
    const { clusterId, ownUrl } = this.#options;
    const marks = this.#options.marks();
    const caller = this.#callers.get(to);
    if (caller?.call.closed === false && caller.call.writable && nowMs - caller.heardMs < ANSWER_MS) {
      caller.call.send(RaftMessages, { clusterId: clusterId(), messages, marks });
      return;
    }
    const own = this.#streams.get(to) ?? this.#open(to);
    if (own === undefined || own.stream.bufferedBytes > BUFFER_BYTES_MAX) return;
    own.usedMs = nowMs;
    own.stream.send({ clusterId: clusterId(), messages, marks, senderUrl: ownUrl });
  }

  #open(to: number): OwnStream | undefined {
    const url = this.#urlOf(to);
    if (url === undefined || this.#closed) return undefined;
    const stream = this.#options.channels.to(url).stream(Peer.Raft, {
      message: (received) => this.#receive(received),
      end: (error) => {
        if (this.#streams.get(to)?.stream === stream) this.#ended(to, error);
      },
    });
    const own = { stream, url, usedMs: 0 };
    this.#streams.set(to, own);
    return own;
  }

  /** The next message opens another connection, which is sure to work. */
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
    const { log, channels, clusterId, onSnapshotSent } = this.#options;
    const url = this.#urlOf(message.to);
    const bytes = RaftMessage.encode(message);
    try {
      if (url === undefined || this.#closed) throw new Error('its address is not known');
      await new Promise<void>((resolve, reject) => {
        let position = 0;
        const push = (): void => {
          while (position < bytes.length && stream.writable && !stream.closed) {
            stream.send({ clusterId: clusterId(), data: bytes.subarray(position, position + CHUNK_BYTES) });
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
