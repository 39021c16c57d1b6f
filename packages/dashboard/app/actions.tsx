/** Buttons that change data, and the message that reports their outcome wherever the page is scrolled. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from './live.ts';
import { linkTo } from './route.ts';

interface Outcome {
  readonly text: string;
  readonly isFailure: boolean;
}

/** A failure stays until the user dismisses it, navigates or makes another change. */
const SUCCESS_SHOWN_MS = 8000;
let report: (outcome: Outcome | undefined) => void = () => undefined;

export function Outcomes(): JSX.Element {
  const [outcome, setOutcome] = useState<Outcome>();
  useEffect(() => {
    report = setOutcome;
    addEventListener('hashchange', () => setOutcome(undefined));
  }, []);
  useEffect(() => {
    if (outcome?.isFailure !== false) return;
    const timer = setTimeout(() => setOutcome(undefined), SUCCESS_SHOWN_MS);
    return () => clearTimeout(timer);
  }, [outcome]);
  return (
    <div class="outcome" role="status">
      {outcome && (
        <p class={`note ${outcome.isFailure ? 'bad' : 'good'}`}>
          <span>{outcome.text}</span>
          <button type="button" class="dismiss" onClick={() => setOutcome(undefined)}>
            Dismiss
          </button>
        </p>
      )}
    </div>
  );
}

export function ActionButton(props: {
  readonly text: string;
  /** What the action applies to, if the page has several buttons with this text. */
  readonly subject?: string;
  /** Asked before the action. Unless `isReversible` is set, the action is presented as one that cannot be undone. */
  readonly question?: string | undefined;
  readonly isReversible?: boolean;
  readonly isDisabled?: boolean;
  /** The message after the action has succeeded. */
  readonly done: string;
  readonly action: () => Promise<unknown>;
}): JSX.Element {
  const { text, subject, question, isReversible = false } = props;
  const isRunning = useRef(false);
  const run = async (event: MouseEvent): Promise<void> => {
    // The second click of a double click could hit the button that has moved into the place of the first one.
    if (event.detail > 1 || isRunning.current) return;
    if (question !== undefined && !confirm(isReversible ? question : `${question} This cannot be undone.`)) return;
    isRunning.current = true;
    report(undefined);
    try {
      await props.action();
      report({ text: props.done, isFailure: false });
    } catch (error) {
      report({ text: `${text} failed: ${messageOf(error)}`, isFailure: true });
    } finally {
      isRunning.current = false;
    }
  };
  return (
    <button
      type="button"
      class={question === undefined || isReversible ? undefined : 'danger'}
      aria-label={subject === undefined ? undefined : `${text} ${subject}`}
      disabled={props.isDisabled === true}
      onClick={(event) => void run(event)}
    >
      {text}
    </button>
  );
}

export function EnableWrites({ purpose }: { readonly purpose: string }): JSX.Element {
  return (
    <p class="quiet">
      To {purpose}, <a href={linkTo('settings', { find: 'dashboard.allow-writes' })}>enable writes in the settings</a>.
    </p>
  );
}
