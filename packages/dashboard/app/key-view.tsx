/** The details of one key: its editable value, its MVCC versions and its lock. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { KeyChange, KeyDetail } from '../src/api.ts';
import { bytes, span, time } from './format.ts';
import { applicationValue, type TableNames } from './key-formats.ts';
import { ENCODINGS, type Encoding, format, isText, parse, shorten, showKey, showValue } from './key-text.ts';
import { change, messageOf, useLive } from './live.ts';
import { Choice, State, Table } from './parts.tsx';
import { linkTo } from './route.ts';

interface Props {
  readonly hex: string;
  readonly query: string;
  readonly names: TableNames;
  readonly place: Pick<KeyChange, 'mode' | 'keyspace'>;
  readonly isWritable: boolean;
  readonly onClose: () => void;
}

export function KeyView({ hex, query, names, place, isWritable, onClose }: Props): JSX.Element {
  const live = useLive<KeyDetail>(`api/keys/${hex}?${query}`, 3000);
  const { data } = live;
  const decoded = data && applicationValue(hex, data.value);
  return (
    <section class="card" aria-label="Key details">
      <h2>
        <code>{shorten(showKey(hex, names), 80)}</code>{' '}
        <button type="button" onClick={onClose}>
          Close
        </button>
      </h2>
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
            {decoded?.expiresMs === undefined ? null : `, ${expiryText(decoded.expiresMs)}`}
            {data.ttlSeconds === undefined ? null : `, expires in ${span(data.ttlSeconds * 1000)}`}
          </p>
          {data.lock === undefined ? null : (
            <p class="note warn">
              Locked by transaction {data.lock.startTs} since {time(data.lock.startedMs)} ({data.lock.kind}). Its
              primary key is <code>{shorten(showKey(data.lock.primary, names))}</code>.
            </p>
          )}
          {decoded === undefined ? (
            <Value detail={data} place={place} isWritable={isWritable} />
          ) : (
            <>
              <textarea aria-label="Decoded value" rows={3} readOnly value={decoded.text} />
              <details>
                <summary>Stored bytes</summary>
                <Value detail={data} place={place} isWritable={isWritable} />
              </details>
            </>
          )}
          {data.versions === undefined ? null : <Versions hex={hex} versions={data.versions} />}
        </>
      )}
    </section>
  );
}

export function expiryText(expiresMs: number): string {
  return `${expiresMs > Date.now() ? 'expires' : 'expired'} at ${time(expiresMs)}`;
}

type ValueProps = Pick<Props, 'place' | 'isWritable'> & { readonly detail: KeyDetail };

function Value({ detail, place, isWritable }: ValueProps): JSX.Element {
  const [encoding, setEncoding] = useState<Encoding>(isText(detail.value) ? 'text' : 'escaped');
  /** The stored value from which the editor's text was derived. */
  const [base, setBase] = useState(detail.value);
  const [text, setText] = useState(format(detail.value, encoding));
  const [said, setSaid] = useState('');
  const takeNew = (): void => {
    const shown = encoding === 'text' && !isText(detail.value) ? 'escaped' : encoding;
    setEncoding(shown);
    setBase(detail.value);
    setText(format(detail.value, shown));
  };
  const isNew = detail.value !== base;
  // Another client has changed the value. Show the new value, unless the user has unsaved edits.
  useEffect(() => {
    if (isNew && text === format(base, encoding)) takeNew();
  });
  const isWhole = detail.value.length === detail.valueBytes * 2;
  const make = async (value: string | undefined): Promise<void> => {
    try {
      await change('api/keys', { ...place, key: detail.key, ...(value === undefined ? {} : { value }) });
      setBase(value ?? '');
      if (value === undefined) setText('');
      setSaid(value === undefined ? 'Deleted.' : 'Saved.');
    } catch (error) {
      setSaid(messageOf(error));
    }
  };
  const save = (): void => {
    try {
      void make(parse(text, encoding));
    } catch (error) {
      setSaid(messageOf(error));
    }
  };
  const recode = (next: string): void => {
    try {
      setText(format(parse(text, encoding), next as Encoding));
      setEncoding(next as Encoding);
      setSaid('');
    } catch (error) {
      setSaid(messageOf(error));
    }
  };
  return (
    <>
      <Choice
        label="Value encoding"
        value={encoding}
        options={ENCODINGS.filter((value) => value !== 'text' || isText(detail.value)).map((value) => ({
          value,
          text: value,
        }))}
        onChange={recode}
      />
      <textarea
        aria-label="Value"
        rows={6}
        spellcheck={false}
        readOnly={!isWritable || !isWhole}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      {isWhole ? null : <p class="quiet">Only the first {bytes(detail.value.length / 2)} are shown.</p>}
      {isWritable ? (
        <p class="controls">
          <button type="button" disabled={!isWhole} onClick={save}>
            Save
          </button>
          <button type="button" class="danger" disabled={!detail.found} onClick={() => void make(undefined)}>
            Delete
          </button>
        </p>
      ) : (
        <p class="quiet">
          To edit keys,{' '}
          <a href={linkTo('settings', { find: 'dashboard.allow-writes' })}>enable writes in the settings</a>.
        </p>
      )}
      {isNew && said === '' ? (
        <p class="note warn">
          The value has changed since you started editing.{' '}
          <button type="button" onClick={takeNew}>
            Load the new value
          </button>
        </p>
      ) : null}
      <p role="status">{said}</p>
    </>
  );
}

function Versions(props: { readonly hex: string; readonly versions: NonNullable<KeyDetail['versions']> }): JSX.Element {
  const { hex, versions } = props;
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
                <code>{version.value === undefined ? '' : shorten(showValue(hex, version.value), 60)}</code>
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
