/**
 * Reports the health of a store in two forms: grpc.health.v1 (whether it is serving), and health feedback (how slow it
 * is), which is attached to BatchCommands responses.
 */
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { Clock } from '@tessera/env';
import { GrpcError, type GrpcServerApi, type ServerCall, Status } from '@tessera/grpc';
import * as health from '@tessera/proto/grpc.health.v1';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';

const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = health.HealthCheckResponse_ServingStatus;
/** The empty name stands for the whole server. */
const SERVICES: readonly string[] = ['', 'tikvpb.Tikv'];
/** Each watcher holds a stream. In practice, the watchers are a few proxies. */
const WATCHERS_MAX = 1024;

export class Health {
  readonly #watchers = new Set<ServerCall>();
  readonly #storeId: number;
  /** From 1 (healthy) to 100 (slowest). The same score is reported to PD. */
  slowScore = (): number => 1;
  #serving = false;
  #isEvacuated = false;
  /** Starts at the wall clock time, so that it keeps increasing across restarts. */
  #feedbackSeqNo: number;

  constructor(storeId: number, clock: Clock) {
    this.#storeId = storeId;
    this.#feedbackSeqNo = Math.floor(clock.wallMs());
  }

  set serving(serving: boolean) {
    if (serving === this.#serving) return;
    this.#serving = serving;
    this.#notify();
  }

  /**
   * Reports NOT_SERVING while a stalled disk has left the store without leaders. A stall alone is not enough, because
   * client-go then sends nothing to the store, although its remaining leaders may still serve reads.
   */
  setEvacuated(isEvacuated: boolean): void {
    this.#isEvacuated = isEvacuated;
    this.#notify();
  }

  #notify(): void {
    for (const call of this.#watchers) call.send(health.HealthCheckResponse, { status: this.#status });
  }

  get #status(): health.HealthCheckResponse_ServingStatus {
    return this.#serving && !this.#isEvacuated ? SERVING : NOT_SERVING;
  }

  /** Sends NOT_SERVING to all watchers and closes their streams. */
  stop(): void {
    this.serving = false;
    for (const call of this.#watchers) call.finish(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
    this.#watchers.clear();
  }

  feedback(): kvrpcpb.HealthFeedbackInit {
    return { storeId: this.#storeId, feedbackSeqNo: ++this.#feedbackSeqNo, slowScore: Math.round(this.slowScore()) };
  }

  register(server: GrpcServerApi): void {
    server.unary(health.Health.Check, (call, bytes) => {
      const { service } = health.HealthCheckRequest.decode(bytes);
      if (!SERVICES.includes(service)) throw new GrpcError(Status.NOT_FOUND, `unknown service ${service}`);
      call.reply(health.HealthCheckResponse, { status: this.#status });
    });
    server.unary(health.Health.List, (call) => {
      const statuses = new Map(SERVICES.map((service) => [service, { status: this.#status }]));
      call.reply(health.HealthListResponse, { statuses });
    });
    server.stream(health.Health.Watch, (call) => ({
      message: (bytes) => {
        const { service } = health.HealthCheckRequest.decode(bytes);
        if (!SERVICES.includes(service)) {
          call.send(health.HealthCheckResponse, { status: SERVICE_UNKNOWN });
        } else if (this.#watchers.size >= WATCHERS_MAX) {
          call.finish(Status.RESOURCE_EXHAUSTED, 'too many health watchers');
        } else {
          this.#watchers.add(call);
          call.send(health.HealthCheckResponse, { status: this.#status });
        }
      },
      halfClosed: () => {},
      cancelled: () => this.#watchers.delete(call),
    }));
  }
}
