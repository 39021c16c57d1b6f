/**
 * `ctl unsafe`: recovers regions that have permanently lost their quorum. Writes that only the failed stores had are
 * lost. The command names match those of `pd-ctl`. `release-range` ends the fence of an interrupted range command.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseId, parsePositive } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { type KeyForm, readKey, withKeyForm } from './key-text.ts';
import { ApiCommand, withPd } from './pd-api.ts';
import { detectionFor, isJson, withClient } from './session.ts';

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
    .description('recover from quorum loss, or from a range command that cannot be finished')
    .addCommand(removeCommand())
    .addCommand(releaseCommand());
}

function releaseCommand(): Command {
  const about = 'make the keys of an interrupted range deletion, flashback or restore available again, as they are';
  return withKeyForm(new Command('release-range').description(about), 'the prefix')
    .option('--prefix <key>', 'release only the keys with this prefix')
    .action(async (flags: KeyForm & { readonly prefix?: string }, command: Command) => {
      const prefix = flags.prefix === undefined ? EMPTY_BYTES : await readKey(flags.prefix, flags);
      const { releaseRange } = await import('@tessera/backup');
      await withClient(
        command,
        async (client, options) => {
          await releaseRange(client, prefix);
          print(
            isJson(options)
              ? json({ released: true })
              : 'The keys are available. Those of an interrupted command may be half changed.',
          );
        },
        { detectFor: detectionFor(prefix, false) },
      );
    });
}

function removeCommand(): Command {
  return new Command('remove-failed-stores')
    .description(
      'recover from quorum loss by permanently removing failed stores; acknowledged writes may be lost, and the stores must never be restarted',
    )
    .argument('[stores]', 'comma-separated IDs of the failed stores')
    .option(
      '--timeout <seconds>',
      'abort the recovery after this many seconds',
      (text) => parsePositive('timeout', text),
      300,
    )
    .option(
      '--plan-execution-timeout <seconds>',
      'resend the recovery plan to a store that has not completed it after this many seconds',
      (text) => parsePositive('plan-execution-timeout', text),
      60,
    )
    .option('--disable-paranoid-check', 'create empty regions even in key ranges for which a peer still has data')
    .option('--auto-detect', 'treat every store that is unknown to PD as failed')
    .action((stores: string | undefined, options: RemoveOptions, command: Command) => {
      if ((stores === undefined) !== (options.autoDetect === true)) {
        throw new UsageError('specify either the IDs of the failed stores or --auto-detect');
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
  return new ApiCommand('show').description('show the progress of the recovery').apiAction(async (api) => {
    const stages = await api.get<readonly StageJson[]>(`${PATH}/show`);
    print(isJson(api.options) ? json(stages) : stages.map(formatStage).join('\n'));
  });
}

function formatStage({ info, time, actions = {}, details = [] }: StageJson): string {
  const lines = Object.entries(actions).flatMap(([store, texts]) => texts.map((text) => `${store}: ${text}`));
  return [
    `${time === undefined ? '' : `${time}  `}${info}`,
    ...[...lines, ...details].map((line) => `    ${line}`),
  ].join('\n');
}

function abortCommand(): Command {
  return new ApiCommand('abort')
    .description('abort the recovery; stores finish the steps that they have already started')
    .apiAction(async (api) => api.report(await api.post(`${PATH}/abort`, {})));
}
