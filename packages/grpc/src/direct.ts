/** The alternative to a gRPC channel for a client and a store in one process, which the embedded database uses. */
import type { MemoryShare } from '@tessera/env';
import type { GrpcError } from './status.ts';

/** A store that takes requests as objects. Whatever it declines, the client must send through gRPC. */
export interface DirectStore {
  /** `raftstore.raft-entry-max-size`, which limits the size of one write. */
  readonly entryBytesMax: number;
  /** Undefined while the store runs in another process. */
  readonly writeMemory: WriteMemory | undefined;
  /**
   * Starts a command as soon as there is memory for it, or returns false. `sizeBytes` is the size of its keys and
   * values, which the caller must never modify afterwards.
   */
  call(method: object, request: object, receiver: DirectReceiver, sizeBytes: number): boolean;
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

/** The shares of the store's memory budget in which its client records writes that have not completed. */
export interface WriteMemory {
  /** The copies that pending calls have made of their arguments. */
  readonly arguments: MemoryShare;
  /** The writes that transactions have buffered. */
  readonly transactions: MemoryShare;
}

/** Receives the outcome of a direct call, at most once. Its methods must not throw or call the store. */
export interface DirectReceiver {
  /** Called with a function that drops the call while it waits for memory, and with undefined when the wait is over. */
  waits(cancel: (() => void) | undefined): void;
  /** The bytes of the response are borrowed for the call. */
  responded(response: object): void;
  failed(error: GrpcError): void;
}

/** A scan of store keys within one region. An empty end means unbounded. */
export interface DirectScan {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly keyOnly: boolean;
  readonly reverse: boolean;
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
