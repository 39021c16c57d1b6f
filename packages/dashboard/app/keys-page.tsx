/** The browser of stored bytes: pages of keys and values, the details of one key, and editing if the settings allow it. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { APPLICATION_PREFIX, type KeyMode, type KeyPage, type KeySpaces, type Pair } from '../src/api.ts';
import { entryParams } from './entries-page.tsx';
import { bytes, expiryText, time } from './format.ts';
import { KeyField, MODES } from './key-field.tsx';
import { type TableNames, tableKey } from './key-formats.ts';
import { shorten, showKey } from './key-text.ts';
import { KeyView, shownBytes } from './key-view.tsx';
import { useLive } from './live.ts';
import { Choice, Select, State, Table, Value } from './parts.tsx';
import { adjust, go, linkFrom, linkTo, type Route } from './route.ts';
import { useTableNames } from './tables-page.tsx';

const EVERY_MS = 10_000;

export function KeysPage({ route }: { readonly route: Route }): JSX.Element {
  // A URL without parameters is replaced by that of the first data. It then stays there while the data changes.
  const isBare = route.params.size === 0;
  const [findsStart, setFindsStart] = useState(isBare);
  const spaces = useLive<KeySpaces>(`api/keys/spaces${findsStart ? '?start' : ''}`, 60_000);
  const start = spaces.data?.start;
  useEffect(() => {
    if (!isBare) return;
    setFindsStart(true);
    if (start !== undefined) adjust(route, { ...start });
  }, [isBare, start]);
  if (spaces.data === undefined) return <State live={spaces} />;
  if (isBare && start !== undefined) return <p class="note">Loading…</p>;
  return <Keys route={route} spaces={spaces.data} />;
}

function Keys({ route, spaces }: { readonly route: Route; readonly spaces: KeySpaces }): JSX.Element {
  const { params } = route;
  const mode: KeyMode = params.get('mode') === 'txn' ? 'txn' : 'raw';
  const [first] = spaces.keyspaces;
  const keyspace = first === undefined ? undefined : (params.get('keyspace') ?? String(first.id));
  const [from, key] = [params.get('from') ?? '', params.get('key')];
  const query = new URLSearchParams({ mode, ...(keyspace === undefined ? {} : { keyspace }) }).toString();
  const live = useLive<KeyPage>(`api/keys?${query}&from=${from}`, EVERY_MS);
  const { data } = live;
  const hasTableKeys = [key ?? '', ...(data?.pairs ?? []).map((pair) => pair.key)].some((hex) => tableKey(hex));
  const names = useTableNames(keyspace, hasTableKeys);
  const isTuple = mode === 'txn' && from.startsWith(APPLICATION_PREFIX);
  return (
    <>
      <div class="controls">
        <Choice
          label="API"
          value={mode}
          options={MODES}
          onChange={(value) => go(route, { mode: value, from: '', key: undefined })}
        />
        {keyspace === undefined ? null : (
          <Select
            label="Keyspace"
            value={keyspace}
            options={spaces.keyspaces.map(({ id, name }) => ({ value: String(id), text: name }))}
            onChange={(value) => go(route, { keyspace: value, from: '', key: undefined })}
          />
        )}
        <KeyField
          label="Go to key"
          button="Go"
          mode={mode}
          isTuple={isTuple}
          onKey={(hex, keyMode) => go(route, { mode: keyMode, from: hex, key: hex, whole: undefined })}
          onTuple={(text) => {
            location.hash = linkTo('entries', { keyspace, ...entryParams(text) });
          }}
        />
      </div>
      {key === null ? null : (
        <KeyView
          key={`${query} ${key}`}
          hex={key}
          route={route}
          names={names}
          place={{ mode, ...(keyspace === undefined ? {} : { keyspace: Number(keyspace) }) }}
          isWritable={spaces.writable}
        />
      )}
      <State live={live} empty={data?.pairs.length === 0 ? 'No keys in this range.' : undefined} />
      {data === undefined || data.pairs.length === 0 ? null : (
        <Table label="Keys" heads={['Key', 'Value', 'Size']}>
          {data.pairs.map((pair) => (
            <tr key={pair.key} class={pair.key === key ? 'selected' : undefined}>
              <th scope="row">
                <a class="listed-key" href={linkFrom(route, { key: pair.key, whole: undefined })}>
                  <code>{shorten(showKey(pair.key, names), 80)}</code>
                </a>
              </th>
              <td>
                <ListedValue route={route} pair={pair} names={names} keyspace={keyspace} />
              </td>
              <td>{pair.lock === undefined ? bytes(pair.valueBytes) : ''}</td>
            </tr>
          ))}
        </Table>
      )}
      <p class="controls pages">
        {from === '' ? null : <a href={linkFrom(route, { mode, from: '' })}>First page</a>}
        {data?.next === undefined ? null : <a href={linkFrom(route, { from: data.next })}>Next page</a>}
      </p>
    </>
  );
}

function ListedValue(props: {
  readonly route: Route;
  readonly pair: Pair;
  readonly names: TableNames;
  readonly keyspace: string | undefined;
}): JSX.Element {
  const { key, record, lock } = props.pair;
  if (lock !== undefined) return <>{`locked by transaction ${lock.startTs} since ${time(lock.startedMs)}`}</>;
  const row = tableKey(key);
  const table = row?.isRow === true ? props.names.own.get(row.tableId) : undefined;
  if (table !== undefined) {
    const link = linkTo('tables', { keyspace: props.keyspace, table: table.name, row: key });
    return <a href={link}>a row of {table.name}</a>;
  }
  return (
    <>
      <Value shown={shownBytes(props.pair)} whole={linkFrom(props.route, { key, whole: 'value' })} />
      {record?.expiresMs === undefined ? null : <small>{expiryText(record.expiresMs)}</small>}
    </>
  );
}
