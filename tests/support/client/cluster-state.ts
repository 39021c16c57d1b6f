/** What the stores of a `TestCluster` share. */
import type { MemoryEnv } from '@tessera/env/memory';
import type { TestPd } from '@tessera/pd-client/testing';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';

export interface ClusterRegion {
  id: number;
  /** The boundaries, as latin1 strings. */
  start: string;
  end: string;
  version: number;
  leaderStore: number;
  readonly peers: readonly metapb.PeerInit[];
}

/**
 * A fault that replaces a store's response: a region error, no response ('silent') or a broken stream ('break').
 * 'unanswered' and 'lost' are like the last two, but the command runs first.
 */
export type Injection = errorpb.ErrorInit | 'silent' | 'break' | 'lost' | 'unanswered' | undefined;
export interface Injected {
  readonly kind: string;
  readonly storeId: number;
  /** The region key. It is empty for range commands. */
  readonly key: string;
  readonly request: unknown;
}
/** Called for every command, before the store's own checks. */
export type Inject = (command: Injected) => Injection;

export interface Stored {
  readonly value: Uint8Array;
  /** The expiry time on the wall clock, or 0 for none. */
  readonly expiresMs: number;
}

export type Answer = Readonly<Record<string, unknown>>;

export interface ClusterState {
  readonly env: MemoryEnv;
  readonly pd: TestPd;
  readonly data: Map<string, Stored>;
  readonly regions: ClusterRegion[];
  readonly inject: Inject;
  readonly txn: { run(kind: string, request: never, done: (answer: Answer) => void): void };
  meta(region: ClusterRegion): metapb.RegionInit;
  check(storeId: number, context: kvrpcpb.Context | undefined, key: string | undefined): errorpb.ErrorInit | undefined;
  live(key: Uint8Array): Stored | undefined;
}
