/**
 * One command to one region, from the application's call to its response, across all retries.
 *
 * A call is at once the entry in the deadline wheel, the listener of its abort signal and the request in a
 * BatchCommands frame. The common case (cached region, open stream, successful response) therefore allocates only this
 * object, the request and a promise. A call is settled only through `Router.settle`, which unlinks it from all three.
 */
import { isLargeRequest } from '@tessera/base';
import type { WheelEntry } from '@tessera/env';
import type { AnyMethod } from '@tessera/grpc';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import type { BatchCommandsRequest_RequestInit } from '@tessera/proto/tikvpb';
import type { ClientError } from '../common/errors.ts';
import type { RetryBudget } from './budget.ts';
import type { CachedRegion } from './region-cache.ts';

export type BatchKind = NonNullable<BatchCommandsRequest_RequestInit['cmd']>['kind'];

/** The part of a request that depends on the region. The router fills it in for every attempt. */
export interface RegionRequest {
  context?: kvrpcpb.ContextInit;
}

/** A request type of the generated code whose context the router fills in. */
export type Open<Init> = Omit<Init, 'context'> & RegionRequest;

/** Additional fields of the request context. Without them, the region's shared context is sent unchanged. */
export type ContextExtra = Pick<
  kvrpcpb.ContextInit,
  'priority' | 'isolationLevel' | 'notFillCache' | 'resolvedLocks' | 'committedLocks' | 'rangeFence' | 'readsHistory'
>;

/** The replica that a read tries first. After any failure, the next attempt is an ordinary read at the leader. */
export interface ReplicaChoice {
  readonly replica: 'leader' | 'follower' | 'any' | 'closest';
  /** Whether this is a stale read, which the replica serves without contacting the leader. */
  readonly stale: boolean;
}

export interface RegionResponse {
  readonly regionError: errorpb.Error | undefined;
}

/** Describes how the client sends one store command and interprets its response. */
export interface Command<Request extends RegionRequest, Response extends RegionResponse, Output> {
  /** The method name in the gRPC service, used in messages. */
  readonly name: string;
  /** The name in BatchCommands. If undefined, BatchCommands has no such command and it is sent as a unary call. */
  readonly kind: BatchKind | undefined;
  readonly method: AnyMethod;
  /** A 'write' is idempotent. A 'once' command is not, so an attempt with an unknown outcome fails the call. */
  readonly effect: 'read' | 'write' | 'once';
  /** Whether retries set `is_retry_request`. */
  readonly marksRetries?: true;
  /** Clips the request to the region that it is about to be sent to. */
  readonly fit?: (request: Request, region: CachedRegion) => void;
  /**
   * Converts the response to the application's result or to an error. The response's bytes may be the store's own
   * memory, so the result must copy them.
   */
  readonly output: (response: Response, call: RegionCall<Request, Output>) => Output | ClientError;
}

// biome-ignore lint/suspicious/noExplicitAny: routing treats all commands alike
export type AnyCall = RegionCall<any, any>;

/** The result of a multi-key call whose region has changed since its keys were grouped. The caller regroups them. */
export const MOVED: unique symbol = Symbol('moved');
export type Moved = typeof MOVED;

/** The part of a connection that is needed to settle a call before its response arrives. */
export interface CallHolder {
  forget(call: AnyCall): void;
}

/** Is notified when a call times out or is aborted. */
export interface CallOwner {
  expired(call: AnyCall): void;
  aborted(call: AnyCall): void;
}

export interface CallTarget {
  readonly key: string;
  /** The size of the keys and values, if it is significant. It is used to limit the size of frames. */
  readonly sizeBytes?: number;
  /** Whether this is a full part of a batch that was too large for one request. */
  readonly isFull?: boolean | undefined;
  readonly before?: boolean;
  readonly pinned?: CachedRegion;
  readonly extra?: ContextExtra | undefined;
  readonly reading?: ReplicaChoice | undefined;
}

