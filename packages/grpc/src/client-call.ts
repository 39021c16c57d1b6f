/**
 * The client side of a call: gRPC's response protocol (headers, messages and trailers, or trailers only) on a stream.
 * unary-call.ts and streaming-call.ts extend it.
 *
 * A call exists before its stream does. It may wait for a connection, and a unary call that no handler has seen is
 * retried once on the next connection.
 */

import { AssertionError, describeError } from '@tessera/base';
import { ENCODING_FIELDS, isAcceptedEncoding } from './gzip.ts';
import type { HeaderList } from './header-list.ts';
import type { ConnectionHost } from './host.ts';
import { ConstantField } from './hpack-encoder.ts';
import { ErrorCode, errorName, Flag, FrameType } from './http2.ts';
import { decodeMessage, encodeMetadata, formatTimeout, parseStatus } from './metadata.ts';
import { EMPTY_METADATA, GrpcError, type Metadata, Status } from './status.ts';
import { httpStatus, resetStatus } from './status-mapping.ts';
import { Stream } from './stream.ts';
import type { CallOptions } from './types.ts';
import { OWN_AGENT } from './user-agent.ts';
import { isMisdirected, isRejectedAsWrongServer } from './wrong-server.ts';

/** The part of a channel that its calls need. */
export interface CallOwner {
  readonly host: ConnectionHost;
  readonly gzipFromBytes: number;
  readonly authority: ConstantField;
  /** Metadata that is sent with every call. It is another array after the token has changed. */
  readonly fields: readonly ConstantField[];
  readonly secure: boolean;
  /** Sends the call as soon as a connection has a free stream. */
  submit(call: ClientCallStream): void;
  /** Removes a call that finished while it was waiting for a connection. */
  forget(call: ClientCallStream): void;
  /** Starts no further calls on the connection of a call that has reached the wrong server. */
  misdirected(call: ClientCallStream): void;
}

const METHOD_POST = new ConstantField(':method', 'POST');
const SCHEME_HTTP = new ConstantField(':scheme', 'http');
const SCHEME_HTTPS = new ConstantField(':scheme', 'https');
const TE = new ConstantField('te', 'trailers');
const CONTENT_TYPE = new ConstantField('content-type', 'application/grpc');
const USER_AGENT = new ConstantField('user-agent', OWN_AGENT);
const ACCEPT_ENCODING = new ConstantField('grpc-accept-encoding', 'identity,gzip,deflate');

/** One entry for each method that this process calls. */
const PATHS = new Map<string, ConstantField>();
/** Callers use a few fixed timeouts, so the first values seen get an entry in the HPACK table. */
const TIMEOUTS = new Map<string, ConstantField>();
const KEPT_TIMEOUTS = 16;

/** Resets the timeout cache. Simulations need this because message sizes depend on what the process sent before. */
export function forgetTimeouts(): void {
  TIMEOUTS.clear();
}

function cached(cache: Map<string, ConstantField>, name: string, value: string): ConstantField {
  let field = cache.get(value);
  if (field === undefined) cache.set(value, (field = new ConstantField(name, value)));
  return field;
}

export abstract class ClientCallStream extends Stream {
  protected readonly owner: CallOwner;
  readonly #path: string;
  readonly #timeoutMs: number | undefined;
  readonly #metadata: readonly string[];
  /** True once the call has a stream on a connection. */
  opened = false;
  /** True if the call waited for a connection, which used part of its timeout. */
  waited = false;
  /** True once the client has half-closed the stream. */
  protected localEnded = false;
  #sentFields: readonly ConstantField[] | undefined = undefined;
  #finished = false;
  #headersSeen = false;
  #trailers: HeaderList | undefined = undefined;
  #signal: AbortSignal | undefined;
  readonly #onAbort = (): void => this.cancel();

  constructor(owner: CallOwner, path: string, options: CallOptions) {
    super();
    this.owner = owner;
    this.#path = path;
    this.#timeoutMs = options.timeoutMs;
    this.#metadata = options.metadata === undefined ? [] : encodeMetadata(options.metadata);
    this.#signal = options.signal;
  }

