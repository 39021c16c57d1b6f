/**
 * The public interfaces of the package, which services, stores, PD and clients use.
 *
 * Everything is a synchronous callback. A handler receives the bytes of a complete message, may respond immediately or
 * later, and never sees a promise or a stream object. All responses made during one read event, or later within one
 * event-loop iteration, are sent in one write per connection.
 */

import type { Logger } from '@tessera/base';
import type {
  Clock,
  Compressor,
  MemoryAccount,
  MemoryShare,
  Network,
  Reservation,
  Socket,
  Tasks,
  TlsOptions,
} from '@tessera/env';
import type { MessageType, Method } from '@tessera/proto';
import type { ServerMemory } from './server-memory.ts';
import type { GrpcError, Metadata, Status } from './status.ts';
import type { Token } from './token.ts';

/** The part of a {@link MessageType} that encodes a message. */
export type Encoder<I> = Pick<MessageType<unknown, I>, 'write'>;

// biome-ignore lint/suspicious/noExplicitAny: handlers decode for themselves, so any method will do
export type AnyMethod = Method<any, any, any, any>;

/**
 * The server side of a call. After it is finished or cancelled, `send` and `finish` do nothing, so a handler that
 * responds late need not check first.
 */
export interface ServerCall {
  /** `/package.Service/Method`. */
  readonly path: string;
  /** Built on first use, because most handlers never read it. */
  readonly metadata: Metadata;
  /** The `authorization` header, or an empty string if it is absent. */
  readonly authorization: string;
  readonly peerAddress: string;
  /** Identifies the connection. All its calls have the same object, which can be the key of a `WeakMap`. */
  readonly connection: object;
  /** The common name of the verified client certificate, or undefined if there is none. */
  readonly peerCommonName: string | undefined;
  /** Monotonic time of the read event that brought the call. */
  readonly receivedMs: number;
  /**
   * The monotonic time at which the call is cancelled with DEADLINE_EXCEEDED. Undefined if the client set no timeout.
   */
  readonly deadlineMs: number | undefined;
  /** True if the client cancelled or disconnected, the deadline passed, or the call exceeded a limit. */
  readonly cancelled: boolean;
  /** True if the call is finished or cancelled. Nothing more will be sent. */
  readonly closed: boolean;

  /** Sends response metadata now instead of with the first message; must come before it. At most once. */
  sendMetadata(metadata: Metadata): void;
  /** Encodes `message` straight into the connection's output. */
  send<I>(type: Encoder<I>, message: I): void;
  /** Sends one message that is encoded already; the bytes are copied before this returns. */
  sendBytes(message: Uint8Array): void;
  /**
   * Sends one large encoded message, given as chunks, over several event-loop iterations. The call takes ownership of
   * the chunks and does not copy them up front.
   */
  sendLarge(pieces: readonly Uint8Array[]): void;
  /** Finishes the call, by default with OK. Only the first call of this method has an effect. */
  finish(status?: Status, message?: string, trailers?: Metadata): void;
  /** Fails the call as if its handler had thrown `error`. The receiver's `cancelled` callback is invoked. */
  fail(error: unknown): void;
  /** Combines `send` and `finish(OK)`, so that headers, message and trailers are adjacent. Unary handlers use this. */
  reply<I>(type: Encoder<I>, message: I): void;

  /**
   * The bytes of this call that are blocked by flow control, plus the bytes that the socket has not sent yet. A call
   * that keeps sending while its connection exceeds `limits.connectionBufferBytes` fails with RESOURCE_EXHAUSTED.
   * If the server has a memory budget, that budget is the limit for a client that is reading.
   * Streaming handlers must therefore stop when `writable` is false and resume in `drained`.
   */
  readonly bufferedBytes: number;
  /** `bufferedBytes` is below `limits.streamBufferBytes`. */
  readonly writable: boolean;
  /**
   * Backpressure on the client: no more flow control window is granted until `resume`. Uncompressed messages that are
   * in flight (at most a stream window, 4 MiB by default) still arrive. Nothing is decompressed while a call is paused.
   */
  pause(): void;
  resume(): void;
  /**
   * Takes over the reservation of the message that is being delivered, which the caller must then release. Otherwise
   * the server releases it when a unary call ends, or when the receiver of a stream returns.
   */
  takeMemory(): Reservation | undefined;
  /** That reservation, while the call still has it. */
  readonly memory: Reservation | undefined;
  /** The connection's account in the share of responses. Undefined if the server has no memory budget. */
  readonly responseAccount: MemoryAccount | undefined;
}

