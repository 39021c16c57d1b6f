/** What a query sees of a transaction at one point in time. Its later writes do not change the view. */
import { latin1 } from '@tessera/base';
import type { KeySpace } from '../common/key-space.ts';
import type { StoreRange } from '../routing/fan-out.ts';
import { rangeOf } from '../routing/key-arguments.ts';
import type { ReadSet } from './read-set.ts';
import type { RepeatableQuery } from './read-validator.ts';
import type { Snapshot } from './snapshot.ts';
import type { ReadOptions } from './txn-options.ts';
import type { Checkpoint, WriteBuffer } from './write-buffer.ts';

/** A put, or a deletion if the value is undefined. */
export interface PendingWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export interface ReadView {
  readonly snapshot: Snapshot;
  /** Absent if nothing was written in the range of the view. */
  readonly writes?: PendingWrites | undefined;
  /** Present in a serializable transaction. */
  readonly reads?: ReadSet<RepeatableQuery> | undefined;
  /** The transaction's timeout and signal. */
  readonly options: ReadOptions;
}

/** Its keys are the application's, without a keyspace prefix. The bytes belong to the transaction and must not be modified. */
export class PendingWrites {
  readonly #buffer: WriteBuffer;
  readonly #checkpoint: Checkpoint;
  readonly #keys: KeySpace;

  constructor(buffer: WriteBuffer, keys: KeySpace) {
    this.#buffer = buffer;
    this.#checkpoint = buffer.checkpoint();
    this.#keys = keys;
  }

  get(key: Uint8Array): Pick<PendingWrite, 'value'> | undefined {
    return this.#buffer.namedAt(this.#checkpoint, latin1(this.#keys.storeKey(key)));
  }

  /** Yields the writes in key order, or in reverse. It costs only as much as the part that is consumed. */
  *within(range: StoreRange, reverse = false): Generator<PendingWrite, void> {
    const keys = this.#keys;
    for (const { key, value } of this.#buffer.within(this.#checkpoint, rangeOf(keys, range), reverse))
      yield { key: keys.userKey(key), value };
  }
}
