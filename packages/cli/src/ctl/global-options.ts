/**
 * Which commands honour the global options of `ctl`. `--keyspace` changes the meaning of keys, so a command that does
 * not apply it rejects it. That is the default, which makes a new command safe until it is listed here.
 */
import type { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { terminal } from '../common/terminal.ts';

/** The commands that apply `--keyspace` to their keys, each with all its subcommands. */
const KEYSPACE_COMMANDS = [
  'raw',
  'table',
  'trace',
  'watch',
  'flashback',
  'region key',
  'region split',
  'config placement-rules place',
  'user add',
  'user change',
];

/** The commands that read files and connect to no cluster. */
const OFFLINE_COMMANDS = ['sst', 'blob', 'manifest', 'raft-log', 'encryption-meta'];
const CLUSTER_OPTIONS = ['pd', 'caPath', 'certPath', 'keyPath', 'tokenFile'];
const OUTPUT_OPTIONS = ['format', 'json'];

/** Returns the words after `ctl` that name `command`. */
function pathOf(command: Command): string {
  const { parent } = command;
  return parent === null || parent.name() === 'ctl' ? command.name() : `${pathOf(parent)} ${command.name()}`;
}

export function isOffline(command: Command): boolean {
  return OFFLINE_COMMANDS.includes(pathOf(command).split(' ')[0] ?? '');
}

/** Runs before the action of every subcommand of `ctl`. */
export function checkGlobalOptions(ctl: Command, command: Command): void {
  const path = pathOf(command);
  const isAmong = (commands: readonly string[]): boolean => commands.some((name) => `${path} `.startsWith(`${name} `));
  const given = ctl.options.filter((option) => ctl.getOptionValueSource(option.attributeName()) === 'cli');
  const { keyspace, apiVersion } = ctl.opts<{ keyspace?: string; apiVersion?: string }>();
  if (keyspace !== undefined && !isAmong(KEYSPACE_COMMANDS)) {
    // A profile's keyspace is a default for the commands that have keys.
    if (ctl.getOptionValueSource('keyspace') === 'cli')
      throw new UsageError(
        `ctl ${path} does not support --keyspace, so nothing was done: remove the option (it applies to ` +
          `${KEYSPACE_COMMANDS.join(', ')})`,
      );
    for (let each: Command | null = command; each !== null; each = each.parent)
      each.setOptionValue('keyspace', undefined);
  }
  if (keyspace !== undefined && apiVersion === '1' && given.some(({ long }) => long === '--api-version')) {
    throw new UsageError(`--keyspace ${keyspace} contradicts --api-version 1: only API version 2 has keyspaces`);
  }
  const forCluster = given.find((option) => CLUSTER_OPTIONS.includes(option.attributeName()));
  if (forCluster !== undefined && ctl.getOptionValue('embedded') !== undefined) {
    throw new UsageError(`${forCluster.long} applies to a cluster and cannot be used with --embedded`);
  }
  // Wrapper scripts pass the connection options to every command, and they cannot change what a file contains.
  const unused = given.filter((option) => !OUTPUT_OPTIONS.includes(option.attributeName()));
  if (isOffline(command) && unused.length > 0) {
    terminal.err(
      `tessera: ctl ${path} reads local files and does not use ${unused.map(({ long }) => long).join(', ')}\n`,
    );
  }
}