/**
 * Handles a unary call and responds, now or later, with `reply` or `finish`. `message` is a view into the received
 * chunk. It stays valid, but it keeps up to 64 KiB alive, so copy anything that you store.
 * An exception fails only this call: a GrpcError with its status, any other error with INTERNAL.
 */
export type UnaryHandler = (call: ServerCall, message: Uint8Array) => void;

/** The receiving side of a streaming call. One object per call: it keeps the state of the call. */
export interface StreamReceiver {
  /** Receives one request message. The rules of {@link UnaryHandler} apply. */
  message(bytes: Uint8Array): void;
  /** Called when the client half-closes the call. The server can still send. */
  halfClosed(): void;
  /** Called when the call is cancelled before `finish`. No other callback follows. */
  cancelled?(): void;
  /** `writable` is true again. */
  drained?(): void;
}

/**
 * Opens a client-streaming, server-streaming or bidirectional call. A unary method may also be registered this way if
 * its handler must be notified of cancellation.
 */
export type StreamHandler = (call: ServerCall) => StreamReceiver;

export type MethodEntry = (
  | { readonly kind: 'unary'; readonly handler: UnaryHandler }
  | { readonly kind: 'stream'; readonly handler: StreamHandler }
) & {
  /** Lets the server count the elements of a request. Absent for an entry that only forwards or rejects calls. */
  readonly method?: AnyMethod | undefined;
};

/** The budget of one request message. A message over it fails its call with RESOURCE_EXHAUSTED before it is decoded. */
export interface RequestBudget {
  /** Maximum size, both on the wire and after decompression. `Limits.receiveMessageBytes` applies as well. */
  readonly messageBytes: number;
  /** Maximum size to which a compressed message may expand. */
  readonly decompressedBytes: number;
  /** Maximum number of nested messages and entries of repeated fields, at all depths together. */
  readonly elements: number;
  /** Set for a stream between servers that must never wait for memory, because it carries heartbeats. */
  readonly isUrgent?: boolean;
  /**
   * Set for a stream that multiplexes independent requests. It is called for a message that must wait for memory, and
   * returns undefined if none of its requests may overtake. It must not throw.
   */
  readonly split?: (message: Uint8Array) => SplitMessage | undefined;
}

export interface SplitMessage {
  /** A message with the small requests that may start before earlier ones. */
  readonly overtaking: Uint8Array;
  /** Builds a message with the other requests. Returns undefined if there are none. */
  rest(): Uint8Array | undefined;
}

/**
 * Selects the handler for a new call, before any message has arrived. Returns the `entry` of its method, or a
 * substitute such as one that rejects the call.
 */
export type Admission = (call: ServerCall, entry: MethodEntry) => MethodEntry;

/** The registry in which services install their handlers. Registering a path twice fails an assertion. */
export interface Methods {
  unary(method: AnyMethod, handler: UnaryHandler): void;
  stream(method: AnyMethod, handler: StreamHandler): void;
}

