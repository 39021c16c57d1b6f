/**
 * Drains the store at shutdown: it notifies clients, completes their calls, and then closes the streams of other
 * stores.
 */
import { type Clock, type Listener, sleep } from '@tessera/env';
import type { GrpcServerApi } from '@tessera/grpc';
import type { PeerStreams } from '../common/peer-streams.ts';
import type { ServiceContext } from './service-context.ts';

const POLL_MS = 10;

export interface Serving {
  readonly clock: Clock;
  readonly server: GrpcServerApi;
  readonly context: ServiceContext;
  readonly peerStreams: PeerStreams;
}

/** The streams of other stores stay open until the last client call has completed. */
export async function drain(
  { clock, server, context, peerStreams }: Serving,
  listener: Listener,
  graceMs: number,
): Promise<void> {
  context.health.stop();
  for (const stream of context.streams) stream.stop();
  context.forwarder.stop();
  const closed = listener.close();
  const drained = server.drain(graceMs);
  for (let waitedMs = 0; waitedMs < graceMs && server.stats().openCalls > peerStreams.count; waitedMs += POLL_MS) {
    await sleep(clock, POLL_MS);
  }
  peerStreams.stop();
  await drained;
  await closed;
}
