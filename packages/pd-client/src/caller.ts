/**
 * Sends unary calls to the PD leader and retries them.
 *
 * A call is retried, after a backoff and leader discovery, on UNAVAILABLE, on a timeout of one attempt, and when the
 * member responds that it is not the leader. All other errors are final. Every PD call is safe to retry, because IDs
 * are never reused and the other calls are idempotent.
 */

import { describeError } from '@tessera/base';
import { isPdConflict, PD_NOT_LEADER } from '@tessera/codec/error-texts';
import { type BackoffPolicy, backoffMs, orAborted, sleep } from '@tessera/env';
import type { CallOptions } from '@tessera/grpc';
import { GrpcError, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as pdpb from '@tessera/proto/pdpb';
import { PdError } from './errors.ts';
import { unaryOrEtcd } from './etcd-fallback.ts';
import { isClusterMismatch, isDenied, type Members } from './members.ts';
import {
  DEFAULT_ATTEMPT_TIMEOUT_MS,
  DEFAULT_TIMEOUT_MS,
  type PdCallOptions,
  type PdClientOptions,
  type PdEnv,
} from './options.ts';

/** Starts short, for a leader that has just moved. The cap is well below the second or two that an election takes. */
export const RETRY: BackoffPolicy = { baseMs: 20, capMs: 250, jitter: 'equal' };

/** Every PD request and response has a header. */
export interface PdRequest {
  readonly header?: pdpb.RequestHeaderInit | undefined;
}
export interface PdResponse {
  readonly header: (Omit<pdpb.ResponseHeader, 'generation'> & { readonly generation?: number }) | undefined;
}

export class Caller {
  readonly #env: PdEnv;
  readonly #options: PdClientOptions;
  readonly #members: Members;
  readonly #closing = new AbortController();

  constructor(env: PdEnv, options: PdClientOptions, members: Members) {
    this.#env = env;
    this.#options = options;
    this.#members = members;
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  }

  get closed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Aborted when the client closes. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  close(): void {
    this.#closing.abort();
  }

  header(): pdpb.RequestHeaderInit {
    return { clusterId: this.#members.clusterId, callerId: this.#options.callerId ?? 'tessera' };
  }

  /** Returns the leader's successful response. Rejects only with {@link PdError}. */
  async call<Q, QI extends PdRequest, R extends PdResponse, RI>(
    method: Method<Q, QI, R, RI>,
    request: QI,
    options: PdCallOptions = {},
  ): Promise<R> {
    const deadlineMs = this.#env.clock.monotonicMs() + (options.timeoutMs ?? this.timeoutMs);
    const message = { ...request, header: this.header() };
    return await this.retry(
      async (timeoutMs) => {
        const { channel } = this.#members.requireLeader();
        const callOptions: CallOptions = { timeoutMs, signal: options.signal };
        const startMs = this.#env.clock.monotonicMs();
        const response = await unaryOrEtcd(channel, method, message, callOptions, this.#members.isTessera);
        this.#options.onCall?.(method.path, this.#env.clock.monotonicMs() - startMs);
        return this.check(response);
      },
      method.path,
      deadlineMs,
      options.signal,
    );
  }

  /** Runs `attempt` until it succeeds, fails with a non-retryable error, or the monotonic deadline is about to pass. */
  async retry<T>(
    attempt: (timeoutMs: number) => Promise<T>,
    what: string,
    deadlineMs: number,
    signal?: AbortSignal,
  ): Promise<T> {
    const { clock, random } = this.#env;
    const attemptTimeoutMs = this.#options.attemptTimeoutMs ?? DEFAULT_ATTEMPT_TIMEOUT_MS;
    let lastCause: string | undefined;
    for (let retries = 0; ; retries++) {
      const leader = this.#members.leaderAddress;
      let isCutShort = false;
      try {
        this.#throwIfAborted(what, signal);
        // The refresh is shared with other callers, so an abort must not cancel it.
        if (leader === undefined) await orAborted(this.#members.refresh(), signal);
        const timeoutMs = Math.min(attemptTimeoutMs, Math.max(1, deadlineMs - clock.monotonicMs()));
        isCutShort = timeoutMs < attemptTimeoutMs;
        return await attempt(timeoutMs);
      } catch (error) {
        this.#throwIfAborted(what, signal);
        const failure = toPdError(error, what);
        if (failure.kind !== 'unavailable') throw failure;
        // The timeout of a last attempt that had little time left says less than the failure before it.
        if (lastCause === undefined || !(isCutShort && isTimeout(failure)))
          lastCause = describeFailure(failure, what, leader ?? this.#members.leaderAddress);
        this.#members.distrust(leader);
        const pauseMs = backoffMs(RETRY, retries, random);
        const leftMs = deadlineMs - clock.monotonicMs();
        if (pauseMs >= leftMs) {
          const kind = isTimeout(failure) ? 'deadline' : 'unavailable';
          throw new PdError(kind, `${what}: no PD leader responded in time (${lastCause})`, { cause: failure });
        }
        await this.pause(pauseMs, signal);
      }
    }
  }

  /** Resolves after `delayMs`, or immediately when the signal is aborted or the client closes. */
  async pause(delayMs: number, signal?: AbortSignal): Promise<void> {
    const until = signal === undefined ? this.closing : AbortSignal.any([signal, this.closing]);
    await sleep(this.#env.clock, delayMs, until).catch(() => {});
  }

  /** Returns the response, or throws if its header has an error or another cluster's ID. */
  check<R extends PdResponse>(response: R): R {
    const header = response.header;
    const error = header?.error;
    if (error !== undefined && error.type !== pdpb.ErrorType.OK) {
      const kind = isPdConflict(error.message) ? 'unavailable' : 'refused';
      throw new PdError(kind, error.message, { type: error.type });
    }
    if (header !== undefined && header.clusterId !== 0n && header.clusterId !== this.#members.clusterId) {
      const ids = `${header.clusterId}, not ${this.#members.clusterId}`;
      throw new PdError('cluster-mismatch', `the PD response is from cluster ${ids}`);
    }
    this.#members.checkGeneration(header?.generation ?? 0);
    return response;
  }

  #throwIfAborted(what: string, signal: AbortSignal | undefined): void {
    if (this.closed) throw new PdError('aborted', `${what}: the PD client is closed`);
    if (signal?.aborted === true) throw new PdError('aborted', `${what}: aborted`, { cause: signal.reason });
  }
}

function isTimeout({ cause }: PdError): boolean {
  return cause instanceof GrpcError && cause.status === Status.DEADLINE_EXCEEDED;
}

/** Describes why an attempt of the call `what` has failed, with the address of the leader if it was sent to one. */
export function describeFailure(failure: PdError, what: string, leader: string | undefined): string {
  const text = describeError(failure).replace(`${what}: `, '');
  return leader === undefined || text.includes(leader) ? text : `${leader}: ${text}`;
}

/** Classifies an error. The kind 'unavailable' means that the caller should rediscover the leader and retry. */
export function toPdError(error: unknown, what: string): PdError {
  if (error instanceof PdError) return error;
  if (!(error instanceof GrpcError)) return new PdError('failed', what, { cause: error });
  const text = `${what}: ${error.message}`;
  if (isClusterMismatch(error)) return new PdError('cluster-mismatch', text, { cause: error });
  if (isDenied(error)) return new PdError('refused', text, { cause: error });
  if (PD_NOT_LEADER.isIn(error.message)) return new PdError('unavailable', text, { cause: error });
  switch (error.status) {
    case Status.UNAVAILABLE:
    case Status.DEADLINE_EXCEEDED:
    case Status.CANCELLED:
      return new PdError('unavailable', text, { cause: error });
    case Status.UNIMPLEMENTED:
      return new PdError('unimplemented', text, { cause: error });
    default:
      return new PdError('failed', text, { cause: error });
  }
}
