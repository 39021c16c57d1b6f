/**
 * Enforces authentication and authorization in a gRPC server. The caller is identified once per connection and token,
 * and each call is checked against the rules. If the decision depends on keys, every message is checked before it
 * reaches the handler. Open streams are closed when their user loses the required permission.
 */
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import type { Socket } from '@tessera/env';
import {
  type Admission,
  GrpcError,
  HeldCall,
  type Metadata,
  type MethodEntry,
  type ServerCall,
  Status,
  type StreamReceiver,
} from '@tessera/grpc';
import { type Access, Refusal } from './access.ts';
import type { Caller } from './caller.ts';
import { markUserCall, onBehalfOf, USER_HEADER } from './cluster.ts';
import { decide } from './decision.ts';
import type { GrpcRule, GrpcRules } from './grpc-rules.ts';
import type { Screen, Verdict } from './screen.ts';

/** Authorizes one request of a stream that carries requests for several methods. */
export type Guard = (path: string, request: object) => Verdict | Promise<Verdict>;

interface OpenStream {
  readonly call: ServerCall;
  readonly caller: Caller;
  readonly grants: Caller['grants'];
}

export class GrpcGate {
  readonly #access: Access;
  readonly #rules: GrpcRules;
  readonly #screen: Screen | undefined;
  /** Open streams. Closed streams remain until the next sweep. */
  readonly #streams = new Map<ServerCall, OpenStream>();
  #sweepAt = 64;

