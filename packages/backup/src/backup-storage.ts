/** Opens the storage URL of a backup. */
import { resolve } from 'node:path';
import { silentLogger } from '@tessera/base';
import type { Random } from '@tessera/env';
import { createNodeEnv, nodeVariables } from '@tessera/env/node';
import { type ExternalStorage, openStorage, resolveStorage, type SentCredentials } from '@tessera/external-storage';
import type { CipherInfoInit, StorageBackend } from '@tessera/proto/backup';
import { cipherOfKey } from './manifest.ts';

/** An opened storage URL, with the encryption key of the backup. */
export interface Place {
  /** The location as the stores address it. */
  readonly place: StorageBackend;
  /** The same location, opened by this process. */
  readonly storage: ExternalStorage;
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
