/**
 * What a server knows about the link of a connection, from which it sizes the windows of streams.
 *
 * The round-trip time is that of the first SETTINGS frame, and later that of a ping when an upload begins. An upload is a
 * call in which only the client streams, such as a raft snapshot. No ping is sent during another upload, whose data would
 * delay it: a longer estimate would enlarge the windows, and with them that delay.
 */

export const ROUND_TRIP_PING = 0x7274_7470;
/** A longer time is more likely a pause of the peer than a distance. */
const ROUND_TRIP_MS_MAX = 1000;

export class LinkEstimate {
  #roundTripMs = 0;
  #probedMs: number | undefined;
  #uploads = 0;
  #uploadWindowBytes = 0;

  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  /** The window that the last uploads needed, with which the next one starts. */
  get uploadWindowBytes(): number {
    return this.#uploadWindowBytes;
  }

  probed(nowMs: number): void {
    this.#probedMs = nowMs;
  }

  acknowledged(nowMs: number): void {
    if (this.#probedMs !== undefined) this.#roundTripMs = Math.min(ROUND_TRIP_MS_MAX, nowMs - this.#probedMs);
    this.#probedMs = undefined;
  }

  /** Returns whether to send a ping. */
  uploadBegan(): boolean {
    return this.#uploads++ === 0 && this.#probedMs === undefined;
  }

  uploadEnded(neededWindowBytes: number): void {
    this.#uploads--;
    this.#uploadWindowBytes = Math.max(neededWindowBytes, this.#uploadWindowBytes >> 1);
  }
}
