/** The server side of a connection. It checks the preface, accepts or rejects requests, and shuts down gracefully. */

import type { Socket } from '@tessera/env';
import { Connection } from './connection.ts';
import { isAcceptedEncoding } from './gzip.ts';
import { HeadMemo } from './head-memo.ts';
import { HeaderList } from './header-list.ts';
import { HeldCall } from './held-call.ts';
import type { ConnectionHost } from './host.ts';
import { ConnectionError, ErrorCode, Flag, MAX_STREAM_ID, PREFACE, Setting } from './http2.ts';
import { RateLimit } from './limits.ts';
import { ROUND_TRIP_PING } from './link-estimate.ts';
import { type CallHost, ServerStream, writeTrailers } from './server-call.ts';
import { ConnectionMemory } from './server-memory.ts';
import { type MemoryNeeds, Stall } from './stall.ts';
import { GrpcError, Status } from './status.ts';
import { TextResponse } from './text-response.ts';
import type { Admission, MessageEncoding, MethodEntry } from './types.ts';
import { agentRefusal } from './user-agent.ts';
import { ADDRESSEE_HEADER, wrongServer } from './wrong-server.ts';

export interface ServerHost extends ConnectionHost, CallHost {
  readonly gzipFromBytes: number;
  /** Undefined if responses are not compressed. */
  readonly encoding: MessageEncoding | undefined;
  readonly loadMethods: ((path: string) => Promise<unknown>) | undefined;
  readonly identity: string | undefined;
  find(path: string): MethodEntry | undefined;
  started(): void;
  socketClosed(connection: ServerConnection): void;
}

const DRAIN_PING = 0x6472_6169;
const PROBE_PING = 0x7072_6f62;

export class ServerConnection extends Connection {
  readonly server: ServerHost;
  readonly #resets: RateLimit;
  /** If set, every call is rejected with UNAUTHENTICATED and this message. */
  readonly #refusal: string | undefined;
  /** The `user-agent` of the last accepted call, which need not be parsed again. */
  #acceptedAgent: unknown = undefined;
  readonly #admission: Admission | undefined;
  #prefaceHave = 0;
  #lastStreamId = 0;
  /** The last stream that will be served, once the final GOAWAY has announced it. */
  #finalStreamId: number | undefined = undefined;
  /**
   * `warned`: the first GOAWAY was sent, and calls in flight are still accepted. `final`: later streams are ignored.
   */
  #drain: 'no' | 'warned' | 'final' = 'no';

  readonly #heads: HeadMemo;

  readonly #openedMs: number;
  /** The bytes that the socket had sent at the last sweep, and the last time that it made progress or was idle. */
  #takenBytes = 0;
  #movedMs: number;
  #probedMs = 0;
  readonly #stall = new Stall();
  readonly #memory: ConnectionMemory | undefined;

  constructor(host: ServerHost, socket: Socket, refusal: string | undefined, admission: Admission | undefined) {
    super(host, socket);
    this.server = host;
    this.#memory = host.shares && new ConnectionMemory(host.shares);
    this.#refusal = refusal;
    this.#admission = admission;
    this.#resets = new RateLimit(host.limits.resetsPerSecond, host.clock);
    this.#heads = new HeadMemo(this.decoder, host.limits.headerListBytes);
    this.#openedMs = this.lastReadMs;
    this.#movedMs = this.lastReadMs;
    this.start(undefined, [
      [Setting.MAX_CONCURRENT_STREAMS, host.limits.concurrentStreams],
      [Setting.INITIAL_WINDOW_SIZE, host.limits.streamWindowBytes],
      [Setting.MAX_HEADER_LIST_SIZE, host.limits.headerListBytes],
    ]);
  }

  protected override feed(chunk: Uint8Array): void {
    let at = 0;
    while (this.#prefaceHave < PREFACE.length && at < chunk.length) {
      if (chunk[at++] !== PREFACE[this.#prefaceHave++]) {
        throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'not an HTTP/2 client');
      }
    }
    if (at < chunk.length) this.reader.feed(chunk, at);
  }

  protected isIdle(streamId: number): boolean {
    return streamId > this.#lastStreamId || streamId % 2 === 0;
  }

