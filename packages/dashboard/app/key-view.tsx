/** The details of one key: its editable value, its MVCC versions and its lock. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { KeyChange, KeyDetail, KeyVersion, Shown } from '../src/api.ts';
import { EnableWrites } from './actions.tsx';
import { Editor, useDraft } from './editor.tsx';
import { bytes, expiryText, span, time } from './format.ts';
import { applicationKey, type TableNames } from './key-formats.ts';
import { ENCODINGS, type Encoding, format, isText, parse, shorten, show, showKey } from './key-text.ts';
import { change, messageOf, useLive } from './live.ts';
import { Choice, Panel, State, Table, Value } from './parts.tsx';
import { go, linkFrom, linkTo, queryOf, type Route } from './route.ts';

interface Props {
  readonly route: Route;
  readonly hex: string;
  readonly names: TableNames;
  readonly place: Pick<KeyChange, 'mode' | 'keyspace'>;
  readonly isWritable: boolean;
}

/** Returns the decoded record of a pair or version, or else its bytes. */
export function shownBytes({
  record,
  value = '',
  valueBytes = 0,
}: Pick<KeyVersion, 'record' | 'value' | 'valueBytes'>): Shown {
  // Bytes have no quotes, so a space at their beginning or end would be invisible.
  return (
    record ?? { text: show(value).replace(/^ | $/g, '\\x20'), ...(value.length < 2 * valueBytes && { isCut: true }) }
  );
}

export function KeyView({ route, hex, names, place, isWritable }: Props): JSX.Element {
  const path = `api/keys/${hex}?${queryOf(place)}`;
  const live = useLive<KeyDetail>(`${path}&${queryOf({ whole: route.params.get('whole') ?? '' })}`, 3000, path);
  const { data } = live;
  const entry = place.mode === 'txn' ? applicationKey(hex)?.entry : undefined;
  const editor = data && (
    <Bytes route={route} detail={data} name={showKey(hex, names)} place={place} isWritable={isWritable} />
  );
  return (
    <Panel
      label="Key details"
      title={<code>{showKey(hex, names)}</code>}
      onClose={() => go(route, { key: undefined, whole: undefined })}
    >
      <State live={live} />
      {data === undefined ? null : (
        <>
          <p class="quiet">
            {data.found ? bytes(data.valueBytes) : 'Key not found'}
            {data.regionId === 0 ? null : (
              <>
                , in <a href={linkTo('regions', { id: data.regionId })}>region {data.regionId}</a>
              </>
            )}
            {data.record?.expiresMs === undefined ? null : `, ${expiryText(data.record.expiresMs)}`}
            {data.ttlSeconds === undefined ? null : `, expires in ${span(data.ttlSeconds * 1000)}`}
            {entry === undefined ? null : (
              <>
                . <a href={linkTo('entries', { keyspace: place.keyspace, ...entry })}>Open the entry</a>
              </>
            )}
          </p>
          {data.lock === undefined ? null : (
            <p class="note warn">
              Locked by transaction {data.lock.startTs} since {time(data.lock.startedMs)} ({data.lock.kind}). Its
              primary key is <code>{showKey(data.lock.primary, names)}</code>.
            </p>
          )}
          {data.record === undefined ? (
            editor
          ) : (
            <>
              <textarea aria-label="Decoded value" rows={6} readOnly value={data.record.text} />
              <details>
                <summary>Stored bytes</summary>
                {editor}
              </details>
            </>
          )}
          {data.versions === undefined ? null : <Versions route={route} versions={data.versions} />}
        </>
      )}
    </Panel>
  );
}

function Bytes(
  props: Pick<Props, 'route' | 'place' | 'isWritable'> & { readonly detail: KeyDetail; readonly name: string },
): JSX.Element {
  const { route, detail, place, isWritable } = props;
  const [chosen, setChosen] = useState<Encoding>('text');
  const [error, setError] = useState('');
  const [draft, setDraft] = useDraft();
  // The version of a draft is the stored value with which it began, so the encoding stays while the user edits.
  const mayBeText = isText(draft?.version ?? detail.value);
  const encoding = chosen === 'text' && !mayBeText ? 'escaped' : chosen;
  const isCut = detail.value.length < detail.valueBytes * 2;
  const recode = (next: Encoding): void => {
    try {
      if (draft !== undefined) {
        const hex = parse(draft.text, encoding);
        if (next === 'text' && !isText(hex)) throw new Error('the edited value is not text');
        setDraft({ ...draft, text: format(hex, next) });
      }
      setChosen(next);
      setError('');
    } catch (problem) {
      setError(messageOf(problem));
    }
  };
  const write = (_: string, text?: string): Promise<unknown> =>
    change('api/keys', { ...place, key: detail.key, ...(text !== undefined && { value: parse(text, encoding) }) });
  return (
    <>
      <Choice
        label="Value encoding"
        value={encoding}
        options={ENCODINGS.filter((value) => value !== 'text' || mayBeText).map((value) => ({ value, text: value }))}
        onChange={(value) => recode(value as Encoding)}
      />
      {error === '' ? null : <p role="alert">{error}</p>}
      <Editor
        name={shorten(props.name, 200)}
        stored={{ text: format(detail.value, encoding), version: detail.value }}
        draft={[draft, setDraft]}
        exists={detail.found}
        isWritable={isWritable && detail.readOnly === undefined}
        isCut={isCut}
        write={write}
      />
      {isCut ? (
        <p class="quiet">
          Only the first {bytes(detail.value.length / 2)} are shown.{' '}
          <a href={linkFrom(route, { whole: 'value' })}>Show all</a>
        </p>
      ) : null}
      {detail.readOnly === undefined ? null : <p class="quiet">The bytes are read-only: {detail.readOnly}.</p>}
      {detail.readOnly !== undefined || isWritable ? null : <EnableWrites purpose="edit keys" />}
    </>
  );
}

function Versions({
  route,
  versions,
}: {
  readonly route: Route;
  readonly versions: readonly KeyVersion[];
}): JSX.Element {
  return (
    <>
      <h3>Versions</h3>
      {versions.length === 0 ? <p class="note">None.</p> : null}
      {versions.length === 0 ? null : (
        <Table label="Versions" heads={['Committed', 'Type', 'Value', 'Commit timestamp', 'Start timestamp']}>
          {versions.map((version) => (
            <tr key={version.commitTs}>
              <th scope="row">{time(version.committedMs)}</th>
              <td>{version.kind}</td>
              <td>
                <Value shown={shownBytes(version)} whole={linkFrom(route, { whole: version.commitTs })} />
              </td>
              <td>{version.commitTs}</td>
              <td>{version.startTs}</td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
