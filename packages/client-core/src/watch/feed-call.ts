/**
 * One EventFeed stream to a store. It carries many spans of one watch, each in a different region; a region that is
 * needed twice gets a second stream. The region id therefore identifies the span of an event, even with stores that do
 * not support request ids (`EventFeed` before TiKV 8).
 */
import { type ClientStream, GrpcError, Status } from '@tessera/grpc';
import * as cdcpb from '@tessera/proto/cdcpb';
import { RequestRejectedError } from '../common/errors.ts';
import type { StoreTransport } from '../routing/store-transport.ts';
import type { Span } from './span.ts';

export interface FeedCallOwner {
  /** Called when the region no longer serves the span. */
  lost(span: Span, error: cdcpb.Error): void;
  /** Called when the user is not authorized to watch the range. */
  fail(error: RequestRejectedError): void;
  /** Called when the stream has ended, with the spans that it carried. */
  broken(call: FeedCall, error: GrpcError, spans: readonly Span[]): void;
  /** Called after each message. `settled` is true if a resolved timestamp has advanced. */
  received(settled: boolean): void;
}

/** Features that the client requests from `EventFeedV2`. */
export const MULTIPLEXING = 'stream-multiplexing';
export const LIVE_RAW = 'live-raw';

export class FeedCall {
  readonly storeId: number;
  /** The spans by region id. */
  readonly #spans = new Map<number, Span>();
  readonly #stream: ClientStream<cdcpb.ChangeDataRequestInit>;
  #ended = false;

  /** `features` is undefined if the store supports only `EventFeed`. */
  constructor(storeId: number, connection: StoreTransport, features: string | undefined, owner: FeedCallOwner) {
    this.storeId = storeId;
    const receiver = {
      message: (event: cdcpb.ChangeDataEvent): void => {
        if (this.#ended) return;
        owner.received(this.#receive(event, owner));
      },
      end: (error: GrpcError | undefined): void => {
        if (this.#ended) return;
        this.#ended = true;
        const spans = [...this.#spans.values()];
        this.#spans.clear();
        if (error?.status === Status.UNAUTHENTICATED || error?.status === Status.PERMISSION_DENIED) {
          owner.fail(new RequestRejectedError(`watch: ${error.message}`, { cause: error }));
        }
        owner.broken(this, error ?? new GrpcError(Status.UNAVAILABLE, 'the store closed the stream'), spans);
      },
    };
    const metadata = features === undefined ? undefined : new Map([['features', features]]);
    const method = features === undefined ? cdcpb.ChangeData.EventFeed : cdcpb.ChangeData.EventFeedV2;
    this.#stream = connection.stream(method, receiver, metadata);
  }

  get ended(): boolean {
    return this.#ended;
  }

  has(regionId: number): boolean {
    return this.#spans.has(regionId);
  }

  follow(span: Span, request: cdcpb.ChangeDataRequestInit & { readonly regionId: number }): void {
    this.#spans.set(request.regionId, span);
    this.#stream.send(request);
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  close(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#spans.clear();
    this.#stream.cancel();
  }

  #receive({ events, resolvedTs }: cdcpb.ChangeDataEvent, owner: FeedCallOwner): boolean {
    let settled = false;
    for (const { regionId, event } of events) {
      const span = this.#spans.get(regionId);
      if (span === undefined || event === undefined) continue;
      if (event.kind === 'entries') span.rows(event.value.entries);
      else if (event.kind === 'resolvedTs') settled = span.settled(event.value) || settled;
      else if (event.kind === 'error') {
        this.#spans.delete(regionId);
        owner.lost(span, event.value);
      }
    }
    for (const id of resolvedTs?.regions ?? []) {
      settled = this.#spans.get(id)?.settled(resolvedTs?.ts ?? 0n) === true || settled;
    }
    return settled;
  }
}