/** Resource limits, with sizes in bytes. See the package's DESIGN.md for the status that each one causes. */
export interface Limits {
  /** Maximum size of a received message after decompression (RESOURCE_EXHAUSTED). Default 256 MiB. */
  readonly receiveMessageBytes: number;
  /** Maximum size of a sent message before compression (RESOURCE_EXHAUSTED). Default 1 GiB. */
  readonly sendMessageBytes: number;
  /** Maximum size of a header list as RFC 9113 defines it (RESOURCE_EXHAUSTED). Default 64 KiB. */
  readonly headerListBytes: number;
  /** Maximum open calls per connection. Further calls get REFUSED_STREAM and are safe to retry. Default 1024. */
  readonly concurrentStreams: number;
  /** Maximum memory per connection for partially received messages (RESOURCE_EXHAUSTED). Default 512 MiB. */
  readonly assemblyBytes: number;
  /** The number of buffered bytes at which a call stops being `writable`. Default 1 MiB. */
  readonly streamBufferBytes: number;
  /**
   * Maximum unsent bytes per connection. One message may exceed it. After that, a call that sends fails with
   * RESOURCE_EXHAUSTED, and the connection is not read until its socket drains. Default 256 MiB.
   */
  readonly connectionBufferBytes: number;
  /**
   * Maximum total of queued output and partially received messages over all connections of a server or client
   * (RESOURCE_EXHAUSTED). Default 1 GiB.
   */
  readonly totalBufferBytes: number;
  /** Flow control windows that we grant. Default 4 MiB and 16 MiB. */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /**
   * Maximum control frames (PING, SETTINGS, PRIORITY, empty DATA and similar) per second. Exceeding it causes
   * GOAWAY(ENHANCE_YOUR_CALM). Default 10,000.
   */
  readonly controlFramesPerSecond: number;
  /** Maximum calls that a client may reset per second. Exceeding it causes GOAWAY(ENHANCE_YOUR_CALM). Default 2,000. */
  readonly resetsPerSecond: number;
  /**
   * A connection is closed if it does not send its preface within this time, or if its socket has unsent bytes and
   * makes no progress for this time. An idle connection is pinged after this time, and is closed if it does not respond
   * within the same time again. Default 60 s.
   */
  readonly stallMs: number;
}

export interface ServerOptions {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly limits?: Partial<Limits>;
  /** Makes requests wait for memory. `limits.streamWindowBytes` is then the size to which a busy window grows. */
  readonly shares?: ServerMemory | undefined;
  /**
   * Returns the budget of a method's request messages. Default: `DEFAULT_BUDGET`, and a small one for health checks.
   */
  readonly budgetOf?: (path: string) => RequestBudget | undefined;
  /** Compress responses of at least this size for clients that accept `encoding`. By default, nothing is compressed. */
  readonly gzipFromBytes?: number;
  /** The encoding of compressed responses. Default gzip. */
  readonly encoding?: MessageEncoding;
  /**
   * Called once per connection. If it returns a string, every call on the connection is rejected with UNAUTHENTICATED
   * and that message. Stores and PD use it for `security.cert-allowed-cn`, the allowed common names of client
   * certificates.
   */
  readonly authorize?: (socket: Socket) => string | undefined;
  /** Creates the access check that runs for each call on a connection. By default, all calls are allowed. */
  readonly admit?: ((socket: Socket) => Admission) | undefined;
  /**
   * Looks up a method that is not registered with the server, for services that start and stop at run time. If it
   * returns undefined, the call fails with UNIMPLEMENTED.
   */
  readonly route?: (path: string) => MethodEntry | undefined;
}

export interface ServerStats {
  readonly connections: number;
  /** Calls that are open now. */
  readonly openCalls: number;
  /** Total number of calls since the server started. */
  readonly calls: number;
}

/** The server of one port; the owner listens and hands over sockets. Methods may be added while serving. */
export interface GrpcServerApi extends Methods {
  /** For `ListenOptions.onSocket`. */
  onSocket(socket: Socket): void;
  /**
   * Registers a callback that runs at the end of every read event that delivered messages, before the responses are
   * flushed. Services use it to batch requests that arrived together. Callbacks run in order of registration.
   */
  onBatchEnd(callback: () => void): void;
  stats(): ServerStats;
  /** Sends GOAWAY, waits up to `graceMs` for open calls, then closes every connection. Never rejects. */
  drain(graceMs: number): Promise<void>;
  /** Drops every connection immediately. */
  close(): void;
}

/** The credentials that a client presents to the servers of its cluster. */
export type Credentials = Pick<ClientOptions, 'tls' | 'token'>;

