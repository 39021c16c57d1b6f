/** Remembers recently closed streams, to distinguish late frames from frames on streams that never existed. */
const KEPT = 64;

export class RecentStreams {
  /** A ring of stream ids. An id is negative if we closed the stream first, so that more frames may be in flight. */
  readonly #ids = new Int32Array(KEPT);
  #next = 0;

  note(streamId: number, byPeer: boolean): void {
    this.#ids[this.#next++ % KEPT] = byPeer ? streamId : -streamId;
  }

  find(streamId: number): 'ended by the peer' | 'ended by us' | 'unknown' {
    if (this.#ids.includes(-streamId)) return 'ended by us';
    return this.#ids.includes(streamId) ? 'ended by the peer' : 'unknown';
  }
}
