/** The requests and responses of the load generator process. */
export const KEYS = 20_000;

/** With `-batch`, each connection sends all its operations in one BatchCommands message at a time. */
export type Kind =
  | 'tikv-get'
  | 'tikv-put'
  | 'tikv-get-batch'
  | 'tikv-put-batch'
  | 'txn-get'
  | 'txn-1pc'
  | 'txn-2pc'
  | 'txn-async'
  | 'txn-pessimistic'
  | 'etcd-get'
  | 'etcd-put'
  | 'etcd-txn'
  | 'etcd-txn-2';

/** The servers' addresses. The load goes to the leader, as it does with the clients of both systems. */
export type Target =
  /** `prefix` is common to all keys of the workload, which are in one region. */
  | { readonly kind: 'tikv'; readonly pdPort: number; readonly prefix?: string }
  | { readonly kind: 'etcd'; readonly ports: readonly number[] };

export interface Load {
  readonly kind: Kind;
  readonly target: Target;
  readonly connections: number;
  /** The number of operations in flight on each connection. */
  readonly inFlight: number;
  readonly valueBytes: number;
  /** The pause between a response and the next operation. */
  readonly pauseMs?: number;
  readonly ms: number;
  /** Stores every key once instead of running for a time. */
  readonly fill?: boolean;
}

export interface LoadResult {
  readonly operations: number;
  readonly elapsedMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The latencies of only the lock requests of pessimistic transactions. */
  readonly locks: { readonly p50Ms: number; readonly p99Ms: number };
}

export type Done = (problem: string | undefined) => void;
