/** Per-request traces, which stores report on demand. */
import type { GrpcClient } from '@tessera/grpc';
import { type Span, type TraceRecord, TraceRecordPubSub } from '@tessera/proto/tracepb';

/** The server-side latency breakdown of one request. */
export interface RequestTrace {
  /** The RPC name, such as `KvGet`. */
  readonly command: string;
  /** The store's address, as `host:port`. */
  readonly store: string;
  /** The Unix time in milliseconds at which the request arrived at the store. */
  readonly timeMs: number;
  /** The time from the arrival of the request to its response. */
  readonly durationMs: number;
  /** Statistics about what the request read and wrote, such as `versions` and `bytes`, where they apply. */
  readonly properties: Readonly<Record<string, string>>;
  /** The phases of the request, ordered by start time. */
  readonly parts: readonly { readonly name: string; readonly beginMs: number; readonly durationMs: number }[];
}

const NANOS_PER_MS = 1e6;

function traceOf(spans: readonly Span[], store: string): RequestTrace | undefined {
  const [root, ...parts] = spans;
  if (root === undefined) return undefined;
  return {
    command: root.event,
    store,
    timeMs: Number(root.beginUnixNs) / NANOS_PER_MS,
    durationMs: root.durationNs / NANOS_PER_MS,
    properties: Object.fromEntries(root.properties.map(({ key, value }) => [key, value])),
    parts: parts.map(({ event, beginUnixNs, durationNs }) => ({
      name: event,
      beginMs: Number(beginUnixNs - root.beginUnixNs) / NANOS_PER_MS,
      durationMs: durationNs / NANOS_PER_MS,
    })),
  };
}

/** Subscribes to the traces of `traceId` until the channel closes. Call it before the first request on the channel. */
export function listenToTraces(
  channel: GrpcClient,
  store: string,
  traceId: bigint,
  onTrace: (trace: RequestTrace) => void,
): void {
  const message = ({ recordOneof }: TraceRecord): void => {
    if (recordOneof?.kind !== 'report') return;
    const { remoteParentSpans, spans } = recordOneof.value;
    const trace = remoteParentSpans.some((parent) => parent.traceId === traceId) ? traceOf(spans, store) : undefined;
    if (trace !== undefined) onTrace(trace);
  };
  // Other store implementations lack this service, and then there are no traces.
  channel.stream(TraceRecordPubSub.Subscribe, { message, end: () => undefined }).send({});
}
