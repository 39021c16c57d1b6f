/** `ctl config`: settings of the placement driver that change while it runs. */
import { nearestKey, TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../failure.ts';
import { json, print } from '../terminal.ts';
import { segment, withPd } from './pd-api.ts';
import { placementRulesCommand } from './placement-rules.ts';

const SECTIONS: Readonly<Record<string, string>> = {
  all: '/config',
  schedule: '/config/schedule',
  replication: '/config/replicate',
  'pd-server': '/config/pd-server',
  'cluster-version': '/config/cluster-version',
};

function refuseSection(section: string, error: unknown): never {
  const near = nearestKey(section, Object.keys(SECTIONS));
  const isUnknown = error instanceof TesseraError && error.code === 'CLI:PdRefused' && SECTIONS[section] === undefined;
  if (!isUnknown || near === undefined) throw error;
  throw new UsageError(`there are no settings called "${section}", did you mean ${near}?`);
}

export function configCommand(): Command {
  const show = new Command('show')
    .description('settings: schedule and replication, or one of all, schedule, replication, pd-server, cluster-version')
    .argument('[section]')
    .action((section: string | undefined, _, command: Command) =>
      withPd(command, async (api) => {
        if (section !== undefined) {
          const path = SECTIONS[section] ?? `/config/${segment(section)}`;
          return print(json(await api.get(path).catch((error: unknown) => refuseSection(section, error))));
        }
        const { schedule, replication } = await api.get<Record<string, unknown>>('/config');
        print(json({ schedule, replication }));
      }),
    );
  const set = new Command('set')
    .description('change a setting, such as leader-schedule-limit 8 or location-labels zone,host')
    .argument('<key>')
    .argument('<value>')
    .action((key: string, value: string, _, command: Command) =>
      withPd(command, async (api) => api.report(await api.post('/config', { [key]: value }))),
    );
  return new Command('config')
    .description('settings of the placement driver, in force at once and kept')
    .addCommand(show)
    .addCommand(set)
    .addCommand(placementRulesCommand());
}