export interface ClientOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly host: string;
  readonly port: number;
  /** `alpn` is set to `h2` when absent. */
  readonly tls?: TlsOptions | undefined;
  readonly limits?: Partial<Limits>;
  /** Records the bytes that the server has not taken yet. */
  readonly unsent?: MemoryShare | undefined;
  /** The intended server. One with another `identity` rejects the calls, and the channel connects again. */
  readonly addressee?: string | undefined;
  /** After this time, calls fail and the next one starts another attempt. A slow attempt is still used if it succeeds. */
  readonly connectTimeoutMs?: number;
  /**
   * After a failed connection attempt, calls fail immediately with UNAVAILABLE until the backoff expires. The backoff
   * doubles from 100 ms to 3 s by default.
   */
  readonly backoffMinMs?: number;
  readonly backoffMaxMs?: number;
  /** Send a PING if nothing is received for this time while calls are open. Default 10 s; 0 disables keepalive. */
  readonly keepaliveMs?: number;
  /** Close the connection if the PING gets no response within this time. Default 3 s. */
  readonly keepaliveTimeoutMs?: number;
  /** Metadata that is sent with every call, in addition to the call's own. */
  readonly metadata?: Metadata | undefined;
  /** A token that is sent with every call as `authorization: Bearer`. */
  readonly token?: Token | undefined;
  /** Compress requests of this size or more. Absent: never. */
  readonly gzipFromBytes?: number;
}

export interface CallOptions {
  /** Sent as `grpc-timeout`. The client also fails the call locally with DEADLINE_EXCEEDED after this time. */
  readonly timeoutMs?: number | undefined;
  readonly metadata?: Metadata | undefined;
  /** Aborting cancels the call: CANCELLED. */
  readonly signal?: AbortSignal | undefined;
}

/** A `grpc-encoding` that compresses. `deflate` is zlib's format. */
export type MessageEncoding = 'gzip' | 'deflate';

/** Compresses the messages of a stream asynchronously. They stay in order, and count as buffered meanwhile. */
export interface StreamCompression {
  readonly encoding: MessageEncoding;
  /** The minimum size of a message that is compressed. */
  readonly fromBytes: number;
  readonly compressor: Compressor;
}

export interface StreamOptions extends CallOptions {
  readonly compression?: StreamCompression | undefined;
}

/** Bytes fields of `response` are views into the received chunk. Exactly one argument is present. Must not throw. */
export type UnaryDone<Response> = (error: GrpcError | undefined, response: Response | undefined) => void;

/** The client's callbacks for a streaming call. An exception is logged and cancels the call. */
export interface ClientReceiver<Response> {
  /** Before the first message; absent metadata is an empty map. */
  headers?(metadata: Metadata): void;
  message(response: Response): void;
  /**
   * The last callback. It runs exactly once, never before the stream is returned. `error` is undefined for status OK.
   */
  end(error: GrpcError | undefined, trailers: Metadata): void;
  drained?(): void;
}

export interface ClientCall {
  /** Fails the call with CANCELLED and runs its callback synchronously. Does nothing if the call has finished. */
  cancel(): void;
}

export interface ClientStream<RequestInit> extends ClientCall {
  /** True once either side has finished the call. `send` then does nothing. */
  readonly closed: boolean;
  /** See {@link ServerCall}. */
  readonly bufferedBytes: number;
  readonly writable: boolean;
  send(message: RequestInit): void;
  /** Signals that the client sends no more messages. */
  halfClose(): void;
  pause(): void;
  resume(): void;
}

/**
 * `idle`: not connected yet, or the connection was lost. `backoff`: the last attempt failed, and the next must wait.
 */
export type ClientState = 'idle' | 'connecting' | 'ready' | 'backoff' | 'closed';

/**
 * A channel to one address. It connects on the first call and reconnects after a connection loss, with backoff after
 * failures. Calls made while it is connecting wait until their deadline.
 */
export interface GrpcClientApi {
  readonly state: ClientState;
  /** Rejects with {@link GrpcError}. For tools, tests and cold paths. */
  unary<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, options?: CallOptions): Promise<R>;
  /** Makes a unary call with a callback instead of a promise, for hot paths. */
  call<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, options: CallOptions, done: UnaryDone<R>): ClientCall;
  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    options?: CallOptions,
  ): ClientStream<QI>;
  /** Resolves when connected; rejects with UNAVAILABLE and the reason. */
  connect(): Promise<void>;
  /**
   * Reports a response from the wrong server. Open calls fail with UNAVAILABLE, and the next one resolves the name again.
   * The channel needs no report if the call has failed with a status from `wrong-server.ts`.
   */
  reconnect(): void;
  /** Fails open calls with CANCELLED and closes the connection. */
  close(): void;
}
