/** The options that select the data of one application. A URL or a connection profile can set them too. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { UsageError } from './failure.ts';

export interface AppFlags {
  readonly app?: string;
  /** Selects entries, but no tables, like the option of `open` with this name. */
  readonly namespace?: string;
}

/** `what` is the data that the option selects, for the help text. */
export function appOption(what: string): Option {
  return new Option('--app <name>', `use the ${what} of open({ app: name })`).argParser((name: string) => {
    if (/^[^/]+$/.test(name)) return name;
    throw new InvalidArgumentError('The name of an app is not empty, and has no "/".');
  });
}

export function namespaceOption(): Option {
  const about = 'use the entries of this namespace, which is "default" for open() without the option app';
  return new Option('--namespace <name>', about).conflicts('table');
}

/** Returns the stored name of a table. */
export function tableNameOf({ app }: AppFlags, name: string): string {
  return app === undefined ? name : `${app}/${name}`;
}

/** Returns the namespace whose entries an import or export moves, if it has one. It allows only the `allowed` flags. */
export function entryNamespaceOf(command: Command, allowed: readonly string[]): string | undefined {
  const { app, namespace = app, format = 'jsonl' } = command.opts<AppFlags & { format?: string }>();
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
  if (namespace === undefined || (!isGiven('app') && !isGiven('namespace') && isGiven('raw'))) return undefined;
  if (namespace === '') throw new UsageError('the name of a namespace cannot be empty');
  if (isGiven('app') && app !== namespace) throw new UsageError('--app and --namespace name different namespaces');
  // The options of the connection follow `--app`, and the command's own precede it.
  const own = command.options.slice(
    0,
    command.options.findIndex(({ long }) => long === '--app'),
  );
  const other = own.find((one) => isGiven(one.attributeName()) && !allowed.includes(one.attributeName()));
  if (other !== undefined) throw new UsageError(`${other.long} does not apply to the entries of a namespace`);
  if (format !== 'jsonl')
    throw new UsageError(`entries are written as JSON Lines, so --format ${format} does not apply`);
  return namespace;
}
