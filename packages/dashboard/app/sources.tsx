/** Lists the stores that did not respond to a request, with the reason. */
import type { JSX } from 'preact';
import type { SourceState } from '../src/api.ts';

export function Sources(props: {
  readonly sources: readonly SourceState[];
  readonly what: string;
}): JSX.Element | null {
  const missing = props.sources.filter(({ state }) => state !== 'ok');
  if (missing.length === 0) return null;
  return (
    <ul class="problems" aria-label="Stores that did not respond">
      {missing.map(({ storeId, state, why }) => (
        <li key={storeId} class={state === 'older' ? 'info' : 'warn'}>
          <b>Store {storeId}</b>
          <span>
            {state === 'older'
              ? `runs an older version that does not report ${props.what}.`
              : `did not respond: ${why ?? ''}.`}
          </span>
        </li>
      ))}
    </ul>
  );
}
