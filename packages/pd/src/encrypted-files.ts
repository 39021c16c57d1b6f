/** Encryption at rest for PD, whose files contain token hashes, credentials of log backups, and region boundaries. */
import {
  Encryption,
  type EncryptionConfig,
  FILE_HEADER_BYTES,
  inspectFileHeader,
  masterKeyConfigOf,
} from '@tessera/encryption';
import { type Disk, type DiskFile, DiskLayer, type Env, type OpenMode, unlessUnreadable } from '@tessera/env';
import type { PdConfig } from './config/items.ts';
import { decodeLogHeader, JournalCorruptError } from './state/journal-format.ts';

/** The subdirectories of the data directory that are accessed through the encrypted disk. */
const ENCRYPTED_DIRECTORIES = ['journal', 'region-meta'];

/**
 * Returns the disk for the encrypted directories, and adds its cleanup to `components`. Rejects with EncryptionError if
 * a master key is missing or wrong.
 */
export async function openEncryptedFiles(
  env: Env,
  config: PdConfig,
  directory: string,
  components: AsyncDisposableStack,
): Promise<Disk> {
  const method = config['security.encryption.data-encryption-method'] as EncryptionConfig['method'];
  const encryption = await Encryption.open({ ...env, disk: new DurableHeaders(env.disk) }, directory, {
    method,
    dataKeyRotationPeriodMs: config['security.encryption.data-key-rotation-period'],
    masterKey: masterKeyConfigOf(config, 'master-key'),
    previousMasterKey: masterKeyConfigOf(config, 'previous-master-key'),
  });
  components.defer(() => encryption.close());
  // Without its key, an encrypted journal would look corrupt and be rebuilt.
  await encryption.checkComplete();
  if (encryption.stats().dataKeys === 0) return env.disk;
  await checkLogHeaders(env.disk, encryption.disk, `${directory}/journal`);
  if (method === 'plaintext') return encryption.disk;
  for (const name of ENCRYPTED_DIRECTORIES) await encryptExisting(env.disk, encryption.disk, `${directory}/${name}`);
  return encryption.disk;
}

/**
 * Syncs the encryption header of a file before content follows it, so that a power loss cannot leave only the content.
 */
class DurableHeaders extends DiskLayer {
  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    return {
      path: file.path,
      read: (target, position) => file.read(target, position),
      async write(bytes, position) {
        await file.write(bytes, position);
        if (position === 0) await file.sync();
      },
      sync: () => file.sync(),
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      sizeBytes: () => file.sizeBytes(),
      close: () => file.close(),
    };
  }
}

/** A log whose encryption header is corrupt reads as noise, which the journal would discard as a torn write. */
async function checkLogHeaders(plain: Disk, encrypted: Disk, directory: string): Promise<void> {
  if ((await plain.stat(directory)) === undefined) return;
  for (const name of await plain.list(directory)) {
    const path = `${directory}/${name}`;
    const rawBytes = (await plain.stat(path))?.sizeBytes ?? 0;
    if (!name.endsWith('.log') || rawBytes <= FILE_HEADER_BYTES) continue;
    const isDecrypted = (await encrypted.stat(path))?.sizeBytes !== rawBytes;
    // The journal's recovery handles a bad sector.
    const bytes = isDecrypted ? undefined : await plain.readFile(path).catch(unlessUnreadable);
    if (bytes === undefined || decodeLogHeader(bytes) !== undefined) continue;
    throw new JournalCorruptError(path, 0, 'neither an encryption header nor a journal header');
  }
}

/**
 * PD may append to a file for a long time, so files from before encryption was enabled are rewritten at once. Each file
 * is replaced atomically, and the next start continues after a crash.
 */
async function encryptExisting(plain: Disk, encrypted: Disk, directory: string): Promise<void> {
  if ((await plain.stat(directory)) === undefined) return;
  const temporary = `${directory}/encrypting.tmp`;
  if ((await plain.stat(temporary)) !== undefined) await plain.remove(temporary);
  for (const name of await plain.list(directory)) {
    const path = `${directory}/${name}`;
    const bytes = await plain.readFile(path).catch(unlessUnreadable);
    if (bytes === undefined || inspectFileHeader(bytes) !== undefined) continue;
    const file = await encrypted.open(temporary, 'create');
    try {
      await file.write(bytes, 0);
      await file.sync();
    } finally {
      await file.close();
    }
    await plain.rename(temporary, path);
    await plain.syncDirectory(directory);
  }
}
