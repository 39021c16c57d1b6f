/** Converts the stored key of a row to the parameters with which the Tables page finds that row. */
import type { SstSummary } from '../src/api.ts';
import { type KeyColumn, textOf } from './key-formats.ts';
import { formatLiteral } from './literal.ts';

/** The parameters cover the primary key up to the first column whose value cannot be recovered from the key. */
export function rowParams(table: SstSummary, columns: readonly KeyColumn[]): Record<string, string> {
  const params: Record<string, string> = {};
  for (const [i, name] of table.primaryKey.entries()) {
    const value = cellOf(table.columns.find((column) => column.name === name)?.type ?? '', columns[i]);
    if (value === undefined) break;
    params[`where.${name}`] = formatLiteral(value);
  }
  return params;
}

function cellOf(type: string, column: KeyColumn | undefined): unknown {
  // The key of a text with a collation holds only its sort weights.
  if (column instanceof Uint8Array) return type === 'bytes' ? column : type === 'text' ? textOf(column) : undefined;
  if (typeof column !== 'bigint') return column ?? undefined;
  if (type === 'bigint') return column;
  if (type === 'int') return Number(column);
  if (type === 'boolean') return column !== 0n;
  if (type === 'duration') return Number(column / 1000n) / 1000;
  if (type === 'datetime') return unpackTime(column);
  return type === 'date' ? unpackTime(column).toISOString().slice(0, 10) : undefined;
}

/** Decodes TiDB's packed time (`Time.ToPackedUint` in its `pkg/types/time.go`). */
function unpackTime(packed: bigint): Date {
  const field = (shift: bigint, bits: number): number => Number(BigInt.asUintN(bits, packed >> shift));
  const [months, date] = [field(46n, 18), new Date(0)];
  date.setUTCFullYear(Math.floor(months / 13), (months % 13) - 1, field(41n, 5));
  date.setUTCHours(field(36n, 5), field(30n, 6), field(24n, 6), field(0n, 24) / 1000);
  return date;
}
