/**
 * Scans the rows of a table. The scan only notes where each row is in the engine's blocks and decodes integer handles.
 * All other columns stay in their rows until a step needs them (`stored-column.ts`).
 */

import type { Budget } from '@tessera/datum/budget';
import { invalidData } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import type * as tipb from '@tessera/proto/tipb';
import { RowColumn, RowField } from '../columns/stored-column.ts';
import type { Vector } from '../columns/vector.ts';
import { type Column, UNUSED } from '../expression/batch.ts';
import type { RangeScanner, RowBlock, RowReader } from './range-scanner.ts';
import { Scan } from './scan.ts';
import { handleStart, holdsRowsOnly, PREFIX_BYTES, setOrderedInt, TABLE_ID_AT } from './table-keys.ts';

/** The IDs of the virtual columns for the partition ID and the commit timestamp. */
const PHYSICAL_TABLE_ID = -3;
const COMMIT_TS = -5;

type Source = RowField | 'handle' | 'tableId' | 'commitTs' | 'unused';

// HOT
export class TableScan extends Scan {
  readonly #reader: RowReader;
  readonly #sources: readonly Source[];
  /** Whether a column is part of a clustered primary key, so that the keys must be retained. */
  readonly #keepsKeys: boolean;
  /** Whether the ranges may contain keys that are not row keys. */
  readonly #checksKeys: boolean;
  /** The vectors of the current batch. Those that no column needs are undefined. */
  #values: Vector | undefined;
  #keys: Vector | undefined;
  #handles: Vector | undefined;
  #tableIds: Vector | undefined;
  #commitTimes: Vector | undefined;

  /** `used` has the offsets of the columns that the plan uses. The default is all of them. */
  constructor(
    plan: tipb.TableScan,
    scanner: RangeScanner,
    reader: RowReader,
    budget: Budget,
    used?: ReadonlySet<number>,
  ) {
    const { columns, primaryColumnIds } = plan;
    super(
      columns.map((column) => FieldType.ofColumn(column)),
      scanner,
      budget,
    );
    this.#reader = reader;
    const hasIntHandle = columns.some(({ pkHandle }) => pkHandle === true);
    const keyIndexes = new Map(hasIntHandle ? [] : primaryColumnIds.map((id, i) => [id, i]));
    const sources = columns.map(({ columnId: id = 0, pkHandle, defaultVal }, offset): Source => {
      if (used?.has(offset) === false) return 'unused';
      if (pkHandle === true) return 'handle';
      if (id === PHYSICAL_TABLE_ID) return 'tableId';
      if (id === COMMIT_TS) return 'commitTs';
      const missing = defaultVal?.length ? defaultVal : undefined;
      const keyIndex = keyIndexes.get(id) ?? -1;
      return new RowField(this.schema[offset] as FieldType, { id, offset, missing, keyIndex });
    });
    this.#sources = sources;
    if (sources.includes('commitTs')) reader.needCommitTs();
    this.#keepsKeys = sources.some((source) => source instanceof RowField && source.keyIndex >= 0);
    this.#checksKeys = !scanner.ranges.every(holdsRowsOnly);
    this.needsKeys = this.#keepsKeys || sources.includes('handle') || sources.includes('tableId') || this.#checksKeys;
    this.addUnits = this.needsKeys ? 12 : 0;
  }

  protected override begin(): Column[] {
    this.#keys = this.#keepsKeys ? this.newVector('Bytes') : undefined;
    this.#values = this.#handles = this.#tableIds = this.#commitTimes = undefined;
    this.budget.spend(4 * this.#sources.length);
    const loaded = { lines: 0 };
    return this.#sources.map((source) => {
      switch (source) {
        case 'unused':
          return UNUSED;
        case 'handle':
          return (this.#handles ??= this.newVector('Int'));
        case 'tableId':
          return (this.#tableIds ??= this.newVector('Int'));
        case 'commitTs':
          return (this.#commitTimes ??= this.newVector('Int'));
        default:
          return new RowColumn(source, (this.#values ??= this.newVector('Bytes')), this.#keys, loaded, this.budget);
      }
    });
  }

  protected override add(block: RowBlock, first: number): void {
    const { valueSources, places, count } = block;
    const values = this.#values;
    let bytes = 0;
    for (let i = 0; i < count; i++) {
      const start = places[4 * i + 2] as number;
      const end = places[4 * i + 3] as number;
      bytes += end - start;
      if (values === undefined) continue;
      values.setBytes(first + i, valueSources[i] as Uint8Array, start, end);
      values.extras[first + i] = 0;
    }
    this.bytes += bytes;
    if (this.needsKeys) this.#addKeys(block, first);
    // A reader that reports commit timestamps returns one row at a time, or rows with the same timestamp.
    for (let i = 0; this.#commitTimes !== undefined && i < count; i++)
      this.#commitTimes.set(first + i, BigInt.asIntN(64, this.#reader.commitTs));
  }

  #addKeys(block: RowBlock, first: number): void {
    const { keyBytes, places, count } = block;
    const shift = this.#keepsKeys ? this.retainKeys(block) : 0;
    for (let i = 0; i < count; i++) {
      const start = places[4 * i] as number;
      const end = places[4 * i + 1] as number;
      const handle = this.#checksKeys ? handleStart(keyBytes, start, end) : start + PREFIX_BYTES;
      if (this.#handles !== undefined) {
        if (handle + 8 > end) throw invalidData('a row key is too short to contain an integer handle');
        setOrderedInt(this.#handles, first + i, keyBytes, handle);
      }
      if (this.#tableIds !== undefined) setOrderedInt(this.#tableIds, first + i, keyBytes, start + TABLE_ID_AT);
      this.#keys?.setBytes(first + i, this.slab.bytes, start + shift, end + shift);
    }
  }
}
