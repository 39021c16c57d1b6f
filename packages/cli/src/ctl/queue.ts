/** `ctl queue`: inspects and operates the job queues of the key-value API. */

import { nameHint, plural, TesseraError, visible } from '@tessera/base';
import type { Client } from '@tessera/client';
import { holdHistory, sharedServicesOf } from '@tessera/client/extension';
import {
  JOB_STATES,
  type JobListOptions,
  JobStore,
  jobTransactionOf,
  Layout,
  QueueReader,
  QueueRecords,
  type RateLimit,
  type Reader,
  toReadableJson,
} from '@tessera/kv-format';
import { Command, Option } from 'commander';
import { type AppFlags, appOption } from '../common/app-options.ts';
import { UsageError } from '../common/failure.ts';
import { parseCount } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { table as formatTable } from './listing.ts';
import { type CtlOptions, isJson, withClient } from './session.ts';

interface QueueOptions extends CtlOptions, AppFlags, JobListOptions {
  readonly all?: boolean;
}

/** The queues that a command names, and a snapshot. */
interface Selection {
  readonly client: Client;
  readonly options: QueueOptions;
  readonly reader: Reader;
  readonly queues: readonly QueueRecords[];
}

type Action = (selection: Selection, queue: QueueRecords) => Promise<void>;

const CELL_LENGTH_MAX = 60;
/** The number of jobs that one transaction changes. */
const BATCH = 100;

export function queueCommand(): Command {
  const queue = new Command('queue')
    .description('inspect and operate the job queues that applications use with db.queue()')
    .addOption(appOption('queues'));
  const add = (name: string, description: string): Command =>
    queue.command(name).description(description).argument('<queue>', 'name of the queue');
  const runOne = (command: Command, name: string, action: Action): Promise<void> =>
    run(command, [name], (selection) => action(selection, selection.queues[0] as QueueRecords));
  queue
    .command('count')
    .description('print the number of jobs in each state, and whether a queue is paused or has rate limits')
    .argument('[queues...]', 'names of the queues (default: all queues)')
    .action((names: string[], _, command: Command) => run(command, names, printCounts));
  add('list', 'print one page of the jobs of a queue, the dead ones first')
    .addOption(new Option('--state <state>', 'list only the jobs in this state').choices([...JOB_STATES, 'completed']))
    .option('--limit <jobs>', 'maximum number of jobs', parseCount(100_000), 100)
    .option('--cursor <cursor>', 'continue after the page that printed this cursor')
    .action((name: string, _, command: Command) => runOne(command, name, printJobs));
  for (const [action, description] of [
    ['revive', 'enqueue dead jobs again, with a new count of attempts'],
    ['discard', 'delete dead jobs permanently'],
  ] as const) {
    add(action, description)
      .argument('[ids...]', 'IDs of the jobs')
      .option('--all', 'select all dead jobs of the queue')
      .action((name: string, ids: string[], { all = false }: QueueOptions, command: Command) => {
        if (all === ids.length > 0) throw new UsageError(`${action} needs either the IDs of jobs or --all`);
        return runOne(command, name, (selection, records) => changeJobs(selection, records, action, ids));
      });
  }
  for (const [action, description] of [
    ['pause', 'stop the delivery of jobs in all processes; running jobs finish, and producers continue'],
    ['resume', 'continue the delivery of jobs'],
  ] as const) {
    add(action, description).action((name: string, _, command: Command) =>
      runOne(command, name, async ({ client, options }, records) => {
        const store = new JobStore(records);
        const changed = await client.transaction((txn) => store[action](jobTransactionOf(client, txn)));
        const state = action === 'pause' ? 'paused' : 'running';
        if (isJson(options)) print(json({ queue: name, paused: action === 'pause', changed }));
        else print(visible(`The queue ${name} ${changed ? 'is now' : 'was already'} ${state}.`));
      }),
    );
  }
  return queue;
}

/** An empty queue has no keys, so it cannot be distinguished from a misspelled name. Both get a warning. */
function run(
  command: Command,
  names: readonly string[],
  action: (selection: Selection) => Promise<void>,
): Promise<void> {
  const options = command.optsWithGlobals<QueueOptions>();
  const layout = new Layout(options.app ?? 'default');
  const select = async (client: Client): Promise<void> => {
    const source = await client.snapshot();
    using _ = holdHistory(client, source.ts);
    const existing = await Array.fromAsync(layout.queues.names(source));
    for (const name of names.filter((one) => !existing.includes(one)))
      terminal.err(
        `${visible(`warning: the queue "${name}" is empty, or belongs to another --app; ${nameHint(name, existing, 'queues')}`)}\n`,
      );
    const queues = (names.length > 0 ? names : existing).map((name) => new QueueRecords(layout, name));
    await action({
      client,
      options,
      queues,
      reader: { source, nowMs: sharedServicesOf(client).clock.steadyMs(source.ts) },
    });
  };
  return withClient(command, select, { detectFor: 'transactional' });
}

