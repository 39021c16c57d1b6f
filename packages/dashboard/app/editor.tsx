/** The editor of one value. It follows the stored value until the user types, and then keeps the user's text. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ActionButton } from './actions.tsx';
import { useUnsavedGuard } from './route.ts';

/** The parameters of the Entries and Keys pages that select the edited value. */
const IDENTITY = ['keyspace', 'mode', 'app', 'key'];

export interface Draft {
  readonly text: string;
  /** The version of the stored value with which the edit began. */
  readonly version: string;
}

export type DraftState = readonly [Draft | undefined, (draft: Draft | undefined) => void];

export const useDraft = (): DraftState => useState<Draft>();

export function Editor(props: {
  /** The key, for the question before a deletion. */
  readonly name: string;
  readonly stored: Draft;
  readonly draft: DraftState;
  readonly exists: boolean;
  readonly isWritable: boolean;
  /** Whether `stored` is only the beginning of the value, which can then be deleted but not edited. */
  readonly isCut?: boolean;
  /** Asked before the text is saved. */
  readonly saveQuestion?: string | undefined;
  /** Saves the text, or deletes the key if there is none. */
  readonly write: (version: string, text?: string) => Promise<unknown>;
}): JSX.Element {
  const { stored, isWritable, isCut = false } = props;
  const [draft, setDraft] = props.draft;
  const { text, version } = draft ?? stored;
  useUnsavedGuard(text !== stored.text, IDENTITY);
  const write = async (from: string, value?: string): Promise<void> => {
    await props.write(from, value);
    setDraft(undefined);
  };
  return (
    <>
      <textarea
        aria-label="Value"
        rows={Math.min(18, Math.max(6, text.split('\n', 18).length))}
        spellcheck={false}
        readOnly={!isWritable || isCut}
        value={text}
        onInput={(event) => setDraft({ text: event.currentTarget.value, version })}
      />
      {version === stored.version ? null : (
        <p class="note warn">
          The value has changed since you started editing.{' '}
          <button type="button" onClick={() => setDraft(undefined)}>
            Load the new value
          </button>
        </p>
      )}
      {isWritable ? (
        <p class="controls">
          <ActionButton
            text="Save"
            question={props.saveQuestion}
            isReversible
            done="Saved."
            isDisabled={isCut}
            action={() => write(version, text)}
          />
          <ActionButton
            text="Delete"
            question={`Delete ${props.name}?`}
            done="Deleted."
            isDisabled={!props.exists}
            action={() => write(stored.version)}
          />
        </p>
      ) : null}
    </>
  );
}
