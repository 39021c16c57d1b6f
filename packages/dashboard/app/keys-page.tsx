/** The key browser: pages of keys and values, the details of one key, and editing if the settings allow it. */
import type { JSX } from 'preact';
import type { KeyMode, KeyPage, KeySpaces } from '../src/api.ts';
import { bytes, time } from './format.ts';
import { KeyField, MODES } from './key-field.tsx';
import { shorten, show } from './key-text.ts';
import { KeyView } from './key-view.tsx';
import { useLive } from './live.ts';
import { Choice, Select, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';

const EVERY_MS = 10_000;

export function KeysPage({ route }: { readonly route: Route }): JSX.Element {
  const spaces = useLive<KeySpaces>('api/keys/spaces', 60_000);
  if (spaces.data === undefined) return <State live={spaces} />;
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
        <KeyField label="Go to key" button="Go" mode={mode} onKey={(hex) => go(route, { from: hex, key: hex })} />
      </div>
      {key === null ? null : (
        <KeyView
          key={`${query} ${key}`}
          hex={key}
          query={query}
          place={{ mode, ...(keyspace === undefined ? {} : { keyspace: Number(keyspace) }) }}
          isWritable={spaces.writable}
          onClose={() => go(route, { key: undefined })}
        />
      )}
      <State live={live} empty={data?.pairs.length === 0 ? 'No keys in this range.' : undefined} />
      {data === undefined || data.pairs.length === 0 ? null : (
        <Table label="Keys" heads={['Key', 'Value', 'Size']}>
          {data.pairs.map((pair) => (
            <tr key={pair.key}>
              <th scope="row">
                <a href={linkTo('keys', { ...Object.fromEntries(params), key: pair.key })}>
                  <code>{shorten(show(pair.key), 80)}</code>
                </a>
              </th>
              <td>
                {pair.lock === undefined ? (
                  <code>{shorten(show(pair.value), 80)}</code>
                ) : (
                  `locked by transaction ${pair.lock.startTs} since ${time(pair.lock.startedMs)}`
                )}
              </td>
              <td>{pair.lock === undefined ? bytes(pair.valueBytes) : ''}</td>
            </tr>
          ))}
        </Table>
      )}
      <p class="controls">
        {from === '' ? null : <a href={linkTo('keys', { ...Object.fromEntries(params), from: '' })}>First page</a>}
        {data?.next === undefined ? null : (
          <a href={linkTo('keys', { ...Object.fromEntries(params), from: data.next })}>Next page</a>
        )}
      </p>
    </>
  );
}
