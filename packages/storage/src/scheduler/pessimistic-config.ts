/** The `pessimistic-txn.*` settings. All of them can change at runtime. */
export interface PessimisticTxnConfig {
  /** The lock wait timeout for a request that does not specify one. */
  waitForLockTimeoutMs: number;
  wakeUpDelayMs: number;
  /** Responds to a lock request as soon as it is proposed, before it is applied. */
  pipelined: boolean;
  /** Keeps locks in the leader's memory. Requires `pipelined`. */
  inMemory: boolean;
  peerSizeLimitBytes: number;
  instanceSizeLimitBytes: number;
}

export function defaultPessimisticTxnConfig(): PessimisticTxnConfig {
  return {
    waitForLockTimeoutMs: 1000,
    wakeUpDelayMs: 20,
    pipelined: true,
    inMemory: true,
    peerSizeLimitBytes: 512 * 1024,
    instanceSizeLimitBytes: 100 * 1024 * 1024,
  };
}
