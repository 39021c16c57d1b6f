/** The slow request page: the requests of all stores or of one, grouped by type and cause. */
import type { JSX } from 'preact';
import type { SlowGroup, SlowRequest, SlowRequests } from '../src/api.ts';
import { span, time } from './format.ts';
import { shorten, showKey } from './key-text.ts';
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
  const live = useLive<SlowRequests>(
    `api/slow?since=${since}&limit=0&store=${Number(store) || 0}`,
    5000,
    `${minutes} ${store}`,
  );
  const { data } = live;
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
          {data.groups.length === 0 ? (
            <p class="note">
              No request exceeded <code>slow-log-threshold</code> (one second by default). You can change it in the{' '}
              <a href={linkTo('settings')}>settings</a>.
            </p>
          ) : (
            <Table label="Slow requests by type and cause" heads={GROUP_HEADS}>
              {data.groups.map((group) => (
                <Group key={groupId(group)} route={route} group={group} />
              ))}
            </Table>
          )}
        </>
      )}
    </>
  );
}

const groupId = ({ type, cause }: SlowGroup): string => `${type}: ${cause}`;

const GROUP_HEADS = ['Request', 'Main cause', 'Count', 'Median', 'Maximum', 'Last seen', 'Stores'];

/** A row that expands to the slowest requests of its group. */
function Group({ route, group }: { readonly route: Route; readonly group: SlowGroup }): JSX.Element {
  const isOpen = route.params.get('group') === groupId(group);
  const toggle = linkTo('slow', { ...Object.fromEntries(route.params), group: isOpen ? '' : groupId(group) });
  return (
    <>
      <tr class={isOpen ? 'selected' : undefined}>
        <th scope="row" class="short">
          <a href={toggle} aria-expanded={isOpen}>
            {isOpen ? '▾' : '▸'} {group.type}
          </a>
        </th>
        <td>{group.cause}</td>
        <td>{group.count}</td>
        <td>{span(group.medianMs)}</td>
        <td>{span(group.maxMs)}</td>
        <td>{time(group.lastMs)}</td>
        <td>{group.storeIds.join(', ')}</td>
      </tr>
      {isOpen ? (
        <tr class="selected">
          <td colSpan={GROUP_HEADS.length}>
            <Table label="Slowest requests" isStacked heads={['Duration', 'Key', 'Time', 'Store', 'Region', 'Details']}>
              {group.slowest.map((request, i) => (
                <Row key={i} request={request} />
              ))}
            </Table>
          </td>
        </tr>
      ) : null}
    </>
  );
}

function Row({ request }: { readonly request: SlowRequest }): JSX.Element {
  const { durationMs, time: at, storeId, regionId, key, startTs, details } = request;
  return (
    <tr>
      <th scope="row">{span(durationMs)}</th>
      <td>
        {key === undefined ? null : <code title={showKey(key)}>{shorten(showKey(key))}</code>}
        {startTs === undefined ? null : <small class="labels">transaction {startTs}</small>}
      </td>
      <td>{time(at)}</td>
      <td class="short">store {storeId}</td>
      <td class="short">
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
