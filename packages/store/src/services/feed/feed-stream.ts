/**
 * One EventFeed stream. It receives requests and sends the events of all its regions. Events are encoded as they occur,
 * and are sent together at the end of the event-loop iteration:
 *
 *   ChangeDataEvent   events (1, repeated)   changes and errors
 *   ChangeDataEvent   resolved_ts (2)        sent after all changes that it covers
 *
 * `EventFeed` derives the client's capabilities from its version, and `EventFeedV2` from the `features` header
 * (`service.rs` of TiKV's cdc component).
 */
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import { GrpcError, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { Writer } from '@tessera/proto';
import * as cdcpb from '@tessera/proto/cdcpb';
import { type ChangeRow, INITIALIZED } from './change-row.ts';
import type { FeedQuota, StreamHolder } from './feed-quota.ts';
import type { FeedOutput, Subscription } from './subscription.ts';

const EVENTS_TAG = (1 << 3) | 2;
/** A message is sent when it reaches this size, so that the client can start processing. TiKV's limit is 6 MiB. */
const MESSAGE_BYTES = 1024 * 1024; // DRAWN: 512
/** The size at which the rows of one event are cut off, as in TiKV. */
const EVENT_BYTES = 32 * 1024; // DRAWN: 200
const KEPT_WRITER_BYTES = 64 * 1024;

const MULTIPLEXING = 'stream-multiplexing';
/** A Tessera feature: live changes of raw keys in API V1, which have no history. TiKV responds with UNIMPLEMENTED. */
const LIVE_RAW = 'live-raw';
const FEATURES: readonly string[] = [MULTIPLEXING, LIVE_RAW];

export interface FeedRequests {
  register(stream: FeedStream, request: cdcpb.ChangeDataRequest): void;
  deregister(stream: FeedStream, requestId: number, regionId: number): void;
  closed(stream: FeedStream): void;
  readonly quota: FeedQuota;
  defer(task: () => void): void;
}

interface Resolved {
  readonly regionId: number;
  readonly ts: bigint;
}

// HOT: every change passes here for each subscriber.
export class FeedStream implements StreamReceiver, FeedOutput, StreamHolder {
  readonly subscriptions = new Map<string, Subscription>();
  readonly #call: ServerCall;
  readonly #requests: FeedRequests;
  readonly #features: ReadonlySet<string>;
  /** Unsent resolved timestamps by request id. Without multiplexing, the id is 0. */
  readonly #resolved = new Map<number, Resolved[]>();
  #writer = new Writer(1024);
  #flushDue = false;
  #closed = false;
  /** The client's version, taken from its first request. */
  #version: number | undefined;
  #waiting: (() => void)[] = [];

  constructor(call: ServerCall, requests: FeedRequests, features: ReadonlySet<string>) {
    this.#call = call;
    this.#requests = requests;
    this.#features = features;
  }

  get bufferedBytes(): number {
    return this.#writer.position + this.#call.bufferedBytes;
  }

  /** Whether the client is recent enough to send the cluster id. */
  get namesCluster(): boolean {
    return (this.#version ?? 0) >= VERSION_5_3_0;
  }

  get followsLiveRaw(): boolean {
    return this.#features.has(LIVE_RAW);
  }

  static key(requestId: number, regionId: number): string {
    return `${requestId}/${regionId}`;
  }

  message(bytes: Uint8Array): void {
    // The request is retained, so it must not refer to the receive buffer.
    const request = cdcpb.ChangeDataRequest.decode(bytes.slice());
    this.#version ??= versionOf(request.header?.ticdcVersion ?? '');
    const kind = request.request?.kind ?? 'register';
    if (kind === 'register') this.#requests.register(this, request);
    else if (kind === 'deregister') this.#requests.deregister(this, request.requestId, request.regionId);
    // The response to a request is never dropped, so a client that does not read must not send more.
    if (!this.#hasRoom()) this.#call.pause();
  }

  halfClosed(): void {
    this.close(Status.OK, '');
  }

  cancelled(): void {
    this.close();
  }

  drained(): void {
    if (!this.#closed) this.#call.resume();
    this.#wakeScans();
  }

  #wakeScans(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const go of waiting) go();
  }

  /** Called when the store is stopping. */
  stop(): void {
    this.close(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
  }

  evict(): void {
    this.#writer = new Writer(1024);
    const reason = 'the subscriber has the largest backlog, and the change feeds exceed cdc.sink-memory-quota';
    this.#call.fail(new GrpcError(Status.RESOURCE_EXHAUSTED, reason));
    this.close();
  }

  close(status?: Status, message = ''): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#requests.closed(this);
    for (const subscription of [...this.subscriptions.values()]) subscription.end();
    if (status !== undefined) {
      this.#send();
      this.#call.finish(status, message);
    }
    this.#wakeScans();
  }

  // ---- output

  /** The buffer that the transport grants to every call is always available. */
  #hasRoom(): boolean {
    return this.#call.writable || this.#requests.quota.admits(this);
  }

  rows(subscription: Subscription, index: number, rows: readonly ChangeRow[]): boolean {
    if (!this.#hasRoom()) return false;
    this.scanned(subscription, rows, index);
    return true;
  }

  /** Adds rows whatever the backlog is. A scan limits itself by waiting for {@link room} before each page. */
  scanned(subscription: Subscription, rows: readonly ChangeRow[], index = 0): void {
    const { regionId, requestId, kind } = subscription.options;
    for (let from = 0; from < rows.length;) {
      let to = from;
      for (let bytes = 0; to < rows.length && (to === from || bytes < EVENT_BYTES); to++) {
        bytes += (rows[to] as ChangeRow).sizeBytes;
      }
      const entries = from === 0 && to === rows.length ? rows : rows.slice(from, to);
      this.#event({
        regionId,
        requestId,
        index: kind === 'txn' ? 0 : index,
        event: { kind: 'entries', value: { entries } },
      });
      from = to;
    }
  }

  initialized({ options: { regionId, requestId } }: Subscription): void {
    const entries = [{ type: INITIALIZED }];
    this.#event({ regionId, requestId, event: { kind: 'entries', value: { entries } } });
  }

  error({ options: { regionId, requestId } }: Subscription, error: cdcpb.ErrorInit): void {
    this.#event({ regionId, requestId, event: { kind: 'error', value: error } });
  }

  resolved({ options: { regionId, requestId } }: Subscription, ts: bigint): void {
    // The next resolved timestamp supersedes this one.
    if (!this.#hasRoom()) return;
    const key = this.#features.has(MULTIPLEXING) ? requestId : 0;
    if (!this.#features.has(MULTIPLEXING) && (this.#version ?? 0) < VERSION_4_0_8) {
      this.#event({ regionId, requestId, event: { kind: 'resolvedTs', value: ts } });
      return;
    }
    const list = this.#resolved.get(key);
    if (list === undefined) this.#resolved.set(key, [{ regionId, ts }]);
    else list.push({ regionId, ts });
    this.#flushLater();
  }

  forget({ options: { regionId, requestId } }: Subscription): void {
    this.subscriptions.delete(FeedStream.key(requestId, regionId));
    // Its scan may be waiting with a snapshot.
    this.#wakeScans();
  }

  /** Returns undefined if the stream is writable. Otherwise resolves when it is, or when a subscription has ended. */
  room(): Promise<void> | undefined {
    this.#send();
    if (this.#closed || this.#call.writable) return undefined;
    return new Promise((resolve) => void this.#waiting.push(resolve));
  }

  #event(event: cdcpb.EventInit): void {
    const writer = this.#writer;
    writer.tag(EVENTS_TAG);
    const at = writer.begin();
    cdcpb.Event.write(event, writer);
    writer.end(at);
    if (writer.position >= MESSAGE_BYTES) this.#send();
    else this.#flushLater();
  }

  #flushLater(): void {
    if (this.#flushDue) return;
    this.#flushDue = true;
    this.#requests.defer(() => {
      this.#flushDue = false;
      this.#send();
      this.#sendResolved();
    });
  }

  #send(): void {
    const writer = this.#writer;
    if (writer.position === 0) return;
    this.#call.sendBytes(writer.view());
    writer.position = 0;
    if (writer.buffer.length > KEPT_WRITER_BYTES) this.#writer = new Writer(1024);
  }

  #sendResolved(): void {
    for (const [requestId, list] of this.#resolved) {
      for (const { ts, regions } of batched(list)) {
        this.#call.send(cdcpb.ChangeDataEvent, { resolvedTs: { regions, ts, requestId } });
      }
    }
    this.#resolved.clear();
  }
}

