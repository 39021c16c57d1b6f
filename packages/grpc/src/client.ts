/**
 * A gRPC client for one address. It uses one connection at a time, which the first call opens. It reconnects after a
 * connection loss, with backoff after failures. Calls wait for the connection in a bounded FIFO queue. Every attempt
 * resolves the name again, and a connection that has reached the wrong server is replaced (`wrong-server.ts`).
 */

import { AssertionError, describeError } from '@tessera/base';
import type { Network, Socket, Timer, TlsOptions } from '@tessera/env';
import { backoffMs, NetworkError } from '@tessera/env';
import type { Method } from '@tessera/proto';
import type { CallOwner, ClientCallStream } from './client-call.ts';
import { ClientConnection, type ClientHost } from './client-connection.ts';
import { Host } from './host.ts';
import { ConstantField } from './hpack-encoder.ts';
import { encodeMetadata } from './metadata.ts';
import { EMPTY_METADATA, GrpcError, Status } from './status.ts';
import { StreamingCall } from './streaming-call.ts';
import { currentToken } from './token.ts';
import type {
  CallOptions,
  ClientCall,
  ClientOptions,
  ClientReceiver,
  ClientState,
  ClientStream,
  GrpcClientApi,
  StreamOptions,
  UnaryDone,
} from './types.ts';
import { UnaryCall } from './unary-call.ts';
import { ADDRESSEE_HEADER } from './wrong-server.ts';

/** Maximum number of calls that wait for a connection or a free stream. A server runs far fewer concurrently (1024). */
const MAX_WAITING = 65_536;

const CONNECT_TIMEOUT_MS = 10_000;
/** The time limit of a connection attempt that continues after its calls have timed out. */
const LATE_ATTEMPT_MS = 30_000;

/** Throws if the metadata is invalid. */
function fieldsOf(token: string | undefined, { metadata, addressee }: ClientOptions): ConstantField[] {
  const all = new Map(metadata);
  if (addressee !== undefined) all.set(ADDRESSEE_HEADER, addressee);
  if (token !== undefined) all.set('authorization', `Bearer ${token}`);
  const pairs = encodeMetadata(all);
  return pairs.flatMap((name, i) => (i % 2 === 0 ? [new ConstantField(name, pairs[i + 1] ?? '')] : []));
}

function discard(socket: Socket): void {
  socket.attach({ data: () => {}, closed: () => {} });
  socket.destroy();
}

export class GrpcClient extends Host implements GrpcClientApi, CallOwner, ClientHost {
  readonly host = this;
  readonly authority: ConstantField;
  readonly secure: boolean;
  readonly gzipFromBytes: number;
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly #network: Network;
  readonly #options: ClientOptions;
  readonly #address: string;

  #token: string | undefined;
  #fields: readonly ConstantField[];
  #connection: ClientConnection | undefined = undefined;
  /** Draining connections, which accept no new calls but still have open ones. */
  readonly #old = new Set<ClientConnection>();
  /** The connection attempt for which calls wait. Attempts are canceled on close, or they would keep the process alive. */
  #attempt: AbortController | undefined = undefined;
  /** The oldest attempt that has timed out but not failed. Without it, a slow lookup or handshake would never succeed. */
  #lateAttempt: AbortController | undefined = undefined;
  #attemptTimer: Timer | undefined = undefined;
  #closed = false;
  readonly #waiting = new Set<ClientCallStream>();
  #waiters: { resolve: () => void; reject: (error: GrpcError) => void }[] = [];
  /** The number of connection attempts that have failed in a row. */
  #failures = 0;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #lastFailure = '';

