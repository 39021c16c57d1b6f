/** The locks page: lock waits, and the locks that transactions hold. */
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import type { KeySpaces, Locks } from '../src/api.ts';
import { span, time } from './format.ts';
import { tableKey } from './key-formats.ts';
import { shorten, showKey } from './key-text.ts';
import { useLive } from './live.ts';
import { Select, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';
import { Sources } from './sources.tsx';
import { useTableNames } from './tables-page.tsx';

export function LocksPage({ route }: { readonly route: Route }): JSX.Element {
  const keyspaces = useLive<KeySpaces>('api/keys/spaces', 60_000).data?.keyspaces ?? [];
  const keyspace = route.params.get('keyspace') ?? (keyspaces[0] === undefined ? '' : String(keyspaces[0].id));
  const query = keyspace === '' ? '' : `?keyspace=${encodeURIComponent(keyspace)}`;
  const live = useLive<Locks>(`api/locks${query}`, 3000);
  const { data } = live;
  const hasTableKeys = [...(data?.locks ?? []), ...(data?.waits ?? [])].some(({ key }) => tableKey(key));
  // Locks come and go, and the names must not be loaded again each time.
  const hadTableKeys = useRef(false);
  hadTableKeys.current ||= hasTableKeys;
  const names = useTableNames(keyspace || undefined, hadTableKeys.current);
  const inSpace = keyspace === '' ? {} : { keyspace };
  const keyLink = (key: string): JSX.Element => (
    <a href={linkTo('keys', { mode: 'txn', ...inSpace, key })}>
      <code>{shorten(showKey(key, names), 100)}</code>
    </a>
  );
  return (
    <>
      {keyspaces.length === 0 ? null : (
        <Select
          label="Keyspace"
          value={keyspace}
          options={keyspaces.map(({ id, name }) => ({ value: String(id), text: name }))}
          onChange={(value) => go(route, { keyspace: value })}
        />
      )}
      <State live={live} />
      {data === undefined ? null : (
        <>
          <Sources sources={data.silent} what="locks" />
          <h2>Lock waits</h2>
          {data.waits.length === 0 ? <p class="note">No transaction is waiting for a lock.</p> : null}
          {data.waits.length === 0 ? null : (
            <Table label="Lock waits" heads={['Transaction', 'Blocked by', 'Key', 'Wait time', 'Store']}>
              {data.waits.map((wait) => (
                <tr key={`${wait.transaction} ${wait.key}`}>
                  <th scope="row">{wait.transaction}</th>
                  <td>{wait.waitsFor}</td>
                  <td>{keyLink(wait.key)}</td>
                  <td>{span(wait.waitedMs)}</td>
                  <td>{wait.storeId}</td>
                </tr>
              ))}
            </Table>
          )}
          <h2>Locks</h2>
          {data.locks.length === 0 ? <p class="note">No transaction holds a lock.</p> : null}
          {data.locks.length === 0 ? null : (
            <Table label="Locks" heads={['Key', 'Type', 'Transaction', 'Started', 'Primary key']}>
              {data.locks.map((lock) => (
                <tr key={`${lock.key} ${lock.startTs}`}>
                  <th scope="row">{keyLink(lock.key)}</th>
                  <td>{lock.kind}</td>
                  <td>{lock.startTs}</td>
                  <td>{time(lock.startedMs)}</td>
                  <td>{keyLink(lock.primary)}</td>
                </tr>
              ))}
            </Table>
          )}
          {data.isPart ? <p class="quiet">The list is incomplete: not all regions were scanned.</p> : null}
        </>
      )}
    </>
  );
}
