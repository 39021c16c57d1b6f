/**
 * The boundary between gRPC and PD. It decodes requests, checks the cluster ID and adds the header to every response. A
 * returned {@link Failure} becomes `header.error`, and a thrown GrpcError becomes the status of the call.
 */

import { describeError, type Logger, throttledLog } from '@tessera/base';
import { OTHER_CLUSTER } from '@tessera/codec/error-texts';
import type { Clock } from '@tessera/env';
import { type AnyMethod, GrpcError, type Methods, type ServerCall, Status, type StreamHandler } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type * as pdpb from '@tessera/proto/pdpb';
import { Failure } from '../cluster/failure.ts';
import type { CallLimits } from '../limits/call-limits.ts';

interface WithRequestHeader {
  readonly header?: { readonly clusterId?: bigint | undefined } | undefined;
}
interface WithResponseHeader {
  readonly header?: pdpb.ResponseHeaderInit | undefined;
}
export type Answer<RI> = Failure | Omit<RI, 'header'>;

/**
 * The status for a wrong cluster ID, the same as stores return. TiKV PD returns FAILED_PRECONDITION. No known client
 * depends on the status: clients match the message or compare the IDs themselves.
 */
export const CLUSTER_MISMATCH_STATUS = Status.INVALID_ARGUMENT;

export interface RpcObserver {
  call(path: string, durationMs: number): void;
  /** Counts a call that does not finish at once as running, until the result is called. */
  running(kind: 'grpc', name: string): () => void;
}

export class Rpc {
  readonly server: Methods;
  readonly header: pdpb.ResponseHeaderInit;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #clusterId: bigint;
  readonly #observer: RpcObserver;
  readonly #limits: CallLimits | undefined;
  /** The names of the registered unary methods. */
  readonly names = new Set<string>();
  /** The streaming calls. Closed calls remain until the next sweep. */
  readonly #streams = new Set<ServerCall>();
  #sweepAt = 64;

  constructor(options: {
    server: Methods;
    clock: Clock;
    log: Logger;
    clusterId: bigint;
    generation: number;
    observer: RpcObserver;
    /** If omitted, these calls cannot be rate-limited. */
    limits?: CallLimits;
  }) {
    this.server = options.server;
    this.#clock = options.clock;
    this.#log = throttledLog(options.log, options.clock);
    this.#clusterId = options.clusterId;
    this.#observer = options.observer;
    this.#limits = options.limits;
    this.header = { clusterId: options.clusterId, generation: options.generation };
  }

  /** Returns the error message for a wrong cluster ID, or undefined if it matches. A missing header counts as ID 0. */
  mismatch(header: WithRequestHeader['header']): string | undefined {
    const got = header?.clusterId ?? 0n;
    return got === this.#clusterId ? undefined : `${OTHER_CLUSTER.text}, need ${this.#clusterId} but got ${got}`;
  }

  /** Fails a streaming call if its request has a wrong cluster ID, and returns whether it did. */
  rejectsCluster(call: ServerCall, header: WithRequestHeader['header']): boolean {
    const mismatch = this.mismatch(header);
    if (mismatch !== undefined) call.finish(CLUSTER_MISMATCH_STATUS, mismatch);
    return mismatch !== undefined;
  }

  /** Registers a unary method of PD's own services, whose requests and responses have headers. */
  pd<Q extends WithRequestHeader, QI, R, RI extends WithResponseHeader>(
    method: Method<Q, QI, R, RI>,
    handler: (request: Q, call: ServerCall) => Answer<RI> | Promise<Answer<RI>>,
  ): void {
    this.unary<Q, QI, R, RI>(method, (request, call) => {
      const mismatch = this.mismatch(request.header);
      if (mismatch !== undefined) throw new GrpcError(CLUSTER_MISMATCH_STATUS, mismatch);
      const answer = handler(request, call);
      return answer instanceof Promise ? answer.then((late) => this.#headed(late)) : this.#headed(answer);
    });
  }

  #headed<RI extends WithResponseHeader>(answer: Answer<RI>): RI {
    const header = answer instanceof Failure ? this.failed(answer) : this.header;
    return { ...(answer instanceof Failure ? {} : answer), header } as unknown as RI;
  }

  failed(failure: Failure): pdpb.ResponseHeaderInit {
    return { ...this.header, error: { type: failure.type, message: failure.message } };
  }

  /** Registers a unary method. The handler may return a response or a promise, or throw. */
  unary<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, handler: (request: Q, call: ServerCall) => RI | Promise<RI>): void {
    const name = method.path.slice(method.path.lastIndexOf('/') + 1);
    this.names.add(name);
    const limits = this.#limits;
    this.server.unary(method, (call, bytes) => {
      if (limits?.begin('grpc', name) === false) {
        call.finish(Status.RESOURCE_EXHAUSTED, 'rate limit exceeded');
        return;
      }
      let answer: RI | Promise<RI>;
      try {
        answer = handler(method.request.decode(bytes), call);
      } catch (error) {
        limits?.end('grpc', name);
        throw error;
      }
      if (!(answer instanceof Promise)) {
        limits?.end('grpc', name);
        call.reply(method.response, answer);
        this.#observer.call(method.path, this.#clock.monotonicMs() - call.receivedMs);
        return;
      }
      const finished = this.#observer.running('grpc', name);
      answer
        .then(
          (response) => {
            finished();
            limits?.end('grpc', name);
            call.reply(method.response, response);
            this.#observer.call(method.path, this.#clock.monotonicMs() - call.receivedMs);
          },
          (error: unknown) => {
            finished();
            limits?.end('grpc', name);
            throw error;
          },
        )
        .catch((error: unknown) => this.fail(call, error));
    });
  }

  /** Registers a streaming method. Its calls are tracked so that `endStreams` can close them when the service stops. */
  stream(method: AnyMethod, handler: StreamHandler): void {
    this.server.stream(method, (call) => {
      if (this.#streams.size >= this.#sweepAt) this.#sweep();
      this.#streams.add(call);
      return handler(call);
    });
  }

  #sweep(): void {
    for (const call of this.#streams) if (call.closed) this.#streams.delete(call);
    this.#sweepAt = Math.max(64, 2 * this.#streams.size);
  }

  endStreams(status: Status, message: string): void {
    for (const call of this.#streams) call.finish(status, message);
    this.#streams.clear();
  }

  /** Fails a call whose handler threw an error that the transport could not catch, such as an asynchronous one. */
  fail(call: ServerCall, error: unknown): void {
    if (error instanceof GrpcError) call.finish(error.status, error.message);
    else if (!call.closed) call.fail(error);
    else this.#log.error?.('handler failed after its call had ended', { path: call.path, error: describeError(error) });
  }
}