  constructor(options: ClientOptions) {
    super(options);
    this.#options = options;
    this.#network = options.network;
    this.#address = `${options.host.includes(':') ? `[${options.host}]` : options.host}:${options.port}`;
    this.authority = new ConstantField(':authority', this.#address);
    this.#token = currentToken(options.token);
    this.#fields = fieldsOf(this.#token, options);
    this.secure = options.tls !== undefined;
    this.gzipFromBytes = options.gzipFromBytes ?? Number.POSITIVE_INFINITY;
    this.keepaliveMs = options.keepaliveMs ?? 10_000;
    this.keepaliveTimeoutMs = options.keepaliveTimeoutMs ?? 3000;
  }

  get fields(): readonly ConstantField[] {
    const { token: source } = this.#options;
    if (typeof source !== 'function') return this.#fields;
    try {
      const token = source();
      if (token !== this.#token && token !== '') {
        this.#fields = fieldsOf(token, this.#options);
        this.#token = token;
      }
    } catch {
      // The token's file may be in the middle of its replacement. The server decides whether the last one is still valid.
    }
    return this.#fields;
  }

  get state(): ClientState {
    if (this.#closed) return 'closed';
    if (this.#connection !== undefined) return 'ready';
    if (this.#attempt !== undefined) return 'connecting';
    return this.clock.monotonicMs() < this.#retryAtMs ? 'backoff' : 'idle';
  }

  /** The server's limit of concurrent calls, or undefined until the connection has reported it. */
  get streamsMax(): number | undefined {
    return this.#connection?.streamsMax;
  }

  // ---- calls

  unary<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, options: CallOptions = {}): Promise<R> {
    return new Promise((resolve, reject) => {
      this.call(method, request, options, (error, response) => {
        if (error === undefined) resolve(response as R);
        else reject(error);
      });
    });
  }

  call<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, options: CallOptions, done: UnaryDone<R>): ClientCall {
    const call = new UnaryCall(this, method, request, options, done);
    call.begin();
    return call;
  }

  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    options: StreamOptions = {},
  ): ClientStream<QI> {
    const call = new StreamingCall(this, method, receiver, options);
    call.begin();
    return call;
  }

  submit(call: ClientCallStream): void {
    const connection = this.#connection;
    if (connection?.hasSpace && this.#waiting.size === 0) {
      this.#start(connection, call);
      return;
    }
    const refusal = this.#refusal();
    if (refusal !== undefined) {
      call.finish(refusal, EMPTY_METADATA);
      return;
    }
    call.waited = true;
    this.#waiting.add(call);
    this.#ensureConnection();
  }

  /** Returns an error if a new call cannot be queued. */
  #refusal(): GrpcError | undefined {
    const state = this.state;
    if (state === 'closed') return this.#unavailable('the client is closed');
    if (state === 'backoff') return this.#unavailable(this.#lastFailure);
    if (this.#waiting.size < MAX_WAITING) return undefined;
    return new GrpcError(
      Status.RESOURCE_EXHAUSTED,
      `too many pending calls to ${this.#address} (the limit is ${MAX_WAITING})`,
      {
        unprocessed: true,
      },
    );
  }

  #unavailable(message: string, cause?: unknown): GrpcError {
    return new GrpcError(Status.UNAVAILABLE, message, { unprocessed: true, cause });
  }

  forget(call: ClientCallStream): void {
    this.#waiting.delete(call);
  }

