/** `tessera migrate`: moves a running cluster from TiKV stores to Tessera stores, or back. */

import { plural, visible } from '@tessera/base';
import { kindOfStore } from '@tessera/store/kinds';
import {
  IGNORABLE_CHECKS,
  type IgnorableCheck,
  IMPLEMENTATION_NAMES,
  type Implementation,
  StoreSwitchover,
  SwitchoverError,
  type SwitchoverEvent,
} from '@tessera/switchover';
import { Command, Option } from 'commander';
import { type DatabaseOptions, withDatabase } from '../bulk/database.ts';
import { addConnectionOptions } from '../common/connection-options.ts';
import { parseWord } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { table } from '../ctl/listing.ts';
import { migratePdCommand } from './migrate-pd.ts';

/** Progress is printed as lines, because a migration runs for hours and its output usually goes to a log. */
const PROGRESS_EVERY_MS = 10_000;
const INTERRUPTED = 'PD finishes draining the current store; continue with "migrate run", or use "migrate stop"';

interface Flags extends DatabaseOptions {
  readonly to?: Implementation;
  readonly ignore?: readonly IgnorableCheck[];
  readonly json?: boolean;
}

type Action = (switchover: StoreSwitchover, flags: Flags) => Promise<void>;

export function migrateCommand(): Command {
  const to = (): Option =>
    new Option(
      '--to <implementation>',
      'what the new stores run (default: that of the migration in progress, otherwise tessera)',
    ).choices(['tessera', 'tikv']);
  const ignore = (): Option =>
    new Option(
      '--ignore <checks>',
      `comma-separated checks whose errors become warnings: ${IGNORABLE_CHECKS.join(', ')}`,
    ).argParser((text, earlier: string[] = []) => [...earlier, ...text.split(',').map(parseWord(IGNORABLE_CHECKS))]);
  const asJson = (): Option => new Option('--json', 'print the result as JSON');
  const command = new Command('migrate').description(
    'move the stores and the PD of a running cluster from TiKV to Tessera, or back, while clients keep reading and writing',
  );
  const add = (name: string, description: string, options: readonly Option[], action: Action): void => {
    const subcommand = command.command(name).description(description);
    for (const option of options) subcommand.addOption(option);
    addConnectionOptions(subcommand).action((flags: Flags) =>
      withSwitchover(flags, action, name === 'run' || name === 'reverse'),
    );
  };
  add('check', 'check versions, settings and capacity without changing anything', [to(), ignore(), asJson()], check);
  add(
    'prepare',
    'pause region merges and balancing; run this before you start the new stores',
    [to(), ignore()],
    async (switchover, flags) => {
      await switchover.prepare(flags.to);
      print('start the new stores, and continue with "migrate run"');
    },
  );
  add(
    'run',
    'start or resume a migration: compare the replicas and drain the old stores, one store at a time',
    [to(), ignore()],
    (switchover, flags) => switchover.run(flags.to),
  );
  add('status', 'show the state of the migration and the replicas on each store', [asJson()], status);
  add('verify', 'compare by checksum the regions that have both TiKV and Tessera replicas', [asJson()], verify);
  add('stop', 'stop draining stores; merges and balancing stay paused', [], async (switchover) => {
    await switchover.stop();
    print('the migration is stopped: continue with "migrate run", "migrate reverse" or "migrate abort"');
  });
  add('reverse', 'move the replicas back to the old kind of store', [ignore()], (switchover) => switchover.reverse());
  add('abort', "stop the migration and restore PD's settings; the cluster keeps its stores", [], (switchover) =>
    switchover.abort(),
  );
  return command.addCommand(migratePdCommand());
}

function withSwitchover(flags: Flags, action: Action, drains: boolean): Promise<void> {
  return withDatabase(
    flags,
    async (client, signal) => {
      using switchover = new StoreSwitchover(client, {
        identify: (store) => (kindOfStore(store) === 'tikv' ? 'tikv' : 'tessera'),
        ignore: flags.ignore,
        signal,
        onEvent: eventPrinter(),
      });
      await action(switchover, flags);
    },
    drains ? INTERRUPTED : 'run the same command again',
  );
}

function eventPrinter(): (event: SwitchoverEvent) => void {
  let last = { task: '', atMs: 0 };
  return (event) => {
    if (event.kind !== 'progress') {
      const text = event.message.split('\n').map(visible).join('\n');
      if (event.kind === 'step') print(text);
      else terminal.err(`warning: ${text}\n`);
      return;
    }
    const { task, done, total } = event;
    const atMs = performance.now();
    if (task === last.task && atMs - last.atMs < PROGRESS_EVERY_MS) return;
    last = { task, atMs };
    terminal.err(`${visible(task)}: ${done} of ${plural(total, 'region')}\n`);
  };
}

async function check(switchover: StoreSwitchover, flags: Flags): Promise<void> {
  const findings = await switchover.check(flags.to);
  if (flags.json === true) print(json({ findings }));
  else for (const { severity, check: name, message } of findings) print(`${severity}: [${name}] ${visible(message)}`);
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  if (errors > 0)
    throw new SwitchoverError('Migration:Refused', `the cluster is not ready to migrate: ${plural(errors, 'error')}`);
  if (flags.json !== true) print('the cluster is ready to migrate');
}

async function status(switchover: StoreSwitchover, flags: Flags): Promise<void> {
  const { record, stores, regions } = await switchover.status();
  const rows = stores.map(({ id, address, implementation, version, state, regions: replicas }) => {
    return { id, address, implementation, version, state, replicas };
  });
  if (flags.json === true) return print(json({ migration: record ?? null, regions, stores: rows }));
  print(record ? `migration to ${IMPLEMENTATION_NAMES[record.to]}: ${record.phase}` : 'no migration is in progress');
  print(`regions: ${regions.tikv} on TiKV, ${regions.mixed} on both, ${regions.tessera} on Tessera`);
  const cells = rows.map((row) => Object.values(row).map(String));
  print(table(['ID', 'ADDRESS', 'RUNS', 'VERSION', 'STATE', 'REPLICAS'], cells));
}

async function verify(switchover: StoreSwitchover, flags: Flags): Promise<void> {
  const result = await switchover.verify();
  if (flags.json === true) print(json(result));
  else if (result.regions === 0) print('no region has both TiKV and Tessera replicas, so nothing was compared');
  else
    print(
      `${plural(result.regions, 'region')} with ${plural(result.keys, 'key')} ${result.regions === 1 ? 'is' : 'are'} equal on TiKV and Tessera`,
    );
}
