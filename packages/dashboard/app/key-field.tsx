/** An input for a raw or transactional key, written as text, with escapes, in hex or as a tuple. */
import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { KeyMode } from '../src/api.ts';
import { parseApplicationKey } from './key-formats.ts';
import { ENCODINGS, type Encoding, parse } from './key-text.ts';
import { messageOf } from './live.ts';
import { SearchForm, Select } from './parts.tsx';

export const MODES = [
  { value: 'raw', text: 'raw' },
  { value: 'txn', text: 'transactional' },
] as const;

/** The forms in which the console displays the keys of tables and of apps. They are descriptions, not the keys' bytes. */
const TABLE_LABEL = /^(keyspace \d+: )?table (\S+|.+ (row|index|metadata)( .*)?)$/;
const APP_LABEL = /^(keyspace \d+: )?(".*": )?((expiry .* of )?(fence |lock |queue |waiter )?)\[.*\]$/;

/** Throws for a pasted label, which would otherwise name a new key that consists of the label's text. */
function rejectLabel(text: string, encoding: Encoding | 'tuple'): void {
  if (TABLE_LABEL.test(text.trim())) {
    throw new Error(
      "This is the label of a table's key, not its bytes. Find rows on the Tables page. " +
        `If the key is this text, enter it in hex: ${parse(text, 'text')}`,
    );
  }
  if (encoding === 'text' && APP_LABEL.test(text.trim())) {
    throw new Error(
      "This is the label of an app's key, not its bytes. For an entry, choose the encoding tuple. " +
        'If the key is this text, choose the encoding escaped.',
    );
  }
}

export function KeyField(props: {
  readonly label: string;
  readonly button: string;
  /** If absent, the user selects the mode. */
  readonly mode?: KeyMode;
  /** Whether the field initially expects a tuple key of the application API. */
  readonly isTuple?: boolean;
  /** Called with the key in hex. */
  readonly onKey: (key: string, mode: KeyMode) => void;
  /** If present, it is called with the text of a tuple, instead of `onKey`. */
  readonly onTuple?: (text: string) => void;
}): JSX.Element {
  const id = useId();
  const [text, setText] = useState('');
  const [encoding, setEncoding] = useState<Encoding | 'tuple'>(props.isTuple === true ? 'tuple' : 'text');
  const [mode, setMode] = useState<KeyMode>('raw');
  const [error, setError] = useState('');
  const submit = (): void => {
    try {
      rejectLabel(text, encoding);
      if (encoding !== 'tuple') props.onKey(parse(text, encoding), props.mode ?? mode);
      else if (props.onTuple === undefined) props.onKey(parseApplicationKey(text), 'txn');
      else props.onTuple(text);
      setError('');
    } catch (problem) {
      setError(messageOf(problem));
    }
  };
  return (
    <SearchForm onSearch={submit}>
      <span class="field">
        <label for={id}>{props.label}</label>
        <input
          id={id}
          value={text}
          placeholder={encoding === 'tuple' ? '"shop": ["users", "ada"]' : ''}
          spellcheck={false}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </span>
      <Select
        label="Encoding"
        value={encoding}
        options={[...ENCODINGS, 'tuple'].map((value) => ({ value, text: value }))}
        onChange={(value) => setEncoding(value as typeof encoding)}
      />
      {props.mode === undefined ? (
        <Select label="API" value={mode} options={MODES} onChange={(value) => setMode(value as KeyMode)} />
      ) : null}
      <button type="submit">{props.button}</button>
      {error === '' ? null : <span role="alert">{error}</span>}
    </SearchForm>
  );
}
