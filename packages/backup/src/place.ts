/** Opens the storage URL of a backup. */
import { resolve } from 'node:path';
import { silentLogger } from '@tessera/base';
import type { Random } from '@tessera/env';
import { createNodeEnv, nodeVariables } from '@tessera/env/node';
import { type ExternalStorage, openStorage, storageOf } from '@tessera/external-storage';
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

/** `text` is a directory or `s3://bucket/prefix?endpoint=URL`. S3 credentials may come from the environment. No I/O is done yet. */
export function openPlace(text: string, key?: Uint8Array): Place {
  const env = createNodeEnv({ log: silentLogger });
  const place = storageOf(text, nodeVariables);
  // The path must be absolute, because each store has its own working directory.
  if (place.backend?.kind === 'local') place.backend.value.path = resolve(place.backend.value.path);
  const cipher = key === undefined ? undefined : cipherOfKey(key);
  return { place, storage: openStorage(env, place), cipher, random: env.random };
}
