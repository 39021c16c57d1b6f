/** The queues of the key-value API: the counts of each, and the jobs and repeating jobs of the selected one. */
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import type { CountedState, JobChange, KeySpaces, QueueJobs, Queues } from '../src/api.ts';
import { ActionButton, EnableWrites } from './actions.tsx';
import { count, time } from './format.ts';
import { formatLiteral } from './literal.ts';
import { change, useLive } from './live.ts';
import { Choice, Name, SearchForm, Select, State, Table, Value } from './parts.tsx';
import { go, linkTo, queryOf, type Route, useDefaults } from './route.ts';

const STATES: readonly { readonly value: CountedState; readonly text: string }[] = [
  { value: 'waiting', text: 'Waiting' },
  { value: 'delayed', text: 'Delayed' },
  { value: 'active', text: 'Active' },
  { value: 'dead', text: 'Dead' },
];

/** The parameters that identify a queue, in links and in requests. */
type QueueParams = { readonly keyspace?: string; readonly app: string; readonly queue: string };

export function QueuesPage({ route }: { readonly route: Route }): JSX.Element {
  const spaces = useLive<KeySpaces>('api/keys/spaces', 60_000);
  const { keyspaces = [], writable = false } = spaces.data ?? {};
  const keyspace = keyspaces[0] && (route.params.get('keyspace') ?? String(keyspaces[0].id));
  const scope: { readonly keyspace?: string } = keyspace === undefined ? {} : { keyspace };
  const live = useLive<Queues>(spaces.data && `api/queues?${queryOf(scope)}`);
  const queues = live.data?.queues ?? [];
  const queue = route.params.get('queue') ?? queues[0]?.name;
  const app =
    route.params.get('app') ?? queues.find(({ name }) => name === queue)?.app ?? (live.data && queue && 'default');
  useDefaults(route, { app, queue });
  if (spaces.data === undefined) return <State live={spaces} />;
  return (
    <>
      {keyspace === undefined ? null : (
        <div class="controls">
          <Select
            label="Keyspace"
            value={keyspace}
            options={keyspaces.map(({ id, name }) => ({ value: String(id), text: name }))}
            onChange={(value) =>
              go(route, { keyspace: value, app: undefined, queue: undefined, job: undefined, cursor: undefined })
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
        <Table label="Queues" heads={['Queue', 'App', ...STATES.map(({ text }) => text)]}>
          {queues.map((one, i) => (
            <tr key={i}>
              <th scope="row">
                <a href={linkTo('queues', { ...scope, app: one.app, queue: one.name })}>
                  <Name name={one.name} />
                </a>
                {one.isPaused ? ' (paused)' : null}
              </th>
              <td>
                <Name name={one.app} />
              </td>
              {STATES.map(({ value }) => (
                <td key={value}>{`${count(one.counts[value])}${one.capped.includes(value) ? '+' : ''}`}</td>
              ))}
            </tr>
          ))}
        </Table>
      )}
      {live.data?.isPartial ? <p class="note warn">Only the first queues are listed.</p> : null}
      {queue === undefined || app === undefined ? null : (
        <Jobs
          key={JSON.stringify([keyspace, app, queue])}
          route={route}
          params={{ ...scope, app, queue }}
          isWritable={writable}
        />
      )}
    </>
  );
}

function Jobs(props: {
  readonly route: Route;
  readonly params: QueueParams;
  readonly isWritable: boolean;
}): JSX.Element {
  const { route, params, isWritable } = props;
  const fieldId = useId();
  const [state, cursor, wanted] = ['state', 'cursor', 'job'].map((name) => route.params.get(name) ?? '');
  const live = useLive<QueueJobs>(`api/queues/jobs?${queryOf({ ...params, state, cursor, job: wanted })}`);
  const { jobs = [], repeats = [], next } = live.data ?? {};
  // A list has only completed jobs, or none.
  const isCompleted = jobs[0]?.state === 'completed';
  const find = (form: HTMLFormElement): void => {
    const job = String(new FormData(form).get('job')).trim();
    go(route, { job, state: undefined, cursor: undefined });
  };
  const button = (text: string, action: JobChange['action'], id: string): JSX.Element => (
    <ActionButton
      key={action}
      text={text}
      subject={id}
      question={action === 'revive' ? undefined : `${text} ${id}?`}
      done={`${text} ${id}: done.`}
      isDisabled={!isWritable}
      action={() => change(`api/queues/jobs?${queryOf(params)}`, { action, id } satisfies JobChange)}
    />
  );
  return (
    <>
      <h2>
        Jobs of <Name name={params.queue} /> in the app <Name name={params.app} />
      </h2>
      <div class="controls">
        <Choice
          label="State"
          value={state ?? ''}
          options={[{ value: '', text: 'Not completed' }, ...STATES, { value: 'completed', text: 'Completed' }]}
          onChange={(value) => go(route, { ...params, state: value, cursor: undefined, job: undefined })}
        />
        <SearchForm onSearch={find}>
          <span class="field" key={wanted}>
            <label for={fieldId}>Job ID</label>
            <input id={fieldId} name="job" defaultValue={wanted} placeholder="any" spellcheck={false} />
          </span>
          <button type="submit">Find</button>
        </SearchForm>
      </div>
      <State live={live} empty={jobs.length > 0 ? undefined : wanted ? 'No job has this ID.' : 'No jobs.'} />
      {jobs.length === 0 ? null : (
        <Table
          label="Jobs"
          heads={[
            'ID',
            'State',
            isCompleted ? 'Completed' : 'Due or leased until',
            'Attempts',
            'Value',
            ...(isCompleted ? ['Result'] : ['Last error', 'Actions']),
          ]}
        >
          {jobs.map((job) => (
            <tr key={job.id}>
              <th scope="row">
                <code>{job.id}</code>
                <JobOptions job={job} />
              </th>
              <td>{job.state}</td>
              <td>{timeOf(job.completedMs ?? job.dueMs)}</td>
              <td>{job.attempts}</td>
              <td>
                <Value shown={job.value} whole={linkTo('queues', { ...params, job: job.id })} />
              </td>
              {isCompleted ? (
                <td>
                  {job.result && <Value shown={job.result} whole={linkTo('queues', { ...params, job: job.id })} />}
                </td>
              ) : (
                <>
                  <td class="value">
                    {job.failedMs === undefined ? job.error : `${time(job.failedMs)}: ${job.error}`}
                    {(job.stack ?? job.cause) === undefined ? null : (
                      <details>
                        <summary>{job.cause === undefined ? 'Stack' : 'Stack and cause'}</summary>
                        <pre class="stack">
                          {[job.stack ?? job.error, job.cause ?? []].flat().join('\nCaused by: ')}
                        </pre>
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
                </>
              )}
            </tr>
          ))}
        </Table>
      )}
      <p class="controls pages">
        {cursor === '' ? null : <a href={linkTo('queues', { ...params, state })}>First page</a>}
        {next === undefined ? null : <a href={linkTo('queues', { ...params, state, cursor: next })}>Next page</a>}
      </p>
      {repeats.length === 0 ? null : (
        <Table label="Repeating jobs" heads={['Repeating job', 'Schedule', 'Next occurrence', 'Actions']}>
          {repeats.map(({ name, schedule, nextMs }) => (
            <tr key={name}>
              <th scope="row">
                <Name name={name} />
              </th>
              <td>
                <code>{schedule}</code>
              </td>
              <td>{time(nextMs)}</td>
              <td>{button('Cancel', 'cancelRepeat', name)}</td>
            </tr>
          ))}
        </Table>
      )}
      {isWritable ? null : <EnableWrites purpose="change jobs" />}
    </>
  );
}

function timeOf(ms: number | undefined): string {
  return ms === undefined ? '' : time(ms);
}

/** The options with which a job was enqueued, under the names that `enqueue` has for them. */
function JobOptions({ job }: { readonly job: QueueJobs['jobs'][number] }): JSX.Element {
  const options = (['group', 'priority', 'dedupeKey'] as const).filter((name) => job[name] !== undefined);
  return (
    <>
      {options.map((name) => (
        <div key={name} class="value quiet">
          <code>{`${name}: ${formatLiteral(job[name])}`}</code>
        </div>
      ))}
    </>
  );
}
