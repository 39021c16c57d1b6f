/** The published types of a PD member. They are separate so that their declarations import none of its components. */
import type { TsoTime } from '@tessera/pd-client';
import type { PdObserver } from './observer.ts';

export interface Pd {
  /** The URL for clients, with the port that was actually bound. */
  readonly clientUrl: string;
  readonly clusterId: bigint;
  /** Resolves when PD has stopped: with the error that stopped it, or with undefined after {@link Pd.close}. */
  readonly stopped: Promise<Error | undefined>;
  /**
   * Allocates `count` consecutive timestamps for a client in the same process, and returns the first. Returns undefined
   * if the request would have to wait, in which case the client uses the Tso RPC.
   *
   * @internal
   */
  tryTimestamps(count: number): bigint | undefined;
  /** @internal Describes the latest timestamp, as a response of the Tso RPC does. */
  tsoTime(): TsoTime | undefined;
  /** Closes open calls, persists all proposals and unlocks the data directory. Idempotent; never rejects. */
  close(): Promise<void>;
}

export interface PdOptions {
  /** Aborts the wait for other members during startup. */
  readonly signal?: AbortSignal | undefined;
  readonly observer?: PdObserver | undefined;
  /**
   * PD runs inside an embedded database. It keeps no member marks, because it has no other members and no operator
   * who could restart it with `--force-new-cluster`.
   */
  readonly isEmbedded?: boolean | undefined;
  /** Protects the journal's snapshots from `jest -u`, for a data directory that may be inside a project. */
  readonly marksSnapshots?: boolean | undefined;
  /** Whether regions are split at the boundaries of the keyspace DEFAULT, which API V1 does not use. The default is true. */
  readonly splitsDefaultKeyspace?: boolean | undefined;
}
