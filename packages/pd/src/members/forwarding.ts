/**
 * Decides how a follower handles requests that are meant for the leader. The rules are those of TiKV PD:
 *
 * - etcd API calls are forwarded, because etcd clients expect every member to serve them.
 * - Other calls are forwarded if their metadata has `pd-forwarded-host`, which means that the client cannot reach the
 *   leader.
 * - Region lookups are served locally if their metadata has `pd-allow-follower-handle`.
 * - All other calls fail with "not leader", which makes clients look up the leader.
 * - HTTP requests are forwarded with the `PD-Redirector` header.
 *
 * A request is forwarded at most once, and only to the Raft leader, regardless of the address that it names.
 */

import { onBehalfOf, USER_HEADER } from '@tessera/access/cluster';
import { PD_NOT_LEADER } from '@tessera/codec/error-texts';
import { type HttpResponse, type Network, NetworkError } from '@tessera/env';
import {
  type ClientStream,
  GrpcError,
  type Metadata,
  type MethodEntry,
  MethodTable,
  type ServerCall,
  Status,
  type StreamReceiver,
  tokenHeaders,
  UnaryReceiver,
} from '@tessera/grpc';
import type { MessageType, Method } from '@tessera/proto';
import { Cluster } from '@tessera/proto/etcdserverpb';
import type { UserRequest } from '../port/router.ts';
import { REFUSALS } from '../state/refusal.ts';
import type { Trust } from '../trust.ts';
import type { Group } from './group.ts';
import type { MemberChannels } from './member-channels.ts';

/** Clients set it to the leader's address. */
const FORWARDED_HOST = 'pd-forwarded-host';
/** Set by clients that accept region information from a follower. */
const FOLLOWER_HANDLE = 'pd-allow-follower-handle';
/** Marks a forwarded request. The value is the name of the forwarding member. */
export const REDIRECTOR = 'pd-redirector';
const HTTP_TIMEOUT_MS = 30_000;

export interface ForwardingOptions {
  readonly group: Group;
  readonly channels: MemberChannels;
  readonly network: Network;
  /** The credentials that make the leader trust the caller identity that this member forwards. */
  readonly trust: Trust;
  readonly nowMs: () => number;
}

export class Forwarding {
  readonly #options: ForwardingOptions;
  readonly #entry: MethodEntry = { kind: 'stream', handler: (call) => this.forward(call) };

  /** The methods that a follower serves itself if the client allows it. */
  readonly own = new MethodTable();

  constructor(options: ForwardingOptions) {
    this.#options = options;
  }

  methods(_path: string): MethodEntry {
    return this.#entry;
  }

