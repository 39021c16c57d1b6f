/**
 * The interface through which the router reaches a store. `StoreConnection` implements it with gRPC, and
 * `DirectConnection` with function calls to a store in the same process.
 */
import type { ClientReceiver, ClientStream, DirectStore, GrpcError, Metadata } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type { AnyCall, RegionResponse } from './call.ts';

/** Receives the outcome of each attempt. */
export interface CallSink {
  answered(call: AnyCall, response: RegionResponse): void;
  /** If `error.unprocessed` is set, the store did not receive the call. */
  failed(call: AnyCall, error: GrpcError): void;
  /** The store has sent nothing for a while, and these calls are waiting for it. They remain pending. */
  stalled(calls: readonly AnyCall[]): void;
}

export interface StoreTransport {
  /** Sends one attempt of a call. The sink may receive a successful response before this returns. */
  submit(call: AnyCall): void;
  /** Returns a store in this process, if reads that cost as much as `cost` point reads may run on it now. */
  immediate?(cost: number): DirectStore | undefined;
  /** If `immediate` declines everything in this event-loop iteration, returns a promise that resolves in the next. */
  nextIteration?(): Promise<void> | undefined;
  /** Sends one request without routing or retries. A store in this process, which has no peers, does not need it. */
  call?<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, timeoutMs: number): Promise<R>;
  /** Opens a separate streaming call, which is cancelled when the transport closes. */
  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    metadata: Metadata | undefined,
  ): ClientStream<QI>;
  /** Closes the transport after the last pending response. No new calls may be submitted. */
  retire(): void;
  /** Whether a connection is left for `close` to end. */
  readonly isOpen: boolean;
  close(): void;
}
