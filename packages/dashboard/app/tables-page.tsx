/** The table browser: the columns and indexes of each table, and its rows, found and sorted by a key. It is read-only. */
import type { JSX } from 'preact';
import { useEffect, useId, useMemo, useState } from 'preact/hooks';
import type { KeySpaces, SstSummary, TableName, TableRows } from '../src/api.ts';
import { type TableNames, tableKey } from './key-formats.ts';
import { splitKeyspace } from './key-text.ts';
import { formatName } from './literal.ts';
import { useLive } from './live.ts';
import { Choice, SearchForm, Select, State, Table, Value } from './parts.tsx';
import { linkTo, type Params, queryOf, type Route, useDefaults } from './route.ts';

const EVERY_MS = 30_000;
/** While the selected table does not exist, the application may be about to create it. */
const MISSING_EVERY_MS = 2000;

/** Returns the names with which table keys are shown. It is empty if the user may not read the catalog. */
export function useTableNames(keyspace: string | undefined, isNeeded: boolean): TableNames {
  const own = useLive<SstSummary[]>(isNeeded ? `api/tables?${queryOf({ keyspace })}` : undefined, EVERY_MS).data;
  const tidb = useLive<TableName[]>(isNeeded ? `api/tables/tidb?${queryOf({ keyspace })}` : undefined, EVERY_MS).data;
  return useMemo(
    () => ({
      keyspace,
      own: new Map(own?.map((table) => [table.id, table])),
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

/** Navigates to another selection of rows, without the parameters of the current one. */
function show(params: Params): void {
  location.hash = linkTo('tables', params);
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
  const [everyMs, setEveryMs] = useState(EVERY_MS);
  const live = useLive<SstSummary[]>(`api/tables?${queryOf({ keyspace })}`, everyMs);
  const tables = live.data ?? [];
  const name = route.params.get('table') ?? tables[0]?.name;
  useDefaults(route, { table: name });
  const table = tables.find((one) => one.name === name);
  const isMissing = live.data !== undefined && table === undefined;
  useEffect(() => setEveryMs(isMissing ? MISSING_EVERY_MS : EVERY_MS), [isMissing]);
  const missing = name === undefined ? 'There are no tables. Applications create them with db.table().' : undefined;
  return (
    <>
      <div class="controls">
        {keyspace === undefined ? null : (
          <Select
            label="Keyspace"
            value={keyspace}
            options={keyspaces.map(({ id, name: text }) => ({ value: String(id), text }))}
            onChange={(value) => show({ keyspace: value })}
          />
        )}
        {tables.length === 0 ? null : (
          <Select
            label="Table"
            value={name ?? ''}
            options={tables.map((one) => ({ value: one.name, text: formatName(one.name) }))}
            onChange={(value) => show({ keyspace, table: value })}
          />
        )}
      </div>
      <State
        live={live}
        empty={table === undefined ? (missing ?? `The table ${formatName(name ?? '')} does not exist.`) : undefined}
      />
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
  const selection = { ...Object.fromEntries(route.params), table: table.name };
  const live = useLive<TableRows>(`api/tables/rows?${queryOf({ keyspace, ...selection })}`, EVERY_MS);
  const { data } = live;
  const pageLink = (to: string): string => linkTo('tables', { keyspace, ...selection, cursor: to });
  const rowLink = (key: readonly string[] = []): string =>
    linkTo('tables', {
      keyspace,
      table: table.name,
      ...Object.fromEntries(table.primaryKey.map((column, i) => [`where.${column}`, key[i]])),
    });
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
      <Finder route={route} keyspace={keyspace} table={table} />
      <State live={live} empty={data?.rows.length === 0 ? 'No rows.' : undefined} />
      {data === undefined || data.rows.length === 0 ? null : (
        <Table label={`Rows of ${table.name}`} heads={data.columns.map(head)}>
          {data.rows.map((row, i) => (
            <tr key={i}>
              {row.map((cell, column) => (
                <td key={column}>
                  <Value shown={cell} whole={rowLink(data.keys[i])} />
                </td>
              ))}
            </tr>
          ))}
        </Table>
      )}
      <p class="controls pages">
        {route.params.has('row') ? <a href={linkTo('tables', { keyspace, table: table.name })}>All rows</a> : null}
        {cursor === '' ? null : <a href={pageLink('')}>First page</a>}
        {data?.next === undefined ? null : <a href={pageLink(data.next)}>Next page</a>}
      </p>
    </>
  );
}

/** Selects the primary key or an index, and values for its columns. A value for each column of a key finds one row. */
function Finder(props: {
  readonly route: Route;
  readonly keyspace: string | undefined;
  readonly table: SstSummary;
}): JSX.Element {
  const { route, keyspace, table } = props;
  const id = useId();
  const [index, order] = [route.params.get('index') ?? '', route.params.get('order') ?? ''];
  const ready = table.indexes.filter(({ state }) => state === 'ready');
  const columns = ready.find(({ name }) => name === index)?.columns ?? table.primaryKey;
  const base = { keyspace, table: table.name, index, order };
  const find = (direction: string): void => {
    const typed = (i: number): string => (document.getElementById(`${id}-${i}`) as HTMLInputElement).value;
    show({
      ...base,
      order: direction,
      ...Object.fromEntries(columns.map((column, i) => [`where.${column}`, typed(i)])),
    });
  };
  return (
    <SearchForm label="Find rows" onSearch={() => find(order)}>
      <Select
        label="Sort by"
        value={index}
        options={[{ value: '', text: 'Primary key' }, ...ready.map(({ name }) => ({ value: name, text: name }))]}
        onChange={(value) => show({ ...base, index: value })}
      />
      <Choice
        label="Order"
        value={order}
        options={[
          { value: '', text: 'Ascending' },
          { value: 'desc', text: 'Descending' },
        ]}
        onChange={find}
      />
      {columns.map((column, i) => {
        const value = route.params.get(`where.${column}`) ?? '';
        return (
          <span class="field" key={JSON.stringify([index, order, column, value])}>
            <label for={`${id}-${i}`}>{column}</label>
            <input
              id={`${id}-${i}`}
              defaultValue={value}
              placeholder={
                table.columns.find(({ name }) => name === column)?.type.endsWith('?') ? 'any, or null' : 'any'
              }
              spellcheck={false}
            />
          </span>
        );
      })}
      <button type="submit">Find</button>
    </SearchForm>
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
