/**
 * The storage of a schedule. Each folder is an ordinary backup or log, so that every command can also use it directly.
 *
 *   schedule.json                 the cluster that owns the storage, and a hash of the encryption key
 *   full-20260131T140500123Z/     a full backup of the whole cluster, named after the time of its first attempt
 *   log-20260101T090000456Z/      a log backup. There is a new one whenever the schedule is stopped and set again
 */
import { ifDenied, subfolder } from '@tessera/external-storage';
import { BackupError } from '../backup-error.ts';
import type { ChainOptions, Location } from '../chain.ts';
import { timestampText } from '../describe.ts';
import { readLog } from '../log/log-manifest.ts';
import { META_FILE, readMeta } from '../manifest.ts';

export const OWNER_FILE = 'schedule.json';

type Kind = 'full' | 'log';

/** Names sort by time. */
export function folderName(kind: Kind, timeMs: number): string {
  // biome-ignore lint/style/noRestrictedGlobals: this formats a given time and does not read the clock
  return `${kind}-${new Date(timeMs).toISOString().replace(/[-:.]/g, '')}`;
}

/** The names of the files that backups and logs consist of. Retention removes no others. */
const OWN_FILE =
  /^(raw\/)?(backupmeta|backup\.lock|checkpoint\/\d+|restore\/[\dA-F-]+|\d+[/_]\w+\.sst)$|^v1\/(.+\.(log|meta|ts)|heads\/\d+|keyspaces\/\d+\.json)$|^v1_stream_\w+\.txt$/;

export interface Folder {
  readonly name: string;
  readonly files: readonly string[];
  /** Whether the folder has a manifest. */
  readonly isComplete: boolean;
}

/** Returns the folders of one kind, oldest first. */
export async function listFolders({ storage }: Location, kind: Kind): Promise<Folder[]> {
  const found = (await storage.list(`${kind}-`)).flatMap(({ name }) => {
    const [, folder, file = ''] = /^(\w+-\d{8}T\d{9}Z)\/(.+)$/.exec(name) ?? [];
    return folder !== undefined && OWN_FILE.test(file) ? [{ folder, file }] : [];
  });
  return [...Map.groupBy(found, ({ folder }) => folder)].map(([name, entries]) => {
    const files = entries.map(({ file }) => file);
    return { name, files, isComplete: files.includes(META_FILE) };
  });
}

/** The manifest goes first, so that a partly removed folder is never taken for a backup. */
export async function removeFolder({ storage }: Location, { name, files }: Folder): Promise<void> {
  for (const file of new Set([META_FILE, ...files])) await storage.remove(`${name}/${file}`);
  if (storage.kind === 'local') await storage.remove(name);
}

/** If the only location is the storage of a schedule, selects the full backup and the log for the target time. */
export async function resolveSchedule<T extends ChainOptions>(options: T): Promise<T> {
  const [root, ...others] = options.backups;
  if (root === undefined || others.length > 0 || options.log !== undefined) return options;
  if ((await root.storage.exists(OWNER_FILE).catch(ifDenied)) !== true) return options;
  const complete = async (kind: Kind): Promise<Location[]> =>
    (await listFolders(root, kind)).filter(({ isComplete }) => isComplete).map(({ name }) => subfolder(root, name));
  const logs = await Promise.all(
    (await complete('log')).map(async (location) => ({ location, ...(await readLog(location.storage)) })),
  );
  const { to } = options;
  for (const backup of (await complete('full')).toReversed()) {
    const { endVersion, finishedTs } = await readMeta(backup.storage, backup.cipher);
    if (to !== undefined && to !== endVersion && to < finishedTs) continue;
    const log = logs.findLast(({ startTs }) => startTs <= endVersion);
    const isAlone = to === undefined ? log === undefined || log.checkpoint < finishedTs : to === endVersion;
    if (isAlone) return { ...options, backups: [backup], to: undefined };
    if (log !== undefined) return { ...options, backups: [backup], log: log.location };
  }
  const text =
    to === undefined
      ? 'has no complete full backup yet'
      : `has no full backup and log that reach back to ${timestampText(to)}`;
  throw new BackupError('Backup:Refused', `${root.storage.url} ${text}: "tessera list" shows its backups`);
}
