/** Checks that `tessera` accepts every command line in the manual. The lines are parsed but not run. */

import { createProgram } from '@tessera/cli';
import { type Command, CommanderError } from 'commander';
import { codeBlocks, withoutCode } from './markdown.ts';

export interface CommandLine {
  readonly line: number;
  /** The arguments after `tessera`. */
  readonly args: readonly string[];
  /** True for an inline mention in a sentence, which may omit the command's arguments. */
  readonly isMention: boolean;
}

const OPERATOR = /^(?:[|&;]+|[0-9]?[<>]+.*|#.*)$/;
const PROGRAMS = new Set(['tessera', 'tessera-kv']);
/** Words that may precede a command. A command can also start a line or follow a shell operator. */
const BEFORE = /^(?:npx|--|sudo|time|exec|\w+=.*)$/;

/** Splits a shell line into words. Quotes are removed, and operators are separate words. */
function wordsOf(text: string): string[] {
  return [...text.matchAll(/#.*|[|&;]+|(?:"[^"]*"|'[^']*'|[^\s"'|&;])+/g)].map(([word]) => word.replace(/["']/g, ''));
}

/** Returns the `tessera` commands in a shell line. */
function commandsIn(text: string, line: number, isMention: boolean): CommandLine[] {
  const words = wordsOf(text.replace('npm run -s tessera --', 'tessera'));
  return words.flatMap((word, at) => {
    const before = words[at - 1];
    const isCommand = PROGRAMS.has(word) && (before === undefined || OPERATOR.test(before) || BEFORE.test(before));
    if (!isCommand) return [];
    const rest = words.slice(at + 1);
    const end = rest.findIndex((each) => OPERATOR.test(each));
    return [{ line, isMention, args: end === -1 ? rest : rest.slice(0, end) }];
  });
}

/** Returns the commands in `sh` blocks and in inline code that begins with `tessera` or `ctl`. */
export function commandLines(page: string): CommandLine[] {
  const inBlocks = codeBlocks(page)
    .filter(({ language }) => language === 'sh')
    .flatMap(({ text, line }) => {
      // Join continuation lines, and pad with empty lines to preserve the line numbers.
      const lines = text.replace(/(?:.*\\\n)+.*/g, (all) => {
        const parts = all.split('\\\n');
        return parts.join(' ') + '\n'.repeat(parts.length - 1);
      });
      return lines.split('\n').flatMap((each, i) => commandsIn(each, line + i, false));
    });
  const inText = withoutCode(page)
    .split('\n')
    .flatMap((text, i) =>
      [...text.matchAll(/`((?:tessera|ctl) [^`]+)`/g)].flatMap(([, command = '']) =>
        commandsIn(command.replace(/^ctl /, 'tessera ctl ').replace(/ \.\.\.$/, ''), i + 1, true),
      ),
    );
  return [...inBlocks, ...inText];
}

function disarm(command: Command): void {
  command.exitOverride().configureOutput({ writeOut: () => {}, writeErr: () => {}, outputError: () => {} });
  // A command that takes arguments has an action, even if it also has subcommands.
  if (command.commands.length === 0 || command.registeredArguments.length > 0) command.action(() => {});
  for (const child of command.commands) disarm(child);
}

/** Returns a function that gives the CLI's error for a command line, or undefined if the line is valid. */
export async function commandChecker(): Promise<(command: CommandLine) => Promise<string | undefined>> {
  const program = await createProgram([]);
  disarm(program);
  return async ({ args, isMention }) => {
    try {
      await program.parseAsync([...args], { from: 'user' });
      return undefined;
    } catch (error) {
      // The profile is read after the line has been parsed.
      if (String(error).includes('cannot read the profile')) return undefined;
      if (!(error instanceof CommanderError)) throw error;
      const isName = isMention && ['commander.missingArgument', 'commander.help'].includes(error.code);
      // An uppercase word such as `N` is a placeholder for the reader to fill in.
      const hasPlaceholder = / argument '[A-Z]+' is invalid/.test(error.message);
      return error.exitCode === 0 || isName || hasPlaceholder ? undefined : error.message;
    }
  };
}

/** Returns the commands that `text` does not mention. The manual must explain when to use each command. */
export async function unnamedCommands(text: string): Promise<string[]> {
  const missing: string[] = [];
  const visit = (command: Command, path: string): void => {
    for (const child of command.commands) visit(child, `${path} ${child.name()}`.trimStart());
    if (command.commands.length === 0 && !text.includes(path)) missing.push(path);
  };
  visit(await createProgram([]), '');
  return missing;
}
