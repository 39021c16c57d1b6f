/** Builds the command tree and turns every outcome into an exit code. */
import { visible } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import { STORE_VERSION } from '@tessera/store/version';
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { failureOf, UsageError } from './common/failure.ts';
import { programName } from './common/hint.ts';
import { addSubcommands, type Subcommands } from './common/subcommands.ts';
import { terminal } from './common/terminal.ts';

/** Returns the loaders of the top-level commands. `argv` begins with the name of the command. */
const subcommands = (argv: readonly string[]): Subcommands => ({
  playground: async () => (await import('./playground/playground.ts')).playgroundCommand(),
  init: async () => (await import('./init/init.ts')).initCommand(),
  pd: async () => (await import('./server/pd.ts')).pdCommand(),
  store: async () => (await import('./server/store.ts')).storeCommand(),
  ctl: async () => (await import('./ctl/ctl.ts')).ctlCommand(argv.slice(1)),
  shell: async () => (await import('./interactive/shell.ts')).shellCommand(),
  console: async () => (await import('./interactive/console.ts')).consoleCommand(),
  backup: async () => (await import('./bulk/backup/backup.ts')).backupCommand(),
  restore: async () => (await import('./bulk/backup/backup.ts')).restoreCommand(),
  copy: async () => (await import('./bulk/copy/copy.ts')).copyCommand(),
  verify: async () => (await import('./bulk/backup/backup.ts')).verifyCommand(),
  list: async () => (await import('./bulk/backup/backup.ts')).listCommand(),
  import: async () => (await import('./bulk/import/import.ts')).importCommand(),
  export: async () => (await import('./bulk/export/export.ts')).exportCommand(),
  migrate: async () => (await import('./switchover/migrate.ts')).migrateCommand(),
  // An empty command line loads every command.
  completion: async () => (await import('./completion/completion.ts')).completionCommand(() => createProgram([])),
});

export async function createProgram(argv: readonly string[]): Promise<Command> {
  const program = new Command(programName())
    .description('A distributed, transactional key-value database that is compatible with the TiKV protocol.')
    .version(`${VERSION} (speaks as TiKV ${STORE_VERSION})`, '-V, --version')
    .hook('preAction', (_, action) => checkScopes(action));
  if (argv[0] === '--version' || argv[0] === '-V') return program;
  // The command name is always the first argument.
  return addSubcommands(program, subcommands(argv), argv.slice(0, 1));
}

/** The options that restrict a command to a part of the data. */
const SCOPES = { prefix: '--prefix', keyspace: '--keyspace', fromKeyspace: '--from-keyspace', table: '--table' };

/** An empty value is usually an unset variable of the shell, and must not select all data. */
function checkScopes(command: Command): void {
  const values = command.optsWithGlobals();
  for (const [name, flag] of Object.entries(SCOPES)) {
    if (values[name] === '') throw new UsageError(`${flag} is empty: give it a value, or omit it`);
  }
}

/** Makes every command throw instead of exiting, so that `finally` blocks run, and print through `terminal`. */
function adopt(command: Command): void {
  command.exitOverride();
  command.configureOutput({
    writeOut: (text) => terminal.out(text),
    writeErr: (text) => terminal.err(text),
    outputError: (text, write) => write(`tessera: ${oneLine(text, command)}\n`),
  });
  for (const child of command.commands) adopt(child);
}

/**
 * Converts a Commander error such as "error: unknown option '--prot'\n(Did you mean --port?)" to one line. If Commander
 * has no suggestion, the line refers to `--help`.
 */
function oneLine(text: string, command: Command): string {
  const [fault = '', near = ''] = text.trim().split('\n');
  const message = visible(fault.replace(/^error: /, ''));
  const dashed = command.args.find((argument) => /^[\u2010-\u2015\u2212]/.test(argument));
  if (dashed !== undefined) {
    return `${message.replace(/\.$/, '')}: "${dashed}" begins with a typographic dash, write --${dashed.replace(/^[-\u2010-\u2015\u2212]+/, '')}`;
  }
  if (near !== '') return `${message}, ${near.replace(/^\(Did/, 'did').replace(/\)$/, '')}`;
  if (!message.startsWith('unknown')) return message;
  const path: string[] = [];
  for (let each: Command | null = command; each !== null; each = each.parent) path.unshift(each.name());
  return `${message} (see ${path.join(' ')} --help)`;
}

/** Runs one command line (without `node` and the script); resolves with the exit code. */
export async function runCli(argv: readonly string[]): Promise<number> {
  const program = await createProgram(argv);
  adopt(program);
  if (argv.length === 0) {
    program.outputHelp();
    return 2;
  }
  try {
    await program.parseAsync([...argv], { from: 'user' });
    return 0;
  } catch (error) {
    // Commander has already printed its own errors, but not those that our parsers throw while a command runs.
    if (error instanceof CommanderError && !(error instanceof InvalidArgumentError))
      return error.exitCode === 0 ? 0 : 2;
    const { text, exitCode } = failureOf(error, argv[0]);
    terminal.err(`tessera: ${text.split('\n').map(visible).join('\n')}\n`);
    return exitCode;
  }
}