  #start(connection: ClientConnection, call: ClientCallStream): void {
    try {
      connection.take(call);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      call.finish(
        new GrpcError(Status.INTERNAL, `cannot send the call: ${describeError(error)}`, { cause: error }),
        new Map(),
      );
    }
  }

  // ---- the connection

  connect(): Promise<void> {
    if (this.#connection !== undefined) return Promise.resolve();
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#ensureConnection();
    });
  }

  #ensureConnection(): void {
    if (this.#connection !== undefined || this.#attempt !== undefined) return;
    const attempt = (this.#attempt = new AbortController());
    const { host, port, tls, connectTimeoutMs } = this.#options;
    const secured: { tls?: TlsOptions } = tls === undefined ? {} : { tls: { alpn: ['h2'], ...tls } };
    const timeoutMs = Math.max(LATE_ATTEMPT_MS, connectTimeoutMs ?? 0);
    this.#attemptTimer = this.clock.setTimer(connectTimeoutMs ?? CONNECT_TIMEOUT_MS, () => {
      if (this.#lateAttempt === undefined) this.#lateAttempt = attempt;
      else attempt.abort();
      this.#attemptFailed(new NetworkError('connect to', this.#address, 'ETIMEDOUT'));
    });
    const hasToken = this.#options.token !== undefined;
    this.#network.connect({ host, port, ...secured, hasToken, timeoutMs, signal: attempt.signal }).then(
      (socket) => (attempt.signal.aborted ? discard(socket) : this.#connected(socket)),
      (error: unknown) => {
        if (attempt === this.#attempt) this.#attemptFailed(error);
        else if (attempt === this.#lateAttempt) this.#lateAttempt = undefined;
      },
    );
  }

  #attemptFailed(error: unknown): void {
    this.#attempt = undefined;
    this.#attemptTimer?.cancel();
    this.#failed(describeError(error), error);
  }

  #cancelAttempts(): void {
    this.#attemptTimer?.cancel();
    this.#attempt?.abort();
    this.#lateAttempt?.abort();
    this.#attempt = undefined;
    this.#lateAttempt = undefined;
  }

  #connected(socket: Socket): void {
    this.#cancelAttempts();
    this.#retryAtMs = Number.NEGATIVE_INFINITY;
    const connection = new ClientConnection(this, socket);
    this.#connection = connection;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter.resolve();
    this.room(connection);
  }

  #failed(reason: string, cause: unknown): void {
    const { backoffMinMs: baseMs = 100, backoffMaxMs: capMs = 3000 } = this.#options;
    if (cause instanceof NetworkError && cause.errno === 'EPLAINTEXT') {
      // No retry can help, so every call fails with this status, which callers do not retry.
      this.#rejectAll(new GrpcError(Status.UNAUTHENTICATED, `cannot ${reason}`, { unprocessed: true }));
      return;
    }
    this.#retryAtMs = this.clock.monotonicMs() + backoffMs({ baseMs, capMs }, this.#failures++);
    // The error of a failed connection attempt begins with the operation and the address.
    const attempt = `connect to ${this.#address}: `;
    this.#lastFailure = `cannot ${reason.startsWith(attempt) ? '' : attempt}${reason}`;
    this.#rejectAll(this.#unavailable(this.#lastFailure, cause));
  }

  #rejectAll(error: GrpcError): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter.reject(error);
    for (const call of [...this.#waiting]) call.finish(error, EMPTY_METADATA);
  }

  misdirected(call: ClientCallStream): void {
    if (call.connection === this.#connection) this.#connection.leave();
  }

  reconnect(): void {
    const connection = this.#connection;
    connection?.leave();
    connection?.cancelAll(new GrpcError(Status.UNAVAILABLE, `${this.#address} has led to the wrong server`));
  }

  settled(): void {
    this.#failures = 0;
  }

  room(connection: ClientConnection): void {
    if (connection !== this.#connection) return;
    for (const call of this.#waiting) {
      if (!connection.hasSpace) return;
      this.#waiting.delete(call);
      this.#start(connection, call);
    }
  }

  leaving(connection: ClientConnection): void {
    if (connection.dead) this.#old.delete(connection);
    else this.#old.add(connection);
    if (connection !== this.#connection) return;
    this.#connection = undefined;
    if (this.#closed) return;
    // A connection that the peer drops before sending SETTINGS counts as a failed attempt.
    if (connection.dead && !connection.settled)
      this.#failed('the connection was closed before the HTTP/2 handshake', undefined);
    else if (this.#waiting.size > 0) this.#ensureConnection();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelAttempts();
    const error = new GrpcError(Status.CANCELLED, 'the client is closed', { unprocessed: true });
    this.#rejectAll(error);
    const open = [...this.#old];
    if (this.#connection !== undefined) open.push(this.#connection);
    for (const connection of open) connection.cancelAll(new GrpcError(Status.CANCELLED, 'the client is closed'));
    this.wheel.close();
  }
}
