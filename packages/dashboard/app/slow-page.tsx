/** The slow request page, for all stores or for one. */
import type { JSX } from 'preact';
import type { SlowRequest, SlowRequests } from '../src/api.ts';
import { span, time } from './format.ts';
import { shorten, show } from './key-text.ts';
import { useLive } from './live.ts';
import { Choice, Select, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';
import { Sources } from './sources.tsx';

const SPANS = [
  { value: '10', text: '10 minutes' },
  { value: '60', text: '1 hour' },
  { value: '1440', text: '1 day' },
];

export function SlowPage({ route }: { readonly route: Route }): JSX.Element {
  const minutes = route.params.get('minutes') ?? '10';
  const store = route.params.get('store') ?? '';
  // Round to whole minutes. Otherwise every response would change the URL and trigger another request.
  const since = (Math.floor(Date.now() / 60_000) - Number(minutes)) * 60_000;
  const live = useLive<SlowRequests>(`api/slow?since=${since}&limit=500&store=${Number(store) || 0}`, 5000);
  const { data } = live;
  const requests = data?.requests ?? [];
  return (
    <>
      <div class="controls">
        <Choice label="Period" value={minutes} options={SPANS} onChange={(value) => go(route, { minutes: value })} />
        <Select
          label="Store"
          value={store}
          options={[
            { value: '', text: 'all' },
            ...(data?.sources ?? []).map(({ storeId }) => ({ value: String(storeId), text: String(storeId) })),
          ]}
          onChange={(value) => go(route, { store: value })}
        />
      </div>
      <State live={live} />
      {data === undefined ? null : (
        <>
          <Sources sources={data.sources} what="slow requests" />
          {requests.length === 0 ? (
            <p class="note">
              No request exceeded <code>slow-log-threshold</code> (one second by default). You can change it in the{' '}
              <a href={linkTo('settings')}>settings</a>.
            </p>
          ) : null}
          {requests.length === 0 ? null : (
            <Table
              label="Slowest requests"
              isStacked
              heads={['Duration', 'Main cause', 'Request', 'Key', 'Time', 'Store', 'Region', 'Details']}
            >
              {requests.map((request, i) => (
                <Row key={i} request={request} />
              ))}
            </Table>
          )}
        </>
      )}
    </>
  );
}

/** Descriptions of the non-overlapping stages of a request. */
const PARTS: Readonly<Record<string, string>> = {
  latchWaitMs: 'latch wait (other requests on the same keys)',
  lockWaitMs: 'lock wait (another transaction)',
  throttleMs: 'flow control (compaction backlog)',
  proposeMs: 'propose wait (busy store)',
  commitMs: 'Raft replication',
  applyMs: 'applying to the storage engine',
  snapshotMs: 'snapshot wait (confirming the leader)',
  scheduleWaitMs: 'queued after other long reads',
  blockReadMs: 'disk reads',
  processMs: 'processing',
};

function longestPart(details: SlowRequest['details']): string {
  const numbers = new Map(Object.entries(details ?? {}).map(([name, value]) => [name, Number(value)]));
  const part = (name: string): number => numbers.get(name) ?? 0;
  const [longest] = Object.keys(PARTS).sort((a, b) => part(b) - part(a));
  if (longest === undefined || part(longest) === 0) return '';
  // Replication and the local sync run concurrently, so the disk is the cause only if the sync took about as long.
  const isDisk = longest === 'commitMs' && part('persistMs') > 0.9 * part('commitMs');
  return isDisk ? 'disk sync' : (PARTS[longest] ?? '');
}

function Row({ request }: { readonly request: SlowRequest }): JSX.Element {
  const { durationMs, type, time: at, storeId, regionId, key, startTs, details } = request;
  return (
    <tr>
      <th scope="row">{span(durationMs)}</th>
      <td>{longestPart(details)}</td>
      <td>{type}</td>
      <td>
        {key === undefined ? null : <code>{shorten(show(key))}</code>}
        {startTs === undefined ? null : <small> transaction {startTs}</small>}
      </td>
      <td>{time(at)}</td>
      <td>store {storeId}</td>
      <td>
        <a href={linkTo('regions', { id: regionId })}>region {regionId}</a>
      </td>
      <td>
        <div class="details">
          {Object.entries(details ?? {}).map(([name, value]) => (
            <span key={name}>
              {name} <b>{typeof value === 'number' ? Math.round(value * 100) / 100 : JSON.stringify(value)}</b>
            </span>
          ))}
        </div>
      </td>
    </tr>
  );
}
