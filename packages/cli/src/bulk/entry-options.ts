/** Decides whether an import or export moves the entries of a namespace. */
import { Command } from 'commander';
import type { AppFlags } from '../common/app-options.ts';
import { UsageError } from '../common/failure.ts';
import { withDatabaseOptions } from './database.ts';

/** Returns the namespace whose entries an import or export moves, if it has one. Of the command's own flags, it allows only `allowed`. */
export function entryNamespaceOf(
  command: Command,
  allowed: readonly string[],
  formatOfFile?: string,
): string | undefined {
  const { app, namespace = app, format } = command.opts<AppFlags & { format?: string }>();
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
  if (namespace === undefined || (!isGiven('app') && !isGiven('namespace') && isGiven('raw'))) return undefined;
  if (namespace === '') throw new UsageError('the name of a namespace cannot be empty');
  if (app === 'default' && !isGiven('namespace'))
    throw new UsageError(
      'the app "default" shares its entries with every handle that has no app: use --namespace default',
    );
  if (isGiven('app') && app !== namespace) throw new UsageError('--app and --namespace name different namespaces');
  const everywhere = withDatabaseOptions(new Command()).options.map((one) => one.attributeName());
  const applies = new Set([...everywhere, 'app', 'namespace', ...allowed]);
  const other = command.options.find((one) => isGiven(one.attributeName()) && !applies.has(one.attributeName()));
  if (other !== undefined) throw new UsageError(`${other.long} does not apply to the entries of a namespace`);
  if ((format ?? formatOfFile ?? 'jsonl') !== 'jsonl') {
    const problem =
      format === undefined ? `name the file .jsonl, not .${formatOfFile}` : `--format ${format} does not apply`;
    throw new UsageError(`entries are written as JSON Lines, so ${problem}`);
  }
  return namespace;
}
