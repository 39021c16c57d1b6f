/** The interface through which a connection of type `C` drives a stream. */
import type { QueuedStream } from './backlog.ts';
import type { GrpcError } from './status.ts';

export interface OpenStream<C> extends QueuedStream {
  connection: C;
  id: number;
  remoteEnded: boolean;
  sendWindow: number;
  receiveWindow: number;
  /** The bytes that remain according to content-length, or undefined without that header. */
  bodyLeft: number | undefined;
  /** Receives payload bytes of a DATA frame. */
  receive(bytes: Uint8Array, start: number, end: number): void;
  /** Accounts for a DATA frame of `count` bytes. */
  consumed(count: number): void;
  /** Called when the peer sends END_STREAM. */
  remoteEnd(): void;
  /** Called when the peer resets the stream or violates the protocol on it. The stream has already been removed. */
  onReset(code: number, why: string | undefined): void;
  /** Called when the connection is lost. */
  onLost(error: GrpcError): void;
  /** Releases the stream's share of the connection's memory. */
  release(): void;
}
