/** Generates the command-line reference from the command tree. */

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
  return `${capital(option.description)}${choices}${hasDefault ? `; default ${code(String(value))}` : ''}`;
}

/** Lists each distinct option once, with the commands that accept it. */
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
      ['Option', 'Description'],
      [...rows.values()].map(({ row }) => row),
    )}\n`;
  const cells = [...rows.values()].map(({ row: [flags, text], names }) => [flags, names.join(', '), text]);
  return `\n${table(['Option', 'Commands', 'Description'], cells)}\n`;
}

/** Describes a command and then its positional arguments. */
function commandText(command: Command): string {
  const operands = command.registeredArguments
    .filter(({ description }) => description !== '')
    .map((argument) => `${code(argument.name())}: ${argument.description}.`);
  return [`${capital(command.description())}.`, ...operands].join(' ');
}

function section(command: Command): string {
  const title = `## ${pathOf(command)}\n\n${commandText(command)}\n`;
  const groups = command.commands.filter((child) => child.commands.length > 0);
  const leaves = command.commands.filter((child) => child.commands.length === 0);
  const rows = leaves.map((leaf) => [code(`${leaf.name()}${operandsOf(leaf)}`), commandText(leaf)]);
  const list = rows.length === 0 ? '' : `\n${table(['Command', 'Description'], rows)}\n`;
  return [title + optionsTable([command]) + list + optionsTable(leaves), ...groups.map(section)].join('\n');
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export async function commandsPage(): Promise<string> {
  const program = await createProgram([]);
  return `# Command-line reference

Every command accepts \`--help\`. For task-oriented guides, see [cluster administration](../operations/cluster-administration.md),
[inspecting store files](../operations/inspecting-store-files.md) and [key and value formats](ctl-keys.md).

The exit code is 0 for success, 1 for a failure, and 2 for an invalid command line or config file.

${program.commands.map(section).join('\n')}`;
}
