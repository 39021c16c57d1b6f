/**
 * The storage of a schedule. Each folder is an ordinary backup or log, so that every command can also use it directly.
 *
 *   schedule.json                 the cluster that owns the storage, and a hash of the encryption key
 *   full-20260131T140500123Z/     a full backup of the whole cluster, named after the time of its first attempt
 *   log-20260101T090000456Z/      a log backup. There is a new one when the schedule is set again, and after a fork
 *
 * The names give the order of creation, and so the order of timelines, which timestamps do not: an undone timeline may
 * have had a clock that was ahead. A new folder is therefore never named after an earlier time than an existing one.
 */

import { EMPTY_BYTES, isoTime, runConcurrently } from '@tessera/base';
import { isLogFile } from '@tessera/codec/log-layout';
import type { StoredFile } from '@tessera/external-storage';
import { STORAGE_REQUESTS_MAX } from '../common/storage-requests.ts';
import type { Location } from '../format/chain.ts';
import { META_FILE } from '../format/manifest.ts';

export const OWNER_FILE = 'schedule.json';
/** Marks a folder that retention removes as soon as no restore reads it. */
export const EXPIRED_FILE = 'expired';

type Kind = 'full' | 'log';

/** Names sort by time. */
export function folderName(kind: Kind, timeMs: number): string {
  return `${kind}-${isoTime(timeMs).replace(/[-:.]/g, '')}`;
}

/** Returns the name for a new folder. It is later than those of all existing folders of both kinds. */
export async function nextFolderName(root: Location, kind: Kind, nowMs: number): Promise<string> {
  const folders = [...(await listFolders(root, 'full')), ...(await listFolders(root, 'log'))];
  return folderName(
    kind,
    folders.reduce((timeMs, { name }) => Math.max(timeMs, folderTimeMs(name) + 1), nowMs),
  );
}

/** The inverse of {@link folderName}. It is 0 for a name that is not a date. */
export function folderTimeMs(name: string): number {
  const iso = name.replace(/^\w+-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)(\d{3}Z)$/, '$1-$2-$3:$4:$5.$6');
  // biome-ignore lint/style/noRestrictedGlobals: this parses a given time and does not read the clock
  return Date.parse(iso) || 0;
}

export function isFullFolder(url: string): boolean {
  return /\/full-\d{8}T\d{9}Z\/*$/.test(url);
}

/** The names of the files that backups consist of. Retention removes only these and the files of logs. */
const BACKUP_FILE =
  /^(raw\/)?(backupmeta|backup\.lock|checkpoint\/\d+|restore\/(lease-)?[\dA-Fa-f-]+|expired|\d+[/_]\w+\.sst)$/;

export interface Folder {
  readonly name: string;
  readonly files: readonly StoredFile[];
  /** Whether the folder has a manifest. */
  readonly isComplete: boolean;
  readonly isExpired: boolean;
}

/** Returns the folders of one kind, oldest first. */
export function listFolders(root: Location, kind: Kind): Promise<Folder[]> {
  return foldersUnder(root, `${kind}-`);
}

async function foldersUnder({ storage }: Location, prefix: string): Promise<Folder[]> {
  const found = (await storage.list(prefix)).flatMap(({ name, sizeBytes }) => {
    const [, folder, file = ''] = /^(\w+-\d{8}T\d{9}Z)\/(.+)$/.exec(name) ?? [];
    return folder !== undefined && (BACKUP_FILE.test(file) || isLogFile(file))
      ? [{ folder, file: { name: file, sizeBytes } }]
      : [];
  });
  return [...Map.groupBy(found, ({ folder }) => folder)].map(([name, entries]) => {
    const files = entries.map(({ file }) => file);
    const has = (wanted: string): boolean => files.some((file) => file.name === wanted);
    return { name, files, isComplete: has(META_FILE), isExpired: has(EXPIRED_FILE) };
  });
}

export async function expireFolder({ storage }: Location, { name, isExpired }: Folder): Promise<void> {
  if (!isExpired) await storage.write(`${name}/${EXPIRED_FILE}`, EMPTY_BYTES);
}

/** The manifest goes first and the marker file last, so that a partly removed folder looks neither complete nor corrupt. */
export async function removeFolder(root: Location, { name }: Folder): Promise<void> {
  const { storage } = root;
  // The listing of all folders may lack files that were added later (`known-files.ts`).
  const [folder] = await foldersUnder(root, `${name}/`);
  if (folder === undefined) return;
  await expireFolder(root, folder);
  await storage.remove(`${name}/${META_FILE}`);
  const files = folder.files.filter((file) => file.name !== META_FILE && file.name !== EXPIRED_FILE);
  await runConcurrently(files, STORAGE_REQUESTS_MAX, (file) => storage.remove(`${name}/${file.name}`));
  await storage.remove(`${name}/${EXPIRED_FILE}`);
  if (storage.kind === 'local') await storage.remove(name);
}
