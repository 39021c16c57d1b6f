/**
 * Begins and ends what a member does while it leads, as the replicated log says. Calls and HTTP requests for the leader are
 * passed on to it here, or held for the moment in which it is not certain that this member still leads.
 */
import { describeError, must } from '@tessera/base';
import type { HttpResponse } from '@tessera/env';
import { type MethodEntry, type ServerCall, Status } from '@tessera/grpc';
import type { MemberContext } from './context.ts';
import { createMemberApi } from './http/api.ts';
import { rejectForeignPage } from './http/browser-check.ts';
import type { Router, UserRequest } from './http/router.ts';
import { type Leading, type MemberParts, startLeading } from './leading.ts';
import type { Forwarding } from './members/forwarding.ts';
import { Scope } from './scope.ts';

export class Leadership {
  readonly #parts: MemberParts;
  readonly #forwarding: Forwarding;
  /** Hears why this member cannot lead; {@link failure} has it as well. */
  onFailure: (error: Error) => void = () => undefined;
  failure: Error | undefined;
  /** What this member answers over HTTP while another one leads. */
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
    parts.group.log.onApplied(() => this.#tell());
    this.#changed();
  }

  /** Undefined while this member does not lead, or only begins to. */
  get leading(): Leading | undefined {
    return this.#leading;
  }

  /** The cluster has an id from now on. */
  set member(member: MemberContext) {
    this.#ownHttp = createMemberApi(member);
  }

  /** Resolves when `condition` holds; it is looked at whenever something was applied, or the leader has changed
   * or begun to serve. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#listeners.push(resolve));
  }

  #tell(): void {
    for (const resolve of this.#listeners.splice(0)) resolve();
  }

  #changed(): void {
    const { leadingTerm } = this.#parts.group.log;
    if (leadingTerm !== this.#term) {
      this.end();
      this.#term = leadingTerm;
      if (leadingTerm !== undefined && !this.#closed) void this.#begin(leadingTerm);
    }
    this.#tell();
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
      log.info?.('this member leads', { term, tookMs: Math.round(env.clock.monotonicMs() - startedMs) });
      this.#tell();
    } catch (error) {
      // Whoever leads no more finds all its writes refused.
      if (scope.ending.aborted) return;
      log.error?.('this member cannot lead', { term, error: describeError(error) });
      this.failure = error instanceof Error ? error : new Error(String(error));
      this.onFailure(this.failure);
      this.#tell();
    }
  }

  /** Ends what leads, if something does. */
  end(): void {
    this.#leading = undefined;
    this.#scope?.end();
    this.#scope = undefined;
  }

  /** For good: a member that is being stopped may still be elected. */
  close(): void {
    this.#closed = true;
    this.end();
  }

  /** For `ServerOptions.route`: calls that not every member answers. */
  route(path: string): MethodEntry | undefined {
    const leading = this.#leading;
    if (leading === undefined) return this.#forwarding.methods(path);
    const entry = leading.methods.find(path);
    const { lease } = this.#parts.group.log;
    // A stream says nothing by being open; what it is told later is looked at where it counts.
    if (entry?.kind !== 'unary' || lease.isValid) return entry;
    const handler = (call: ServerCall, message: Uint8Array): void => {
      lease.confirm((leads) => {
        if (leads) entry.handler(call, message);
        else call.finish(Status.UNAVAILABLE, 'not leader');
      });
    };
    return { kind: 'unary', handler };
  }

  async http(request: UserRequest): Promise<HttpResponse> {
    const leading = this.#leading;
    const { lease } = this.#parts.group.log;
    const leads =
      leading !== undefined && (lease.isValid || (await new Promise<boolean>((done) => lease.confirm(done))));
    if (leads) return await leading.http(request);
    const { group } = this.#parts;
    const isOwn = this.#ownHttp?.serves(request, group.leader !== undefined) === true;
    if (!isOwn) return await this.#forwarding.handle(request);
    // Only the leader knows the settings that were changed online.
    const rejection = rejectForeignPage(request, group, this.#parts.config['dashboard.allowed-hosts']);
    return rejection ?? (await must(this.#ownHttp, 'it serves the request').handle(request));
  }
}
