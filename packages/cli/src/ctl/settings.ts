/** `ctl config`: shows and changes PD's configuration at runtime. */
import { nearestKey, TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { ApiCommand, segment } from './pd-api.ts';
import { placementRulesCommand } from './placement-rules.ts';

const SECTIONS: Readonly<Record<string, string>> = {
  all: '/config',
  schedule: '/config/schedule',
  replication: '/config/replicate',
  'pd-server': '/config/pd-server',
  'cluster-version': '/config/cluster-version',
};

function rejectSection(section: string, error: unknown): never {
  const near = nearestKey(section, Object.keys(SECTIONS));
  const isUnknown = error instanceof TesseraError && error.code === 'CLI:PdRefused' && SECTIONS[section] === undefined;
  if (!isUnknown) throw error;
  if (near === undefined) {
    error.message += `; the config sections are ${Object.keys(SECTIONS).join(', ')}`;
    throw error;
  }
  throw new UsageError(`unknown config section "${section}", did you mean ${near}?`);
}

export function configCommand(): Command {
  const show = new ApiCommand('show')
    .description('show the PD configuration; by default, the schedule and replication sections')
    .argument('[section]', 'section to show: all, schedule, replication, pd-server or cluster-version')
    .apiAction(async (api, section: string | undefined) => {
      if (section !== undefined) {
        const path = SECTIONS[section] ?? `/config/${segment(section)}`;
        return print(json(await api.get(path).catch((error: unknown) => rejectSection(section, error))));
      }
      const { schedule, replication } = await api.get<Record<string, unknown>>('/config');
      print(json({ schedule, replication }));
    });
  const set = new ApiCommand('set')
    .description('change a PD setting, such as leader-schedule-limit 8 or location-labels zone,host')
    .argument('<key>', 'config key')
    .argument('<value>', 'new value')
    .apiAction(async (api, key: string, value: string) => {
      // TiKV's PD does not convert a string to the type of the setting. pd-ctl sends numbers in the same way.
      const isNumber = /^-?\d+(\.\d+)?$/.test(value) && (await api.isTikvPd());
      api.report(await api.post('/config', { [key]: isNumber ? Number(value) : value }));
    });
  return new Command('config')
    .description('show and change the PD configuration at runtime; changes apply immediately and are persisted')
    .addCommand(show)
    .addCommand(set)
    .addCommand(placementRulesCommand());
}
