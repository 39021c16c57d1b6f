/**
 * ADMIN CHECKSUM TABLE. A rewrite rule computes the checksum with the key prefix that a restored table originally had.
 */

import { concatBytes, startsWith } from '@tessera/base';
import { Crc64Xor } from '@tessera/codec';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import * as tipb from '@tessera/proto/tipb';
import type { RangeScanner, RowBlock } from './executors/range-scanner.ts';

const BLOCK_ROWS = 256;

export class Checksum {
  readonly #sum = new Crc64Xor();
  readonly #old: Uint8Array;
  readonly #new: Uint8Array;
  readonly #budget: Budget;

  constructor({ algorithm, rule }: tipb.ChecksumRequest, budget: Budget) {
    this.#budget = budget;
    if ((algorithm ?? 0) !== tipb.ChecksumAlgorithm.Crc64_Xor) {
      throw new QueryError(`unknown checksum algorithm ${algorithm}`);
    }
    this.#old = rule?.oldPrefix ?? new Uint8Array(0);
    this.#new = rule?.newPrefix ?? new Uint8Array(0);
  }

  /** Adds one block of rows, and returns the response after the last. It can be repeated after a cache miss. */
  *step(scanner: RangeScanner): Work<Uint8Array | undefined> {
    const block = scanner.nextRows(BLOCK_ROWS, true);
    if (block === undefined) return this.#finish();
    const before = this.#sum.bytes;
    this.#add(block);
    if (this.#budget.spend(block.count * ITEM_UNITS + this.#sum.bytes - before)) yield;
    return undefined;
  }

  /** HOT */
  #add({ keyBytes, valueSources, places, count }: RowBlock): void {
    const isRewritten = this.#old.length > 0 || this.#new.length > 0;
    for (let at = 0; at < 4 * count; at += 4) {
      const key = isRewritten ? this.#rewritten(keyBytes.subarray(places[at], places[at + 1])) : keyBytes;
      const start = isRewritten ? 0 : (places[at] as number);
      const end = isRewritten ? key.length : (places[at + 1] as number);
      this.#sum.addParts(
        key,
        start,
        end,
        valueSources[at >> 2] as Uint8Array,
        places[at + 2] as number,
        places[at + 3] as number,
      );
    }
  }

  #rewritten(key: Uint8Array): Uint8Array {
    if (!startsWith(key, this.#new))
      throw new QueryError(`Wrong prefix expect: [${this.#new.subarray(0, 256).join(', ')}]`);
    return concatBytes(this.#old, key.subarray(this.#new.length));
  }

  #finish(): Uint8Array {
    const { checksum, pairs, bytes } = this.#sum;
    return tipb.ChecksumResponse.encode({ checksum, totalKvs: pairs, totalBytes: bytes });
  }
}
