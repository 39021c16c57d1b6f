/** The state that the handlers of one store share. */
import type { GrpcGate } from '@tessera/access';
import type { Clock, Tasks } from '@tessera/env';
import type { BusyKeys } from '../../services/busy-keys/busy-keys.ts';
import type { UsageRecorder } from '../../services/metering/usage-recorder.ts';
import type { RequestMetrics } from '../metrics/request-metrics.ts';
import type { Command, CommandTargets, ContextRequest } from './command.ts';
import type { Forwarder } from './forwarder.ts';
import type { Health } from './health.ts';

export interface ServiceContext extends CommandTargets {
  readonly clusterId: bigint;
  readonly storeId: number;
  readonly metrics: RequestMetrics;
  /** Set only while resource metering has a subscriber. */
  metering?: UsageRecorder | undefined;
  readonly health: Health;
  readonly forwarder: Forwarder;
  /** Undefined if authorization is disabled. */
  readonly gate: GrpcGate | undefined;
  /**
   * Returns the minimum safe timestamp for stale reads of the encoded key range `[start, end)`, or 0 if it is unknown.
   */
  readonly safeTsOfRange: (start: Uint8Array, end: Uint8Array) => bigint;
  readonly busyKeys: BusyKeys;
  /** Counts a request for a region. */
  readonly queried: (command: Command, request: ContextRequest) => void;
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** `server.health-feedback-interval`, where 0 disables the feedback. It can change at runtime. */
  feedbackIntervalMs: number;
  /** The open BatchCommands streams. Clients never close them, so a stopping store must. */
  readonly streams: Set<{ stop(): void; abortPending?(reason: string): void }>;
}
