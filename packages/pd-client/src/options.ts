/** Options of the PD client and of individual calls. */
import type { Env, TlsOptions } from '@tessera/env';
import type { Token } from '@tessera/grpc';
import type { TsoTime } from './tso-time.ts';

/** The ports this package needs. */
export type PdEnv = Pick<Env, 'clock' | 'random' | 'network' | 'tasks' | 'log'>;

/** Allocates `count` consecutive timestamps and returns the first, or returns undefined if that would have to wait. */
export type DirectTso = (count: number) => bigint | undefined;

/** The `callerId` of a store, whose requests show PD that it has contact with its cluster. */
export const STORE_CALLER_ID = 'tikv-store';

/** The newest that a client has seen of its cluster's PD. It rejects a PD that is behind in either. */
export interface PdProgress {
  /** It increases with every recovery of PD. */
  readonly generation: number;
  readonly timestamp: bigint;
}

export interface PdClientOptions {
  /** The addresses of any PD members, as `host:port` or `http(s)://host:port`. One reachable member is enough. */
  readonly endpoints: readonly string[];
  readonly tls?: TlsOptions | undefined;
  /** The authentication token, for a cluster with `security.users` enabled. */
  readonly token?: Token | undefined;
  /** The timeout of a call, including all its retries. The default is 10 s. */
  readonly timeoutMs?: number | undefined;
  /** The timeout of one attempt, after which the client rediscovers the leader. The default is 3 s. */
  readonly attemptTimeoutMs?: number | undefined;
  /** The expected cluster ID. Connecting to any other cluster fails. */
  readonly clusterId?: bigint | undefined;
  /** @internal What an earlier process has seen of a cluster. It is ignored if the endpoints belong to another one. */
  readonly seen?: (PdProgress & { readonly clusterId: bigint }) | undefined;
  /** @internal Called when the client learns of a later generation of PD. */
  readonly onGeneration?: ((clusterId: bigint, generation: number) => void) | undefined;
  /** Called with the method path and the duration of each unary call that gets a response. */
  readonly onCall?: ((path: string, durationMs: number) => void) | undefined;
  /** Identifies the caller in PD's statistics. The default is 'tessera'. */
  readonly callerId?: string | undefined;
  /** The timestamp oracle of a PD in the same process. It is tried before the Tso RPC. */
  readonly directTso?: DirectTso | undefined;
  /** @internal Describes the latest timestamp of `directTso`. */
  readonly directTsoTime?: (() => TsoTime | undefined) | undefined;
}

export interface PdCallOptions {
  /** Overrides the client's timeout for this call. It includes all retries. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export const DEFAULT_TIMEOUT_MS = 10_000;
/** This matches client-go. It is longer than any response of a leader, but shorter than an election (up to 10 s). */
export const DEFAULT_ATTEMPT_TIMEOUT_MS = 3000;
