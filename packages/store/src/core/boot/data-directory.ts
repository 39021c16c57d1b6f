/** Locks the data directory and sets up encryption at rest according to `security.encryption.*`. */
import { formatSize, type Logger } from '@tessera/base';
import { Encryption, type EncryptionConfig, masterKeyConfigOf } from '@tessera/encryption';
import { type Env, makeDurableDirectory, makeOwnDirectory, SpacePlaceholder } from '@tessera/env';
import type { StoreConfig } from '../../config/items.ts';
import { PLACEHOLDER_GIVEN } from '../resources/disk-guard.ts';

/**
 * Locks the directory until `parts` is disposed. The engine and the raft log must use `encryption.disk`. If the disk is
 * full, part of the placeholder file is released so that the store can start. Rejects with EncryptionError if a master
 * key is missing or wrong.
 */
export async function takeDirectory(
  env: Env,
  config: StoreConfig,
  log: Logger,
  parts: AsyncDisposableStack,
  isEmbedded = false,
): Promise<{ readonly encryption: Encryption; readonly placeholder: SpacePlaceholder }> {
  const dataDir = config['storage.data-dir'];
  // The directory entry must survive a power loss too. Without its directory, the store would restart as a new store.
  await (isEmbedded ? makeOwnDirectory : makeDurableDirectory)(env.disk, dataDir);
  const lock = await env.disk.lock(dataDir);
  parts.defer(() => lock.release());
  const { placeholder, gaveBytes } = await SpacePlaceholder.open(env, dataDir);
  if (gaveBytes > 0) {
    log.warn?.(PLACEHOLDER_GIVEN, { size: formatSize(gaveBytes), left: formatSize(placeholder.sizeBytes), dataDir });
  }
  const encryption = await Encryption.open(env, dataDir, encryptionConfig(config));
  parts.defer(() => encryption.close());
  return { encryption, placeholder };
}

/** Rejects with EncryptionError if the store has data keys that the configured master keys cannot decrypt. */
export function checkMasterKey(env: Env, config: StoreConfig): Promise<void> {
  return Encryption.checkMasterKey(env, config['storage.data-dir'], encryptionConfig(config));
}

function encryptionConfig(config: StoreConfig): EncryptionConfig {
  return {
    method: config['security.encryption.data-encryption-method'] as EncryptionConfig['method'],
    dataKeyRotationPeriodMs: config['security.encryption.data-key-rotation-period'],
    masterKey: masterKeyConfigOf(config, 'master-key'),
    previousMasterKey: masterKeyConfigOf(config, 'previous-master-key'),
  };
}
