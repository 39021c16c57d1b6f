/** Locks the data directory and sets up encryption at rest according to `security.encryption.*`. */
import { formatSize, type Logger } from '@tessera/base';
import { Encryption, type EncryptionConfig, masterKeyConfigOf, requireMethod } from '@tessera/encryption';
import { type Env, makeDurableDirectory, makeOwnDirectory, SpacePlaceholder } from '@tessera/env';
import type { StoreConfig } from '../../config/items.ts';
import { IDENT_FILE } from '../common/store-ident.ts';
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
  await checkMethod(env, config);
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

/** Rejects with EncryptionError if the master keys cannot decrypt the store's data keys, or if a new store would ignore them. */
export async function checkMasterKey(env: Env, config: StoreConfig): Promise<void> {
  await checkMethod(env, config);
  await Encryption.checkMasterKey(env, config['storage.data-dir'], encryptionConfig(config));
}

async function checkMethod({ disk }: Env, config: StoreConfig): Promise<void> {
  const { 'storage.data-dir': dataDir, 'security.encryption.master-key.type': type, configuredKeys } = config;
  if (type === 'plaintext' || (await disk.stat(`${dataDir}/${IDENT_FILE}`)) !== undefined) return;
  const key = 'security.encryption.data-encryption-method';
  requireMethod(dataDir, type, config[key] !== 'plaintext' || configuredKeys.includes(key));
}

function encryptionConfig(config: StoreConfig): EncryptionConfig {
  return {
    method: config['security.encryption.data-encryption-method'] as EncryptionConfig['method'],
    dataKeyRotationPeriodMs: config['security.encryption.data-key-rotation-period'],
    masterKey: masterKeyConfigOf(config, 'master-key'),
    previousMasterKey: masterKeyConfigOf(config, 'previous-master-key'),
  };
}
