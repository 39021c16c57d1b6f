/** The entries of the key-value API as an application sees them: by app and key prefix, with decoded values. */
import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { Apps, EntryChange, EntryDetail, EntryPage, KeySpaces } from '../src/api.ts';
import { ActionButton, EnableWrites } from './actions.tsx';
import { Editor, useDraft } from './editor.tsx';
import { bytes, expiryText, time } from './format.ts';
import { shorten } from './key-text.ts';
import { formatLiteral, formatName, parseKeyLiteral } from './literal.ts';
import { change, messageOf, useLive } from './live.ts';
import { Name, Panel, SearchForm, Select, State, Table, Value } from './parts.tsx';
import { go, linkFrom, linkTo, type Params, queryOf, type Route, useDefaults } from './route.ts';

const EVERY_MS = 10_000;
const UNREADABLE = 'The application cannot read this value.';
/** The parameters that a change of the app or prefix makes obsolete. */
const RESET = { cursor: undefined, key: undefined };

/** Returns the parameters of this page for a key or prefix as the user typed it, which may begin with its app. */
export function entryParams(text: string): Params {
  if (text.trim() === '') return { prefix: undefined };
  const { app, parts } = parseKeyLiteral(text);
  if (app === '') throw new Error('the name of an app must not be empty');
  return { ...(app !== undefined && { app }), prefix: parts.length === 0 ? undefined : formatLiteral(parts) };
}

export function EntriesPage({ route }: { readonly route: Route }): JSX.Element {
  const { params } = route;
  const [findsStart] = useState(!params.has('keyspace') && !params.has('app'));
  const spaces = useLive<KeySpaces>(`api/keys/spaces${findsStart ? '?start' : ''}`, 60_000);
  const { keyspaces = [], start, writable = false } = spaces.data ?? {};
  const keyspace = keyspaces[0] && (params.get('keyspace') ?? String(start?.keyspace ?? keyspaces[0].id));
  const live = useLive<Apps>(spaces.data && `api/entries/apps?${queryOf({ keyspace })}`, EVERY_MS);
  const apps = live.data?.apps ?? [];
  const app = params.get('app') ?? (apps.length === 1 ? apps[0] : undefined);
  useDefaults(route, { keyspace, app });
  if (spaces.data === undefined) return <State live={spaces} />;
  const key = params.get('key');
  return (
    <>
      <div class="controls">
        {keyspace === undefined ? null : (
          <Select
            label="Keyspace"
            value={keyspace}
            options={keyspaces.map(({ id, name }) => ({ value: String(id), text: name }))}
            onChange={(value) => go(route, { ...RESET, keyspace: value, app: undefined, prefix: undefined })}
          />
        )}
        {app === undefined ? null : (
          <Select
            label="App"
            value={app}
            options={[...new Set([...apps, app])].map((value) => ({ value, text: formatName(value) }))}
            onChange={(value) => go(route, { ...RESET, app: value, prefix: undefined })}
          />
        )}
        <PrefixField key={params.get('prefix')} route={route} />
      </div>
      {app === undefined ? (
        <>
          <State
            live={live}
            empty={apps.length === 0 ? 'There are no entries. Applications add them with db.set().' : undefined}
          />
          {apps.length === 0 ? null : (
            <Table label="Apps" heads={['Choose an app']}>
              {apps.map((name) => (
                <tr key={name}>
                  <th scope="row">
                    <a href={linkFrom(route, { app: name })}>
                      <Name name={name} />
                    </a>
                  </th>
                </tr>
              ))}
            </Table>
          )}
          {live.data?.isPartial ? <p class="note warn">Only the first apps are listed.</p> : null}
        </>
      ) : (
        <>
          <Entries route={route} scope={{ keyspace, app }} isWritable={writable} />
          {key === null ? null : (
            <Entry
              key={queryOf({ keyspace, app, key })}
              route={route}
              scope={{ keyspace, app }}
              isWritable={writable}
            />
          )}
        </>
      )}
    </>
  );
}

function PrefixField({ route }: { readonly route: Route }): JSX.Element {
  const id = useId();
  const [text, setText] = useState(route.params.get('prefix') ?? '');
  const [error, setError] = useState('');
  const submit = (): void => {
    try {
      go(route, { ...RESET, ...entryParams(text) });
      setError('');
    } catch (problem) {
      setError(`Write the key as in ["users", 7]: ${messageOf(problem)}`);
    }
  };
  return (
    <SearchForm onSearch={submit}>
      <span class="field">
        <label for={id}>Key or prefix</label>
        <input
          id={id}
          value={text}
          placeholder='["users", "ada"]'
          spellcheck={false}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </span>
      <button type="submit">Go</button>
      {error === '' ? null : <span role="alert">{error}</span>}
    </SearchForm>
  );
}

interface Props {
  readonly route: Route;
  readonly scope: { readonly keyspace: string | undefined; readonly app: string };
  readonly isWritable: boolean;
}

