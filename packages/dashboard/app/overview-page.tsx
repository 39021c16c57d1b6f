/** The overview page: cluster health, problems with their remedies, the load of the last hour, and the stores. */
import type { JSX } from 'preact';
import { type Leaving, type Overview, type Problem, REGIONS_NOT_CHECKED, type StoreRow } from '../src/api.ts';
import { bytes, count, latency, percent, perSecond, rate, span, time } from './format.ts';
import { useLive } from './live.ts';
import { errorRate, LoadCharts } from './load-charts.tsx';
import { Meter, Select, State, Table } from './parts.tsx';
import { plural } from './plural.ts';
import { go, linkTo, type Route } from './route.ts';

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

export function OverviewPage({ route }: { readonly route: Route }): JSX.Element {
  const page = route.params.get('page');
  const live = useLive<Overview>(page === null ? 'api/overview' : `api/overview?page=${encodeURIComponent(page)}`);
  const { data } = live;
  if (data === undefined) return <State live={live} />;
  const { stores, storeIds, totals, regions, disks, isEmbedded, backups, lastBackupMs, copy } = data;
  return (
    <>
      <State live={live} />
      <Problems problems={data.problems} hasStores={totals.up > 0} subject={isEmbedded ? 'database' : 'cluster'} />
      <dl class="tiles">
        <Tile name="Stores up" value={`${totals.up} of ${storeIds.length}`} />
        <Tile name="Data" value={bytes(totals.usedBytes)} more="including replicas" />
        <Tile
          name="Disk space"
          value={disks.count === 0 ? '–' : bytes(disks.capacityBytes)}
          more={`${bytes(disks.availableBytes)} free, ${plural(disks.count, 'disk')}`}
        />
        <Tile name="Regions" value={count(regions)} more={plural(data.runningOperators, 'operator')} />
        <Tile name="Read" value={rate(totals.readBytes)} />
        <Tile name="Written" value={rate(totals.writtenBytes)} more="including replicas" />
        <Tile
          name="Last backup"
          value={lastBackupMs === undefined ? 'none' : time(lastBackupMs)}
          more={
            lastBackupMs === undefined ? 'has been recorded' : `${span(Math.max(0, data.nowMs - lastBackupMs))} ago`
          }
        />
        {backups && (
          <Tile
            name={backups.restorableFromMs === undefined ? 'Log backup up to' : 'Restorable up to'}
            value={time(backups.restorableToMs ?? backups.logUpToMs)}
            more={
              backups.restorableFromMs === undefined ? 'needs a full backup' : `from ${time(backups.restorableFromMs)}`
            }
          />
        )}
        {backups?.verifiedMs !== undefined && (
          <Tile name="Backups verified" value={time(backups.verifiedMs)} more="equal to the cluster" />
        )}
        {copy?.verifiedMs !== undefined && (
          <Tile name="Copy verified" value={time(copy.verifiedMs)} more="equal to the source" />
        )}
        {copy && (
          <Tile
            name="Read-only copy"
            value={copy.isLoading ? 'loading' : `${(copy.lagMs / 1000).toFixed(1)} s behind`}
            more={`of ${copy.source}`}
          />
        )}
      </dl>
      <LoadCharts route={route} overview={data} />
      <h2>Stores</h2>
      {data.pages === 1 ? null : (
        <div class="controls">
          <Select
            label="Page"
            value={String(data.page)}
            options={Array.from({ length: data.pages }, (_, i) => ({
              value: String(i),
              text: `${i + 1} of ${data.pages}`,
            }))}
            onChange={(chosen) => go(route, { page: chosen })}
          />
        </div>
      )}
      <Stores stores={stores} isEmbedded={isEmbedded} />
      <MemoryHolders stores={stores} />
      {stores.map(({ id, leaving }) => leaving && <LeavingStore key={id} id={id} leaving={leaving} />)}
      <p class="quiet">
        Tessera {data.version}, {isEmbedded ? 'embedded' : `cluster ${data.clusterId}`}, as of {time(data.nowMs)}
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

function Problems(props: {
  readonly problems: readonly Problem[];
  readonly hasStores: boolean;
  readonly subject: string;
}): JSX.Element {
  const { problems, subject } = props;
  return (
    <>
      {props.hasStores && problems.every(({ level, what }) => level === 'info' && what !== REGIONS_NOT_CHECKED) ? (
        <p class="note good">The {subject} is healthy.</p>
      ) : null}
      {problems.length === 0 ? null : (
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
      )}
    </>
  );
}

const STORE_HEADS = [
  'Store',
  'State',
  'Requests',
  'p99',
  'Errors',
  'CPU',
  'Memory',
  'Read / written',
  'Disk',
  'Leaders / regions',
  'Version',
];

function Cell(props: { readonly value: number | undefined; readonly format: (value: number) => string }): JSX.Element {
  return <td class="short">{props.value === undefined ? '–' : props.format(props.value)}</td>;
}

function Stores({ stores, isEmbedded }: Pick<Overview, 'stores' | 'isEmbedded'>): JSX.Element {
  return (
    <Table label="Stores" heads={STORE_HEADS}>
      {stores.map((store) => {
        const used = store.capacityBytes === 0 ? 0 : 1 - store.availableBytes / store.capacityBytes;
        return (
          <tr key={store.id}>
            <th scope="row">
              <a href={linkTo('regions', { store: store.id })}>{store.id}</a>{' '}
              <small>{isEmbedded ? 'embedded' : store.address}</small>
              <small class="labels">{store.labels.join(', ')}</small>
            </th>
            <td>
              <span class={`state ${store.state}`}>{STATES[store.state]}</span>
              {store.silentMs < SILENT_MS ? null : <small> {span(store.silentMs)} ago</small>}
            </td>
            <Cell value={store.load?.requests} format={perSecond} />
            <Cell value={store.load?.p99Ms} format={latency} />
            <Cell value={store.load && errorRate(store.load)} format={perSecond} />
            <Cell value={store.load?.cpuCores} format={percent} />
            <Cell value={store.load?.memoryBytes} format={bytes} />
            <td class="short">
              {rate(store.readBytes)} <br /> {rate(store.writtenBytes)}
            </td>
            <td>
              <Meter share={used} text={`${Math.round(used * 100)} % of ${bytes(store.capacityBytes)}`} />
            </td>
            <td class="short">
              {store.leaders} / {store.regions}
            </td>
            <td>{store.version}</td>
          </tr>
        );
      })}
    </Table>
  );
}

/** Shows what holds the memory of each store. The last values of a store that is down may explain why it is. */
function MemoryHolders({ stores }: Pick<Overview, 'stores'>): JSX.Element | null {
  const reporting = stores.filter(({ memoryHolders }) => memoryHolders.length > 0);
  if (reporting.length === 0) return null;
  return (
    <>
      <h2>Memory</h2>
      <Table label="Memory" heads={['Store', 'Held at the last heartbeat']}>
        {reporting.map(({ id, memoryHolders }) => (
          <tr key={id}>
            <th scope="row">{id}</th>
            <td>{memoryHolders.map((holder) => `${holder.name} ${bytes(holder.bytes)}`).join(', ')}</td>
          </tr>
        ))}
      </Table>
    </>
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
