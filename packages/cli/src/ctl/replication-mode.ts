/** `ctl replication-mode`: selects whether a write commits on a majority of replicas or in two data centres. */
import { Command } from 'commander';
import { json, print } from '../common/terminal.ts';
import { ApiCommand } from './pd-api.ts';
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

/** Explanations of the DR auto-sync states. */
const MEANINGS: Readonly<Record<string, string>> = {
  sync: 'both data centres have every acknowledged write',
  async_wait: 'one data centre is unavailable; writes wait until all stores in the other one are notified',
  async: 'one data centre is serving alone, and its writes are not replicated to the other',
  sync_recover: 'the other data centre is catching up and does not have all writes yet',
};

export function replicationModeCommand(): Command {
  return new Command('replication-mode')
    .description(
      'show or set the replication mode: majority, or DR auto-sync for disaster recovery across two data centres',
    )
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(drCommand())
    .addCommand(majorityCommand());
}

function showCommand(): Command {
  return new ApiCommand('show')
    .description('show the replication mode and its state (default subcommand)')
    .apiAction(async (api) => {
      const status = await api.get<StatusJson>('/replication_mode/status');
      if (isJson(api.options)) return print(json(status));
      if (status.mode !== MODE) return print('majority: a write is committed when a majority of replicas has it');
      const { label_key: label, state, total_regions: total, synced_regions: synced = 0 } = status[MODE];
      const progress = total === undefined ? '' : `, ${synced} of ${total} regions are in sync`;
      print(`${MODE} by the label ${label}\n${state}: ${MEANINGS[state] ?? ''}${progress}`);
    });
}

function drCommand(): Command {
  return new ApiCommand(MODE)
    .description(
      'commit a write when both data centres have it; fall back to asynchronous replication if one is unavailable',
    )
    .requiredOption('--label <key>', 'key of the store label that identifies the data centre')
    .requiredOption('--primary <value>', 'label value of the primary data centre, which has the majority of voters')
    .requiredOption('--dr <value>', 'label value of the disaster recovery (DR) data centre')
    .apiAction(async (api, { label, primary, dr }: { label: string; primary: string; dr: string }) => {
      const body = { 'replication-mode': MODE, [MODE]: { 'label-key': label, primary, dr } };
      api.report(await api.post('/config/replication-mode', body));
    });
}

function majorityCommand(): Command {
  return new ApiCommand('majority')
    .description('commit a write when a majority of replicas has it, regardless of their location')
    .apiAction(async (api) =>
      api.report(await api.post('/config/replication-mode', { 'replication-mode': 'majority' })),
    );
}
