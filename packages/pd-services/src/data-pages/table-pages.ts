/** The console's table API: the stored definitions, and the rows of a table, found and sorted by a key. It writes no rows. */
import { type AnyTable, type Columns, type Filter, op, type Query, type TableInfo } from '@tessera/client';
import type { SstSummary, TableRows } from '@tessera/dashboard/api';
import { formatLiteral, parseLiteral } from '@tessera/dashboard/literal';
import {
  API,
  HttpError,
  hexParam,
  keyspaceParam,
  numberParam,
  type RouteRequest,
  type Router,
} from '@tessera/pd/service-host';
import type { ConsoleClients } from './clients.ts';
import { parsed, shown } from './shown.ts';
import { tidbNames } from './tidb-names.ts';

const ROWS_MAX = 200;
/** A store loads the code of its coprocessor with the first query. The page waits 20 seconds for a response. */
const ROWS_TIMEOUT_MS = 15_000;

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
      const primaryKey = [info.definition.primaryKey].flat();
      const storedKey = hexParam(request, 'row');
      let query = queryOf(table, info, request.query);
      if (storedKey !== undefined) {
        const { primaryKeyAt } = await import('@tessera/tables/stored-row');
        const key = await primaryKeyAt(await client.snapshot(), name, storedKey);
        if (key === undefined) return { table: name, columns, rows: [], keys: [] };
        query = query.filter(key as Filter<Columns>);
      }
      const { rows, cursor } = await query.page({ ...page, timeoutMs: ROWS_TIMEOUT_MS });
      // A row that was requested by its stored key or its primary key is returned whole.
      const isWhole =
        storedKey !== undefined ||
        (!request.query.get('index') && primaryKey.every((column) => request.query.get(`where.${column}`)));
      return {
        table: name,
        columns,
        rows: rows.map((row) => columns.map((column) => shown(row[column] ?? null, isWhole))),
        keys: rows.map((row) => primaryKey.map((column) => formatLiteral(row[column]))),
        ...(cursor !== undefined && { next: cursor }),
      };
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
    return text ? [[column, parseCell(column, String(definition.columns[column]), text) ?? op.isNull()]] : [];
  });
  let query = table.filter(Object.fromEntries(wanted));
  for (const column of new Set([...key, ...primaryKey])) {
    query = query.orderBy(column, params.get('order') === 'desc' ? 'desc' : 'asc');
  }
  return query;
}

/**
 * Parses a cell as it is displayed. The column's type makes some notation optional: the quotes of a string, the `n` of a
 * bigint, `Date()` around a time, and `PlainDate()` around a date. The column checks the result.
 */
function parseCell(column: string, type: string, text: string): unknown {
  const trimmed = text.trim();
  const literal = (source: string): unknown => parsed(`value for the column ${column}`, parseLiteral, source);
  if (trimmed === 'null' || trimmed.startsWith('"')) return literal(trimmed);
  if (type.startsWith('text')) return text;
  if (type.startsWith('datetime')) return literal(/^\d/.test(trimmed) ? `Date(${trimmed})` : trimmed);
  if (type.startsWith('date')) return literal(/^[\d+-]/.test(trimmed) ? `PlainDate(${trimmed})` : trimmed);
  if (type.startsWith('decimal')) return trimmed;
  return literal(type.startsWith('bigint') && /^-?\d+$/.test(trimmed) ? `${trimmed}n` : trimmed);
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
