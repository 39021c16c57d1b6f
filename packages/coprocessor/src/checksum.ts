/**
 * ADMIN CHECKSUM TABLE. A rewrite rule computes the checksum with the key prefix that a restored table originally had.
 */

import { concatBytes, startsWith } from '@tessera/base';
import { Crc64Xor } from '@tessera/codec';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import * as tipb from '@tessera/proto/tipb';
import type { RowReader } from './executors/range-scanner.ts';
import type { RowTask } from './row-task.ts';

export class Checksum implements RowTask {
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

  *add({ key, value }: RowReader): Work<void> {
    if (!startsWith(key, this.#new))
      throw new QueryError(`Wrong prefix expect: [${this.#new.subarray(0, 256).join(', ')}]`);
    this.#sum.add(concatBytes(this.#old, key.subarray(this.#new.length)), value);
    if (this.#budget.spend(ITEM_UNITS + this.#old.length + key.length + value.length)) yield;
  }

  finish(): Uint8Array {
    const { checksum, pairs, bytes } = this.#sum;
    return tipb.ChecksumResponse.encode({ checksum, totalKvs: pairs, totalBytes: bytes });
  }
}
