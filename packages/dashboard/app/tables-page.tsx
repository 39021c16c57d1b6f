/** The table browser: the columns and indexes of each table, and its rows page by page. It is read-only. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { KeySpaces, SstSummary, TableName, TableRows } from '../src/api.ts';
import { type TableNames, tableKey } from './key-formats.ts';
import { splitKeyspace } from './key-text.ts';
import { useLive } from './live.ts';
import { Select, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';

const EVERY_MS = 30_000;

/** Returns the names with which table keys are shown. It is empty if the user may not read the catalog. */
export function useTableNames(keyspace: string | undefined, isNeeded: boolean): TableNames {
  const own = useLive<SstSummary[]>(isNeeded ? `api/tables?${queryOf(keyspace)}` : undefined, EVERY_MS).data;
  const tidb = useLive<TableName[]>(isNeeded ? `api/tables/tidb?${queryOf(keyspace)}` : undefined, EVERY_MS).data;
  return useMemo(
    () => ({
      keyspace,
      own: new Map(own?.map(({ id, name }) => [id, name])),
      tidb: new Map(tidb?.map((table) => [table.id, table])),
    }),
    [keyspace, own, tidb],
  );
}

/** Returns the names for keys or region boundaries that include their keyspace. The first key of a table selects it. */
export function useNamesFor(keys: readonly string[] = []): TableNames {
  const first = keys.map(splitKeyspace).find(({ key }) => tableKey(key) !== undefined);
  return useTableNames(first?.keyspace, first !== undefined);
}

function queryOf(keyspace: string | undefined, more: Readonly<Record<string, string>> = {}): URLSearchParams {
  return new URLSearchParams({ ...(keyspace === undefined ? {} : { keyspace }), ...more });
}

export function TablesPage({ route }: { readonly route: Route }): JSX.Element {
  const spaces = useLive<KeySpaces>('api/keys/spaces', 60_000);
  if (spaces.data === undefined) return <State live={spaces} />;
  const { keyspaces } = spaces.data;
  const keyspace = keyspaces[0] && (route.params.get('keyspace') ?? String(keyspaces[0].id));
  return <Tables key={keyspace} route={route} keyspace={keyspace} keyspaces={keyspaces} />;
}

function Tables(props: {
  readonly route: Route;
  readonly keyspace: string | undefined;
  readonly keyspaces: KeySpaces['keyspaces'];
}): JSX.Element {
  const { route, keyspace, keyspaces } = props;
  const live = useLive<SstSummary[]>(`api/tables?${queryOf(keyspace)}`, EVERY_MS);
  const tables = live.data ?? [];
  const name = route.params.get('table') ?? tables[0]?.name;
  const table = tables.find((one) => one.name === name);
  const missing = name === undefined ? 'There are no tables. Applications create them with db.table().' : undefined;
  return (
    <>
      <div class="controls">
        {keyspace === undefined ? null : (
          <Select
            label="Keyspace"
            value={keyspace}
            options={keyspaces.map(({ id, name: text }) => ({ value: String(id), text }))}
            onChange={(value) => go(route, { keyspace: value, table: undefined, cursor: undefined })}
          />
        )}
        {tables.length === 0 ? null : (
          <Select
            label="Table"
            value={name ?? ''}
            options={tables.map((one) => ({ value: one.name, text: one.name }))}
            onChange={(value) => go(route, { table: value, cursor: undefined })}
          />
        )}
      </div>
      <State live={live} empty={table === undefined ? (missing ?? `The table ${name} does not exist.`) : undefined} />
      {table === undefined ? null : <Rows key={table.id} route={route} keyspace={keyspace} table={table} />}
    </>
  );
}

function Rows(props: {
  readonly route: Route;
  readonly keyspace: string | undefined;
  readonly table: SstSummary;
}): JSX.Element {
  const { route, keyspace, table } = props;
  const cursor = route.params.get('cursor') ?? '';
  const live = useLive<TableRows>(`api/tables/rows?${queryOf(keyspace, { table: table.name, cursor })}`, EVERY_MS);
  const { data } = live;
  const pageLink = (to: string): string => linkTo('tables', { keyspace, table: table.name, cursor: to });
  const head = (column: string): JSX.Element => (
    <>
      <b class="column">{column}</b>
      <br />
      {table.columns.find(({ name }) => name === column)?.type}
    </>
  );
  return (
    <>
      <Definition table={table} />
      <State live={live} empty={data?.rows.length === 0 ? 'No rows.' : undefined} />
      {data === undefined || data.rows.length === 0 ? null : (
        <Table label={`Rows of ${table.name}`} heads={data.columns.map(head)}>
          {data.rows.map((row, i) => (
            <tr key={i}>
              {row.map((cell, column) => (
                <td key={column} class="value">
                  {cell ?? <i class="quiet">null</i>}
                </td>
              ))}
            </tr>
          ))}
        </Table>
      )}
      <p class="controls pages">
        {cursor === '' ? null : <a href={pageLink('')}>First page</a>}
        {data?.next === undefined ? null : <a href={pageLink(data.next)}>Next page</a>}
      </p>
    </>
  );
}

function Definition({ table }: { readonly table: SstSummary }): JSX.Element {
  return (
    <ul class="definition" aria-label="Definition">
      <li>
        Primary key <code>({table.primaryKey.join(', ')})</code>
      </li>
      {table.indexes.map(({ name, columns, unique, state, error }) => (
        <li key={name}>
          {unique ? 'Unique index' : 'Index'} {name} <code>({columns.join(', ')})</code>
          {state === 'ready' ? null : (
            <span class="state">{` ${state}${error === undefined ? '' : `: ${error}`}`}</span>
          )}
        </li>
      ))}
      <li>Table ID {table.id}</li>
    </ul>
  );
}
