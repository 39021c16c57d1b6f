/**
 * Holds what one iteration of the ready loop has applied but not published: the engine batch, and the replies that must
 * wait until it is written. A client never learns of a write that a read could still miss.
 */
import { assert } from '@tessera/base';
import { type KvEngine, WriteBatch } from '@tessera/engine';
import type { RegionError } from '@tessera/storage';
import type { Answer, Replies } from '../peer/peer-reads.ts';

/** Creating the replica of a new region takes about as long as applying this many bytes of writes. */
export const NEW_REGION_BYTES = 2048;

export class ApplyContext implements Replies {
  /** The contents of the next engine write. */
  readonly batch = new WriteBatch(4096);
  readonly #engine: KvEngine;
  readonly #beforeWrite: () => void;
  #replies: Answer[] = [];
  /** The number of regions that the splits in the batch have created. */
  newRegions = 0;

  constructor(engine: KvEngine, beforeWrite: () => void) {
    this.#engine = engine;
    this.#beforeWrite = beforeWrite;
  }

  /** The work that the batch has taken, as the size of writes that take as long. */
  get workBytes(): number {
    return this.batch.sizeBytes + this.newRegions * NEW_REGION_BYTES;
  }

  /** Writes and clears the batch. Returns the engine's sequence number after the write. */
  write(): number {
    this.#beforeWrite();
    const sequence = this.#engine.write(this.batch);
    this.batch.clear();
    this.newRegions = 0;
    return sequence;
  }

  /** Runs `reply` at the end of the iteration, when the batch has been written. */
  afterWrite(reply: Answer): void {
    this.#replies.push(reply);
  }

  /**
   * Runs the pending replies, with `failure` if the store has stopped. Replies that they add wait for the next call.
   */
  reply(failure?: RegionError): void {
    const replies = this.#replies;
    if (replies.length === 0) return;
    assert(failure !== undefined || this.batch.count === 0, 'replies are sent only after the engine batch is written');
    this.#replies = [];
    for (const reply of replies) reply(failure);
  }
}
