/** The overview page: cluster health, problems with their remedies, and the disk usage and traffic of each store. */
import type { JSX } from 'preact';
import type { Leaving, Overview, Problem, StoreRow } from '../src/api.ts';
import { bytes, count, plural, rate, span, time } from './format.ts';
import { useLive } from './live.ts';
import { Meter, State, Table } from './parts.tsx';
import { linkTo } from './route.ts';
import { TrafficChart } from './traffic-chart.tsx';

const LEVELS = { bad: 'Critical', warn: 'Warning', info: 'Info' } as const;
const STATES: Readonly<Record<StoreRow['state'], string>> = {
  Up: 'Up',
  Disconnected: 'Disconnected',
  Down: 'Down',
  Offline: 'Being removed',
  Tombstone: 'Removed',
};

/** The duration of two missed store heartbeats. */
const SILENT_MS = 20_000;

export function OverviewPage(): JSX.Element {
  const live = useLive<Overview>('api/overview');
  const { data } = live;
  if (data === undefined) return <State live={live} />;
  const { stores, regions, traffic } = data;
  const sum = (of: (store: StoreRow) => number): number => stores.reduce((total, store) => total + of(store), 0);
  const capacity = sum((store) => store.capacityBytes);
  const up = stores.filter(({ state }) => state === 'Up').length;
  return (
    <>
      <State live={live} />
      <Problems problems={data.problems} />
      <dl class="tiles">
        <Tile name="Stores up" value={`${up} of ${stores.length}`} />
        <Tile name="Data" value={bytes(sum((store) => store.usedBytes))} more="including replicas" />
        <Tile
          name="Disks"
          value={capacity === 0 ? '–' : bytes(capacity)}
          more={`${bytes(sum((s) => s.availableBytes))} free`}
        />
        <Tile name="Regions" value={count(regions)} more={plural(data.runningOperators, 'operator')} />
        <Tile name="Read" value={rate(sum((store) => store.readBytes))} />
        <Tile name="Written" value={rate(sum((store) => store.writtenBytes))} more="including replicas" />
      </dl>
      <h2>Traffic</h2>
      <TrafficChart traffic={traffic} />
      <h2>Stores</h2>
      <Stores stores={stores} />
      {stores.map(({ id, leaving }) => leaving && <LeavingStore key={id} id={id} leaving={leaving} />)}
      <p class="quiet">
        Cluster {data.clusterId}, placement driver {data.version}, as of {time(data.nowMs)}
      </p>
    </>
  );
}

function Tile({
  name,
  value,
  more,
}: {
  readonly name: string;
  readonly value: string;
  readonly more?: string;
}): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {value} {more === undefined ? null : <small>{more}</small>}
      </dd>
    </div>
  );
}

function Problems({ problems }: { readonly problems: readonly Problem[] }): JSX.Element {
  if (problems.length === 0) return <p class="note good">The cluster is healthy.</p>;
  return (
    <ul class="problems" aria-label="Problems">
      {problems.map(({ level, what, todo, link }) => (
        <li key={what} class={level}>
          <b>{LEVELS[level]}</b>
          <span>
            <strong>{what}</strong> {todo} {link === undefined ? null : <a href={link}>Show</a>}
          </span>
        </li>
      ))}
    </ul>
  );
}

function Stores({ stores }: { readonly stores: readonly StoreRow[] }): JSX.Element {
  return (
    <Table
      label="Stores"
      heads={['Store', 'State', 'Disk', 'Leaders', 'Regions', 'Read', 'Written', 'Version', 'Labels']}
    >
      {stores.map((store) => {
        const used = store.capacityBytes === 0 ? 0 : 1 - store.availableBytes / store.capacityBytes;
        return (
          <tr key={store.id}>
            <th scope="row">
              <a href={linkTo('regions', { store: store.id })}>{store.id}</a> <small>{store.address}</small>
            </th>
            <td>
              <span class={`state ${store.state}`}>{STATES[store.state]}</span>
              {store.silentMs < SILENT_MS ? null : <small> {span(store.silentMs)} ago</small>}
            </td>
            <td>
              <Meter share={used} text={`${Math.round(used * 100)} % of ${bytes(store.capacityBytes)}`} />
            </td>
            <td>{store.leaders}</td>
            <td>{store.regions}</td>
            <td>{rate(store.readBytes)}</td>
            <td>{rate(store.writtenBytes)}</td>
            <td>{store.version}</td>
            <td>{store.labels.join(', ')}</td>
          </tr>
        );
      })}
    </Table>
  );
}

/** Shows the progress of a store's removal and why regions remain on it. */
function LeavingStore({ id, leaving }: { readonly id: number; readonly leaving: Leaving }): JSX.Element {
  const { done, reasons, mibPerSecond, leftSeconds, isSample } = leaving;
  const speed =
    leftSeconds === undefined ? 'no progress' : `${rate(mibPerSecond * 2 ** 20)}, ${span(leftSeconds * 1000)} left`;
  return (
    <section>
      <h2>Removal of store {id}</h2>
      <Meter share={done} text={`${Math.floor(done * 100)} % moved; ${speed}`} />
      <ul>
        {reasons.map(({ why, regions, example }) => (
          <li key={why}>
            {plural(regions, 'region')}: {why} (<a href={linkTo('regions', { id: example })}>region {example}</a>)
          </li>
        ))}
      </ul>
      {isSample ? <p class="quiet">Based on a sample of 100 regions.</p> : null}
    </section>
  );
}
