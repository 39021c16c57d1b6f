/** What a store or the placement driver did with its time and memory within the last day, as a flame graph. */
import type { JSX } from 'preact';
import type { Flame, Overview } from '../src/api.ts';
import { FlameGraph } from './flame-graph.tsx';
import { localTime } from './format.ts';
import { useLive } from './live.ts';
import { Choice, Select, State } from './parts.tsx';
import { go, type Route } from './route.ts';

const KINDS = [
  { value: 'cpu', text: 'Time' },
  { value: 'heap', text: 'Memory' },
];
const SPANS = [
  { value: '5', text: '5 minutes' },
  { value: '60', text: '1 hour' },
  { value: '1440', text: '1 day' },
];
const EVERY_MS = 60_000;

export function ProfilesPage({ route }: { readonly route: Route }): JSX.Element {
  const { params } = route;
  const stores = useLive<Overview>('api/overview', EVERY_MS).data?.stores;
  const store = params.get('store') ?? String(stores?.[0]?.id ?? 0);
  const [kind, minutes, until] = [params.get('kind') ?? 'cpu', params.get('minutes') ?? '5', params.get('until') ?? ''];
  const query = new URLSearchParams({
    store,
    kind,
    minutes,
    ...(until === '' ? {} : { until: String(Date.parse(until)) }),
  });
  const live = useLive<Flame>(stores === undefined ? undefined : `api/flame?${query}`, EVERY_MS);
  const { data } = live;
  return (
    <>
      <div class="controls">
        <Select
          label="Of"
          value={store}
          options={[
            ...(stores ?? []).map(({ id }) => ({ value: String(id), text: `store ${id}` })),
            { value: '0', text: 'the placement driver' },
          ]}
          onChange={(value) => go(route, { store: value })}
        />
        <Choice label="What" value={kind} options={KINDS} onChange={(value) => go(route, { kind: value })} />
        <Choice label="During" value={minutes} options={SPANS} onChange={(value) => go(route, { minutes: value })} />
        <span class="field">
          <label for="profiles-until">until</label>
          <input
            id="profiles-until"
            type="datetime-local"
            value={until}
            max={localTime(Date.now())}
            onChange={(event) => go(route, { until: event.currentTarget.value })}
          />
          {until === '' ? 'now' : null}
        </span>
      </div>
      <State live={live} />
      {data === undefined ? null : <Graph flame={data} kind={kind} />}
    </>
  );
}

function Graph({ flame, kind }: { readonly flame: Flame; readonly kind: string }): JSX.Element {
  const { state, why, root, found, used } = flame;
  if (state === 'older') return <p class="note">This store is of an older version that keeps no profiles.</p>;
  if (state !== 'ok') return <p class="note warn">No answer: {why}.</p>;
  if (root.value === 0) {
    const when =
      kind === 'heap' ? 'Memory is sampled every half hour, unless the heap is large.' : 'Each minute makes one.';
    return <p class="note">There are no profiles of this time. {when}</p>;
  }
  return (
    <>
      <FlameGraph root={root} isBytes={kind === 'heap'} />
      {used < found ? (
        <p class="quiet">
          From {used} of {found} profiles, evenly over the time.
        </p>
      ) : null}
    </>
  );
}
