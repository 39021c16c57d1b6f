/** Receives one Snapshot call. It writes the chunks to files, and applies backpressure while they wait for the disk. */

import { describeError, type Logger } from '@tessera/base';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import { type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { Done, RaftMessage, SnapshotChunk } from '@tessera/proto/raft_serverpb';
import type { RaftStoreApi, SnapshotReceiver } from '@tessera/raftstore';
import type { ThresholdKeeper } from './threshold-keeper.ts';

/** The maximum number of bytes waiting for the disk. A few chunks keep both the network and the disk busy. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024; // DRAWN: 512

export interface SnapshotCallOptions {
  /** Returns undefined until raftstore is open. */
  store(): RaftStoreApi | undefined;
  readonly log: Logger;
  readonly thresholds: ThresholdKeeper;
}

export class SnapshotCall implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #options: SnapshotCallOptions;
  readonly #onEnd: () => void;
  #ended = false;
  #head: RaftMessage | undefined;
  #receiver: SnapshotReceiver | undefined;
  #waitingBytes = 0;
  #gcThreshold = '';

  /** `onEnd` is called exactly once. */
  constructor(call: ServerCall, options: SnapshotCallOptions, onEnd: () => void) {
    this.#call = call;
    this.#options = options;
    this.#onEnd = onEnd;
  }

  message(bytes: Uint8Array): void {
    if (this.#ended) return;
    const store = this.#options.store();
    const { message, data, gcThreshold } = SnapshotChunk.decode(bytes);
    if (store === undefined) this.#reject(Status.UNAVAILABLE, 'raftstore is not running on this store');
    else if (this.#receiver !== undefined) this.#chunk(this.#receiver, data);
    else if (message === undefined)
      this.#reject(Status.INVALID_ARGUMENT, 'the first chunk of a snapshot must contain its raft message');
    else {
      this.#gcThreshold = gcThreshold;
      // Copy the message, because it outlives the chunk in which it arrived.
      this.#head = RaftMessage.decode(RaftMessage.encode(message));
      this.#receiver = store.commands.openSnapshot(this.#head);
      if (this.#receiver === undefined)
        this.#reject(Status.ABORTED, 'the snapshot is not needed, or cannot be accepted now');
    }
  }

  #chunk(receiver: SnapshotReceiver, data: Uint8Array): void {
    this.#waitingBytes += data.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#call.pause();
    const memory = this.#call.takeMemory();
    memory?.resize(data.length);
    const written = receiver.chunk(data).finally(() => memory?.release());
    written.then(
      () => {
        const wasFull = this.#waitingBytes > WAITING_BYTES_MAX;
        this.#waitingBytes -= data.length;
        if (wasFull && this.#waitingBytes <= WAITING_BYTES_MAX && !this.#ended) this.#call.resume();
      },
      (error) => this.#broken(error),
    );
  }

  halfClosed(): void {
    if (this.#ended) return;
    const saved = this.#receiver && this.#options.thresholds.receive(this.#gcThreshold);
    if (saved === undefined) this.#finish();
    else saved.then(() => this.#finish()).catch((error: unknown) => this.#broken(error));
  }

  #finish(): void {
    if (this.#ended) return;
    const store = this.#options.store();
    const [head, receiver] = [this.#head, this.#receiver];
    if (store === undefined || head === undefined || receiver === undefined) {
      this.#reject(Status.ABORTED, 'the snapshot is incomplete');
      return;
    }
    store.commands.finishSnapshot(head, receiver).then(
      (taken) => {
        if (this.#ended) return;
        if (!taken) {
          this.#reject(Status.ABORTED, 'the snapshot is no longer needed');
          return;
        }
        this.#end();
        this.#call.reply(Done, {});
      },
      (error) => this.#broken(error),
    );
  }

  cancelled(): void {
    this.#end();
    // A complete snapshot already belongs to raft.
    if (this.#receiver?.complete === false) void this.#receiver.abandon();
  }

  /** Called when the store is stopping. The sender will retry. */
  stop(): void {
    if (!this.#ended) this.#reject(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
  }

  #broken(error: unknown): void {
    if (this.#ended) return;
    this.#options.log.warn?.('failed to receive a snapshot', { error: describeError(error) });
    this.#reject(Status.INVALID_ARGUMENT, describeError(error));
  }

  #reject(status: Status, text: string): void {
    if (this.#receiver?.complete === false) void this.#receiver.abandon();
    this.#end();
    this.#call.finish(status, text);
  }

  #end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#onEnd();
  }
}
