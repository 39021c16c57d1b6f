/**
 * Coordinates bulk loads with backups. A load chooses its commit timestamp first and ingests later, without locks. A
 * backup that starts in between would miss the keys, and so would the next incremental backup, for which they are too
 * old. Every backup therefore announces itself in PD, and a load that overlapped an announcement is repeated:
 *
 *   backup:  take timestamp -> announce -> read the regions
 *   load:    read marker -> take timestamp -> ingest -> read marker -> repeat if it has changed
 *
 * If the marker is unchanged, any backup with a later timestamp reads the regions after the ingestion.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError } from './backup-error.ts';

const KEY = utf8('/tessera/backup/last-start');
const ATTEMPTS_MAX = 20;

export async function announceBackup({ pd }: Client): Promise<void> {
  const value = utf8(`${await pd.getTimestamp()}`);
  await pd.call(MetaStorage.Put, { key: KEY, value });
}

/** Runs `load`, which must take a new commit timestamp each time, until no backup has started during it. */
export async function repeatIfBackupStarts({ pd }: Client, load: () => Promise<void>): Promise<void> {
  const readMarker = async (): Promise<string | undefined> => {
    const [found] = (await pd.call(MetaStorage.Get, { key: KEY })).kvs;
    return found && fromUtf8(found.value);
  };
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const before = await readMarker();
    await load();
    if ((await readMarker()) === before) return;
  }
  const text = `a backup started during each of ${ATTEMPTS_MAX} attempts to load a batch, and could have missed it`;
  throw new BackupError('Backup:Failed', `${text}: run the import again when fewer backups are starting`);
}
