/** The events page: recent failovers, repairs and changes, and the users who made them. */
import type { JSX } from 'preact';
import type { ClusterEvent } from '../src/api.ts';
import { time } from './format.ts';
import { useLive } from './live.ts';
import { Select, State, Table } from './parts.tsx';
import { go, type Route } from './route.ts';

const KINDS: Readonly<Record<ClusterEvent['kind'], string>> = {
  failover: 'Failover',
  repair: 'Repair',
  copy: 'Copy',
  membership: 'Membership',
  setting: 'Setting',
  user: 'User',
};
const OPTIONS = [{ value: '', text: 'All' }, ...Object.entries(KINDS).map(([value, text]) => ({ value, text }))];

export function EventsPage({ route }: { readonly route: Route }): JSX.Element {
  const live = useLive<ClusterEvent[]>('api/events');
  const kind = route.params.get('kind') ?? '';
  const events = (live.data ?? []).filter((event) => kind === '' || event.kind === kind);
  return (
    <>
      <div class="controls">
        <Select label="Kind" value={kind} options={OPTIONS} onChange={(value) => go(route, { kind: value })} />
      </div>
      <State live={live} empty={events.length === 0 ? 'There are no such events.' : undefined} />
      {events.length === 0 ? null : (
        <Table label="Events" heads={['Time', 'Kind', 'Event', 'User']} isStacked={true}>
          {events.map((event) => (
            <tr key={event.id}>
              <th scope="row">{time(event.atMs)}</th>
              <td>{KINDS[event.kind]}</td>
              <td>{event.what}</td>
              <td>{event.user}</td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
