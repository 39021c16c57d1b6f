/** Opens the storage URL of a backup. */
import { basename, dirname, join, resolve } from 'node:path';
import { ignoreFault, silentLogger } from '@tessera/base';
import type { Disk, Random } from '@tessera/env';
import { createNodeEnv, nodeVariables, realPathOf } from '@tessera/env/node';
import { openStorage, resolveStorage, type SentCredentials } from '@tessera/external-storage';
import type { CipherInfoInit } from '@tessera/proto/backup';
import { BackupError } from '../common/backup-error.ts';
import type { Location } from './chain.ts';
import { cipherOfKey } from './manifest.ts';

/** An opened storage URL, with the encryption key of the backup. */
export interface Place extends Location {
  readonly cipher: CipherInfoInit | undefined;
  readonly random: Random;
}

/** `text` is a directory or a cloud storage URL. The storage itself is not accessed yet. */
export async function openBackupStorage(
  text: string,
  key: Uint8Array | undefined,
  send: SentCredentials,
): Promise<Place> {
  const env = createNodeEnv({ log: silentLogger });
  const { own, sent } = await resolveStorage(env, text, nodeVariables, send);
  for (const { backend } of [own, sent]) {
    // The path must be absolute, because each store has its own working directory.
    if (backend?.kind === 'local') backend.value.path = resolve(backend.value.path);
  }
  const cipher = key === undefined ? undefined : cipherOfKey(key);
  return { place: sent, storage: openStorage(env, own), cipher, random: env.random };
}

/** Each list has the files by which the directory of a store, of PD or of an embedded database is recognized. */
const DATABASE_FILES = [['store-ident.json'], ['LOCK', 'journal', 'region-meta'], ['LOCK', 'store/store-ident.json']];

/** Rejects a destination in the directory of any database on this machine, because both would be lost together. */
export async function checkDestination({ place: { backend } }: Place): Promise<void> {
  if (backend?.kind !== 'local') return;
  await checkOutsideOfDatabases(backend.value.path);
}

/** Like {@link checkDestination}, for the path of a file or directory that need not exist. */
export async function checkOutsideOfDatabases(path: string): Promise<void> {
  const { disk } = createNodeEnv({ log: silentLogger });
  for (let at = await realPathOf(resolve(path)), below = ''; at !== below; [below, at] = [at, dirname(at)]) {
    if (!(await isDatabaseDirectory(disk, at, basename(below)))) continue;
    const text = `the destination ${path} is in the directory of a database (${at}), and would be lost with it`;
    throw new BackupError('Backup:Refused', `${text}: choose a directory outside of it, preferably on another disk`);
  }
}

async function isDatabaseDirectory(disk: Disk, path: string, ignoredEntry: string): Promise<boolean> {
  const hasAll = async (names: readonly string[]): Promise<boolean> =>
    !(await Promise.all(names.map((name) => disk.stat(join(path, name)).catch(ignoreFault)))).includes(undefined);
  for (const names of DATABASE_FILES) if (await hasAll(names)) return true;
  // The directory of `tessera store --threads` has no file of its own, only the directories of its stores.
  if (!(await hasAll(['store-1/store-ident.json', 'store-2/store-ident.json']))) return false;
  const entries = await disk.list(path).catch(ignoreFault);
  return entries?.every((name) => name === ignoredEntry || /^(store-\d+|lost\+found)$/.test(name)) === true;
}
