/** What the handlers of one store share. */
import type { GrpcGate } from '@tessera/access';
import type { Clock, Tasks } from '@tessera/env';
import type { BusyKeys } from '../busy-keys/busy-keys.ts';
import type { RequestMetrics } from '../metrics/request-metrics.ts';
import type { Command, CommandTargets, ContextRequest } from './command.ts';
import type { Forwarder } from './forwarder.ts';
import type { Health } from './health.ts';

export interface ServiceContext extends CommandTargets {
  readonly clusterId: bigint;
  readonly storeId: number;
  readonly metrics: RequestMetrics;
  readonly health: Health;
  readonly forwarder: Forwarder;
  /** Undefined: everybody may do everything. */
  readonly gate: GrpcGate | undefined;
  /** The least timestamp up to which stale reads of `[start, end)` of encoded keys may go here; 0 where nothing is known. */
  readonly safeTsOfRange: (start: Uint8Array, end: Uint8Array) => bigint;
  readonly busyKeys: BusyKeys;
  /** Counts a request for a region. */
  readonly queried: (command: Command, request: ContextRequest) => void;
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** `server.health-feedback-interval`; 0: never. Changeable while running. */
  feedbackIntervalMs: number;
  /** Open BatchCommands streams: they would live for ever, so a stopping store ends them itself. */
  readonly streams: Set<{ stop(): void }>;
}
