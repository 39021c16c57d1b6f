/** `ctl balance`: manages the key ranges in which stores may balance leaders while PD is unavailable. */
import { Command } from 'commander';
import { parsePositive } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { checkHex } from './key-text.ts';
import { table } from './listing.ts';
import { ApiCommand, segment } from './pd-api.ts';
import { isJson } from './session.ts';

const PATH = '/balance-grants';

interface GrantJson {
  readonly start_key: string;
  readonly end_key: string;
  readonly moves_per_minute: number;
  readonly lease_seconds: number;
}

interface GrantOptions {
  readonly startKey: string;
  readonly endKey: string;
  readonly movesPerMinute: number;
  readonly leaseSeconds: number;
}

export function balanceCommand(): Command {
  return new Command('balance')
    .description('manage the key ranges in which stores balance leaders on their own while PD is unavailable')
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(grantCommand())
    .addCommand(revokeCommand());
}

function showCommand(): Command {
  return new ApiCommand('show').description('list all balance grants (default subcommand)').apiAction(async (api) => {
    const grants = await api.get<Readonly<Record<string, GrantJson>>>(PATH);
    if (isJson(api.options)) return print(json(grants));
    const rows = Object.entries(grants).map(([name, grant]) => [
      name,
      grant.start_key || '(first)',
      grant.end_key || '(last)',
      String(grant.moves_per_minute),
      `${grant.lease_seconds} s`,
    ]);
    if (rows.length === 0) return print('no grants: leaders are not balanced while PD is unavailable');
    print(table(['NAME', 'START KEY (HEX)', 'END KEY (HEX)', 'MOVES/MINUTE', 'LEASE'], rows));
  });
}

function grantCommand(): Command {
  const count = (name: string) => (text: string) => parsePositive(name, text);
  return new ApiCommand('grant')
    .description('create or update a grant for leader balancing in a key range; stores are notified immediately')
    .argument('<name>', 'grant name')
    .option('--start-key <hex>', 'start of the range as a region key in hex; empty means the first key', checkHex, '')
    .option('--end-key <hex>', 'end of the range as a region key in hex; empty means no upper bound', checkHex, '')
    .option(
      '--moves-per-minute <count>',
      'maximum number of leaders that each store may transfer per minute',
      count('--moves-per-minute'),
      6,
    )
    .option(
      '--lease-seconds <seconds>',
      'how long the grant stays valid after the last contact between a store and PD',
      count('--lease-seconds'),
      3600,
    )
    .apiAction(async (api, name: string, { startKey, endKey, movesPerMinute, leaseSeconds }: GrantOptions) => {
      const range = { start_key: startKey, end_key: endKey };
      const body = { ...range, moves_per_minute: movesPerMinute, lease_seconds: leaseSeconds };
      api.report(await api.post(`${PATH}/${segment(name)}`, body));
    });
}

function revokeCommand(): Command {
  return new ApiCommand('revoke')
    .description('revoke a balance grant; a store that PD cannot reach keeps it until its lease expires')
    .argument('<name>', 'grant name')
    .apiAction(async (api, name: string) => api.report(await api.delete(`${PATH}/${segment(name)}`)));
}
