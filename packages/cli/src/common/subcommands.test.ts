import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { addSubcommands } from './subcommands.ts';

async function loaded(...argv: string[]): Promise<string[]> {
  const command = (name: string) => async (): Promise<Command> => new Command(name);
  const x = new Command('x').option('--pd <endpoints>');
  const parent = await addSubcommands(x, { raw: command('raw'), store: command('store') }, argv);
  return parent.commands.map((child) => child.name());
}

test('subcommands: only those that a command line may run are loaded', async () => {
  assert.deepEqual(await loaded('raw', 'get', '--help'), ['raw']);
  assert.deepEqual(await loaded('--pd', 'a:1', 'store', 'list'), ['store']);
  assert.deepEqual(await loaded('--pd', 'raw', 'store', 'list'), ['raw', 'store']);
});

test('subcommands: all are loaded for help, an unknown command and an empty command line', async () => {
  for (const argv of [[], ['--help'], ['help', 'raw'], ['-h', 'raw'], ['rwa', 'get'], ['rwa', 'store']]) {
    assert.deepEqual(await loaded(...argv), ['raw', 'store'], argv.join(' '));
  }
});
