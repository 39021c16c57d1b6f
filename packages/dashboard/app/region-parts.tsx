/** Components that display regions and their operators. */
import type { JSX } from 'preact';
import type { OperatorRow, PeerCell } from '../src/api.ts';
import { span, time } from './format.ts';
import { Table } from './parts.tsx';
import { linkTo } from './route.ts';

/** Shows the stores of a region's peers. The leader is highlighted, and pending or down peers are labelled. */
export function Peers({ peers }: { readonly peers: readonly PeerCell[] }): JSX.Element {
  return (
    <span class="peers">
      {peers.map(({ storeId, role, trouble }) => (
        <span key={storeId} class={`peer ${role} ${trouble === undefined ? '' : 'trouble'}`}>
          {storeId}
          {role === 'voter' && trouble === undefined ? null : <small> {trouble ?? role}</small>}
        </span>
      ))}
    </span>
  );
}

const STATES: Readonly<Record<OperatorRow['state'], string>> = {
  running: 'Running',
  success: 'Succeeded',
  timeout: 'Timed out',
  cancelled: 'Cancelled',
  replaced: 'Replaced',
};

export function OperatorTable({
  label,
  rows,
}: {
  readonly label: string;
  readonly rows: readonly OperatorRow[];
}): JSX.Element {
  return (
    <Table label={label} heads={['Region', 'Operator', 'State', 'Started', 'Duration', 'Reason']}>
      {rows.map((row) => (
        <tr key={`${row.regionId} ${row.startedMs}`}>
          <th scope="row">
            <a href={linkTo('regions', { id: row.regionId })}>{row.regionId}</a>
          </th>
          <td>{row.what}</td>
          <td>
            {STATES[row.state]}
            <small>
              {row.state === 'running'
                ? ` step ${row.step + 1} of ${row.steps.length}: ${row.steps[row.step] ?? ''}`
                : ''}
              {row.state === 'running' || row.state === 'success' ? '' : `: ${row.outcome}`}
            </small>
          </td>
          <td>{time(row.startedMs)}</td>
          <td>{span(row.durationMs)}</td>
          <td>{row.why}</td>
        </tr>
      ))}
    </Table>
  );
}
