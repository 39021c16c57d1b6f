/** `ctl unsafe`: regions that lost their quorum for good are given back, without what only the lost stores had. Names are those of `pd-ctl`. */
import { Command } from 'commander';
import { UsageError } from '../failure.ts';
import { parseId, parsePositive } from '../options.ts';
import { json, print } from '../terminal.ts';
import { withPd } from './pd-api.ts';
import { isJson } from './session.ts';

const PATH = '/admin/unsafe/remove-failed-stores';

interface StageJson {
  readonly info: string;
  readonly time?: string;
  readonly actions?: Readonly<Record<string, readonly string[]>>;
  readonly details?: readonly string[];
}

interface RemoveOptions {
  readonly timeout: number;
  readonly planExecutionTimeout: number;
  readonly disableParanoidCheck?: boolean;
  readonly autoDetect?: boolean;
}

export function unsafeCommand(): Command {
  return new Command('unsafe')
    .description('the way back when most replicas of a region are lost for good')
    .addCommand(removeCommand());
}

function removeCommand(): Command {
  return new Command('remove-failed-stores')
    .description('go on without these stores, and without what only they had; they must never come back')
    .argument('[stores]', 'their ids, separated by commas')
    .option('--timeout <seconds>', 'give up after', (text) => parsePositive('timeout', text), 300)
    .option(
      '--plan-execution-timeout <seconds>',
      'tell a store again after',
      (text) => parsePositive('plan-execution-timeout', text),
      60,
    )
    .option('--disable-paranoid-check', 'make empty regions also where some peer has data')
    .option('--auto-detect', 'every store that the placement driver does not know is lost')
    .action((stores: string | undefined, options: RemoveOptions, command: Command) => {
      if ((stores === undefined) !== (options.autoDetect === true)) {
        throw new UsageError('name the stores that are lost, or use --auto-detect');
      }
      const body = {
        ...(stores !== undefined && { stores: stores.split(',').map((id) => parseId('store', id.trim())) }),
        ...(options.autoDetect === true && { 'auto-detect': true }),
        ...(options.disableParanoidCheck === true && { 'disable-paranoid-check': true }),
        timeout: options.timeout,
        'plan-execution-timeout': options.planExecutionTimeout,
      };
      return withPd(command, async (api) => api.report(await api.post(PATH, body)));
    })
    .addCommand(showCommand())
    .addCommand(abortCommand());
}

function showCommand(): Command {
  return new Command('show').description('how far it is').action((_, command: Command) =>
    withPd(command, async (api, options) => {
      const stages = await api.get<readonly StageJson[]>(`${PATH}/show`);
      print(isJson(options) ? json(stages) : stages.map(textOf).join('\n'));
    }),
  );
}

function textOf({ info, time, actions = {}, details = [] }: StageJson): string {
  const lines = Object.entries(actions).flatMap(([store, texts]) => texts.map((text) => `${store}: ${text}`));
  return [
    `${time === undefined ? '' : `${time}  `}${info}`,
    ...[...lines, ...details].map((line) => `    ${line}`),
  ].join('\n');
}

function abortCommand(): Command {
  return new Command('abort')
    .description('end it; what stores have begun they finish')
    .action((_, command: Command) => withPd(command, async (api) => api.report(await api.post(`${PATH}/abort`, {}))));
}
