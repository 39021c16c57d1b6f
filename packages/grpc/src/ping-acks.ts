/**
 * Postpones the acknowledgement of the ping with which grpc-go estimates the bandwidth-delay product, to size its
 * receive window. That client sends one whenever data arrives while none is outstanding. With small responses, such as
 * PD's timestamps, every response would therefore cost both processes another wake-up and write.
 *
 * The ping has no timeout, and the window can only become too small when much data is sent. The acknowledgement
 * therefore waits until that happens, or until the peer sends another ping.
 */
import { equalBytes } from '@tessera/base';
import { DEFAULT_WINDOW_BYTES } from './http2.ts';
import type { Output } from './output.ts';

/** The constant payload in grpc-go's `bdp_estimator.go`. */
export const BANDWIDTH_PING: Uint8Array = Uint8Array.of(2, 4, 16, 16, 9, 14, 7, 7);
/** The peer enlarges its window if two thirds of it arrive before the acknowledgement, which must not be our doing. */
const POSTPONED_BYTES = DEFAULT_WINDOW_BYTES >> 2;

export class PingAcks {
  readonly #output: Output;
  /** The output offset from which the postponed acknowledgement is due, if there is one. */
  #dueAtBytes: number | undefined;

  constructor(output: Output) {
    this.#output = output;
  }

  onPing(payload: Uint8Array): void {
    this.#release();
    if (equalBytes(payload, BANDWIDTH_PING)) this.#dueAtBytes = this.#offset + POSTPONED_BYTES;
    else this.#output.pingAck(payload);
  }

  /** Call this between frames, before the output is flushed. */
  writeIfDue(): void {
    if (this.#dueAtBytes !== undefined && this.#offset >= this.#dueAtBytes) this.#release();
  }

  get #offset(): number {
    return this.#output.writtenBytes + this.#output.unsentBytes;
  }

  #release(): void {
    if (this.#dueAtBytes === undefined) return;
    this.#dueAtBytes = undefined;
    this.#output.pingAck(BANDWIDTH_PING);
  }
}