  /** Starts the call. The call may fail synchronously. */
  begin(): void {
    const { host } = this.owner;
    if (this.#signal?.aborted) {
      this.cancel();
      return;
    }
    this.#signal?.addEventListener('abort', this.#onAbort);
    if (this.#timeoutMs !== undefined) {
      this.deadlineMs = host.clock.monotonicMs() + this.#timeoutMs;
      if (this.#timeoutMs > 0) host.wheel.add(this);
      else {
        this.expired();
        return;
      }
    }
    this.owner.submit(this);
  }

  // ---- sending

  /** Writes the request headers and any pending messages. Called once the stream has been added to a connection. */
  start(): void {
    this.opened = true;
    this.gzipFromBytes = this.owner.gzipFromBytes;
    if (this.gzipFromBytes !== Number.POSITIVE_INFINITY) this.sentEncoding ??= 'gzip';
    const { encoder, output, peerFrameBytes } = this.connection;
    const frame = output.openFrame();
    const writer = output.writer;
    encoder.begin(writer);
    encoder.constant(writer, METHOD_POST);
    encoder.constant(writer, this.owner.secure ? SCHEME_HTTPS : SCHEME_HTTP);
    encoder.constant(writer, cached(PATHS, ':path', this.#path));
    encoder.constant(writer, this.owner.authority);
    encoder.constant(writer, TE);
    encoder.constant(writer, CONTENT_TYPE);
    encoder.constant(writer, USER_AGENT);
    encoder.constant(writer, ACCEPT_ENCODING);
    if (this.sentEncoding !== undefined) encoder.constant(writer, ENCODING_FIELDS[this.sentEncoding]);
    this.#sentFields = this.owner.fields;
    for (const field of this.#sentFields) encoder.constant(writer, field);
    if (this.deadlineMs !== undefined) {
      const leftMs = this.waited ? this.deadlineMs - this.connection.host.clock.monotonicMs() : (this.#timeoutMs ?? 0);
      const text = formatTimeout(leftMs);
      if (TIMEOUTS.has(text) || TIMEOUTS.size < KEPT_TIMEOUTS) {
        encoder.constant(writer, cached(TIMEOUTS, 'grpc-timeout', text));
      } else {
        encoder.literal(writer, 'grpc-timeout', text);
      }
    }
    const pairs = this.#metadata;
    for (let i = 0; i < pairs.length; i += 2) encoder.literal(writer, pairs[i] as string, pairs[i + 1] as string);
    output.closeFrame(frame, FrameType.HEADERS, Flag.END_HEADERS, this.id, peerFrameBytes);
    this.sendFirst();
    this.connection.wrote();
  }

  protected abstract sendFirst(): void;

  /** Half-closes the stream after the queued data. */
  protected endLocal(): void {
    if (this.localEnded) return;
    this.localEnded = true;
    if (this.queuedBytes > 0) this.ending = true;
    else this.writeEnd();
  }

  protected writeEnd(): void {
    const { output, peerFrameBytes } = this.connection;
    const start = output.openFrame();
    output.closeFrame(start, FrameType.DATA, Flag.END_STREAM, this.id, peerFrameBytes);
    this.connection.wrote();
  }

  // ---- receiving

  /** Handles a header block of the response. */
  onBlock(list: HeaderList, ended: boolean): void {
    if (this.closed) return;
    const fault = this.#headersSeen ? list.trailersFault() : list.responseFault();
    if (fault !== undefined || (this.#headersSeen && !ended)) {
      this.connection.resetStream(this.id, ErrorCode.PROTOCOL_ERROR);
      this.finish(
        new GrpcError(Status.INTERNAL, `malformed response: ${fault ?? 'headers amid messages'}`),
        EMPTY_METADATA,
      );
      return;
    }
    // A gRPC client ignores interim (1xx) responses.
    if (!this.#headersSeen && list.status.startsWith('1') && !ended) return;
    if (ended) {
      this.#trailers = list;
      this.remoteEnd();
      return;
    }
    this.#headersSeen = true;
    const refusal = responseRejection(list);
    if (refusal !== undefined) {
      this.#abandon(refusal);
      return;
    }
    this.encoding = list.encoding;
    this.onResponseHeaders(list.metadata);
  }

  protected abstract onResponseHeaders(metadata: Metadata): void;

  protected onRemoteEnd(): void {
    const list = this.#trailers;
    if (list === undefined) {
      this.finish(new GrpcError(Status.INTERNAL, 'the response ended without trailers'), EMPTY_METADATA);
      return;
    }
    if (list.grpcStatus === '') {
      const text = this.#headersSeen ? 'trailers without grpc-status' : `HTTP status ${list.status}`;
      this.finish(new GrpcError(this.#headersSeen ? Status.UNKNOWN : httpStatus(list.status), text), list.metadata);
      return;
    }
    let status = parseStatus(list.grpcStatus);
    // A server closes the streams of a revoked token. If the client has a new token, a retry will succeed.
    if (status === Status.UNAUTHENTICATED && this.#sentFields !== this.owner.fields) status = Status.UNAVAILABLE;
    const message = decodeMessage(list.grpcMessage);
    const { metadata } = list;
    if (status === Status.OK) {
      this.finish(undefined, metadata);
      return;
    }
    if (isMisdirected(message)) this.owner.misdirected(this);
    const unprocessed = !this.#headersSeen && isRejectedAsWrongServer(status, message);
    this.finish(new GrpcError(status, message, { metadata, unprocessed }), metadata);
  }

  protected onReceiveFault(error: GrpcError): void {
    this.#abandon(error);
  }

  protected onSendFault(error: GrpcError): void {
    this.#abandon(error);
  }

  onReset(code: number, why: string | undefined): void {
    if (code === ErrorCode.REFUSED_STREAM && why === undefined) {
      this.onUnprocessed(new GrpcError(Status.UNAVAILABLE, 'the peer refused the call', { unprocessed: true }));
      return;
    }
    // The server may cancel an expired call one tick before the local timer fires.
    if (code === ErrorCode.CANCEL && this.connection.lastReadMs >= (this.deadlineMs ?? Number.POSITIVE_INFINITY)) {
      this.expired();
      return;
    }
    const text = why ?? `the peer reset the call: ${errorName(code)}`;
    this.finish(new GrpcError(why === undefined ? resetStatus(code) : Status.INTERNAL, text), EMPTY_METADATA);
  }

  onLost(error: GrpcError): void {
    this.finish(error, EMPTY_METADATA);
  }

  /** Called when the call failed before any server handler saw it. */
  onUnprocessed(error: GrpcError): void {
    this.finish(error, EMPTY_METADATA);
  }

  expired(): void {
    this.#abandon(new GrpcError(Status.DEADLINE_EXCEEDED, 'deadline exceeded'));
  }

  cancel(): void {
    this.#abandon(new GrpcError(Status.CANCELLED, 'cancelled'));
  }

  /** Fails the call locally. */
  #abandon(error: GrpcError): void {
    if (!this.#finished) this.finish(error, EMPTY_METADATA);
  }

  /** Finishes the call exactly once, and resets the stream if it is still open. */
  finish(error: GrpcError | undefined, trailers: Metadata): void {
    if (this.#finished) return;
    this.#finished = true;
    this.closed = true;
    this.#signal?.removeEventListener('abort', this.#onAbort);
    this.#signal = undefined;
    if (!this.opened) {
      this.owner.host.wheel.remove(this);
      this.owner.forget(this);
    } else if (this.connection.streams.get(this.id) === this) {
      if (this.localEnded && this.remoteEnded && this.queuedBytes === 0) this.connection.removeStream(this);
      else this.connection.resetStream(this.id, this.remoteEnded ? ErrorCode.NO_ERROR : ErrorCode.CANCEL);
    }
    this.onFinished(error, trailers);
  }

  protected abstract onFinished(error: GrpcError | undefined, trailers: Metadata): void;

  /** Discards the stream state and submits the call again. */
  protected reopen(): void {
    this.opened = false;
    this.waited = true;
    this.closed = false;
    this.localEnded = false;
    this.remoteEnded = false;
    if (this.deadlineMs !== undefined) this.owner.host.wheel.add(this);
    this.owner.submit(this);
  }

  protected failed(where: string, error: unknown): void {
    if (error instanceof AssertionError) throw error;
    this.owner.host.log.error?.(where, { path: this.#path, error: describeError(error) });
  }
}

/** Returns an error if the headers are not a valid gRPC response. */
function responseRejection(list: HeaderList): GrpcError | undefined {
  if (list.status !== '200') return new GrpcError(httpStatus(list.status), `HTTP status ${list.status}`);
  if (!list.isGrpc) {
    return new GrpcError(Status.UNKNOWN, `unexpected content-type ${list.contentType}`);
  }
  if (!isAcceptedEncoding(list.encoding)) {
    return new GrpcError(Status.INTERNAL, `grpc-encoding ${list.encoding} is not supported`);
  }
  return undefined;
}
