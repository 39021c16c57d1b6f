/**
 * Serves resource_usage_agent.ResourceMeteringPubSub, the data source of TiDB's Top SQL. Nothing is measured and no
 * timer runs while there is no subscriber.
 */

import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { Clock, Timer } from '@tessera/env';
import { type GrpcServerApi, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { ResourceMeteringPubSub, ResourceUsageRecord } from '@tessera/proto/resource_usage_agent';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { RequestHooks } from '../../core/rpc/service-context.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { UsageRecorder } from './usage-recorder.ts';

/** The same limit as in TiKV. */
const SUBSCRIBERS_MAX = 10;

export class ResourceMetering {
  readonly #requests: RequestHooks;
  readonly #clock: Clock;
  readonly #online: OnlineConfig;
  readonly #subscribers = new Set<ServerCall>();
  #timer: Timer | undefined;
  #reportedMs = 0;

  constructor({ env, requests, online }: ServiceHost) {
    this.#requests = requests;
    this.#clock = env.clock;
    this.#online = online;
  }

  register(server: GrpcServerApi): void {
    server.stream(ResourceMeteringPubSub.Subscribe, (call) => this.#subscribe(call));
  }

  #subscribe(call: ServerCall): StreamReceiver {
    const { streams } = this.#requests;
    const stream = {
      stop: (): void => {
        stream.cancelled();
        call.finish(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
      },
      cancelled: (): void => {
        streams.delete(stream);
        this.#unsubscribe(call);
      },
      message: (): void => undefined,
      halfClosed: (): void => undefined,
    };
    if (this.#subscribers.size >= SUBSCRIBERS_MAX) {
      call.finish(Status.RESOURCE_EXHAUSTED, `too many resource metering subscribers: the limit is ${SUBSCRIBERS_MAX}`);
      return stream;
    }
    this.#subscribers.add(call);
    streams.add(stream);
    if (this.#requests.metering.current === undefined) {
      const recorder = new UsageRecorder(this.#clock);
      this.#requests.metering.install(recorder);
      this.#reportedMs = this.#clock.monotonicMs();
      this.#openWindow(recorder);
    }
    return stream;
  }

  #unsubscribe(call: ServerCall): void {
    if (!this.#subscribers.delete(call) || this.#subscribers.size > 0) return;
    this.#timer?.cancel();
    this.#requests.metering.remove();
  }

  #openWindow(recorder: UsageRecorder): void {
    const config = this.#online.current;
    const beganSeconds = Math.floor(this.#clock.wallMs() / 1000);
    recorder.countsBytes = config['resource-metering.enable-network-io-collection'];
    this.#timer = this.#clock.setTimer(config['resource-metering.precision'], () => {
      recorder.closeWindow(beganSeconds, config['resource-metering.max-resource-groups']);
      // Sending may cancel the last subscriber, which must find the new timer.
      this.#openWindow(recorder);
      const isDue =
        this.#clock.monotonicMs() - this.#reportedMs >= config['resource-metering.report-receiver-interval'];
      if (isDue || recorder.isFull) this.#report(recorder);
    });
  }

  #report(recorder: UsageRecorder): void {
    this.#reportedMs = this.#clock.monotonicMs();
    const records = recorder.takeReport();
    for (const subscriber of this.#subscribers) {
      // As in TiKV, a subscriber that has not consumed the previous report misses this one.
      if (!subscriber.writable) continue;
      for (const record of records) if (!subscriber.closed) subscriber.send(ResourceUsageRecord, record);
    }
  }
}
