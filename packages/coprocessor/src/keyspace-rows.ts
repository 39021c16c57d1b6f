/**
 * Tables in an API V2 keyspace. Their keys are prefixed with `x` and the keyspace ID, which this reader hides from
 * plans.
 */
import { concatBytes, startsWith, toHex } from '@tessera/base';
import { QueryError } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { RowBlock, RowReader } from './executors/range-scanner.ts';

const KEYSPACE = 0x78;
const PREFIX_BYTES = 4;

/** Returns the keyspace prefix of a key, or undefined if it has none. */
export function keyspaceOf(key: Uint8Array | undefined): Uint8Array | undefined {
  return key?.[0] === KEYSPACE && key.length >= PREFIX_BYTES ? key.subarray(0, PREFIX_BYTES) : undefined;
}

/**
 * Throws {@link QueryError} if the range is in another keyspace. The reader prepends one prefix to every range, so it
 * would otherwise read keys that the request does not name and that no permission check has seen.
 */
export function withoutKeyspace(prefix: Uint8Array, { start, end }: KeyRange): KeyRange {
  if (!startsWith(start, prefix) || !startsWith(end, prefix)) {
    throw new QueryError(
      `the range [${toHex(start)}, ${toHex(end)}) is outside keyspace ${toHex(prefix)} of the first range; send one request for each keyspace`,
    );
  }
  return { start: start.subarray(PREFIX_BYTES), end: end.subarray(PREFIX_BYTES) };
}

export function withKeyspace(prefix: Uint8Array, { start, end }: KeyRange): KeyRange {
  return { start: concatBytes(prefix, start), end: concatBytes(prefix, end) };
}

export class KeyspaceRows implements RowReader {
  readonly #prefix: Uint8Array;
  readonly #rows: RowReader;

  constructor(prefix: Uint8Array, rows: RowReader) {
    this.#prefix = prefix;
    this.#rows = rows;
  }

  get key(): Uint8Array {
    return this.#rows.key.subarray(PREFIX_BYTES);
  }

  get value(): Uint8Array {
    return this.#rows.value;
  }

  get commitTs(): bigint {
    return this.#rows.commitTs;
  }

  needCommitTs(): void {
    this.#rows.needCommitTs();
  }

  get(key: Uint8Array): boolean {
    return this.#rows.get(concatBytes(this.#prefix, key));
  }

  seek(range: KeyRange, backward: boolean, reach?: Uint8Array): void {
    this.#rows.seek(withKeyspace(this.#prefix, range), backward, reach && concatBytes(this.#prefix, reach));
  }

  next(): boolean {
    return this.#rows.next();
  }

  get nextRows(): RowReader['nextRows'] {
    const rows = this.#rows;
    if (rows.nextRows === undefined) return undefined;
    return (most, withKeys) => {
      const block = rows.nextRows?.(most, withKeys);
      if (block !== undefined && withKeys) shorten(block);
      return block;
    };
  }
}

/** Removes the keyspace prefix from all keys of a block. */
function shorten({ places, count }: RowBlock): void {
  for (let i = 0; i < count; i++) places[4 * i] = (places[4 * i] as number) + PREFIX_BYTES;
}
