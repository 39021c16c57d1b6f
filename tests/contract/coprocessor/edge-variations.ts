/** Plans with every function over values at the edges of every type, each on a table of its own, as requests for TiKV. */
import { type EdgeCase, edgeCase, plans } from '@tessera/coprocessor/testing';
import { ColumnType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import { DAG } from './recordings.ts';
import type { Variation } from './variations.ts';

const FIRST_TABLE = 1_000_000;
const ROWS_MAX = 60;

/** The functions whose responses differ from those of TiKV 8.5 for some arguments, or cannot be compared. */
const EXCLUDED: Readonly<Record<string, RegExp>> = {
  'the result is random or depends on the clock': /^(Rand|UUID|SysDate|Cast(Duration|Json)AsTime|.*Duration.*Datetime)/,
  'TiKV 8.5 rounds halves away from zero, and TiDB to even': /^(Cast(Real|Json)AsInt|RoundReal)/,
  'TiKV narrows a double that the plan declares as a float': /^CastRealAsString/,
  'the result for unsorted bounds depends on the version of Rust': /^Interval/,
  'TiKV 8.5 checks the arguments earlier, or treats NULL differently':
    /^(Json(ArrayAppend|Set|Insert|Replace)|[LR]padUTF8)/,
  'TiKV 8.5 treats invalid durations and invalid UTF-8 differently':
    /String.*TimeDiff|(Add|Sub).*(AndString|StringAnd)/,
  'the bytes depend on the version of zlib': /^Compress/,
  'numbers that are not times give other results': /^(Cast(Int|Real|Decimal)AsTime|(Add|Sub)DateReal)/,
};

function isComparable({ rows, request, functions, columns, hashedKinds }: EdgeCase): boolean {
  const text = JSON.stringify(request, (_, value) => (typeof value === 'bigint' ? 0 : value));
  const stored = Buffer.concat([tipb.DAGRequest.encode(request), ...rows.flatMap(({ key, value }) => [key, value])]);
  const conditions = request.executors?.[1]?.selection?.conditions ?? [];
  return (
    rows.length <= ROWS_MAX &&
    !functions.some((name) => Object.values(EXCLUDED).some((pattern) => pattern.test(name))) &&
    // Collations treat a truncated character differently, and Tessera truncates the warnings for long strings.
    !/\xe4\xb8(?!\xad)| {2000}/.test(stored.toString('latin1')) &&
    // TiKV crashes at the invalid enums of these tables, and a build may lack the tables of GB 18030.
    !columns.some(({ tp }) => tp === ColumnType.Enum) &&
    !new RegExp(`"tp":(${ColumnType.Enum}|${tipb.ExprType.SumInt}),|"(collate|collation)":-24[89]`).test(text) &&
    // TiKV evaluates a constant condition once for each batch, and unlike TiDB it takes JSON containers as false.
    !conditions.some(({ tp, fieldType }) => tp === tipb.ExprType.String || fieldType?.tp === ColumnType.Json) &&
    // TiKV returns these keys of groups with the precision of their column.
    !hashedKinds.some((kind) => kind === 'Decimal' || kind === 'DateTime')
  );
}

export interface EdgeVariation extends Omit<Variation, 'name'> {
  readonly rows: EdgeCase['rows'];
}

/** Returns undefined if the plan of this seed cannot be compared. */
export function edgeVariation(seed: number): EdgeVariation | undefined {
  const drawn = edgeCase(seed);
  if (!isComparable(drawn)) return undefined;
  const moved = (key: Uint8Array): Buffer => {
    const copy = Buffer.from(key);
    copy.writeUInt32BE(FIRST_TABLE + seed, 5);
    return copy;
  };
  // The first column is unique, so it decides ties.
  const executors = (drawn.request.executors ?? []).map(({ topN, ...step }) => ({
    ...step,
    topN: topN && { ...topN, orderBy: [...(topN.orderBy ?? []), { expr: plans.column(plans.BIGINT, 0).node }] },
  }));
  return {
    text: `edge case ${seed} with ${drawn.functions.join(', ') || 'no function'}`,
    tp: DAG,
    data: Buffer.from(tipb.DAGRequest.encode({ ...drawn.request, executors })).toString('base64'),
    table: 0,
    ranges: [[`=${moved(drawn.range.start).toString('hex')}`, `=${moved(drawn.range.end).toString('hex')}`]],
    ...(drawn.hashedKinds.length > 0 && { order: 'any' }),
    rows: drawn.rows.map(({ key, value }) => ({ key: new Uint8Array(moved(key)), value })),
  };
}
