/** `ctl scheduler`: lists, adds, removes, pauses and configures PD's schedulers. */
import { TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseId, parsePositive } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand, segment } from './pd-api.ts';
import { isJson } from './session.ts';

interface DiagnosticJson {
  readonly name: string;
  readonly status: string;
  readonly summary: string;
}

/** The arguments of each scheduler, as request field names. `?` marks an optional argument. */
const FIELDS: Readonly<Record<string, readonly string[]>> = {
  'balance-leader-scheduler': [],
  'balance-region-scheduler': [],
  'balance-hot-region-scheduler': [],
  'evict-slow-store-scheduler': [],
  'forecast-leader-scheduler': [],
  'evict-leader-scheduler': ['store_id'],
  'grant-leader-scheduler': ['store_id'],
  'grant-hot-region-scheduler': ['store-leader-id', 'store-id'],
  'scatter-range-scheduler': ['start_key', 'end_key', 'range_name'],
  'balance-range-scheduler': ['engine', 'rule', 'alias', 'start-key', 'end-key'],
  'shuffle-leader-scheduler': [],
  'shuffle-region-scheduler': [],
  'shuffle-hot-region-scheduler': ['limit?'],
  'random-merge-scheduler': [],
  'split-bucket-scheduler': [],
};
const KINDS = Object.entries(FIELDS)
  .map(([name, fields]) => [name, ...fields.map((field) => field.toUpperCase())].join(' '))
  .join(', ');
/** The numeric fields. All other fields are strings. */
const NUMBERS: readonly string[] = ['store_id', 'limit'];

function bodyOf(name: string, values: readonly string[]): Record<string, unknown> {
  const fields = FIELDS[name] ?? ['store_id?'];
  const needed = fields.filter((field) => !field.endsWith('?')).length;
  if (values.length < needed || values.length > fields.length) {
    throw new UsageError(`${name} takes ${fields.length === 0 ? 'no arguments' : fields.join(' ')}`);
  }
  const pairs = values.map((value, i) => {
    const field = (fields[i] ?? '').replace('?', '');
    return [field, NUMBERS.includes(field) ? parseId(field === 'store_id' ? 'store' : field, value) : value];
  });
  return { name, ...Object.fromEntries(pairs) };
}

export function schedulerCommand(): Command {
  return new Command('scheduler')
    .description('list, add, remove, pause and configure PD schedulers')
    .addCommand(showCommand())
    .addCommand(addCommand())
    .addCommand(removeCommand())
    .addCommand(pauseCommand())
    .addCommand(resumeCommand())
    .addCommand(configCommand());
}

/** `evict-leader` is short for `evict-leader-scheduler`. */
function fullName(name: string): string {
  const isWhole = name === 'all' || /-scheduler(-\d+)?$/.test(name) || /^scatter-range-./.test(name);
  return isWhole ? name : `${name}-scheduler`;
}

function showCommand(): Command {
  return new ApiCommand('show')
    .description('list all schedulers with their status and the result of their last run')
    .apiAction(async (api) => {
      const disabled = (await api.get<string[] | null>('/schedulers?status=disabled')) ?? [];
      const names = [...new Set([...(await api.get<string[]>('/schedulers')), ...disabled])];
      const found: DiagnosticJson[] = [];
      const paused = await api.get<string[] | null>('/schedulers?status=paused');
      for (const name of names) {
        const diagnostic = api
          .get<DiagnosticJson>(`/schedulers/diagnostic/${segment(name)}`)
          .catch((error: unknown) => {
            // TiKV's PD diagnoses only two schedulers, and none that has not run yet.
            if (!(error instanceof TesseraError) || !/PD:diagnostic:/.test(error.message)) throw error;
            const status = disabled.includes(name) ? 'disabled' : paused?.includes(name) ? 'paused' : 'normal';
            return { name, status, summary: '' };
          });
        found.push(await diagnostic);
      }
      if (isJson(api.options)) return print(json(found));
      print(
        table(
          ['SCHEDULER', 'STATUS', 'LAST RUN'],
          found.map(({ name, status, summary }) => [name, status, summary]),
        ),
      );
    });
}

function addCommand(): Command {
  return new ApiCommand('add')
    .description(`add a scheduler: ${KINDS}`)
    .argument('<name>', 'scheduler name; the -scheduler suffix is optional')
    .argument('[values...]', 'arguments of the scheduler')
    .apiAction(async (api, name: string, values: string[]) =>
      api.report(await api.post('/schedulers', bodyOf(fullName(name), values))),
    );
}

function removeCommand(): Command {
  return new ApiCommand('remove')
    .description('remove a scheduler, or remove one store from it')
    .argument('<name>', 'scheduler name; the -scheduler suffix is optional')
    .argument('[store]', 'ID of the store to remove from the scheduler')
    .apiAction(async (api, name: string, store: string | undefined) => {
      const suffix = store === undefined ? '' : `-${parseId('store', store)}`;
      // TiKV's PD has no message for the removal of a store.
      const message = await api.delete<string | null>(`/schedulers/${segment(fullName(name) + suffix)}`);
      api.report(message ?? 'The store is removed from the scheduler.');
    });
}

function pauseCommand(): Command {
  return new ApiCommand('pause')
    .description('pause a scheduler; the name "all" pauses every scheduler')
    .argument('<name>', 'scheduler name; the -scheduler suffix is optional')
    .argument('<seconds>', 'duration of the pause')
    .apiAction(async (api, name: string, seconds: string) => {
      api.report(
        await api.post(`/schedulers/${segment(fullName(name))}`, { delay: parsePositive('seconds', seconds) }),
      );
    });
}

function resumeCommand(): Command {
  return new ApiCommand('resume')
    .description('resume a paused scheduler; the name "all" resumes every scheduler')
    .argument('<name>', 'scheduler name; the -scheduler suffix is optional')
    .apiAction(async (api, name: string) =>
      api.report(await api.post(`/schedulers/${segment(fullName(name))}`, { delay: 0 })),
    );
}

function configCommand(): Command {
  return new ApiCommand('config')
    .description('show or change the configuration of a scheduler, such as balance-leader')
    .argument('<name>', 'scheduler name; the -scheduler suffix is optional')
    .argument('[settings...]', 'settings to change, as key=value')
    .apiAction(async (api, name: string, settings: string[]) => {
      const path = `/scheduler-config/${segment(fullName(name))}`;
      if (settings.length === 0) return print(json(await api.get((await api.isTikvPd()) ? `${path}/list` : path)));
      const changes = settings.map((text) => {
        const at = text.indexOf('=');
        if (at <= 0) throw new UsageError(`"${text}" is not of the form key=value`);
        const [key, value] = [text.slice(0, at), text.slice(at + 1)];
        if (key.endsWith('-priorities') || key === 'roles') return [key, value.split(',')] as const;
        return [key, Number.isFinite(Number(value)) ? Number(value) : value] as const;
      });
      api.report(await api.post(`${path}/config`, Object.fromEntries(changes)));
    });
}
