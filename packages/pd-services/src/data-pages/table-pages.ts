// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** The console's table API: the stored definitions, and the rows of a table, found and sorted by a key. It writes no rows. */
import { types } from 'node:util';
import { fromHex, toHex } from '@tessera/base';
import type { AnyTable, Columns, Query, TableInfo } from '@tessera/client';
import type { SstSummary, TableRows } from '@tessera/dashboard/api';
import { isTime } from '@tessera/kv-format';
import { API, HttpError, keyspaceParam, numberParam, type RouteRequest, type Router } from '@tessera/pd/service-host';
import type { ConsoleClients } from './clients.ts';
import { tidbNames } from './tidb-names.ts';

const ROWS_MAX = 200;
/** A store loads the code of its coprocessor with the first query. The page waits 20 seconds for a response. */
const ROWS_TIMEOUT_MS = 15_000;
/** Longer cells are truncated to this number of characters. */
const CELL_LENGTH_MAX = 1000;

export function registerTablePages(router: Router, clients: ConsoleClients): void {
  router.on('GET', `${API}/tables`, async (request): Promise<SstSummary[]> => {
    const tables = await clients.use(request.user, keyspaceParam(request), (client) => client.tables());
    return tables.map(summaryOf);
  });
  router.on('GET', `${API}/tables/tidb`, (request) => clients.use(request.user, keyspaceParam(request), tidbNames));
  router.on('GET', `${API}/tables/rows`, (request): Promise<TableRows> => {
    const name = request.query.get('table') ?? '';
    if (name === '') throw new HttpError(400, 'the parameter table is missing; set it to the name of a table');
    const page = { limit: numberParam(request, 'limit', 50, ROWS_MAX), cursor: request.query.get('cursor') };
    return clients.use(request.user, keyspaceParam(request), async (client) => {
      const table = await client.table(name);
      const info = await table.describe();
      const columns = Object.keys(info.definition.columns);
      const { rows, cursor } = await queryOf(table, info, request.query).page({ ...page, timeoutMs: ROWS_TIMEOUT_MS });
      const cells = rows.map((row) => columns.map((column) => cellOf(row[column])));
      return { table: name, columns, rows: cells, ...(cursor !== undefined && { next: cursor }) };
    });
  });
}

/** `index` names the order, which is by default the primary key. `where.COLUMN` is the value of one of its columns. */
function queryOf(table: AnyTable, { definition, indexes }: TableInfo, params: RouteRequest['query']): Query<Columns> {
  const name = params.get('index') || undefined;
  const primaryKey = [definition.primaryKey].flat();
  const key = name === undefined ? primaryKey : indexes.find((index) => index.name === name)?.columns;
  if (key === undefined) throw new HttpError(400, `the table has no index ${JSON.stringify(name)}`);
  const wanted = key.flatMap((column) => {
    const text = params.get(`where.${column}`);
    return text ? [[column, parseCell(column, String(definition.columns[column]), text)]] : [];
  });
  let query = table.filter(Object.fromEntries(wanted));
  for (const column of new Set([...key, ...primaryKey])) {
    query = query.orderBy(column, params.get('order') === 'desc' ? 'desc' : 'asc');
  }
  return query;
}

/** The inverse of {@link formatCell}. The column checks the result. */
function parseCell(column: string, type: string, text: string): unknown {
  const trimmed = text.trim();
  const checked = (value: unknown, expected: string): unknown => {
    if (value !== undefined && value !== false) return value;
    throw new HttpError(400, `column ${column}: ${JSON.stringify(text)} is not ${expected}`);
  };
  switch (type.replace(/[ (?].*/, '')) {
    case 'text':
      return text;
    case 'int':
    case 'real':
    case 'duration':
      return checked(trimmed !== '' && Number.isFinite(Number(trimmed)) && Number(trimmed), 'a number');
    case 'bigint':
      return checked(/^-?\d+$/.test(trimmed) && BigInt(trimmed), 'an integer');
    case 'boolean':
      return checked(/^(true|false)$/.exec(trimmed)?.[0], 'true or false') === 'true';
    case 'bytes':
      return checked(fromHex(trimmed.replace(/^0x/, '')), 'hexadecimal');
    case 'datetime':
      return checked(isTime(trimmed) && new Date(trimmed), 'a time such as 2030-01-31T12:00:00Z');
    default:
      return trimmed;
  }
}

function summaryOf({ name, id, definition, indexes }: TableInfo): SstSummary {
  return {
    name,
    id,
    columns: Object.entries(definition.columns).map(([column, type]) => ({ name: column, type: String(type) })),
    primaryKey: [definition.primaryKey].flat(),
    indexes,
  };
}

function cellOf(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  const text = formatCell(value);
  return text.length <= CELL_LENGTH_MAX ? text : `${text.slice(0, CELL_LENGTH_MAX)}…`;
}

function formatCell(value: NonNullable<unknown>): string {
  if (types.isUint8Array(value)) return `0x${toHex(value.subarray(0, CELL_LENGTH_MAX))}`;
  if (types.isDate(value)) return value.toJSON() ?? 'invalid date';
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}
