/**
 * Variations of a run's gRPC connections. Flow control windows can be smaller than responses and Raft messages, which
 * then need window updates. Stores can lack BatchCommands, so that each client call uses its own stream.
 */
import { DEFAULT_LIMITS, GrpcServer } from '@tessera/grpc';
import { Tikv } from '@tessera/proto/tikvpb';
import type { StoreConfig } from '@tessera/store';
import type { Scenario } from '../scenarios/scenario.ts';

export interface Wires {
  /** The stream window. If absent, the default applies. */
  readonly windowBytes?: number;
  readonly unary: boolean;
}

const WIRES: readonly Wires[] = [
  { unary: false },
  { unary: false },
  // A link carries one window per round trip. The heartbeats between idle stores need about 1 kB/s, so a smaller window
  // leaves nothing for raft, and its queue grows without bound.
  { windowBytes: 160, unary: true },
  { windowBytes: 1000, unary: false },
];

/** Each window costs a round trip. Above this latency, small windows would make startup take minutes. */
const FAR_MS = 20;

/** Derived from the seed without using the generator, so that existing seeds do not change. */
export function wiresOf(seed: number, { delayMs }: Pick<Scenario, 'delayMs'>): Wires {
  const wires = WIRES[seed % WIRES.length] as Wires;
  return Math.min(...delayMs) >= FAR_MS ? { unary: wires.unary } : wires;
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
