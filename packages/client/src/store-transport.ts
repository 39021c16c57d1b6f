/**
 * The interface through which the router reaches a store. `StoreConnection` implements it with gRPC, and
 * `DirectConnection` with function calls to a store in the same process.
 */
import type { ClientReceiver, ClientStream, GrpcError, Metadata } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type { AnyCall, CallHolder, RegionResponse } from './call.ts';

/** Receives the outcome of each attempt. */
export interface CallSink {
  answered(call: AnyCall, response: RegionResponse): void;
  /** If `error.unprocessed` is set, the store did not receive the call. */
  failed(call: AnyCall, error: GrpcError): void;
  /** The store has sent nothing for a while, and these calls are waiting for it. They remain pending. */
  stalled(calls: readonly AnyCall[]): void;
}

export interface StoreTransport extends CallHolder {
  /** Sends one attempt of a call. The sink may receive a successful response before this returns. */
  submit(call: AnyCall): void;
  /** Returns a store in this process, if reads that cost as much as `cost` point reads may run on it now. */
  immediate?(cost: number): DirectStore | undefined;
  /** Opens a separate streaming call, which is cancelled when the transport closes. */
  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    metadata: Metadata | undefined,
  ): ClientStream<QI>;
  /** Closes the transport after the last pending response. No new calls may be submitted. */
  retire(): void;
  close(): void;
}

/** A store in this process. See `DirectService` of the store for the contract. */
export interface DirectStore {
  readonly entryBytesMax: number;
  call(method: object, request: object, receiver: DirectReceiver): boolean;
  get(context: object, key: Uint8Array, ts: bigint): Uint8Array | undefined | 'declined';
  scan(context: object, scan: ImmediateScan, ts: bigint): 'complete' | 'more' | 'declined';
}

/** A forward scan of store keys. An empty end means unbounded. */
export interface ImmediateScan {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly keyOnly: boolean;
  add(rows: ScannedRows): void;
}

/** Rows in the store's memory. `places` has four offsets per row: the start and end of its key, and of its value. */
export interface ScannedRows {
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  readonly places: Int32Array;
  readonly count: number;
}

export interface DirectReceiver {
  responded(response: object): void;
  failed(error: GrpcError): void;
}
