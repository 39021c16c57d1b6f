/** Delivers the events of a watch over a server-streaming call. PD's simple watch APIs share this code. */
import type { ServerCall, StreamReceiver } from '@tessera/grpc';
import type { Watch, WatchEvent, WatchHub, WatchOptions } from '../state/watch-hub.ts';

export interface WatchMessages {
  /** Sends a batch with all events up to `revision`. */
  events(call: ServerCall, events: readonly WatchEvent[], revision: number): void;
  /** Reports that the history before the revision has been compacted. The call is closed afterwards. */
  compacted(call: ServerCall, compactRevision: number): void;
}

/** Serves a watch on a call whose request has been read, starting with the events that already exist. */
export function serveWatch(
  hub: WatchHub,
  call: ServerCall,
  options: WatchOptions,
  messages: WatchMessages,
): StreamReceiver {
  const watch: Watch = hub.open(options, {
    get writable(): boolean {
      return call.writable && !call.closed;
    },
    events: (events, revision) => messages.events(call, events, revision),
    compacted: (compactRevision) => {
      messages.compacted(call, compactRevision);
      call.finish();
    },
  });
  watch.pump();
  return {
    message: () => undefined,
    halfClosed: () => undefined,
    cancelled: () => watch.cancel(),
    drained: () => watch.pump(),
  };
}

/** Adapts a server-streaming call: its single request creates the receiver that handles the rest of the call. */
export function afterRequest(open: (bytes: Uint8Array) => StreamReceiver | undefined): StreamReceiver {
  let receiver: StreamReceiver | undefined;
  return {
    message: (bytes) => {
      receiver ??= open(bytes);
    },
    halfClosed: () => undefined,
    cancelled: () => receiver?.cancelled?.(),
    drained: () => receiver?.drained?.(),
  };
}
