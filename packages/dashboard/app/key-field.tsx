/** An input for a raw or transactional key, written as text, with escapes, in hex or as a tuple. */
import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { KeyMode } from '../src/api.ts';
import { parseApplicationKey } from './key-formats.ts';
import { ENCODINGS, type Encoding, parse } from './key-text.ts';
import { messageOf } from './live.ts';
import { Select } from './parts.tsx';

export const MODES = [
  { value: 'raw', text: 'raw' },
  { value: 'txn', text: 'transactional' },
] as const;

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
  const submit = (event: Event): void => {
    event.preventDefault();
    try {
      if (encoding !== 'tuple') props.onKey(parse(text, encoding), props.mode ?? mode);
      else if (props.onTuple === undefined) props.onKey(parseApplicationKey(text), 'txn');
      else props.onTuple(text);
      setError('');
    } catch (problem) {
      setError(messageOf(problem));
    }
  };
  return (
    <form class="controls" onSubmit={submit}>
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
    </form>
  );
}