  /** Returns the leader's client URL, or undefined if there is no leader or this member is the leader. */
  #leaderUrl(): string | undefined {
    const { leader, self } = this.#options.group;
    return leader === undefined || leader.memberId === self.memberId ? undefined : leader.clientUrls[0];
  }

  /** Whether another member is the leader, and its address is known. */
  get hasLeader(): boolean {
    return this.#leaderUrl() !== undefined;
  }

  /** Forwards or rejects a call that only the leader serves. */
  forward(call: ServerCall): StreamReceiver {
    const { metadata } = call;
    const isEtcd = call.path.startsWith('/etcdserverpb.');
    const isWanted = isEtcd || metadata.has(FORWARDED_HOST);
    const own = !isWanted && metadata.has(FOLLOWER_HANDLE) ? this.own.find(call.path) : undefined;
    if (own !== undefined) return own.kind === 'stream' ? own.handler(call) : new UnaryReceiver(call, own.handler);
    if (!isWanted || metadata.has(REDIRECTOR)) {
      // etcd's client treats its own text, "etcdserver: not leader", as final. It retries any other UNAVAILABLE read.
      const isPlain = isEtcd || call.path.startsWith('/meta_storagepb.');
      return refused(call, isPlain ? PD_NOT_LEADER.text : REFUSALS.notLeader.message);
    }
    const url = this.#leaderUrl();
    if (url === undefined) return refused(call, REFUSALS.noLeader.message);
    return new ForwardedCall(call, (receiver) =>
      this.#options.channels.to(url).stream(bytesMethod(call.path), receiver, {
        metadata: this.#marked(metadata),
        ...(call.deadlineMs === undefined ? {} : { timeoutMs: Math.max(1, call.deadlineMs - this.#options.nowMs()) }),
      }),
    );
  }

  /** Asks the leader to remove a member. A member that removes itself calls this after transferring leadership. */
  async removeMember(memberId: bigint): Promise<void> {
    const url = this.#leaderUrl();
    if (url === undefined) throw new GrpcError(Status.UNAVAILABLE, REFUSALS.noLeader.message);
    await this.#options.channels.to(url).unary(Cluster.MemberRemove, { id: memberId }, { timeoutMs: HTTP_TIMEOUT_MS });
  }

  #marked(metadata: Metadata): Metadata {
    // This member has already authenticated the caller.
    const others = [...metadata].filter(([name]) => ![FORWARDED_HOST, 'authorization', USER_HEADER].includes(name));
    return new Map([...others, [REDIRECTOR, this.#options.group.self.name]]);
  }

  /** Replaces the credentials of an authenticated client with the cluster token and the user's identity. */
  #credentials({ user, headers }: UserRequest): Readonly<Record<string, string>> {
    if (user === undefined) return headers;
    const { authorization: _, [USER_HEADER]: __, ...others } = headers;
    const { clusterToken } = this.#options.trust;
    return {
      ...others,
      ...tokenHeaders(clusterToken),
      ...onBehalfOf(user),
    };
  }

  /** Forwards an HTTP request to the leader. */
  async handle(request: UserRequest): Promise<HttpResponse> {
    const url = this.#leaderUrl();
    if (request.headers[REDIRECTOR] !== undefined) return problem('redirect to not leader');
    if (url === undefined) return problem('no leader');
    const { network, trust, group } = this.#options;
    const tls = trust.tls?.clientOptions;
    try {
      const response = await network.request(`${url.replace(/\/$/, '')}${request.target}`, {
        method: request.method,
        headers: {
          ...passedOn(this.#credentials(request)),
          'x-forwarded-host': request.headers['host'] ?? '',
          [REDIRECTOR]: group.self.name,
        },
        ...(request.body.length === 0 ? {} : { body: request.body }),
        ...(tls === undefined ? {} : { tls }),
        timeoutMs: HTTP_TIMEOUT_MS,
      });
      return { ...response, headers: passedOn(response.headers ?? {}) };
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      return problem(`the leader at ${url} is unreachable: ${error.message}`);
    }
  }
}

function problem(text: string): HttpResponse {
  return {
    status: 503,
    headers: { 'content-type': 'application/json; charset=UTF-8' },
    body: `${JSON.stringify(text)}\n`,
  };
}

/** Removes the hop-by-hop headers. */
function passedOn(headers: Readonly<Record<string, string>>): Record<string, string> {
  const own = ['connection', 'content-length', 'date', 'expect', 'host', 'keep-alive', 'transfer-encoding', 'upgrade'];
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !own.includes(name.toLowerCase())));
}

const IGNORED: StreamReceiver = { message: () => undefined, halfClosed: () => undefined };

function refused(call: ServerCall, message: string): StreamReceiver {
  call.finish(Status.UNAVAILABLE, message);
  return IGNORED;
}

const BYTES: MessageType<Uint8Array, Uint8Array> = {
  typeName: 'bytes',
  read: (reader) => reader.buffer.subarray(reader.position, reader.limit),
  decode: (bytes) => bytes,
  write: (message, writer) => writer.raw(message),
  encode: (message) => message,
};

/** Returns a method descriptor that passes messages through without decoding them. */
function bytesMethod(path: string): Method<Uint8Array, Uint8Array, Uint8Array, Uint8Array> {
  return { path, clientStreaming: true, serverStreaming: true, request: BYTES, response: BYTES };
}

/** Proxies a call to another member, with backpressure in both directions. */
class ForwardedCall implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #stream: ClientStream<Uint8Array>;

  constructor(
    call: ServerCall,
    open: (receiver: {
      message(bytes: Uint8Array): void;
      end(error: GrpcError | undefined, trailers: Metadata): void;
      drained(): void;
    }) => ClientStream<Uint8Array>,
  ) {
    this.#call = call;
    this.#stream = open({
      message: (bytes) => {
        call.sendBytes(bytes);
        if (!call.writable) this.#stream.pause();
      },
      end: (error, trailers) => call.finish(error?.status ?? Status.OK, error?.message ?? '', trailers),
      drained: () => call.resume(),
    });
  }

  message(bytes: Uint8Array): void {
    this.#stream.send(bytes);
    if (!this.#stream.writable && !this.#stream.closed) this.#call.pause();
  }

  halfClosed(): void {
    this.#stream.halfClose();
  }

  cancelled(): void {
    this.#stream.cancel();
  }

  drained(): void {
    this.#stream.resume();
  }
}
