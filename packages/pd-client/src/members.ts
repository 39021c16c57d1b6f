/**
 * Tracks the PD members: their addresses, a lazily opened channel to each, and the current leader.
 *
 * Invariants:
 * - Every accepted response has the ID of the cluster that the client connected to.
 * - No accepted response is from an earlier generation of PD than any member has reported.
 * - At most one leader discovery runs at a time, and all callers share it.
 * - A channel is closed when its address is neither a member nor a configured endpoint.
 */

import { describeError, must } from '@tessera/base';
import { releaseRefusal, storeRefusal } from '@tessera/base/version';
import { OTHER_CLUSTER } from '@tessera/codec/error-texts';
import { setTick, type Timer } from '@tessera/env';
import { GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { StoreState } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { type Endpoint, parseEndpoint } from './endpoint.ts';
import { PdError, SupersededPdError } from './errors.ts';
import { DEFAULT_ATTEMPT_TIMEOUT_MS, type PdClientOptions, type PdEnv, type PdProgress } from './options.ts';

/**
 * The interval at which the list of members is updated even though the leader has not changed. Otherwise a client would
 * know only removed members when it next needs to find a leader. client-go uses 30 s for etcd and a minute for PD.
 */
const MEMBERS_REFRESH_MS = 30_000;
/** The generation of a PD that has never been recovered. */
const FIRST_GENERATION = 1;

export class Members {
  readonly #env: PdEnv;
  readonly #options: PdClientOptions;
  readonly #seeds: readonly Endpoint[];
  readonly #channels = new Map<string, GrpcClient>();
  #known: readonly Endpoint[];
  #leader: Endpoint | undefined;
  #clusterId: bigint;
  #generation = FIRST_GENERATION;
  /** Whether the leader is a PD of Tessera. */
  isTessera = false;
  #refreshing: Promise<void> | undefined;
  /** The number of leader discoveries, in total and by outcome. */
  readonly searches = { try_connect: 0, success: 0, no_need: 0, failure: 0 };
  #timer: Timer | undefined;
  #closed = false;

  constructor(env: PdEnv, options: PdClientOptions) {
    this.#env = env;
    this.#options = options;
    this.#seeds = options.endpoints.map(seed);
    this.#known = this.#seeds;
    this.#clusterId = options.clusterId ?? 0n;
    if (this.#seeds.length === 0) throw new PdError('failed', 'no PD endpoint given');
  }

  /** 0 until the first member responds. */
  get clusterId(): bigint {
    return this.#clusterId;
  }

  /** The highest generation that a member of the cluster has reported. */
  get generation(): number {
    return Math.max(this.#generation, this.seen?.generation ?? 0);
  }

  /** What an earlier process has seen of this cluster. */
  get seen(): PdProgress | undefined {
    const { seen } = this.#options;
    return seen?.clusterId === this.#clusterId ? seen : undefined;
  }

  /** The `host:port` of the configured endpoints and of the members. */
  get addresses(): string[] {
    return this.#known.map(({ address }) => address);
  }

  /** Throws if a response is from a PD that a recovery has superseded. TiKV's PD has no generation, and reports 0. */
  checkGeneration(generation: number): void {
    const known = this.generation;
    if (generation === 0 || generation === known) return;
    if (generation < known) throw new SupersededPdError(generation, known);
    this.#generation = generation;
    this.#options.onGeneration?.(this.#clusterId, generation);
  }

  /** The leader's `host:port`, or undefined while no leader is known. */
  get leaderAddress(): string | undefined {
    return this.#leader?.address;
  }

  leader(): GrpcClient | undefined {
    return this.#leader === undefined ? undefined : this.#channel(this.#leader);
  }

  /** Like {@link leader}, with the leader's endpoint. Throws a retryable error while no leader is known. */
  requireLeader(): { readonly endpoint: Endpoint; readonly channel: GrpcClient } {
    if (this.#leader === undefined) throw new PdError('unavailable', 'PD has no leader');
    return { endpoint: this.#leader, channel: this.#channel(this.#leader) };
  }

  /** Forgets the current leader if it is the member at `address`. */
  distrust(address: string | undefined): void {
    if (this.#leader?.address === address) this.#leader = undefined;
  }

  /**
   * Queries all known members and accepts the first response that names a leader. Rejects with a {@link PdError} of
   * kind 'cluster-mismatch' if a member belongs to another cluster, 'refused' if access is denied, and 'unavailable'
   * otherwise.
   */
  refresh(): Promise<void> {
    this.#refreshing ??= this.#search().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#leader = undefined;
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  async #search(): Promise<void> {
    const before = this.#leader?.address;
    this.searches.try_connect++;
    try {
      await this.#refresh();
    } catch (error) {
      this.searches.failure++;
      throw error;
    }
    this.searches[this.#leader?.address === before ? 'no_need' : 'success']++;
  }

  async #refresh(): Promise<void> {
    const answers = this.#known.map((endpoint) => this.#ask(endpoint));
    if (this.#clusterId === 0n) this.#clusterId = await this.#agreeOnCluster(answers);
    try {
      const answer = await Promise.any(answers.map(async (pending) => this.#check(await pending)));
      if (answer.release === '' && generationOf(answer) > 0) await this.#checkUnannounced(answer);
      // Another member may have responded in the meantime.
      this.checkGeneration(generationOf(answer));
      if (!this.#closed) this.#adopt(answer);
    } catch (error) {
      throw unavailable(error);
    }
  }

  /**
   * A PD before `SINCE.announcedReleases` refuses nobody, so its callers do that. The releases of its stores show how old
   * the cluster is.
   */
  async #checkUnannounced({ leader }: pdpb.GetMembersResponse): Promise<void> {
    if (this.isTessera) return;
    const channel = this.#channel(must(parseEndpoint(leader?.clientUrls[0] ?? ''), 'the leader was checked'));
    const timeoutMs = this.#options.attemptTimeoutMs ?? DEFAULT_ATTEMPT_TIMEOUT_MS;
    const header = { clusterId: this.#clusterId };
    const { stores } = await channel.unary(pdpb.PD.GetAllStores, { header }, { timeoutMs });
    const refusals = stores.filter(({ state }) => state === StoreState.Up).map(storeRefusal);
    const refusal = releaseRefusal('PD', undefined) ?? refusals.find((text) => text !== undefined);
    if (refusal !== undefined) throw new GrpcError(Status.PERMISSION_DENIED, refusal);
  }

  /** The first discovery waits for all endpoints, in order to reject a list that mixes two clusters. */
  async #agreeOnCluster(answers: readonly Promise<pdpb.GetMembersResponse>[]): Promise<bigint> {
    let clusterId = 0n;
    const reasons: unknown[] = [];
    for (const result of await Promise.allSettled(answers)) {
      if (result.status === 'rejected') {
        reasons.push(result.reason);
        continue;
      }
      const id = result.value.header?.clusterId ?? 0n;
      if (id === 0n) continue;
      if (clusterId !== 0n && id !== clusterId) {
        throw new PdError('cluster-mismatch', `PD endpoints belong to different clusters: ${clusterId} and ${id}`);
      }
      clusterId = id;
    }
    if (clusterId === 0n) throw unavailable(new AggregateError(reasons));
    return clusterId;
  }

  /** Its errors name the address. */
  async #ask(endpoint: Endpoint): Promise<pdpb.GetMembersResponse> {
    const timeoutMs = this.#options.attemptTimeoutMs ?? DEFAULT_ATTEMPT_TIMEOUT_MS;
    // The header has no cluster ID, because clients learn it from this call.
    const header = { callerId: this.#options.callerId ?? 'tessera' };
    const channel = this.#channel(endpoint);
    try {
      const answer = await channel.unary(pdpb.PD.GetMembers, { header }, { timeoutMs });
      const id = answer.header?.clusterId || this.#clusterId;
      const isSuperseded = generationOf(answer) > 0 && generationOf(answer) < this.generation;
      if (isSuperseded || (this.#clusterId !== 0n && id !== this.#clusterId)) channel.reconnect();
      return answer;
    } catch (error) {
      if (!(error instanceof GrpcError) || error.message.includes(endpoint.address)) throw error;
      if (error.status !== Status.UNIMPLEMENTED)
        throw new GrpcError(error.status, `${endpoint.address}: ${error.message}`);
      channel.reconnect();
      const text = "is not PD's client port: it may be the port of a store, or PD's peer port";
      throw new GrpcError(error.status, `${endpoint.address} ${text}`);
    }
  }

  #check(answer: pdpb.GetMembersResponse): pdpb.GetMembersResponse {
    const id = answer.header?.clusterId ?? 0n;
    // A member of TiKV's PD responds before it has loaded the cluster ID.
    if (id === 0n) throw new PdError('unavailable', 'the PD member is starting');
    if (id !== this.#clusterId) {
      throw new PdError('cluster-mismatch', `PD belongs to cluster ${id}, not ${this.#clusterId}`);
    }
    // A late response can show that the leader which an earlier one has named is superseded.
    if (generationOf(answer) > this.generation) this.#leader = undefined;
    this.checkGeneration(generationOf(answer));
    const error = answer.header?.error;
    if (error !== undefined && error.type !== pdpb.ErrorType.OK) {
      throw new PdError('refused', error.message, { type: error.type });
    }
    if (parseEndpoint(answer.leader?.clientUrls[0] ?? '') === undefined) {
      throw new PdError('unavailable', 'PD reported no leader with a usable client URL');
    }
    return answer;
  }

  #adopt(answer: pdpb.GetMembersResponse): void {
    const leader = must(parseEndpoint(answer.leader?.clientUrls[0] ?? ''), 'the leader was checked');
    const known = new Map<string, Endpoint>([[leader.address, leader]]);
    for (const member of answer.members) {
      for (const url of member.clientUrls) {
        const endpoint = parseEndpoint(url);
        if (endpoint !== undefined) known.set(endpoint.address, endpoint);
      }
    }
    for (const seed of this.#seeds) known.set(seed.address, seed);
    if (this.#leader?.address !== leader.address) this.#env.log.info?.('PD leader', { address: leader.address });
    this.#leader = leader;
    this.isTessera = generationOf(answer) > 0;
    this.#known = [...known.values()];
    // A PD in the same process has no other members.
    if (this.#timer === undefined && this.#options.directTso === undefined) this.#refreshLater();
    for (const [address, channel] of this.#channels) {
      if (known.has(address)) continue;
      channel.close();
      this.#channels.delete(address);
    }
  }

  #refreshLater(): void {
    this.#timer = setTick(this.#env.clock, MEMBERS_REFRESH_MS, () => {
      this.#refreshLater();
      // The next call that needs PD reports the failure.
      this.refresh().catch(() => undefined);
    });
  }

  #channel(endpoint: Endpoint): GrpcClient {
    if (this.#closed) throw new PdError('aborted', 'the PD client is closed');
    let channel = this.#channels.get(endpoint.address);
    if (channel === undefined) {
      const { clock, network, tasks, log } = this.#env;
      const { host, port } = endpoint;
      const { tls, token } = this.#options;
      const connectTimeoutMs = this.#options.attemptTimeoutMs ?? DEFAULT_ATTEMPT_TIMEOUT_MS;
      // PdClient has its own backoff. A second one in the channel would only delay reconnecting to a recovered member.
      const pacing = { connectTimeoutMs, backoffMinMs: 1, backoffMaxMs: 100 };
      channel = new GrpcClient({ clock, network, tasks, log, host, port, ...pacing, tls, token });
      this.#channels.set(endpoint.address, channel);
    }
    return channel;
  }
}

/** TiKV's PD reports none. */
function generationOf({ header }: pdpb.GetMembersResponse): number {
  return header?.generation ?? 0;
}

function seed(text: string): Endpoint {
  const endpoint = parseEndpoint(text);
  if (endpoint !== undefined) return endpoint;
  throw new PdError('failed', `not a PD endpoint: "${text}" (expected host:port or http(s)://host:port)`);
}

/** Combines the members' errors from a failed leader discovery into one, keeping the most significant. */
function unavailable(error: unknown): PdError {
  const reasons: unknown[] = error instanceof AggregateError ? error.errors : [error];
  const mismatch = reasons.find((reason) => reason instanceof PdError && reason.kind === 'cluster-mismatch');
  if (mismatch instanceof PdError) return mismatch;
  const refused = reasons.find((reason) => reason instanceof GrpcError && isClusterMismatch(reason));
  if (refused instanceof GrpcError) return new PdError('cluster-mismatch', refused.message, { cause: refused });
  const denied = reasons.find((reason) => reason instanceof GrpcError && isDenied(reason));
  if (denied instanceof GrpcError) return new PdError('refused', 'PD denied access', { cause: denied });
  const aborted = reasons.find((reason) => reason instanceof PdError && reason.kind === 'aborted');
  if (aborted instanceof PdError) return aborted;
  // What a member has said explains more than a failed connection to another one.
  const said = reasons.filter((reason) => reason instanceof PdError);
  const cause = said.find((reason) => reason instanceof SupersededPdError) ?? said[0] ?? reasons[0];
  const causes = [...new Set([cause, ...reasons].flatMap((reason) => (reason ? describeError(reason) : [])))].join(
    '; ',
  );
  return new PdError('unavailable', `no PD member reported a leader${causes && `: ${causes}`}`, { cause });
}

/** Whether authentication or authorization failed. Retrying does not help. */
export function isDenied({ status }: GrpcError): boolean {
  return status === Status.UNAUTHENTICATED || status === Status.PERMISSION_DENIED;
}

/** PD rejects a request with another cluster's ID with FAILED_PRECONDITION and this message. */
export function isClusterMismatch(error: GrpcError): boolean {
  return error.status === Status.FAILED_PRECONDITION && OTHER_CLUSTER.isIn(error.message);
}
