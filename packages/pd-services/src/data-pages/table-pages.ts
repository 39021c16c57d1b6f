/** The console's table API: the stored definitions, and the rows of a table page by page. It writes no rows. */
import { types } from 'node:util';
import { toHex } from '@tessera/base';
import type { TableInfo } from '@tessera/client';
import type { SstSummary, TableRows } from '@tessera/dashboard/api';
import { API, HttpError, keyspaceParam, numberParam, type Router } from '@tessera/pd/service-host';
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
      const columns = Object.keys((await table.describe()).definition.columns);
      const { rows, cursor } = await table.page({ ...page, timeoutMs: ROWS_TIMEOUT_MS });
      const cells = rows.map((row) => columns.map((column) => cellOf(row[column])));
      return { table: name, columns, rows: cells, ...(cursor !== undefined && { next: cursor }) };
    });
  });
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
