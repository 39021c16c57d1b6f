/** The options that select the data of one application. A URL or a connection profile can set them too. */
import { InvalidArgumentError, Option } from 'commander';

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
