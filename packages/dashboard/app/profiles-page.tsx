/** The flame graph page: CPU and heap profiles of a store or of PD from the last day. */
import type { JSX } from 'preact';
import type { Flame, Overview } from '../src/api.ts';
import { FlameGraph } from './flame-graph.tsx';
import { localTime } from './format.ts';
import { useLive } from './live.ts';
import { Choice, Select, State } from './parts.tsx';
import { go, queryOf, type Route } from './route.ts';

const KINDS = [
  { value: 'cpu', text: 'CPU' },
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
  const { storeIds, isEmbedded = false } = useLive<Overview>('api/overview', EVERY_MS).data ?? {};
  const store = params.get('store') ?? String(storeIds?.[0] ?? 0);
  const [kind, minutes] = [params.get('kind') ?? 'cpu', params.get('minutes') ?? '5'];
  // The URL has the time in UTC, so that a link shows the same period in every time zone.
  const untilMs = Date.parse(params.get('until') ?? '') || undefined;
  const until = untilMs === undefined ? '' : localTime(untilMs);
  const query = queryOf({ store, kind, minutes, until: untilMs });
  const live = useLive<Flame>(storeIds === undefined || isEmbedded ? undefined : `api/flame?${query}`, EVERY_MS);
  const { data } = live;
  if (isEmbedded) {
    return (
      <p class="note">
        An embedded database does not profile the process of its application. Use <code>node --cpu-prof</code> for that.
      </p>
    );
  }
  return (
    <>
      <div class="controls">
        <Select
          label="Server"
          value={store}
          options={[
            ...(storeIds ?? []).map((id) => ({ value: String(id), text: `store ${id}` })),
            { value: '0', text: 'placement driver' },
          ]}
          onChange={(value) => go(route, { store: value, zoom: undefined })}
        />
        <Choice
          label="Profile"
          value={kind}
          options={KINDS}
          onChange={(value) => go(route, { kind: value, zoom: undefined })}
        />
        <Choice label="Duration" value={minutes} options={SPANS} onChange={(value) => go(route, { minutes: value })} />
        <span class="field">
          <label for="profiles-until">Until</label>
          <input
            id="profiles-until"
            type="datetime-local"
            value={until}
            max={localTime(Date.now())}
            onChange={(event) => go(route, { until: new Date(event.currentTarget.value).toJSON() ?? undefined })}
          />
          {until === '' ? 'now' : null}
        </span>
      </div>
      <State live={live} />
      {data === undefined ? null : <Graph route={route} flame={data} kind={kind} />}
    </>
  );
}

function Graph({
  route,
  flame,
  kind,
}: {
  readonly route: Route;
  readonly flame: Flame;
  readonly kind: string;
}): JSX.Element {
  const { state, why, root, found, used } = flame;
  if (state === 'older') return <p class="note">This store runs an older version that does not record profiles.</p>;
  if (state !== 'ok') return <p class="note warn">Failed to load profiles: {why}.</p>;
  if (root.value === 0) {
    const when =
      kind === 'heap'
        ? 'Memory is sampled every half hour, unless the heap is large.'
        : 'A CPU profile is saved for each busy minute.';
    return <p class="note">No profiles exist for this period. {when}</p>;
  }
  return (
    <>
      <FlameGraph route={route} root={root} untilMs={flame.untilMs} isBytes={kind === 'heap'} />
      {used < found ? (
        <p class="quiet">
          Based on {used} of {found} profiles, sampled evenly over the period.
        </p>
      ) : null}
    </>
  );
}
