/**
 * An independent model of a peer's flow control windows (RFC 9113 section 5.2). After a read event or an event-loop
 * iteration, it checks that no data exceeded a window and that no sendable data was held back.
 */
import assert from 'node:assert/strict';
import { Flag, Setting } from '../http2.ts';
import { message, type RawPeer, settingsFrame, windowUpdate } from './raw-peer.ts';

const FIRST_WINDOW_BYTES = 65_535;

interface Account {
  /** Negative after a smaller initial window. */
  window: number;
  /** Length-prefixed messages, as passed to the code under test and as received by the peer. */
  readonly given: Uint8Array[];
  readonly came: Uint8Array[];
  unsentBytes: number;
  ending: boolean;
  ended: boolean;
}

export class WindowAccounts {
  readonly #peer: RawPeer;
  readonly #streams = new Map<number, Account>();
  #connection = FIRST_WINDOW_BYTES;
  #initial = FIRST_WINDOW_BYTES;
  /** Initial window sizes that are not acknowledged yet. Data may have been framed before they were received. */
  readonly #nextInitials: number[] = [];

  constructor(peer: RawPeer) {
    this.#peer = peer;
  }

  get ids(): number[] {
    return [...this.#streams.keys()];
  }

  open(id: number): void {
    const account = { window: this.#initial, given: [], came: [], unsentBytes: 0, ending: false, ended: false };
    this.#streams.set(id, account);
  }

  /** Records a message that the code under test must send. */
  give(id: number, body: Uint8Array): void {
    const account = this.#account(id);
    account.given.push(message(body));
    account.unsentBytes += 5 + body.length;
  }

  end(id: number): void {
    this.#account(id).ending = true;
  }

  #account(id: number): Account {
    const account = this.#streams.get(id);
    assert.ok(account !== undefined, `stream ${id} is not open`);
    return account;
  }

  // ---- frames that change the windows; the caller must send them

  grant(id: number, count: number): Uint8Array {
    if (id === 0) this.#connection += count;
    else this.#account(id).window += count;
    return windowUpdate(id, count);
  }

  initialWindow(bytes: number): Uint8Array {
    this.#nextInitials.push(bytes);
    return settingsFrame([[Setting.INITIAL_WINDOW_SIZE, bytes]]);
  }

  #acknowledged(): void {
    const bytes = this.#nextInitials.shift();
    assert.ok(bytes !== undefined, 'settings are acknowledged once');
    for (const account of this.#streams.values()) account.window += bytes - this.#initial;
    this.#initial = bytes;
  }

  /** Returns window updates that cover all unsent data. */
  grantAll(): Uint8Array[] {
    const total = [...this.#streams.values()].reduce((sum, { unsentBytes }) => sum + unsentBytes, 0);
    const frames = [this.grant(0, total + 1 + Math.max(0, -this.#connection))];
    for (const [id, { ended, unsentBytes, window }] of this.#streams) {
      if (!ended) frames.push(this.grant(id, unsentBytes + 1 + Math.max(0, -window)));
    }
    return frames;
  }

  // ---- received frames

  /** Processes the received frames and checks that none exceeds a window. */
  read(): void {
    for (const { type, flags, streamId, payload } of this.#peer.take()) {
      if (type === 'SETTINGS' && flags === Flag.ACK) this.#acknowledged();
      const account = this.#streams.get(streamId);
      if (account === undefined) continue;
      assert.notEqual(type, 'RST_STREAM');
      if (type === 'DATA' && payload.length > 0) {
        account.window -= payload.length;
        account.unsentBytes -= payload.length;
        this.#connection -= payload.length;
        assert.ok(account.window >= 0 && this.#connection >= 0, `stream ${streamId} sends beyond its window`);
        account.came.push(payload);
      }
      if ((type === 'DATA' || type === 'HEADERS') && (flags & Flag.END_STREAM) !== 0) {
        assert.equal(account.unsentBytes, 0, `stream ${streamId} ends before its data`);
        account.ended = true;
      }
    }
  }

  /** The bytes that have not been received yet, over all streams. */
  get unsentBytes(): number {
    let bytes = 0;
    for (const account of this.#streams.values()) bytes += account.unsentBytes;
    return bytes;
  }

  /** Checks that no data is queued that the windows would allow. */
  checkNothingWaits(): void {
    for (const [id, { window, unsentBytes, ending, ended }] of this.#streams) {
      const why = `stream ${id} keeps ${unsentBytes} bytes with windows of ${window} and ${this.#connection}`;
      if (unsentBytes > 0) assert.ok(window <= 0 || this.#connection <= 0, why);
      else assert.equal(ended, ending, `stream ${id}: its end ${ended ? 'came too early' : 'does not leave'}`);
    }
  }

  /** Checks that all data was received unchanged. */
  checkAllCame(): void {
    for (const [id, { given, came }] of this.#streams) {
      assert.equal(Buffer.compare(Buffer.concat(came), Buffer.concat(given)), 0, `stream ${id}: other bytes came`);
    }
  }
}
