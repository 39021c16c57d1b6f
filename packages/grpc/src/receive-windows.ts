/** Inbound flow control: the connection's receive window and the initial window of new streams. */
import { DEFAULT_WINDOW_BYTES } from './http2.ts';
import type { Limits } from './types.ts';

const GRANT_BYTES_MAX = 2 * 1024 * 1024;

/** Returns how much of a window is used before it is replenished. Only the rest is sure to be in flight. */
export function grantThreshold(windowBytes: number): number {
  return Math.min(windowBytes >> 1, GRANT_BYTES_MAX);
}

export class ReceiveWindows {
  readonly #limits: Limits;
  #connection: number;
  #owedBytes = 0;
  /** The window of a new stream. It is at least the protocol default until the peer acknowledges our settings. */
  streamBytes: number;

  constructor(limits: Limits) {
    this.#limits = limits;
    // The connection window can only be enlarged (RFC 9113, 6.9.2).
    this.#connection = Math.max(limits.connectionWindowBytes, DEFAULT_WINDOW_BYTES);
    this.streamBytes = Math.max(limits.streamWindowBytes, DEFAULT_WINDOW_BYTES);
  }

  /** False when the peer sent more than the connection allows. */
  take(length: number): boolean {
    this.#connection -= length;
    this.#owedBytes += length;
    return this.#connection >= 0;
  }

  /** Returns the increment for a WINDOW_UPDATE, or 0 until enough of the window is used. */
  grant(): number {
    const owedBytes = this.#owedBytes;
    if (owedBytes <= grantThreshold(this.#limits.connectionWindowBytes)) return 0;
    this.#connection += owedBytes;
    this.#owedBytes = 0;
    return owedBytes;
  }

  /** Called when the peer acknowledges our settings. Returns the adjustment for the windows of open streams. */
  acknowledged(): number {
    const difference = this.#limits.streamWindowBytes - this.streamBytes;
    this.streamBytes += difference;
    return difference;
  }
}
