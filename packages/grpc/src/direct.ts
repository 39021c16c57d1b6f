/** The alternative to a gRPC channel for a client and a store in one process, which the embedded database uses. */
import type { GrpcError } from './status.ts';

/** A store that takes requests as objects. Whatever it declines, the client must send through gRPC. */
export interface DirectStore {
  /** `raftstore.raft-entry-max-size`, which limits the size of one write. */
  readonly entryBytesMax: number;
  /**
   * Starts a command, or returns false. `sizeBytes` is the size of its keys and values, which the caller must never
   * modify afterwards.
   */
  call(method: object, request: object, receiver: DirectReceiver, sizeBytes?: number): boolean;
  /** Reads a transactional key at the leader immediately. The value is borrowed until the next call. */
  get(context: object, key: Uint8Array, ts: bigint): Uint8Array | undefined | 'declined';
  /**
   * Reads keys of one region as `get` does, from one snapshot. `take` borrows each value in turn, and may return false to
   * stop. Returns whether all values were taken.
   */
  getAll(
    context: object,
    keys: readonly Uint8Array[],
    ts: bigint,
    take: (value: Uint8Array | undefined) => boolean,
  ): boolean;
  /** Scans at the leader immediately. 'more' means that it stopped before the end of the range or region. */
  scan(context: object, scan: DirectScan, ts: bigint): 'complete' | 'more' | 'declined';
}

/** Receives the outcome of a direct call, exactly once. Its methods must not throw or call the store. */
export interface DirectReceiver {
  /** The bytes of the response are borrowed for the call. */
  responded(response: object): void;
  failed(error: GrpcError): void;
}

/** A forward scan of store keys. An empty end means unbounded. */
export interface DirectScan {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly keyOnly: boolean;
  add(rows: ScannedRows): void;
}

/** Rows in the store's memory. `places` has four offsets per row: the start and end of its key, and of its value. */
export interface ScannedRows {
  readonly keyBytes: Uint8Array;
  /** The buffer of each row's value. */
  readonly valueSources: readonly Uint8Array[];
  readonly places: Int32Array;
  readonly count: number;
}
