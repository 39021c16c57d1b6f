/** The page on the command line, from the commands themselves. */

import { createProgram } from '@tessera/cli';
import type { Command, Option } from 'commander';
import { code, table } from './markdown.ts';

function pathOf(command: Command): string {
  return command.parent === null ? 'tessera' : `${pathOf(command.parent)} ${command.name()}`;
}

function operandsOf(command: Command): string {
  return command.registeredArguments
    .map((argument) => {
      const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
      return argument.required ? ` <${name}>` : ` [${name}]`;
    })
    .join('');
}

function optionText(option: Option): string {
  const choices = option.argChoices === undefined ? '' : ` (${option.argChoices.join(', ')})`;
  const value: unknown = option.defaultValue;
  const hasDefault = value !== undefined && value !== '' && value !== false;
  return `${option.description}${choices}${hasDefault ? `; default ${code(String(value))}` : ''}`;
}

/** Options of several commands, each once with the names of those that have it. */
function optionsTable(commands: readonly Command[]): string {
  const rows = new Map<string, { row: readonly [string, string]; names: string[] }>();
  for (const command of commands) {
    for (const option of command.options) {
      const row = [code(option.flags), optionText(option)] as const;
      const known = rows.get(row.join('|')) ?? { row, names: [] };
      rows.set(row.join('|'), known);
      known.names.push(code(command.name()));
    }
  }
  if (rows.size === 0) return '';
  if (commands.length === 1)
    return `\n${table(
      ['option', 'meaning'],
      [...rows.values()].map(({ row }) => row),
    )}\n`;
  const cells = [...rows.values()].map(({ row: [flags, text], names }) => [flags, names.join(', '), text]);
  return `\n${table(['option', 'of', 'meaning'], cells)}\n`;
}

function section(command: Command): string {
  const title = `## ${pathOf(command)}\n\n${capital(command.description())}.\n`;
  const groups = command.commands.filter((child) => child.commands.length > 0);
  const leaves = command.commands.filter((child) => child.commands.length === 0);
  const rows = leaves.map((leaf) => [code(`${leaf.name()}${operandsOf(leaf)}`), leaf.description()]);
  const list = rows.length === 0 ? '' : `\n${table(['command', 'what it does'], rows)}\n`;
  return [title + optionsTable([command]) + list + optionsTable(leaves), ...groups.map(section)].join('\n');
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export async function commandsPage(): Promise<string> {
  const program = await createProgram([]);
  return `# Commands

Every command has \`--help\`. What to use when: [cluster](../operations/cluster-administration.md), [files of a store](../operations/inspecting-store-files.md),
[keys and values](ctl-keys.md). Exit codes: 0 done, 1 it failed, 2 the command line or a config file is wrong.

${program.commands.map(section).join('\n')}`;
}
