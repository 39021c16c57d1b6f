/** Extracts the values of one column from rows, in the representation that the plan needs. */

import { type Column, DatumColumn, half, IntColumn, SIGN_BIT } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { decodeDatum, NULL_DATUM } from '@tessera/datum/datum';
import { invalidData } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import type { RowV2 } from '@tessera/datum/row-v2';
import type { RowLayout } from '../data/row-layout.ts';
import type { RowBlock } from './range-scanner.ts';

export interface ScannedColumn {
  readonly column: Column | DatumColumn;
  /** Adds the value that `row.find` found last. */
  addValue(row: RowV2): void;
  addDatum(bytes: Uint8Array, start: number, end: number): void;
  addNull(): void;
}

/** Keeps datums in their stored encoding. */
export class StoredColumn implements ScannedColumn {
  readonly column: DatumColumn;
  readonly #type: FieldType;

  constructor(type: FieldType, rows: number) {
    this.column = new DatumColumn(rows);
    this.#type = type;
  }

  addValue(row: RowV2): void {
    row.writeDatum(this.#type, this.column.sink);
    this.column.finish();
  }

  addDatum(bytes: Uint8Array, start: number, end: number): void {
    this.column.push(bytes, start, end);
  }

  addNull(): void {
    this.column.push(NULL_DATUM);
  }
}

/** Decodes the integers that expressions use. */
// HOT
export class ScannedInts implements ScannedColumn {
  readonly column: IntColumn;
  readonly #type: FieldType;
  readonly #context: EvalContext;

  constructor(type: FieldType, rows: number, context: EvalContext) {
    this.column = new IntColumn(rows);
    this.#type = type;
    this.#context = context;
  }

  addValue(row: RowV2): void {
    row.readInt(this.#type.isUnsigned, this.column);
  }

  addDatum(bytes: Uint8Array, start: number, end: number): void {
    this.column.push(decodeDatum(bytes, start, end, this.#type, 'Int', this.#context));
  }

  addNull(): void {
    this.column.push(null);
  }

  /** Adds the eight-byte handle at `offset` in each key. */
  addHandles({ keyBytes, places }: RowBlock, from: number, to: number, offset: number): void {
    const { column } = this;
    column.reserve(to - from);
    const { halves } = column;
    let at = 2 * column.length;
    for (let i = from; i < to; i++) {
      const start = (places[4 * i] as number) + offset;
      if (start + 8 > (places[4 * i + 1] as number))
        throw invalidData('a row key is too short to contain an integer handle');
      halves[at++] = half(keyBytes, start + 4);
      halves[at++] = half(keyBytes, start) ^ SIGN_BIT;
    }
    column.length += to - from;
  }

  /** Adds the value with index `place` from rows that share one layout. */
  addRun({ valueBytes, places }: RowBlock, from: number, to: number, layout: RowLayout, place: number): void {
    const { column } = this;
    const { isUnsigned } = this.#type;
    const { offsetsAt, valuesAt, isBig } = layout;
    const width = isBig ? 4 : 2;
    column.reserve(to - from);
    const { halves } = column;
    let at = 2 * column.length;
    for (let i = from; i < to; i++) {
      const row = places[4 * i + 2] as number;
      const ends = row + offsetsAt + place * width;
      const start = row + valuesAt + (place === 0 ? 0 : offset(valueBytes, ends - width, isBig));
      const end = row + valuesAt + offset(valueBytes, ends, isBig);
      if (end > (places[4 * i + 3] as number)) throw invalidData('the offset of a column value is outside its row');
      let low = valueBytes[start] as number;
      let high = 0;
      switch (end - start) {
        case 1:
          if (!isUnsigned) low = (low << 24) >> 24;
          break;
        case 2:
          low |= (valueBytes[start + 1] as number) << 8;
          if (!isUnsigned) low = (low << 16) >> 16;
          break;
        case 4:
          low = word(valueBytes, start);
          break;
        case 8:
          low = word(valueBytes, start);
          high = word(valueBytes, start + 4);
          break;
        default:
          throw invalidData('Failed to decode row v2 data as i64');
      }
      if (end - start < 8 && !isUnsigned) high = low >> 31;
      halves[at++] = low;
      halves[at++] = high;
    }
    column.length += to - from;
  }
}

function word(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
}

function offset(bytes: Uint8Array, at: number, isBig: boolean): number {
  return isBig ? word(bytes, at) >>> 0 : (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

/** A column that the plan does not use. */
export const SKIPPED: ScannedColumn = {
  column: { length: 0, get: () => null },
  addValue: () => undefined,
  addDatum: () => undefined,
  addNull: () => undefined,
};
