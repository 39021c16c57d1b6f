/**
 * Starts and stops the leader's components as Raft leadership changes. Also routes the gRPC and HTTP requests that need
 * the leader: a follower forwards them, and a leader holds them until its lease is confirmed.
 */

import { describeError, isError, must } from '@tessera/base';
import { PD_NOT_LEADER } from '@tessera/codec/error-texts';
import { type HttpResponse, sleep } from '@tessera/env';
import { GrpcError, HeldCall, type MethodEntry, type ServerCall, Status } from '@tessera/grpc';
import { Scope } from './common/scope.ts';
import type { MemberContext } from './context.ts';
import { rejectForeignPage } from './http/browser-check.ts';
import { createMemberApi } from './http/member-router.ts';
import { type Leading, type MemberParts, startLeading } from './leading.ts';
import type { Forwarding } from './members/forwarding.ts';
import type { Router, UserRequest } from './port/router.ts';

/** The maximum time that an HTTP request waits for an elected member to start as the leader. */
const START_WAIT_MS = 3000;
const START_POLL_MS = 20;
/** The maximum time that a call of etcd's API waits for a leader. It is etcd's base request timeout, and covers several elections. */
const ELECTION_WAIT_MS = 5000;
const WAITS_FOR_ELECTION = /^\/etcdserverpb\.(KV|Lease)\//;
/** The metadata with which a client of etcd chooses to fail immediately if there is no leader. */
const REQUIRE_LEADER = 'hasleader';

export class Leadership {
  readonly #parts: MemberParts;
  readonly #forwarding: Forwarding;
  /** Called if this member was elected but failed to start as the leader. {@link failure} holds the same error. */
  onFailure: (error: Error) => void = () => undefined;
  failure: Error | undefined;
  /** The HTTP routes that this member serves itself as a follower. */
  #ownHttp: Router | undefined;
  #term: number | undefined;
  #scope: Scope | undefined;
  #leading: Leading | undefined;
  #listeners: (() => void)[] = [];
  #closed = false;

  constructor(parts: MemberParts, forwarding: Forwarding) {
    this.#parts = parts;
    this.#forwarding = forwarding;
    parts.group.log.onLeadership(() => this.#changed());
    parts.group.log.onApplied(() => this.#notify());
    this.#changed();
  }

  /** Undefined while this member is a follower or is still initializing as the leader. */
  get leading(): Leading | undefined {
    return this.#leading;
  }

  /** Set once the cluster has an ID. */
  set member(member: MemberContext) {
    this.#ownHttp = createMemberApi(member);
  }

  /**
   * Resolves when `condition` holds. The condition is checked whenever entries are applied, the leader changes, or this
   * member starts serving as the leader.
   */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#listeners.push(resolve));
  }

  #notify(): void {
    for (const resolve of this.#listeners.splice(0)) resolve();
  }

  #changed(): void {
    const { leadingTerm } = this.#parts.group.log;
    if (leadingTerm !== this.#term) {
      this.end();
      this.#term = leadingTerm;
      if (leadingTerm !== undefined && !this.#closed) void this.#begin(leadingTerm);
    }
    this.#notify();
  }

  async #begin(term: number): Promise<void> {
    const { env, log } = this.#parts;
    const scope = new Scope(env.clock);
    this.#scope = scope;
    const startedMs = env.clock.monotonicMs();
    this.#parts.observer?.leads(term);
    try {
      const leading = await startLeading(this.#parts, term, scope);
      if (scope.ending.aborted) return;
      this.#leading = leading;
      log.info?.('this member is now the PD leader', { term, tookMs: Math.round(env.clock.monotonicMs() - startedMs) });
      this.#notify();
    } catch (error) {
      // Writes are expected to fail if leadership was lost during initialization.
      if (scope.ending.aborted) return;
      log.error?.('failed to start as the PD leader', { term, error: describeError(error) });
      this.failure = isError(error) ? error : new Error(String(error));
      this.onFailure(this.failure);
      this.#notify();
    }
  }

  /** Stops the leader's components, if they are running. Clients retry their waiting requests at the next leader. */
  end(): void {
    this.#leading = undefined;
    this.#scope?.end(new GrpcError(Status.UNAVAILABLE, PD_NOT_LEADER.text));
    this.#scope = undefined;
  }

  /** Stops permanently, because a member that is shutting down may still win an election. */
  close(): void {
    this.#closed = true;
    this.end();
  }

  /** Implements `ServerOptions.route` for the RPCs that only the leader serves. */
  route(path: string): MethodEntry | undefined {
    if (!this.#isElecting || !WAITS_FOR_ELECTION.test(path)) return this.#entryOf(path);
    return { kind: 'stream', handler: (call) => new HeldCall(call, this.#entryAfterElection(call)) };
  }

  get #isElecting(): boolean {
    return this.#leading === undefined && !this.#forwarding.hasLeader && !this.#closed;
  }

  /** etcd holds a request until it has a leader, and its clients do not retry a write that has failed. */
  async #entryAfterElection(call: ServerCall): Promise<MethodEntry> {
    const { clock } = this.#parts.env;
    const untilMs = clock.monotonicMs() + (call.metadata.get(REQUIRE_LEADER) === 'true' ? 0 : ELECTION_WAIT_MS);
    while (this.#isElecting && !call.closed && clock.monotonicMs() < untilMs) await sleep(clock, START_POLL_MS);
    await this.#leading?.management.get();
    const entry = this.#entryOf(call.path);
    if (entry === undefined) throw new GrpcError(Status.UNIMPLEMENTED, `unknown method ${call.path}`);
    return entry;
  }

  #entryOf(path: string): MethodEntry | undefined {
    const leading = this.#leading;
    if (leading === undefined) return this.#forwarding.methods(path);
    const entry = leading.methods.find(path);
    const { lease } = this.#parts.group.log;
    // Opening a stream needs no lease. Stream handlers check the lease where a message depends on it.
    if (entry?.kind !== 'unary' || lease.isValid) return entry;
    const handler = (call: ServerCall, message: Uint8Array): void => {
      lease.confirm((leads) => {
        if (leads) entry.handler(call, message);
        else call.finish(Status.UNAVAILABLE, PD_NOT_LEADER.text);
      });
    };
    return { kind: 'unary', handler };
  }

  /** Whether this member is elected, and therefore named as the leader, but does not serve yet. */
  get #isStarting(): boolean {
    return this.#leading === undefined && this.#parts.group.log.raft.isLeader && !this.#closed;
  }

  async http(request: UserRequest): Promise<HttpResponse> {
    if (this.#isStarting && this.#ownHttp?.serves(request, true) === false) {
      // TiUP cannot repeat the request that it sends as soon as the leader has changed.
      const { clock } = this.#parts.env;
      const untilMs = clock.monotonicMs() + START_WAIT_MS;
      while (this.#isStarting && clock.monotonicMs() < untilMs) await sleep(clock, START_POLL_MS);
    }
    const leading = this.#leading;
    const { lease } = this.#parts.group.log;
    const leads =
      leading !== undefined && (lease.isValid || (await new Promise<boolean>((done) => lease.confirm(done))));
    if (leads) return await (await leading.management.get())(request);
    const { group } = this.#parts;
    const isOwn = this.#ownHttp?.serves(request, group.leader !== undefined) === true;
    if (!isOwn) return await this.#forwarding.handle(request);
    // Only the leader knows the settings that were changed online.
    const rejection = rejectForeignPage(request, group, this.#parts.config['dashboard.allowed-hosts']);
    return rejection ?? (await must(this.#ownHttp, 'it serves the request').handle(request));
  }
}