export interface CallLimits {
  /** The deadline on the monotonic clock. */
  readonly deadlineMs: number;
  /** The timeout from which the deadline was computed, used in messages. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly budget?: RetryBudget | undefined;
}

export class RegionCall<Request extends RegionRequest, Output> implements WheelEntry {
  readonly command: Command<Request, never, Output>;
  readonly request: Request;
  /** The entry for a BatchCommands frame. */
  readonly cmd: NonNullable<BatchCommandsRequest_RequestInit['cmd']>;
  /** The region key by which the call is routed. */
  readonly key: string;
  /** Whether the call goes to the region that holds the keys before `key`, as reverse scans do. */
  readonly before: boolean;
  /** The region by which the keys were grouped. If it changes, the call settles with {@link MOVED}. */
  readonly pinned: CachedRegion | undefined;
  readonly sizeBytes: number;
  readonly isLarge: boolean;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly owner: CallOwner;
  readonly extra: ContextExtra | undefined;
  /** The replica to read from, or undefined for the leader. */
  reading: ReplicaChoice | undefined;
  attempts = 0;
  /** The budget shared by all calls of one user operation. It is created at the first failure. */
  budget: RetryBudget | undefined;
  resolve!: (output: Output | Moved) => void;
  reject!: (error: ClientError) => void;

  settled = false;
  /** The connection of the current attempt, from `submit` until the attempt gets a response or fails. */
  connection: CallHolder | undefined;
  /** Whether the store may have received the current attempt, and has not responded yet. */
  isSent = false;
  /** Set if a write is settled while `isSent` is true. The connection then keeps waiting for the response. */
  onAttemptEnded: (() => void) | undefined = undefined;
  /** Whether an attempt may have taken effect although it was not acknowledged. */
  maybeApplied = false;
  region: CachedRegion | undefined;
  /** The replica of the current attempt. */
  peer: metapb.Peer | undefined;
  /** The ID in the current BatchCommands stream, or 0 if the call is not in a stream. */
  requestId = 0;
  /** Cancels the backoff timer or unary call that the current attempt is waiting for. */
  cancelWait: (() => void) | undefined;

  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;

  constructor(
    owner: CallOwner,
    command: Command<Request, never, Output>,
    request: Request,
    place: CallTarget,
    limits: CallLimits,
  ) {
    this.owner = owner;
    this.command = command;
    this.request = request;
    this.cmd = { kind: command.kind, value: request } as NonNullable<BatchCommandsRequest_RequestInit['cmd']>;
    this.key = place.key;
    this.before = place.before ?? false;
    this.pinned = place.pinned;
    this.sizeBytes = place.sizeBytes ?? 0;
    this.isLarge = place.isFull === true || isLargeRequest(this.sizeBytes);
    this.deadlineMs = limits.deadlineMs;
    this.timeoutMs = limits.timeoutMs;
    this.signal = limits.signal;
    this.extra = place.extra;
    this.reading = place.reading;
    this.budget = limits.budget;
    this.connection = undefined;
    this.region = undefined;
    this.peer = undefined;
    this.cancelWait = undefined;
    this.wheelNext = undefined;
    this.wheelPrevious = undefined;
  }

  /** Returns the request context for the attempt that is about to be sent to `peer`. */
  context(region: CachedRegion, peer: metapb.Peer): kvrpcpb.ContextInit {
    const { reading } = this;
    const isRetryRequest = this.attempts++ > 0 && this.command.marksRetries === true;
    if (this.extra === undefined && reading === undefined && !isRetryRequest) return region.context;
    const staleRead = reading?.stale === true;
    const replicaRead = !staleRead && peer !== region.leader;
    return { ...region.context, ...this.extra, peer, replicaRead, staleRead, isRetryRequest };
  }

  /** Called by the connection when the current attempt has got its response or is lost. */
  endAttempt(): void {
    this.isSent = false;
    this.onAttemptEnded?.();
  }

  expired(): void {
    this.owner.expired(this);
  }

  /** Called when the signal is aborted. */
  handleEvent(): void {
    this.owner.aborted(this);
  }
}
