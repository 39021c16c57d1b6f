/** The queues of the key-value API: the counts of each, and the jobs and repeating jobs of the selected one. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { JobChange, JobState, KeySpaces, QueueJobs, Queues } from '../src/api.ts';
import { count, time } from './format.ts';
import { change, messageOf, useLive } from './live.ts';
import { Choice, Select, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';

const STATES: readonly { readonly value: JobState; readonly text: string }[] = [
  { value: 'waiting', text: 'Waiting' },
  { value: 'delayed', text: 'Delayed' },
  { value: 'active', text: 'Active' },
  { value: 'dead', text: 'Dead' },
];

/** The parameters that identify a queue, in links and in requests. */
type QueueParams = { readonly keyspace?: string; readonly namespace: string; readonly queue: string };

export function QueuesPage({ route }: { readonly route: Route }): JSX.Element {
  const spaces = useLive<KeySpaces>('api/keys/spaces', 60_000);
  // The number of changes is part of each request, so that a change is shown at once.
  const [changes, setChanges] = useState(0);
  const { keyspaces = [], writable = false } = spaces.data ?? {};
  const keyspace = keyspaces[0] && (route.params.get('keyspace') ?? String(keyspaces[0].id));
  const scope: { readonly keyspace?: string } = keyspace === undefined ? {} : { keyspace };
  const live = useLive<Queues>(
    spaces.data && `api/queues?${new URLSearchParams({ ...scope, changes: String(changes) })}`,
  );
  if (spaces.data === undefined) return <State live={spaces} />;
  const queues = live.data?.queues ?? [];
  const queue = route.params.get('queue') ?? queues[0]?.name;
  const namespace = route.params.get('namespace') ?? queues.find(({ name }) => name === queue)?.namespace ?? 'default';
  return (
    <>
      {keyspace === undefined ? null : (
        <div class="controls">
          <Select
            label="Keyspace"
            value={keyspace}
            options={keyspaces.map(({ id, name }) => ({ value: String(id), text: name }))}
            onChange={(value) =>
              go(route, { keyspace: value, namespace: undefined, queue: undefined, cursor: undefined })
            }
          />
        </div>
      )}
      <State
        live={live}
        empty={
          queues.length === 0 ? 'No queue has jobs. Applications add them with db.queue(name).enqueue().' : undefined
        }
      />
      {queues.length === 0 ? null : (
        <Table label="Queues" heads={['Queue', 'Namespace', ...STATES.map(({ text }) => text)]}>
          {queues.map((one, i) => (
            <tr key={i}>
              <th scope="row">
                <a href={linkTo('queues', { ...scope, namespace: one.namespace, queue: one.name })}>{one.name}</a>
                {one.isPaused ? ' (paused)' : null}
              </th>
              <td>{one.namespace}</td>
              {STATES.map(({ value }) => (
                <td key={value}>{`${count(one.counts[value])}${one.capped.includes(value) ? '+' : ''}`}</td>
              ))}
            </tr>
          ))}
        </Table>
      )}
      {live.data?.isPartial ? <p class="note warn">Only the first queues are listed.</p> : null}
      {queue === undefined ? null : (
        <Jobs
          key={JSON.stringify([keyspace, namespace, queue])}
          route={route}
          params={{ ...scope, namespace, queue }}
          isWritable={writable}
          changes={changes}
          onChange={() => setChanges((before) => before + 1)}
        />
      )}
    </>
  );
}

function Jobs(props: {
  readonly route: Route;
  readonly params: QueueParams;
  readonly isWritable: boolean;
  readonly changes: number;
  readonly onChange: () => void;
}): JSX.Element {
  const { route, params, isWritable } = props;
  const [status, setStatus] = useState('');
  const [state, cursor] = [route.params.get('state') ?? '', route.params.get('cursor') ?? ''];
  const live = useLive<QueueJobs>(
    `api/queues/jobs?${new URLSearchParams({ ...params, state, cursor, changes: String(props.changes) })}`,
  );
  const { jobs = [], repeats = [], next } = live.data ?? {};
  const submit = async (label: string, body: JobChange): Promise<void> => {
    if (body.action !== 'revive' && !confirm(`${label} ${body.id}? This cannot be undone.`)) return;
    const outcome = await change(`api/queues/jobs?${new URLSearchParams(params)}`, body).then(() => 'done', messageOf);
    setStatus(`${label} ${body.id}: ${outcome}.`);
    props.onChange();
  };
  const button = (label: string, action: JobChange['action'], id: string): JSX.Element => (
    <button
      type="button"
      class={action === 'revive' ? undefined : 'danger'}
      aria-label={`${label} ${id}`}
      disabled={!isWritable}
      onClick={() => void submit(label, { action, id })}
    >
      {label}
    </button>
  );
  return (
    <>
      <h2>Jobs of {params.queue}</h2>
      <div class="controls">
        <Choice
          label="State"
          value={state}
          options={[{ value: '', text: 'All' }, ...STATES]}
          onChange={(value) => go(route, { ...params, state: value, cursor: undefined })}
        />
      </div>
      <State live={live} empty={jobs.length === 0 ? 'No jobs.' : undefined} />
      {jobs.length === 0 ? null : (
        <Table
          label="Jobs"
          heads={['ID', 'State', 'Due or leased until', 'Attempts', 'Value', 'Last error', 'Actions']}
        >
          {jobs.map((job) => (
            <tr key={job.id}>
              <th scope="row">
                <code>{job.id}</code>
              </th>
              <td>{job.state}</td>
              <td>{job.dueMs === undefined ? '' : time(job.dueMs)}</td>
              <td>{job.attempts}</td>
              <td class="value">{job.value}</td>
              <td class="value">
                {job.failedMs === undefined ? job.error : `${time(job.failedMs)}: ${job.error}`}
                {(job.stack ?? job.cause) === undefined ? null : (
                  <details>
                    <summary>{job.cause === undefined ? 'Stack' : 'Stack and cause'}</summary>
                    <pre class="stack">{[job.stack ?? job.error, job.cause ?? []].flat().join('\nCaused by: ')}</pre>
                  </details>
                )}
              </td>
              <td>
                {job.state === 'dead' ? (
                  <>
                    {button('Revive', 'revive', job.id)} {button('Discard', 'discard', job.id)}
                  </>
                ) : (
                  button('Cancel', 'cancel', job.id)
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      <p class="controls pages">
        {cursor === '' ? null : <a href={linkTo('queues', { ...params, state })}>First page</a>}
        {next === undefined ? null : <a href={linkTo('queues', { ...params, state, cursor: next })}>Next page</a>}
      </p>
      <p role="status">{status}</p>
      {repeats.length === 0 ? null : (
        <Table label="Repeating jobs" heads={['Repeating job', 'Schedule', 'Next occurrence', 'Actions']}>
          {repeats.map(({ name, schedule, nextMs }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>
                <code>{schedule}</code>
              </td>
              <td>{time(nextMs)}</td>
              <td>{button('Cancel', 'cancelRepeat', name)}</td>
            </tr>
          ))}
        </Table>
      )}
      {isWritable ? null : (
        <p class="quiet">
          To change jobs,{' '}
          <a href={linkTo('settings', { find: 'dashboard.allow-writes' })}>enable writes in the settings</a>.
        </p>
      )}
    </>
  );
}
