/**
 * Variations of a run's gRPC connections. Flow control windows can be smaller than responses and Raft messages, which
 * then need window updates. Stores can lack BatchCommands, so that each client call uses its own stream.
 */

import { DEFAULT_LIMITS, GrpcServer } from '@tessera/grpc';
import { Tikv } from '@tessera/proto/tikvpb';
import type { StoreConfig } from '@tessera/store';
import type { Draws } from '../runner/draws.ts';
import type { Scenario } from '../scenarios/scenario.ts';

export interface Wires {
  /** The stream window. If absent, the default applies. */
  readonly windowBytes: number | undefined;
  readonly unary: boolean;
}

/** Each window costs a round trip. Above this latency, small windows would make startup take minutes. */
const FAR_MS = 20;

export function drawWires(draws: Draws, { delayMs, parts = [] }: Scenario): Wires {
  // A link carries one window per round trip. The heartbeats between idle stores need about 1 kB/s, so a smaller window
  // leaves nothing for raft, and its queue grows without bound. Applications write larger values.
  const sizes = parts.length > 0 ? [2000, 8000] : [160, 1000];
  const share = Math.min(...delayMs) >= FAR_MS ? 0 : draws.costly('share of small windows', 0, [0.4]);
  const windowBytes = draws.maybe('gRPC window', share, sizes);
  return { windowBytes, unary: draws.chance('unary calls', 0.2) };
}

/** These windows are smaller than a configuration file allows. */
export function windowConfig({ windowBytes }: Wires): Partial<StoreConfig> {
  return windowBytes === undefined ? {} : { 'server.grpc-stream-initial-window-size': windowBytes };
}

/** Through the smallest windows, a backlog of raft messages takes minutes. */
export function slownessOf({ windowBytes = 1000 }: Wires): number {
  return windowBytes < 1000 ? 5 : 1;
}

/** Applies to all connections that are created from now on. Returns a function that restores the defaults. */
export function useWires({ windowBytes, unary }: Wires): () => void {
  const usual = { ...DEFAULT_LIMITS };
  const { find } = GrpcServer.prototype;
  if (windowBytes !== undefined) {
    // An HTTP/2 connection window cannot start below 64 KiB, but it is replenished in halves of this size.
    Object.assign(DEFAULT_LIMITS, { streamWindowBytes: windowBytes, connectionWindowBytes: 2 * windowBytes });
  }
  if (unary) {
    GrpcServer.prototype.find = function (path) {
      return path === Tikv.BatchCommands.path ? undefined : find.call(this, path);
    };
  }
  return () => {
    Object.assign(DEFAULT_LIMITS, usual);
    GrpcServer.prototype.find = find;
  };
}
