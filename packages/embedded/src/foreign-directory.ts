/** Keeps a new database out of a directory in which Tessera has stored something else, where it would look empty. */
import type { Disk } from '@tessera/env';

const RESTORE = 'restore it into another directory with "tessera restore --embedded"';
const CONNECT = 'start the servers and connect to them, or choose another directory';

/** A kind of directory has an entry for each of its patterns. */
const KINDS = [
  { patterns: [/^(backupmeta|backup\.lock)$/], what: 'a backup', advice: RESTORE },
  { patterns: [/^schedule\.json$/, /^(full|log)-\d{8}T/], what: 'scheduled backups', advice: RESTORE },
  { patterns: [/^store-ident\.json$/], what: 'the data of a store', advice: CONNECT },
  { patterns: [/^pd$/, /^store-\d+$/], what: 'a playground', advice: CONNECT },
] as const;

export async function checkNotForeign(disk: Disk, directory: string): Promise<void> {
  const names = await disk.list(directory);
  // Releases before `SINCE.ownDirectories` created databases in such directories.
  if (names.includes('store')) return;
  const kind = KINDS.find(({ patterns }) => patterns.every((pattern) => names.some((name) => pattern.test(name))));
  if (kind !== undefined) throw new Error(`it contains ${kind.what}, not an embedded database; ${kind.advice}`);
}
