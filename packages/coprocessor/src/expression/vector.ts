/** The result of an expression for a batch. It has one value for each selected row, indexed from 0. */

import type { Column } from '@tessera/datum/column';
import { IntColumn } from '@tessera/datum/column';
import type { EnumValue } from '@tessera/datum/enum';
import type { Value } from '@tessera/datum/value';
import { memoryBytes } from '@tessera/datum/value-size';

export interface Vector {
  /** Returns `null` for SQL NULL. */
  get(index: number): Value | null;
}

export class ConstantVector implements Vector {
  readonly value: Value | null;

  constructor(value: Value | null) {
    this.value = value;
  }

  get(): Value | null {
    return this.value;
  }
}

/** The rows of a column that the batch selects. */
export class ChosenRows implements Vector {
  readonly column: Column;
  readonly rows: Int32Array;

  constructor(column: Column, rows: Int32Array) {
    this.column = column;
    this.rows = rows;
  }

  get(index: number): Value | null {
    return this.column.get(this.rows[index] as number);
  }
}

/** Presents enums as numbers or as strings, whichever a function expects. */
export class EnumParts implements Vector {
  readonly #enums: Vector;
  readonly #part: 'value' | 'name';

  constructor(enums: Vector, part: 'value' | 'name') {
    this.#enums = enums;
    this.#part = part;
  }

  get(index: number): Value | null {
    const found = this.#enums.get(index) as EnumValue | null;
    if (found === null) return null;
    return this.#part === 'value' ? BigInt.asIntN(64, found.value) : found.name;
  }
}

/** Returns the memory of one row's values, which is also the work of comparing or copying them. */
export function rowBytes(vectors: readonly Vector[], row: number): number {
  let bytes = 0;
  for (const vector of vectors) {
    bytes += vector instanceof ChosenRows && vector.column instanceof IntColumn ? 8 : memoryBytes(vector.get(row));
  }
  return bytes;
}
