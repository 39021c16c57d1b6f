/**
 * TiUP and TiDB Operator start programs named `tikv-server` and `pd-server`. Under one of these names, whether as a file
 * or as a link, the program is that server and takes no command.
 */
import { basename } from 'node:path';

const COMMANDS: ReadonlyMap<string, string> = new Map([
  ['tikv-server', 'store'],
  ['pd-server', 'pd'],
]);

/** Returns the command that the name of the program implies, if any. `program` is its path as it was typed. */
export function impliedCommand(program = ''): string | undefined {
  return COMMANDS.get(basename(program));
}

/** Converts `process.argv` to the arguments of `tessera`. */
export function commandArguments([, program, ...args]: readonly string[]): string[] {
  const command = impliedCommand(program);
  return command === undefined ? args : [command, ...args];
}
