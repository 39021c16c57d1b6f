/** The operators page: running operators, finished operators and the status of each scheduler. */
import type { JSX } from 'preact';
import type { Operators } from '../src/api.ts';
import { useLive } from './live.ts';
import { State, Table } from './parts.tsx';
import { OperatorTable } from './region-parts.tsx';

export function MovesPage(): JSX.Element {
  const live = useLive<Operators>('api/operators', 2000);
  const { data } = live;
  if (data === undefined) return <State live={live} />;
  return (
    <>
      <State live={live} />
      {data.standstill === undefined ? null : <p class="note warn">Scheduling is inactive: {data.standstill}.</p>}
      <h2>Running</h2>
      {data.running.length === 0 ? (
        <p class="note">No operators are running.</p>
      ) : (
        <OperatorTable label="Running" rows={data.running} />
      )}
      <h2>Finished in the last ten minutes</h2>
      {data.finished.length === 0 ? <p class="note">No operators have finished.</p> : null}
      {data.finished.length === 0 ? null : (
        <OperatorTable label="Finished in the last ten minutes" rows={data.finished} />
      )}
      <h2>Schedulers</h2>
      <Table label="Schedulers" heads={['Scheduler', 'State', 'Result of the last run']}>
        {data.schedulers.map(({ name, status, summary }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>{status === 'pending' ? 'idle' : status}</td>
            <td>{summary}</td>
          </tr>
        ))}
      </Table>
    </>
  );
}
