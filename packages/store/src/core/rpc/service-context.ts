/** The state that the handlers of one store share. */

import type { GrpcGate } from '@tessera/access';
import type { Hook } from '@tessera/base';
import type { Clock, Tasks } from '@tessera/env';
import type { ServerMemory } from '@tessera/grpc';
import type { RequestWork } from '@tessera/storage';
import type { WriteFence } from '../common/write-fence.ts';
import type { RequestMetrics } from '../metrics/request-metrics.ts';
import type { Command, CommandTargets, ContextRequest } from './command.ts';
import type { Forwarder } from './forwarder.ts';
import type { Health } from './health.ts';

/** Measures the cost of one request. */
export interface RequestMeter {
  /** Called when the handler returns to the event loop. Later processing is measured by `RequestWork.times`. */
  suspend(): void;
  addResponse(response: object, bytes: number): void;
  /** Adds counters that `finish` will not see: those of a streamed message or of a batched task. */
  addReads(reads: Pick<RequestWork, 'processedVersions' | 'processedBytes'>): void;
  finish(work: RequestWork): void;
}

/** The points at which services hook into the request path. */
export interface RequestHooks {
  readonly metrics: RequestMetrics;
  /** Every write of a client must pass it. */
  readonly fence: WriteFence;
  /** HOT: each listener is called with every request that PD counts, before its command runs. */
  readonly listeners: ((command: Command, request: ContextRequest, regionId: number) => void)[];
  /** Set only while resource metering has a subscriber. */
  readonly metering: Hook<{ meter(command: Command, request: ContextRequest): RequestMeter | undefined }>;
  /**
   * Returns the minimum safe timestamp for stale reads of the encoded key range `[start, end)`, or 0 if it is unknown.
   */
  readonly safeTsOfRange: Hook<(start: Uint8Array, end: Uint8Array) => bigint>;
  /** The open BatchCommands streams. Clients never close them, so a stopping store must. */
  readonly streams: Set<{ stop(): void; abortPending?(reason: string): void }>;
}

export interface ServiceContext extends CommandTargets, RequestHooks {
  readonly clusterId: bigint;
  readonly storeId: number;
  readonly health: Health;
  readonly memory: ServerMemory;
  readonly forwarder: Forwarder;
  /** Undefined if authorization is disabled. */
  readonly gate: GrpcGate | undefined;
  /** Counts a request for a region. */
  readonly queried: (command: Command, request: ContextRequest) => void;
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** `server.health-feedback-interval`, where 0 disables the feedback. It can change at runtime. */
  feedbackIntervalMs: number;
}