/**
 * Groups regions by resolved timestamp. The lagging regions come first and in small groups, so that they delay few
 * other regions (`ResolvedRegionHeap` of TiKV's cdc component).
 */
function* batched(list: Resolved[]): Generator<{ readonly ts: bigint; readonly regions: readonly number[] }> {
  list.sort((a, b) => (a.ts < b.ts ? -1 : a.ts > b.ts ? 1 : a.regionId - b.regionId));
  for (let from = 0, count = 8; from < list.length; count *= 4) {
    const { ts } = list[from] as Resolved;
    let to = Math.min(from + count, list.length);
    while (to < list.length && (list[to] as Resolved).ts === ts) to++;
    yield { ts, regions: list.slice(from, to).map(({ regionId }) => regionId) };
    from = to;
  }
}

const VERSION_4_0_8 = 4_000_008;
const VERSION_5_3_0 = 5_003_000;

/** Returns 0 for an invalid version. A pre-release sorts before its release. */
function versionOf(text: string): number {
  const parts = /^(\d+)\.(\d+)\.(\d+)(-.+)?/.exec(text);
  if (parts === null) return 0;
  const [, major, minor, patch, before] = parts;
  return Number(major) * 1_000_000 + Number(minor) * 1000 + Number(patch) - (before === undefined ? 0 : 0.5);
}

/** Parses the `features` header. `unknown` lists the unsupported features, separated by commas. */
export function featuresOf(call: ServerCall): { readonly features: ReadonlySet<string>; readonly unknown: string } {
  const header = call.metadata.get('features');
  const names = typeof header === 'string' ? header.split(',').map((name) => name.trim()) : [];
  const unknown = names.filter((name) => !FEATURES.includes(name)).join(',');
  return { features: new Set(names), unknown };
}
