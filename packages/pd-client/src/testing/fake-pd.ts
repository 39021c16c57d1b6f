/**
 * What the fake PDs of the clients' and the stores' tests share: members that serve real gRPC on the test's network, IDs,
 * timestamps and injected faults. The responses have the same form as those of TiKV's PD. A subclass adds the cluster.
 */
import type { Env, TlsOptions } from '@tessera/env';
import { GrpcError, GrpcServer, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as pdpb from '@tessera/proto/pdpb';

/**
 * Runs before each call. It can throw a GrpcError, return an error for the header, or return 'silent' to never respond.
 */
export type Intercept = (path: string, member: FakePdMember) => pdpb.ErrorInit | 'silent' | undefined;

export abstract class FakePd {
  readonly clusterId: bigint;
  readonly env: Env;
  readonly members: FakePdMember[] = [];
  /** The index of the leading member. */
  leadingMember = 0;
  intercept: Intercept = () => undefined;
  /** The physical part of the next timestamps, unless {@link now} is overridden. */
  physicalMs = 1000;
  now: () => number = () => this.physicalMs;
  logical = 0;
  lastId = 100;
  gcSafePoint = 0n;
  /** The method paths of all received calls, in arrival order. */
  readonly calls: string[] = [];

  constructor(env: Env, clusterId = 42n) {
    this.env = env;
    this.clusterId = clusterId;
  }

  /** Registers the other methods whenever a member starts. */
  abstract register(member: FakePdMember, server: GrpcServer): void;

  get endpoints(): string[] {
    return this.members.map(({ url }) => url);
  }

  count(path: string): number {
    return this.calls.filter((call) => call === path).length;
  }
}

export class FakePdMember {
  /** Port 0 is replaced by the assigned port. */
  port: number;
  readonly #pd: FakePd;
  readonly #tls: TlsOptions | undefined;
  #server: GrpcServer | undefined;
  #close: (() => Promise<void>) | undefined;

  constructor(pd: FakePd, port: number, tls?: TlsOptions) {
    this.#pd = pd;
    this.port = port;
    this.#tls = tls;
  }

  get url(): string {
    return `${this.#tls === undefined ? 'http' : 'https'}://127.0.0.1:${this.port}`;
  }

  get isLeader(): boolean {
    return this.#pd.members[this.#pd.leadingMember] === this;
  }

  async start(): Promise<void> {
    const server = new GrpcServer(this.#pd.env);
    this.#server = server;
    this.#register(server);
    this.#pd.register(this, server);
    const listener = await this.#pd.env.network.listen({
      host: '127.0.0.1',
      port: this.port,
      onSocket: (socket) => server.onSocket(socket),
      ...(this.#tls && { tls: this.#tls }),
    });
    this.port = listener.port;
    this.#close = () => listener.close();
  }

  /** Stops abruptly and breaks all connections, like `kill -9`. */
  async stop(): Promise<void> {
    await this.#close?.();
    this.#server?.close();
  }

  header(error?: pdpb.ErrorInit): pdpb.ResponseHeaderInit {
    return { clusterId: this.#pd.clusterId, error };
  }

  /** Registers a method that only the leader serves, unless `anyMember` is set. */
  unary<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, answer: (request: Q) => RI, anyMember = false): void {
    this.#server?.unary(method, (call, bytes) => {
      this.#pd.calls.push(method.path);
      const error = this.#pd.intercept(method.path, this);
      if (error === 'silent') return;
      if (!anyMember && !this.isLeader) throw new GrpcError(Status.UNAVAILABLE, 'not leader');
      const body = error === undefined ? answer(method.request.decode(new Uint8Array(bytes))) : {};
      call.reply(method.response, { header: this.header(error), ...body } as RI);
    });
  }

  #register(server: GrpcServer): void {
    const pd = this.#pd;
    const getMembers = (): pdpb.GetMembersResponseInit => {
      const members = pd.members.map(({ url }, i) => ({ name: `pd-${i}`, memberId: BigInt(i + 1), clientUrls: [url] }));
      return { members, leader: members[pd.leadingMember] };
    };
    this.unary(pdpb.PD.GetMembers, getMembers, true);
    this.unary(pdpb.PD.AllocID, ({ count }) => ({ id: (pd.lastId += Math.max(1, count)), count }));
    this.unary(pdpb.PD.GetGCSafePoint, () => ({ safePoint: pd.gcSafePoint }));
    server.stream(pdpb.PD.Tso, (call) => ({
      message: (bytes) => {
        pd.calls.push(pdpb.PD.Tso.path);
        const error = pd.intercept(pdpb.PD.Tso.path, this);
        if (error === 'silent') return;
        if (!this.isLeader) return call.finish(Status.UNAVAILABLE, 'not leader');
        const { count } = pdpb.TsoRequest.decode(bytes);
        pd.logical += count;
        const timestamp = { physical: pd.now(), logical: pd.logical };
        call.send(pdpb.TsoResponse, { header: this.header(error), count, timestamp });
      },
      halfClosed: () => call.finish(),
    }));
  }
}