  onHeaders(streamId: number, flags: number, bytes: Uint8Array, start: number, end: number): void {
    const stream = this.streams.get(streamId);
    if (stream !== undefined) {
      const trailers = new HeaderList(this.host.limits.headerListBytes);
      this.decoder.decode(bytes, start, end, trailers);
      if (stream.remoteEnded) this.resetStream(streamId, ErrorCode.STREAM_CLOSED, 'HEADERS after END_STREAM');
      else if ((flags & Flag.END_STREAM) === 0 || trailers.trailersFault() !== undefined) {
        this.resetStream(streamId, ErrorCode.PROTOCOL_ERROR, 'malformed trailers');
      } else this.endRemote(stream);
      return;
    }
    const head = this.#heads.decode(bytes, start, end);
    if (streamId % 2 === 0) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'a client must use odd streams');
    if (streamId <= this.#lastStreamId) {
      const ended = this.recent.find(streamId);
      if (ended === 'ended by us') return;
      if (ended === 'unknown') throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'stream ids must grow');
      throw new ConnectionError(ErrorCode.STREAM_CLOSED, 'HEADERS on a closed stream');
    }
    this.#lastStreamId = streamId;
    const ended = (flags & Flag.END_STREAM) !== 0;
    if (this.#drain === 'final') this.recent.note(streamId, ended);
    else this.#request(streamId, ended, head);
  }

  #request(streamId: number, ended: boolean, head: HeaderList): void {
    const fault = head.tooLarge ? undefined : head.requestFault();
    if (this.streams.size >= this.host.limits.concurrentStreams) {
      this.resetStream(streamId, ErrorCode.REFUSED_STREAM, 'too many open calls');
    } else if (head.tooLarge) {
      const text = `header list larger than ${this.host.limits.headerListBytes} bytes`;
      this.#refuse(streamId, ended, new GrpcError(Status.RESOURCE_EXHAUSTED, text));
    } else if (fault !== undefined) {
      this.resetStream(streamId, ErrorCode.PROTOCOL_ERROR, fault);
    } else if (head.method !== 'POST') {
      this.#respondWithText(streamId, ended, head, '405', 'gRPC calls are POST requests\n');
    } else if (!head.isGrpc) {
      this.#respondWithText(streamId, ended, head, '415', 'this port serves gRPC: application/grpc\n');
    } else {
      const entry = this.#find(head);
      if (entry instanceof GrpcError) this.#refuse(streamId, ended, entry);
      else this.#open(streamId, ended, head, entry);
    }
  }

  /** Returns the method of a well-formed request, or the error with which to reject it. */
  #find(head: HeaderList): MethodEntry | GrpcError {
    if (this.#refusal !== undefined) return new GrpcError(Status.UNAUTHENTICATED, this.#refusal);
    const agent = head.metadata.get('user-agent');
    if (agent !== this.#acceptedAgent) {
      const refusal = agentRefusal(agent);
      if (refusal !== undefined) return refusal;
      this.#acceptedAgent = agent;
    }
    this.server.clock.idle?.wake();
    const entry = this.server.find(head.path) ?? this.#findAfterLoading(head.path);
    if (entry === undefined) return new GrpcError(Status.UNIMPLEMENTED, unknownMethod(head.path));
    if (!isAcceptedEncoding(head.encoding)) {
      return new GrpcError(Status.UNIMPLEMENTED, `grpc-encoding ${head.encoding} is not supported`);
    }
    if (Number.isNaN(head.timeoutMs)) return new GrpcError(Status.INTERNAL, 'malformed grpc-timeout');
    return entry;
  }

  #findAfterLoading(path: string): MethodEntry | undefined {
    const { server } = this;
    const { loadMethods } = server;
    if (loadMethods === undefined) return undefined;
    const load = async (): Promise<MethodEntry> => {
      await loadMethods(path);
      const entry = server.find(path);
      if (entry === undefined) throw new GrpcError(Status.UNIMPLEMENTED, unknownMethod(path));
      return entry;
    };
    return { kind: 'stream', handler: (call) => new HeldCall(call, load()) };
  }

  #open(streamId: number, ended: boolean, head: HeaderList, entry: MethodEntry): void {
    const { identity } = this.server;
    const addressee = identity === undefined ? undefined : head.metadata.get(ADDRESSEE_HEADER);
    if (typeof addressee === 'string' && addressee !== identity) {
      this.#refuse(streamId, ended, wrongServer(addressee));
      return;
    }
    const call = new ServerStream(this.server, entry, head, this.lastReadMs);
    const { encoding } = this.server;
    if (encoding !== undefined && (encoding === 'gzip' ? head.acceptsGzip : head.acceptsDeflate)) {
      call.sentEncoding = encoding;
      call.gzipFromBytes = this.server.gzipFromBytes;
    }
    this.addStream(call, streamId);
    if (head.contentLength >= 0) call.bodyLeft = head.contentLength;
    this.server.started();
    call.start(this.#admission, this.#memory);
    // A call that was denied is closed by now.
    this.socket.usedBy?.(!call.closed && isClusterStream(entry) ? 'cluster' : 'client');
    if (ended) this.endRemote(call);
  }

  /** Rejects a request with a "Trailers-Only" response, without creating a call. */
  #refuse(streamId: number, ended: boolean, error: GrpcError): void {
    writeTrailers(this, streamId, false, error.status, error.message);
    if (!ended) this.writeReset(streamId, ErrorCode.NO_ERROR);
    this.recent.note(streamId, ended);
    this.wrote();
  }

  #respondWithText(streamId: number, ended: boolean, head: HeaderList, status: string, text: string): void {
    const answer = new TextResponse(status, text);
    this.addStream(answer, streamId);
    if (head.contentLength >= 0) answer.bodyLeft = head.contentLength;
    if (ended) this.endRemote(answer);
  }

  protected onStreamReset(): void {
    if (!this.#resets.take()) throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'too many calls are reset');
  }

  protected onBatchEnd(): void {
    this.server.batchEnd();
  }

  protected lastPeerStreamId(): number {
    return this.#finalStreamId ?? this.#lastStreamId;
  }

  // ---- shutdown

  /** Sends GOAWAY so that the client opens no more calls. Calls already in flight are still accepted. */
  drain(): void {
    if (this.#drain !== 'no' || this.dead) return;
    this.#drain = 'warned';
    this.writeGoAway(MAX_STREAM_ID, ErrorCode.NO_ERROR, 'shutting down');
    this.writePing(DRAIN_PING);
  }

  /** Sends the final GOAWAY. The connection closes when its last call finishes. */
  finishDrain(): void {
    if (this.#drain !== 'warned' || this.dead) return;
    this.#drain = 'final';
    this.#finalStreamId = this.#lastStreamId;
    this.writeGoAway(this.#lastStreamId, ErrorCode.NO_ERROR, 'shutting down');
    this.#closeIfIdle();
  }

  #closeIfIdle(): void {
    if (this.streams.size > 0 || this.dead) return;
    this.flush();
    this.socket.end();
    this.teardown(new GrpcError(Status.UNAVAILABLE, 'connection closed'));
  }

  protected onPingAck(payload: number): void {
    if (payload === DRAIN_PING) this.finishDrain();
    else if (payload === ROUND_TRIP_PING) this.link.acknowledged(this.lastReadMs);
  }

  protected onGoAway(): void {
    if (this.#drain === 'no') this.#drain = 'warned';
    this.finishDrain();
  }

  protected override onStreamRemoved(): void {
    if (this.#drain === 'final' && this.streams.size === 0) this.wrote();
  }

  protected afterFlush(): void {
    if (this.#drain === 'final') this.#closeIfIdle();
  }

  /** A client that has closed its side can neither grant window nor cancel calls, so it is treated as disconnected. */
  protected onRemoteEnd(): void {
    this.flush();
    this.socket.end();
    this.teardown(new GrpcError(Status.UNAVAILABLE, 'the client closed the connection'));
  }

  protected onDead(): void {}

  protected onSocketClosed(): void {
    this.server.socketClosed(this);
  }

  /** Closes the connection if it is stalled. Called several times per `stallMs`. */
  sweep(nowMs: number): void {
    const { socket, lastReadMs } = this;
    const { stallMs } = this.host.limits;
    const takenBytes = this.output.writtenBytes - socket.bufferedBytes;
    if (socket.bufferedBytes === 0 || takenBytes !== this.#takenBytes) this.#movedMs = nowMs;
    this.#takenBytes = takenBytes;
    const slow = nowMs - this.#movedMs > stallMs;
    if (this.dead) {
      // The server has closed its side, and the client has not.
      if (slow || nowMs - lastReadMs > stallMs) socket.destroy();
    } else if (slow) {
      this.destroy(new GrpcError(Status.UNAVAILABLE, 'the client stopped reading'));
    } else if (
      nowMs - lastReadMs > stallMs ||
      (this.#prefaceHave < PREFACE.length && nowMs - this.#openedMs > stallMs)
    ) {
      this.#probe(nowMs, stallMs);
    }
  }

  /** Frees the memory of a stalled client if other calls need it. Returns whether any memory depends on the client. */
  evictIfStalled(needs: MemoryNeeds): boolean {
    const { bufferedBytes } = this.socket;
    if (this.#stall.check(bufferedBytes > 0, this.output.writtenBytes - bufferedBytes) && needs.responses) {
      const reason = 'the client has stopped reading, and other calls need its memory';
      this.server.requestLog.warn?.('connection closed', { peer: this.socket.peerAddress, reason });
      this.destroy(new GrpcError(Status.UNAVAILABLE, reason));
      return false;
    }
    let holdsMemory = bufferedBytes > 0;
    for (const stream of this.streams.all()) {
      if (stream instanceof ServerStream && stream.evictIfStalled(needs)) holdsMemory = true;
    }
    return holdsMemory;
  }

  #probe(nowMs: number, stallMs: number): void {
    if (this.#prefaceHave < PREFACE.length) {
      this.destroy(new GrpcError(Status.UNAVAILABLE, 'no preface'));
    } else if (this.#probedMs <= this.lastReadMs) {
      this.#probedMs = nowMs;
      this.writePing(PROBE_PING);
    } else if (nowMs - this.#probedMs > stallMs) {
      this.destroy(new GrpcError(Status.UNAVAILABLE, 'the client did not respond to a ping'));
    }
  }
}

function unknownMethod(path: string): string {
  const cut = path.lastIndexOf('/');
  if (cut <= 0) return `malformed method name: ${path}`;
  return `unknown service ${path.slice(1, cut)} or method ${path.slice(cut + 1)}`;
}

/** The streams between stores and PD members, whose connections outlast those of clients at the connection limit. */
const CLUSTER_STREAM = /\/(Raft|BatchRaft|Snapshot|RegionHeartbeat|SyncRegions)$/;

function isClusterStream({ kind, method }: MethodEntry): boolean {
  return kind === 'stream' && CLUSTER_STREAM.test(method?.path ?? '');
}
