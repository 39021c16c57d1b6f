/** `ctl replication-mode`: whether a write counts with a majority, or when two data centres have it. */
import { Command } from 'commander';
import { json, print } from '../terminal.ts';
import { withPd } from './pd-api.ts';
import { isJson } from './session.ts';

const MODE = 'dr-auto-sync';

interface StatusJson {
  readonly mode: string;
  readonly [MODE]: {
    readonly label_key: string;
    readonly state: string;
    readonly acid_consistent: boolean;
    readonly total_regions?: number;
    readonly synced_regions?: number;
  };
}

/** What a write needs in each state. */
const MEANINGS: Readonly<Record<string, string>> = {
  sync: 'both data centres have every write that was answered',
  async_wait: 'one data centre is away: writes wait until all stores of the other know',
  async: 'one data centre goes on alone: the other lacks its writes',
  sync_recover: 'the other data centre is catching up: it is not complete yet',
};

export function replicationModeCommand(): Command {
  return new Command('replication-mode')
    .description('whether a write counts with a majority, or when two data centres have it (DR auto-sync)')
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(drCommand())
    .addCommand(majorityCommand());
}

function showCommand(): Command {
  return new Command('show')
    .description('the mode and its state; what `replication-mode` alone does')
    .action((_, command: Command) =>
      withPd(command, async (api, options) => {
        const status = await api.get<StatusJson>('/replication_mode/status');
        if (isJson(options)) return print(json(status));
        if (status.mode !== MODE) return print('majority: a write counts when most replicas have it');
        const { label_key: label, state, total_regions: total, synced_regions: synced = 0 } = status[MODE];
        const progress = total === undefined ? '' : `, ${synced} of ${total} regions are`;
        print(`${MODE} by the label ${label}\n${state}: ${MEANINGS[state] ?? ''}${progress}`);
      }),
    );
}

function drCommand(): Command {
  return new Command(MODE)
    .description('a write counts when both data centres have it; one that is left alone goes on')
    .requiredOption('--label <key>', 'label of the stores that names their data centre')
    .requiredOption('--primary <value>', 'of the data centre with the majority of voters')
    .requiredOption('--dr <value>', 'of the other one')
    .action(({ label, primary, dr }: { label: string; primary: string; dr: string }, command: Command) =>
      withPd(command, async (api) => {
        const body = { 'replication-mode': MODE, [MODE]: { 'label-key': label, primary, dr } };
        api.report(await api.post('/config/replication-mode', body));
      }),
    );
}

function majorityCommand(): Command {
  return new Command('majority')
    .description('a write counts when most replicas have it, wherever they are')
    .action((_, command: Command) =>
      withPd(command, async (api) =>
        api.report(await api.post('/config/replication-mode', { 'replication-mode': 'majority' })),
      ),
    );
}