function Entries({ route, scope, isWritable }: Props): JSX.Element {
  const [prefix, cursor] = [route.params.get('prefix') ?? '', route.params.get('cursor') ?? ''];
  const live = useLive<EntryPage>(`api/entries?${queryOf({ ...scope, prefix, cursor })}`, EVERY_MS);
  const { data } = live;
  if (data === undefined) return <State live={live} />;
  const { parts } = parseKeyLiteral(data.prefix);
  const browse = (to: string): string => linkFrom(route, { ...RESET, ...entryParams(to) });
  const isEmpty = data.entries.length === 0 && data.next === undefined;
  const isNew = parts.length > 0 && cursor === '' && data.entries[0]?.key !== data.prefix;
  return (
    <>
      <nav class="prefixes" aria-label="Prefix">
        <a href={browse('')}>All entries</a>
        {parts.map((part, i) => (
          <span key={i}>
            ›{' '}
            <a href={browse(formatLiteral(parts.slice(0, i + 1)))}>
              <code>{shorten(formatLiteral(part))}</code>
            </a>
          </span>
        ))}
      </nav>
      {data.prefixes.length === 0 ? null : (
        <nav class="prefixes" aria-label="Longer prefixes">
          <span class="quiet">Narrow to</span>
          {data.prefixes.map((longer) => (
            <a key={longer} href={browse(longer)}>
              <code>{shorten(formatLiteral(parseKeyLiteral(longer).parts.at(-1)))}</code>
            </a>
          ))}
          {data.hasMorePrefixes ? <span class="quiet">or type another prefix</span> : null}
        </nav>
      )}
      <State live={live} empty={isEmpty ? 'No entries have this key or prefix.' : undefined} />
      {data.entries.length === 0 ? null : (
        <Table label="Entries" heads={['Key', 'Value', 'Size', 'Expires']}>
          {data.entries.map(({ key, storedKey, value, valueBytes }) => {
            const link =
              key === undefined
                ? linkTo('keys', { keyspace: scope.keyspace, mode: 'txn', from: storedKey, key: storedKey })
                : linkFrom(route, { key });
            return (
              <tr key={storedKey} class={key === route.params.get('key') ? 'selected' : undefined}>
                <th scope="row">
                  <a class="listed-key" href={link}>
                    <code>{key === undefined ? 'unreadable key' : shorten(key, 80)}</code>
                  </a>
                  {key === undefined && isWritable ? (
                    <ActionButton
                      text="Delete"
                      subject={`the unreadable key ${shorten(storedKey, 80)}`}
                      question="Delete the entry with the unreadable key?"
                      done="Deleted."
                      action={() => change(`api/entries/entry?${queryOf({ ...scope, stored: storedKey })}`, {})}
                    />
                  ) : null}
                </th>
                <td>
                  {value === undefined ? <span class="state">{UNREADABLE}</span> : <Value shown={value} whole={link} />}
                </td>
                <td class="short">{bytes(valueBytes)}</td>
                <td class="short">{value?.expiresMs === undefined ? '' : time(value.expiresMs)}</td>
              </tr>
            );
          })}
        </Table>
      )}
      <p class="controls pages">
        {cursor === '' ? null : <a href={linkFrom(route, { cursor: undefined })}>First page</a>}
        {data.next === undefined ? null : <a href={linkFrom(route, { cursor: data.next })}>Next page</a>}
        {isWritable && isNew ? (
          <a href={linkFrom(route, { key: data.prefix })}>
            Create the entry <code>{shorten(data.prefix, 80)}</code>
          </a>
        ) : null}
      </p>
    </>
  );
}

function Entry({ route, scope, isWritable }: Props): JSX.Element {
  const key = route.params.get('key') ?? '';
  const path = `api/entries/entry?${queryOf({ ...scope, key })}`;
  const live = useLive<EntryDetail>(path, 3000);
  const { data } = live;
  const draft = useDraft();
  const write = (version: string, value?: string): Promise<unknown> =>
    change(path, { version, ...(value !== undefined && { value }) } satisfies EntryChange);
  return (
    <Panel label="Entry" title={<code>{data?.key ?? key}</code>} onClose={() => go(route, { key: undefined })}>
      <State live={live} />
      {data === undefined ? null : (
        <>
          <p class="quiet">
            {data.version === '' ? (
              'The entry does not exist'
            ) : (
              <>
                Entry of <Name name={scope.app} />
              </>
            )}
            {data.value?.expiresMs === undefined ? null : `, ${expiryText(data.value.expiresMs)}`}.{' '}
            <a
              href={linkTo('keys', {
                keyspace: scope.keyspace,
                mode: 'txn',
                from: data.storedKey,
                key: data.storedKey,
              })}
            >
              Versions and stored bytes
            </a>
          </p>
          {data.version !== '' && data.value === undefined ? (
            <p class="note bad">{UNREADABLE} Save a new value, or delete the entry.</p>
          ) : null}
          {data.whyNotCreatable === undefined ? (
            <Editor
              name={shorten(data.key, 200)}
              stored={{ text: data.value?.text ?? '', version: data.version }}
              draft={draft}
              exists={data.version !== ''}
              isWritable={isWritable}
              saveQuestion={
                data.isFirst && `The app ${formatLiteral(scope.app)} has no entries. Create its first entry?`
              }
              write={write}
            />
          ) : (
            <p class="note bad">It cannot be created: {data.whyNotCreatable}.</p>
          )}
          {data.whyNotCreatable !== undefined ? null : isWritable ? (
            <p class="quiet">
              Write JSON, with <code>5n</code>, <code>0x00FF</code>, <code>Date(2030-01-31T12:00:00Z)</code>,{' '}
              <code>Instant(…)</code>, <code>PlainDate(2030-01-31)</code>, <code>Map([["a", 1]])</code> and{' '}
              <code>Set([1])</code> for other types. The application's schema is not checked.
            </p>
          ) : (
            <EnableWrites purpose="edit entries" />
          )}
        </>
      )}
    </Panel>
  );
}
