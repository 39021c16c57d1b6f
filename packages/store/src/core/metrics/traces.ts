/**
 * Serves tracepb.TraceRecordPubSub, which sends subscribers a trace of each request whose context has a
 * `trace_context`. Other requests record only what their execution details need. Traces are not stored, and are not
 * built if there is no subscriber.
 */
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { Clock } from '@tessera/env';
import { type GrpcServerApi, type ServerCall, Status } from '@tessera/grpc';
import { type TraceContext, TraceRecord, TraceRecordPubSub } from '@tessera/proto/tracepb';
import type { SlowSource } from './slow-log.ts';
import { partsOf } from './spans.ts';

/** A subscriber is an operator's tool or a trace collector. */
const SUBSCRIBERS_MAX = 64;
const NANOS_PER_MS = 1e6;

export class Traces {
  readonly #clock: Clock;
  readonly #subscribers = new Set<ServerCall>();
  #spans = 0n;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Subscriptions never end on their own, so they are added to `streams`, which a stopping store closes. */
  register(server: GrpcServerApi, streams: Set<{ stop(): void }>): void {
    server.stream(TraceRecordPubSub.Subscribe, (call) => {
      const stream = {
        stop: (): void => {
          stream.cancelled();
          call.finish(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
        },
        cancelled: (): void => {
          streams.delete(stream);
          this.#subscribers.delete(call);
        },
        message: (): void => undefined,
        halfClosed: (): void => undefined,
      };
      if (this.#subscribers.size >= SUBSCRIBERS_MAX) {
        call.finish(Status.RESOURCE_EXHAUSTED, `too many trace subscribers: the limit is ${SUBSCRIBERS_MAX}`);
      } else {
        this.#subscribers.add(call);
        streams.add(stream);
      }
      return stream;
    });
  }

  report(request: SlowSource, { remoteParentSpans, durationThresholdMs }: TraceContext, elapsedMs: number): void {
    if (this.#subscribers.size === 0 || elapsedMs < durationThresholdMs) return;
    const beginMs = this.#clock.wallMs() - elapsedMs;
    const rootId = ++this.#spans;
    const span = (spanId: bigint, parentId: bigint, event: string, fromMs: number, durationMs: number) => ({
      spanId,
      parentId,
      event,
      beginUnixNs: BigInt(Math.round((beginMs + fromMs) * 1000)) * 1000n,
      durationNs: Math.round(durationMs * NANOS_PER_MS),
    });
    const { work, method, regionId } = request;
    const properties = Object.entries({
      region: regionId,
      versions: work.totalVersions,
      blocks: work.blocksUsed,
      read: work.blockReads,
      bytes: work.processedBytes + work.writtenBytes,
    })
      .filter(([, value]) => value > 0)
      .map(([key, value]) => ({ key, value: String(value) }));
    const parent = remoteParentSpans[0]?.spanId ?? 0n;
    const spans = [
      { ...span(rootId, parent, method, 0, elapsedMs), properties },
      ...partsOf(work.times, elapsedMs).map((part) =>
        span(++this.#spans, rootId, part.name, part.beginMs, part.durationMs),
      ),
    ];
    const record = { recordOneof: { kind: 'report', value: { remoteParentSpans, spans } } } as const;
    for (const subscriber of this.#subscribers) {
      // A subscriber that cannot keep up misses traces.
      if (subscriber.writable) subscriber.send(TraceRecord, record);
    }
  }
}
