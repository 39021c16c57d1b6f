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

/** An option that this many top-level commands accept, with the same text, is described only under "Common options". */
const COMMON_MIN_COMMANDS = 4;

function rowOf(option: Option): readonly [string, string] {
  return [code(option.flags), optionText(option)];
}

function keyOf(option: Option): string {
  return rowOf(option).join('|');
}

function optionsBelow(command: Command): Option[] {
  return [...command.options, ...command.commands.flatMap(optionsBelow)];
}

/** Returns the common options by their key. Of several that have the same name, only the first is common. */
function commonOptions(program: Command): ReadonlyMap<string, Option> {
  const keysOfCommands = program.commands.map((command) => new Set(optionsBelow(command).map(keyOf)));
  const frequent = optionsBelow(program).filter(
    (option) => keysOfCommands.filter((keys) => keys.has(keyOf(option))).length >= COMMON_MIN_COMMANDS,
  );
  const unique = frequent.filter((option) => option === frequent.find(({ long }) => long === option.long));
  return new Map(unique.map((option) => [keyOf(option), option]));
}

/** Lists each distinct option once, with the commands that accept it. Common options are only named. */
function optionsTable(commands: readonly Command[], common: ReadonlyMap<string, Option>): string {
  const uses = commands.flatMap((command) => command.options.map((option) => ({ option, name: command.name() })));
  const rows: (readonly [flags: string, names: string, text: string])[] = [];
  const commonByNames = new Map<string, string[]>();
  const listed = new Set<string>();
  for (const { option } of uses) {
    const key = keyOf(option);
    if (listed.has(key)) continue;
    listed.add(key);
    const names = uses
      .filter((use) => keyOf(use.option) === key)
      .map(({ name }) => code(name))
      .join(', ');
    if (common.has(key)) commonByNames.set(names, [...(commonByNames.get(names) ?? []), code(`--${option.name()}`)]);
    else rows.push([code(option.flags), names, optionText(option)]);
  }
  for (const [names, flags] of commonByNames) rows.push([flags.join(', '), names, '[Common options](#common-options)']);
  if (rows.length === 0) return '';
  if (commands.length > 1) return `\n${table(['Option', 'Commands', 'Description'], rows)}\n`;
  const cells = rows.map(([flags, , text]) => [flags, text]);
  return `\n${table(['Option', 'Description'], cells)}\n`;
}

/** Describes a command and then its positional arguments. */
function commandText(command: Command): string {
  const operands = command.registeredArguments
    .filter(({ description }) => description !== '')
    .map((argument) => `${code(argument.name())}: ${argument.description}.`);
  return [`${capital(command.description())}.`, ...operands].join(' ');
}

function section(command: Command, common: ReadonlyMap<string, Option>): string {
  const title = `## ${pathOf(command)}\n\n${commandText(command)}\n`;
  const groups = command.commands.filter((child) => child.commands.length > 0);
  const leaves = command.commands.filter((child) => child.commands.length === 0);
  const rows = leaves.map((leaf) => [code(`${leaf.name()}${operandsOf(leaf)}`), commandText(leaf)]);
  const list = rows.length === 0 ? '' : `\n${table(['Command', 'Description'], rows)}\n`;
  const own = title + optionsTable([command], common) + list + optionsTable(leaves, common);
  return [own, ...groups.map((group) => section(group, common))].join('\n');
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export async function commandsPage(): Promise<string> {
  const program = await createProgram([]);
  const common = commonOptions(program);
  return `# Command-line reference

Every command accepts \`--help\`. For task-oriented guides, see [cluster administration](../operations/cluster-administration.md),
[inspecting store files](../operations/inspecting-store-files.md) and [key and value formats](ctl-keys.md).

The exit code is 0 for success, 1 for a failure, and 2 for an invalid command line or config file.

## Common options

Each command below names those that it accepts.

${table(['Option', 'Description'], [...common.values()].map(rowOf))}

${program.commands.map((command) => section(command, common)).join('\n')}`;
}
