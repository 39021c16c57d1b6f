/**
 * Loads subcommands lazily. The whole CLI is about 700 modules and takes most of a second of CPU time to load. A `ctl`
 * call needs a quarter of them, and a store needs neither the client nor PD.
 */
import type { Command } from 'commander';

/** Loaders by command name, in the order in which the help lists them. */
export type Subcommands = Readonly<Record<string, () => Promise<Command>>>;

/**
 * Adds to `parent` the subcommands that `argv` may run. That is every subcommand named anywhere in `argv`, because an
 * option value can look like a name. All subcommands are added if the first operand is unknown, to allow a suggestion,
 * or if help is requested before the first subcommand.
 */
export async function addSubcommands(
  parent: Command,
  subcommands: Subcommands,
  argv: readonly string[],
): Promise<Command> {
  const first = argv.findIndex((argument) => Object.hasOwn(subcommands, argument));
  const isMistake = !Object.hasOwn(subcommands, firstOperand(parent, argv) ?? '');
  const wantsAll = isMistake || argv.slice(0, first).some((argument) => /^(?:help|--help|-h)$/.test(argument));
  const wanted = Object.entries(subcommands).filter(([name]) => wantsAll || argv.includes(name));
  for (const command of await Promise.all(wanted.map(([, load]) => load()))) parent.addCommand(command);
  return parent;
}

/** Returns the first argument that is neither an option of `command` nor an option's value. */
function firstOperand(command: Command, argv: readonly string[]): string | undefined {
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i] as string;
    if (!argument.startsWith('-')) return argument;
    if (command.options.some((option) => option.required && (option.long === argument || option.short === argument)))
      i++;
  }
  return undefined;
}
