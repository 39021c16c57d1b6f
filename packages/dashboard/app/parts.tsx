/** Components that several pages share. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';
import type { Shown } from '../src/api.ts';
import { formatName } from './literal.ts';
import { type Live, reload } from './live.ts';

/** Shows the loading, error or empty state of a polled request. */
export function State({
  live,
  empty,
}: {
  readonly live: Live<unknown>;
  readonly empty?: string | undefined;
}): JSX.Element | null {
  if (live.error !== undefined) {
    return (
      <p class="note bad" role="alert">
        {live.data === undefined ? '' : 'Showing stale data: '}
        {live.error}
      </p>
    );
  }
  if (live.data === undefined) return <p class="note">Loading…</p>;
  return empty === undefined ? null : <p class="note">{empty}</p>;
}

/** A value in a list. `whole` is the link that opens it if it is truncated. */
export function Value({ shown, whole }: { readonly shown: Shown; readonly whole: string }): JSX.Element {
  return (
    <div class="value">
      <code>{shown.text}</code>
      {shown.isCut ? (
        <>
          … <a href={whole}>Show all</a>
        </>
      ) : null}
    </div>
  );
}

/** The name of an app, a queue or a repeating job. */
export function Name({ name }: { readonly name: string }): JSX.Element {
  const text = formatName(name);
  return text === name ? <span>{name}</span> : <code>{text}</code>;
}

/** A form that selects what the page shows. Submitting it queries again, even if the selection is unchanged. */
export function SearchForm(props: {
  readonly label?: string;
  readonly onSearch: (form: HTMLFormElement) => void;
  readonly children: ComponentChildren;
}): JSX.Element {
  const submit = (event: Event): void => {
    event.preventDefault();
    props.onSearch(event.currentTarget as HTMLFormElement);
    void reload();
  };
  return (
    <form class="controls" aria-label={props.label} onSubmit={submit}>
      {props.children}
    </form>
  );
}

/** The details of an item of a list. They open next to the list, wherever it is scrolled, and take the focus. */
export function Panel(props: {
  readonly label: string;
  readonly title: ComponentChildren;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}): JSX.Element {
  const panel = useRef<HTMLElement>(null);
  useEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    panel.current?.focus({ preventScroll: true });
    return () => {
      if (opener?.tagName === 'A') opener.focus({ preventScroll: true });
    };
  }, []);
  return (
    <section ref={panel} class="card panel" aria-label={props.label} tabIndex={-1}>
      <div class="heading">
        <h2>{props.title}</h2>
        <button type="button" onClick={props.onClose}>
          Close
        </button>
      </div>
      {props.children}
    </section>
  );
}

/** A table that scrolls in its own box on narrow screens. */
export function Table(props: {
  readonly label: string;
  readonly heads: readonly (string | JSX.Element)[];
  readonly children: ComponentChildren;
  /** Whether the cells of a row are stacked vertically on a phone. */
  readonly isStacked?: boolean;
}): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll it with the arrow keys
    <section class="scroll" tabIndex={0} aria-label={props.label}>
      <table class={props.isStacked === true ? 'stacked' : undefined}>
        <thead>
          <tr>
            {props.heads.map((head, i) => (
              <th key={i} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{props.children}</tbody>
      </table>
    </section>
  );
}

export interface Option {
  readonly value: string;
  readonly text: string;
}

export function Select(props: {
  readonly label: string;
  readonly value: string;
  readonly options: readonly Option[];
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const id = useId();
  return (
    <span class="field">
      <label for={id}>{props.label}</label>
      <select id={id} value={props.value} onChange={(event) => props.onChange(event.currentTarget.value)}>
        {props.options.map(({ value, text }) => (
          <option key={value} value={value}>
            {/* An option collapses consecutive spaces, whatever its style is. */}
            {text.replace(/ (?= )/g, '\u00a0')}
          </option>
        ))}
      </select>
    </span>
  );
}

/** A radio group for a small number of options. */
export function Choice(props: {
  readonly label: string;
  readonly value: string;
  readonly options: readonly Option[];
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const name = useId();
  return (
    <fieldset class="choice">
      <legend>{props.label}</legend>
      {props.options.map(({ value, text }) => (
        <label key={value}>
          <input type="radio" name={name} checked={value === props.value} onChange={() => props.onChange(value)} />
          <span>{text}</span>
        </label>
      ))}
    </fieldset>
  );
}

/** A usage bar. `share` ranges from 0 to 1. */
export function Meter({ share, text }: { readonly share: number; readonly text: string }): JSX.Element {
  return (
    <span class="meter">
      <meter min={0} max={1} high={0.8} value={share} aria-label={text} />
      <span>{text}</span>
    </span>
  );
}
