/** Decodes the rows of a response in the chunk encoding. */

import { ByteSource } from '@tessera/datum/byte-source';
import { configOf, EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type * as tipb from '@tessera/proto/tipb';
import { fixedBytes } from '../columns/chunk-column.ts';
import { buildPlan } from '../executors/plan.ts';
import { MemoryRows } from '../memory-rows.ts';

/** The bytes of a value, or undefined for NULL. */
export type Cell = Uint8Array | undefined;

/** `ranges` can be any ranges that the plan accepts. No rows are read. */
export function chunkRows(
  request: tipb.DAGRequest,
  ranges: readonly KeyRange[],
  chunks: readonly tipb.Chunk[],
): Cell[][] {
  const ports = { nowMs: () => 0, randomU32: () => 0 };
  const { schema } = buildPlan(request.executors, {
    ranges,
    reader: new MemoryRows([]).reader(),
    nowMs: () => 0,
    pagingSize: 0,
    context: new EvalContext(configOf(request, ports)),
  }).root;
  return chunks.flatMap(({ rowsData = new Uint8Array() }) => {
    const source = new ByteSource(rowsData);
    const columns = request.outputOffsets.map((offset) => readChunkColumn(source, schema[offset] as FieldType));
    return (columns[0] ?? []).map((_, row) => columns.map((column) => column[row]));
  });
}

/** Returns the bytes of each value, or undefined for NULL. */
function readChunkColumn(source: ByteSource, type: FieldType): (Uint8Array | undefined)[] {
  const rows = source.u32le();
  const nulls = source.u32le();
  const bitmap = nulls === 0 ? undefined : source.raw((rows + 7) >>> 3);
  const fixed = fixedBytes(type.type);
  const ends = Array.from({ length: rows + 1 }, (_, i) => (fixed > 0 ? i * fixed : Number(source.u64le())));
  const data = source.raw(ends[rows] ?? 0);
  return Array.from({ length: rows }, (_, i) => {
    const isNull = bitmap !== undefined && (((bitmap[i >>> 3] as number) >>> (i & 7)) & 1) === 0;
    return isNull ? undefined : data.subarray(ends[i], ends[i + 1]);
  });
}
