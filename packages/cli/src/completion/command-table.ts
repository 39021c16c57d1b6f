/** Flattens the command tree into the list from which the completion scripts of all shells are generated. */
import type { Command, Option } from 'commander';

export interface Word {
  readonly text: string;
  readonly description: string;
}

export interface OptionWord extends Word {
  readonly takesValue: boolean;
  /** The allowed values. An empty list allows any value, which is usually a file name. */
  readonly values: readonly string[];
}

export interface CommandEntry {
  /**
   * The command's path, surrounded by spaces, such as ` ctl store `. The root command has a single space. A path is
   * therefore a prefix of exactly the paths of its subcommands.
   */
  readonly path: string;
  readonly subcommands: readonly Word[];
  /** One entry for each spelling of each option. The options are also valid after a subcommand. */
  readonly options: readonly OptionWord[];
  /** The allowed values of the command's arguments, if they are known. */
  readonly values: readonly string[];
}

/** The names under which the binary is installed. */
export const PROGRAM_NAMES = ['tessera', 'tessera-kv'] as const;

export function commandTable(program: Command): CommandEntry[] {
  const entries: CommandEntry[] = [];
  const add = (command: Command, path: string): void => {
    entries.push({
      path,
      subcommands: command.commands.map((each) => ({ text: each.name(), description: firstLine(each.description()) })),
      options: command.createHelp().visibleOptions(command).flatMap(optionWords),
      values: command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
    });
    for (const each of command.commands) add(each, `${path}${each.name()} `);
  };
  add(program, ' ');
  return entries;
}

function optionWords({ short, long, description, required, argChoices = [] }: Option): OptionWord[] {
  const names = [short, long].filter((name) => name !== undefined);
  return names.map((text) => ({ text, description: firstLine(description), takesValue: required, values: argChoices }));
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}

/** Returns a bash or zsh `case` pattern for each option that takes a value. It matches the path and then the option. */
export function valuePatterns(
  entries: readonly CommandEntry[],
): { readonly pattern: string; readonly option: OptionWord }[] {
  return entries.flatMap(({ path, options }) =>
    options.filter(({ takesValue }) => takesValue).map((option) => ({ pattern: `'${path}'*'${option.text}'`, option })),
  );
}
