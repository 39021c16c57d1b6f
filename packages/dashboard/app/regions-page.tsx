/** The regions page: where replicas and leaders are placed, and why a region is or is not being scheduled. */
import type { JSX } from 'preact';
import type { KeyMode, Overview, RegionDetail, RegionList } from '../src/api.ts';
import { count, rate } from './format.ts';
import { KeyField } from './key-field.tsx';
import type { TableNames } from './key-formats.ts';
import { showRange, toBoundary } from './key-text.ts';
import { useLive } from './live.ts';
import { Panel, Select, State, Table } from './parts.tsx';
import { plural } from './plural.ts';
import { OperatorTable, Peers } from './region-parts.tsx';
import { go, linkTo, type Route } from './route.ts';
import { useNamesFor } from './tables-page.tsx';

const SORTS = [
  { value: '', text: 'by key' },
  { value: 'written', text: 'most written' },
  { value: 'read', text: 'most read' },
  { value: 'size', text: 'largest' },
];

export function RegionsPage({ route }: { readonly route: Route }): JSX.Element {
  const { params } = route;
  const of = (name: string): string => params.get(name) ?? '';
  const limit = Number(of('limit')) || 100;
  const query = new URLSearchParams();
  for (const name of ['store', 'state', 'sort', 'from', 'to']) if (of(name) !== '') query.set(name, of(name));
  const live = useLive<RegionList>(`api/regions?${query}&limit=${limit}`, 5000, String(query));
  const storeIds = useLive<Overview>('api/overview', 60_000).data?.storeIds ?? [];
  const { data } = live;
  const names = useNamesFor(data?.regions.flatMap(({ startKey, endKey }) => [startKey, endKey]));
  return (
    <>
      {of('id') === '' ? null : (
        <Detail key={of('id')} id={of('id')} names={names} onClose={() => go(route, { id: undefined })} />
      )}
      <div class="controls">
        <Select
          label="Store"
          value={of('store')}
          options={[{ value: '', text: 'all' }, ...storeIds.map((id) => ({ value: String(id), text: String(id) }))]}
          onChange={(store) => go(route, { store })}
        />
        <Select
          label="State"
          value={of('state')}
          options={[
            { value: '', text: 'all' },
            { value: 'troubled', text: 'unhealthy' },
          ]}
          onChange={(state) => go(route, { state })}
        />
        <Select label="Sort" value={of('sort')} options={SORTS} onChange={(sort) => go(route, { sort })} />
        <KeyField label="Region of key" button="Find" onKey={(key, mode) => find(route, key, mode)} />
      </div>
      <State live={live} empty={data?.matching === 0 ? 'No regions match.' : undefined} />
      {data === undefined || data.matching === 0 ? null : (
        <>
          <p class="quiet">
            {plural(data.matching, 'region')} of {data.total}
            {of('from') === '' && of('to') === '' ? null : (
              <>
                {' '}
                in the range <code>{showRange(of('from'), of('to'), names)}</code>{' '}
                <button type="button" onClick={() => go(route, { from: '', to: '' })}>
                  All keys
                </button>
              </>
            )}
          </p>
          <Rows route={route} list={data} names={names} />
          {data.matching > data.regions.length && limit < 1000 ? (
            <button type="button" onClick={() => go(route, { limit: 1000 })}>
              Show more
            </button>
          ) : null}
        </>
      )}
    </>
  );
}

function Rows({
  route,
  list,
  names,
}: {
  readonly route: Route;
  readonly list: RegionList;
  readonly names: TableNames;
}): JSX.Element {
  const params = Object.fromEntries(route.params);
  return (
    <Table label="Regions" heads={['Region', 'Keys', 'Stores', 'Size', 'Number of keys', 'Read', 'Written']}>
      {list.regions.map((region) => (
        <tr key={region.id}>
          <th scope="row">
            <a href={linkTo('regions', { ...params, id: region.id })}>{region.id}</a>
          </th>
          <td>
            <code>{showRange(region.startKey, region.endKey, names)}</code>
          </td>
          <td>
            <Peers peers={region.peers} />
          </td>
          <td>{region.sizeMib} MiB</td>
          {/* Only versions of transactional keys are counted, as in TiKV. */}
          <td>{region.keys === 0 ? '–' : count(region.keys)}</td>
          <td>{rate(region.readBytes)}</td>
          <td>{rate(region.writtenBytes)}</td>
        </tr>
      ))}
    </Table>
  );
}

function find(route: Route, key: string, mode: KeyMode): void {
  const border = key === '' || mode === 'raw' ? key : toBoundary(key);
  go(route, { from: border, to: border === '' ? '' : `${border}00` });
}

function Detail({
  id,
  names,
  onClose,
}: {
  readonly id: string;
  readonly names: TableNames;
  readonly onClose: () => void;
}): JSX.Element {
  const live = useLive<RegionDetail>(`api/regions/${encodeURIComponent(id)}`, 2000);
  const { data } = live;
  return (
    <Panel label={`Region ${id}`} title={`Region ${id}`} onClose={onClose}>
      <State live={live} />
      {data === undefined ? null : (
        <>
          <p>
            <Peers peers={data.peers} /> <code>{showRange(data.startKey, data.endKey, names)}</code>
          </p>
          <p>
            <strong>Checker result: </strong>
            {data.verdict}
          </p>
          <p class="quiet">
            Epoch {data.epoch}, term {data.term}
          </p>
          {data.lastOperator === undefined ? null : <OperatorTable label="Last operator" rows={[data.lastOperator]} />}
        </>
      )}
    </Panel>
  );
}
