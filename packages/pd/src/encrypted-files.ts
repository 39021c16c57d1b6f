/** Encryption at rest for PD, whose files contain token hashes, credentials of log backups, and region boundaries. */
import { describeError } from '@tessera/base';
import {
  Encryption,
  type EncryptionConfig,
  FILE_HEADER_BYTES,
  masterKeyConfigOf,
  PendingFiles,
  RewritableDisk,
  requireMethod,
} from '@tessera/encryption';
import {
  type Disk,
  type DiskFile,
  DiskLayer,
  type Env,
  isNoSpace,
  isUnreadable,
  type OpenMode,
  unlessUnreadable,
} from '@tessera/env';
import { EXPLICIT_PLAINTEXT, type PdConfig } from './config/items.ts';
import { decodeLogHeader, JournalCorruptError } from './state/journal-format.ts';

/** The subdirectories of the data directory that are accessed through the encrypted disk. */
const ENCRYPTED_DIRECTORIES = ['journal', 'region-meta', 'journal-damaged', 'lost+found', 'lost+found.tessera'];

/**
 * Returns the disk for the encrypted directories, and adds its cleanup to `components`. Rejects with EncryptionError if
 * a master key is missing or wrong.
 */
export async function openEncryptedFiles(
  env: Env,
  config: PdConfig,
  directory: string,
  components: AsyncDisposableStack,
): Promise<{ readonly disk: Disk; readonly pending: PendingFiles }> {
  const method = config['security.encryption.data-encryption-method'] as EncryptionConfig['method'];
  const type = config['security.encryption.master-key.type'];
  if (type !== 'plaintext' && (await env.disk.stat(`${directory}/journal`)) === undefined)
    requireMethod(directory, type, method !== 'plaintext' || config[EXPLICIT_PLAINTEXT] === true);
  const encryption = await Encryption.open({ ...env, disk: new DurableHeaders(env.disk) }, directory, {
    method,
    dataKeyRotationPeriodMs: config['security.encryption.data-key-rotation-period'],
    masterKey: masterKeyConfigOf(config, 'master-key'),
    previousMasterKey: masterKeyConfigOf(config, 'previous-master-key'),
  });
  components.defer(() => encryption.close());
  // Without its key, an encrypted journal would look corrupt and be rebuilt.
  await encryption.checkComplete();
  const pending = new PendingFiles(env.disk, encryption);
  if (encryption.stats().dataKeys === 0) return { disk: env.disk, pending };
  await checkLogHeaders(env.disk, encryption.disk, `${directory}/journal`);
  const disk = new RewritableDisk(encryption.disk);
  const roots = ENCRYPTED_DIRECTORIES.map((name) => `${directory}/${name}`);
  // PD may append to a file for a long time, and its files are small, so it rewrites them whenever the key changes.
  const rewrite = async (): Promise<void> => {
    const files = await pending.find(roots);
    for (const { path } of files) {
      await disk.rewrite(path).catch((error: unknown) => {
        // PD must start on a full disk, and the journal's recovery handles a bad sector.
        if (!isNoSpace(error) && !isUnreadable(error)) throw error;
        env.log.warn?.('failed to encrypt a file with the current data key', { path, error: describeError(error) });
      });
    }
    if (files.length > 0) await pending.find(roots);
  };
  await rewrite();
  encryption.afterEachCheck(rewrite);
  return { disk, pending };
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
