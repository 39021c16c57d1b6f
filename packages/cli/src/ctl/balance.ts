/** `ctl balance`: what stores may balance among themselves while the placement driver is away. */
import { Command } from 'commander';
import { parsePositive } from '../options.ts';
import { json, print } from '../terminal.ts';
import { checkHex } from './key-text.ts';
import { table } from './listing.ts';
import { segment, withPd } from './pd-api.ts';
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
    .description('ranges whose leaders stores even out among themselves while the placement driver is away')
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(grantCommand())
    .addCommand(revokeCommand());
}

function showCommand(): Command {
  return new Command('show').description('all grants; what `balance` alone does').action((_, command: Command) =>
    withPd(command, async (api, options) => {
      const grants = await api.get<Readonly<Record<string, GrantJson>>>(PATH);
      if (isJson(options)) return print(json(grants));
      const rows = Object.entries(grants).map(([name, grant]) => [
        ...[name, grant.start_key || '(first)', grant.end_key || '(last)'],
        ...[String(grant.moves_per_minute), `${grant.lease_seconds} s`],
      ]);
      if (rows.length === 0) return print('nothing is granted: while PD is away no leader moves');
      print(table(['NAME', 'START KEY (HEX)', 'END KEY (HEX)', 'MOVES/MINUTE', 'LEASE'], rows));
    }),
  );
}

function grantCommand(): Command {
  const count = (name: string) => (text: string) => parsePositive(name, text);
  return new Command('grant')
    .description('allow it for a range, or change what is allowed; stores hear of it at once')
    .argument('<name>', 'of the grant')
    .option('--start-key <hex>', 'as regions have it; none: from the first key on', checkHex, '')
    .option('--end-key <hex>', 'none: up to the last key', checkHex, '')
    .option('--moves-per-minute <count>', 'leaders that each store may give away', count('--moves-per-minute'), 6)
    .option('--lease-seconds <seconds>', 'for so long after a store heard PD last', count('--lease-seconds'), 3600)
    .action((name: string, { startKey, endKey, movesPerMinute, leaseSeconds }: GrantOptions, command: Command) =>
      withPd(command, async (api) => {
        const range = { start_key: startKey, end_key: endKey };
        const body = { ...range, moves_per_minute: movesPerMinute, lease_seconds: leaseSeconds };
        api.report(await api.post(`${PATH}/${segment(name)}`, body));
      }),
    );
}

function revokeCommand(): Command {
  return new Command('revoke')
    .description('take a grant back; a store that PD cannot reach goes on until its lease ends')
    .argument('<name>')
    .action((name: string, _, command: Command) =>
      withPd(command, async (api) => api.report(await api.delete(`${PATH}/${segment(name)}`))),
    );
}