async function printCounts({ client, options, reader, queues }: Selection): Promise<void> {
  const found = [];
  for (const records of queues) {
    const [counts, { isPaused, limits }] = await Promise.all([
      new QueueReader(records, reader, client).counts(),
      records.switches(reader),
    ]);
    found.push({
      name: records.name,
      ...counts,
      paused: isPaused,
      rateLimits: { queue: limits?.queue, group: limits?.group },
    });
  }
  if (isJson(options)) return print(json(found));
  if (found.length === 0) return print('There are no queues. Each --app has its own.');
  const rate = (limit: RateLimit | undefined, scope: string) => limit && `${limit.max} per ${limit.perMs} ms${scope}`;
  const rows = found.map((one) => [
    one.name,
    ...JOB_STATES.map((state) => String(one[state])),
    [one.paused && 'paused', rate(one.rateLimits.queue, ''), rate(one.rateLimits.group, ' for each group')]
      .filter(Boolean)
      .join(', '),
  ]);
  print(formatTable(['NAME', ...JOB_STATES.map((state) => state.toUpperCase()), 'NOTES'], rows));
}

async function printJobs({ client, options, reader }: Selection, records: QueueRecords): Promise<void> {
  const { jobs, cursor } = await new QueueReader(records, reader, client).list(options);
  const shown = jobs.map((job) => ({
    ...job,
    value: toReadableJson(job.value),
    ...('result' in job && { result: toReadableJson(job.result) }),
    ...('maxAttempts' in job && { maxAttempts: toReadableJson(job.maxAttempts) }),
  }));
  if (isJson(options)) return print(json({ jobs: shown, cursor: cursor ?? null }));
  if (jobs.length === 0) return print('There are no such jobs.');
  const cell = (text = ''): string => (text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}...` : text);
  const rows = shown.map(({ id, state, attempts, dueAt, failedAt, completedAt, group = '', value, error }) => [
    id,
    state,
    String(attempts),
    (dueAt ?? failedAt ?? completedAt)?.toISOString() ?? '',
    cell(group),
    cell(JSON.stringify(value)),
    cell(error),
  ]);
  print(formatTable(['ID', 'STATE', 'ATTEMPTS', 'TIME', 'GROUP', 'VALUE', 'ERROR'], rows));
  if (cursor !== undefined) terminal.err(`There are more jobs. Continue with --cursor=${cursor}\n`);
}

/** With `--all`, it changes the jobs that were dead in the snapshot, so a job that dies again is not revived twice. */
async function changeJobs(
  { client, options, reader }: Selection,
  records: QueueRecords,
  action: 'revive' | 'discard',
  named: readonly string[],
): Promise<void> {
  const store = new JobStore(records);
  const ids = [...new Set(named)];
  if (options.all === true)
    for await (const { key } of reader.source.scan({ ...records.range('dead'), keyOnly: true }))
      ids.push(records.idOf(key));
  const skipped: string[] = [];
  for (let start = 0; start < ids.length; start += BATCH) {
    const batch = ids.slice(start, start + BATCH);
    const left = await client.transaction(async (txn) => {
      const unchanged: string[] = [];
      for (const id of batch) if (!(await store[action](jobTransactionOf(client, txn), id))) unchanged.push(id);
      return unchanged;
    });
    skipped.push(...left);
  }
  const changed = ids.length - skipped.length;
  if (isJson(options)) print(json({ queue: records.name, changed, skipped }));
  else print(`${action === 'revive' ? 'Revived' : 'Discarded'} ${plural(changed, 'job')}.`);
  if (skipped.length === 0) return;
  await client.drain();
  const reason = action === 'revive' ? 'is not dead, or another job has its dedupeKey' : 'is not dead';
  const list = `${skipped.slice(0, 10).join(', ')}${skipped.length > 10 ? ' and more' : ''}`;
  throw new TesseraError('CLI:JobUnchanged', `cannot ${action} a job that does not exist or ${reason}: ${list}`);
}