  constructor(access: Access, rules: GrpcRules, screen?: Screen) {
    this.#screen = screen;
    this.#access = access;
    this.#rules = rules;
    access.onChange(() => this.#review());
  }

  /** For `ServerOptions.admit`. */
  readonly admit = (socket: Socket): Admission => {
    let authorization: string | undefined;
    let caller: Caller | undefined;
    return (call, entry) => {
      if (caller === undefined || !caller.isCurrent || authorization !== call.authorization) {
        if (this.#rules.get(call.path)?.need === 'open') return entry;
        const found = this.#access.identify({
          authorization: call.authorization,
          commonName: socket.peerCommonName,
          peerAddress: socket.peerAddress,
        });
        if (found instanceof Promise) return HeldCall.entry(found.then((late) => this.#entryFor(late, call, entry)));
        if (found instanceof Refusal) return this.#entryFor(found, call, entry);
        authorization = call.authorization;
        caller = found;
      }
      return this.#entryFor(caller, call, entry);
    };
  };

  /** HOT: called for every call. */
  #entryFor(caller: Caller | Refusal, call: ServerCall, entry: MethodEntry): MethodEntry {
    if (caller instanceof Refusal) {
      return rejecting(caller.mayPass ? Status.UNAVAILABLE : Status.UNAUTHENTICATED, caller.why);
    }
    if (caller.isCluster) {
      const user = call.metadata.get(USER_HEADER);
      if (typeof user === 'string') return this.#entryFor(this.#access.byName(user), call, entry);
    }
    const decision = caller.decide(call.path, this.#rules);
    if (decision.kind === 'no') return rejecting(Status.PERMISSION_DENIED, decision.why);
    if (entry.kind === 'stream') this.#note(call, caller);
    if (!caller.isCluster && this.#rules.get(call.path)?.need === 'admin') markUserCall(call);
    return decision.kind === 'yes' && !this.#isScreened(caller, call.path) ? entry : this.#keyed(caller, entry);
  }

  #isScreened(caller: Caller, path: string): boolean {
    return !caller.isCluster && this.#screen?.covers(path, caller.isRestricted) === true;
  }

  /** Returns the metadata for forwarding a stream to another server, which then applies the same user's permissions. */
  onBehalfOf(call: ServerCall): Metadata {
    return new Map(Object.entries(onBehalfOf(this.#streams.get(call)?.caller ?? NO_USER)));
  }

  /** Returns the guard for a stream that carries requests for several methods. */
  guardOf(call: ServerCall): Guard {
    const caller = this.#streams.get(call)?.caller;
    return (path, request) =>
      caller === undefined ? `${PERMISSION_DENIED.text}the stream has no user` : this.#verdict(caller, path, request);
  }

  /** HOT: checks the method, then the keys of the request, then its effect. */
  #verdict(caller: Caller, path: string, request: object): Verdict | Promise<Verdict> {
    let decision = caller.decide(path, this.#rules);
    if (decision.kind === 'depends on keys') {
      const rule = this.#rules.get(path);
      decision = decide(caller, path, rule, rule?.keyed?.keysOf(request) ?? []);
    }
    if (decision.kind === 'no') return decision.why;
    return this.#isScreened(caller, path) ? this.#screen?.check(caller, path, request) : undefined;
  }

  /** Wraps a handler so that it receives only the messages that the caller may send. */
  #keyed(caller: Caller, entry: MethodEntry): MethodEntry {
    const check = (call: ServerCall, bytes: Uint8Array): boolean | Promise<boolean> => {
      const keyed = (this.#rules.get(call.path) as GrpcRule).keyed;
      if (keyed === undefined) return true;
      const passes = (verdict: Verdict): boolean => {
        if (call.closed) return false;
        if (typeof verdict === 'string') call.fail(new GrpcError(Status.PERMISSION_DENIED, verdict));
        else if (verdict !== undefined) call.reply(keyed.responseType, verdict.response);
        return verdict === undefined;
      };
      const verdict = this.#verdict(caller, call.path, keyed.type.decode(bytes));
      return verdict instanceof Promise ? verdict.then(passes) : passes(verdict);
    };
    if (entry.kind === 'unary') {
      const handler = (call: ServerCall, bytes: Uint8Array): void => {
        const passed = check(call, bytes);
        if (passed === true) entry.handler(call, bytes);
        else if (passed !== false) {
          passed.then((late) => late && entry.handler(call, bytes)).catch((error: unknown) => call.fail(error));
        }
      };
      return { kind: 'unary', handler };
    }
    return {
      kind: 'stream',
      handler: (call) => new CheckedReceiver(call, entry.handler(call), (bytes) => check(call, bytes)),
    };
  }

  #note(call: ServerCall, caller: Caller): void {
    if (this.#streams.size >= this.#sweepAt) {
      for (const open of this.#streams.keys()) if (open.closed) this.#streams.delete(open);
      this.#sweepAt = Math.max(64, 2 * this.#streams.size);
    }
    this.#streams.set(call, { call, caller, grants: caller.grants });
  }

  /**
   * Rechecks the open streams after a permission change. A stream whose requests are authorized individually continues.
   * A stream that was authorized for specific keys must be reopened if its user's grants changed.
   */
  #review(): void {
    for (const { call, caller, grants } of [...this.#streams.values()]) {
      if (call.closed) continue;
      const decision = caller.decide(call.path, this.#rules);
      if (!caller.isCurrent) call.fail(new GrpcError(Status.UNAUTHENTICATED, 'the token or its user was removed'));
      else if (decision.kind === 'no') call.fail(new GrpcError(Status.PERMISSION_DENIED, decision.why));
      else if (decision.kind === 'depends on keys' && grants !== caller.grants) {
        call.fail(new GrpcError(Status.UNAVAILABLE, 'the permissions of the user have changed: retry the call'));
      }
    }
  }
}

/** Delivers the messages of a stream that pass a check, in their original order even if a check is asynchronous. */
class CheckedReceiver implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #receiver: StreamReceiver;
  readonly #check: (bytes: Uint8Array) => boolean | Promise<boolean>;
  /** Set once a check was asynchronous. Later events queue behind it. */
  #queue: Promise<unknown> | undefined;

  constructor(call: ServerCall, receiver: StreamReceiver, check: (bytes: Uint8Array) => boolean | Promise<boolean>) {
    this.#call = call;
    this.#receiver = receiver;
    this.#check = check;
  }

  message(bytes: Uint8Array): void {
    this.#inOrder(() => {
      const passed = this.#check(bytes);
      if (passed === true) this.#receiver.message(bytes);
      if (typeof passed === 'boolean') return undefined;
      // Flow control limits how many messages can queue meanwhile.
      this.#call.pause();
      return passed.then((late) => {
        this.#call.resume();
        if (late) this.#receiver.message(bytes);
      });
    });
  }

  halfClosed(): void {
    this.#inOrder(() => void this.#receiver.halfClosed());
  }

  #inOrder(step: () => Promise<void> | undefined): void {
    const pending = this.#queue?.then(() => (this.#call.closed ? undefined : step())) ?? step();
    this.#queue = pending?.catch((error: unknown) => this.#call.fail(error));
  }

  cancelled(): void {
    this.#receiver.cancelled?.();
  }

  drained(): void {
    this.#receiver.drained?.();
  }
}

const NO_USER = new Refusal('no user');
const IGNORE_MESSAGES: StreamReceiver = { message: () => undefined, halfClosed: () => undefined };

function rejecting(status: Status, why: string): MethodEntry {
  const handler = (call: ServerCall): StreamReceiver => {
    call.finish(status, why);
    return IGNORE_MESSAGES;
  };
  return { kind: 'stream', handler };
}
