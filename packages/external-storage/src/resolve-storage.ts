/** Turns a storage URL into the backend that a command uses itself and the backend that it sends to the stores. */

import { describeError, fromUtf8 } from '@tessera/base';
import { FILE_UNREAD } from '@tessera/codec/error-texts';
import { retryOutage } from '@tessera/env/cloud-credentials';
import type { StorageBackend } from '@tessera/proto/backup';
import { checkRealTime } from './cloud-storage.ts';
import { createBackend, withoutCredentials } from './credentials.ts';
import { type StorageEnv, StorageError } from './external-storage.ts';
import { parseStorageUrl, storageText, type Variables } from './storage-url.ts';

/**
 * Which credentials the stores receive. Without any, a store uses its own environment, profile or role.
 *
 * - `all`: whichever this process would use, as BR does by default.
 * - `long-term`: only keys from the URL or the environment, for a task that PD stores. Temporary keys are an error.
 * - `none`: BR's `--send-credentials-to-tikv=false`.
 */
export type SentCredentials = 'all' | 'long-term' | 'none';

export async function resolveStorage(
  env: StorageEnv,
  text: string,
  variables: Variables,
  send: SentCredentials,
): Promise<{ readonly own: StorageBackend; readonly sent: StorageBackend }> {
  const { place: own, credentialsFile } = parseStorageUrl(text, variables);
  const { backend } = own;
  if (backend?.kind === 'gcs' && credentialsFile !== undefined) {
    backend.value.credentialsBlob = await readKeyFile(env, credentialsFile);
  }
  if (backend?.kind === 's3' && env.clock.isRealTime === true) {
    const { endpoint, region } = await (await import('./aws-profile.ts')).readAwsProfile(
      backend.value.profile,
      variables,
    );
    Object.assign(backend.value, {
      endpoint: backend.value.endpoint || endpoint,
      region: backend.value.region || region,
    });
  }
  if (send === 'none') return { own, sent: withoutCredentials(own) };
  if (send === 'all') return { own, sent: await withDefaultCredentials(env, own, variables) };
  if (backend?.kind === 's3' && backend.value.sessionToken !== '') {
    const advice = 'use long-term keys, or give the stores their own role and pass --send-credentials-to-tikv=false';
    throw new StorageError('Invalid', `a log backup would outlive credentials that have a session token: ${advice}`);
  }
  return { own, sent: own };
}

async function readKeyFile({ disk }: StorageEnv, path: string): Promise<string> {
  const bytes = await disk.readFile(path).catch((error) => {
    throw new StorageError('Invalid', `the GCS credentials file${FILE_UNREAD.text}${describeError(error)}`);
  });
  if (bytes.length === 0) throw new StorageError('Invalid', `the GCS credentials file ${path} is empty`);
  return fromUtf8(bytes);
}

/** If the backend has no credentials, returns a copy with those of this process's profile, role or key file. */
async function withDefaultCredentials(
  env: StorageEnv,
  place: StorageBackend,
  variables: Variables,
): Promise<StorageBackend> {
  const copy = createBackend(place.backend);
  const { backend } = copy;
  const keyFile = variables['GOOGLE_APPLICATION_CREDENTIALS'];
  if (backend?.kind === 'gcs' && backend.value.credentialsBlob === '' && keyFile) {
    const { parseGoogleKey } = await import('./gcs-bucket.ts');
    const json = await readKeyFile(env, keyFile);
    if (parseGoogleKey(json) !== undefined) backend.value.credentialsBlob = json;
  }
  if (backend?.kind === 's3' && backend.value.accessKey === '' && backend.value.secretAccessKey === '') {
    checkRealTime(env);
    const { baseCredentials } = await import('./s3-bucket.ts');
    const found = await retryOutage(env.clock, baseCredentials(backend.value)).catch((error: Error) => {
      throw new StorageError('Invalid', `${storageText(place)}: ${error.message}`);
    });
    const { accessKeyId: accessKey, secretAccessKey, sessionToken = '' } = found;
    Object.assign(backend.value, { accessKey, secretAccessKey, sessionToken, profile: '' });
  }
  return copy;
}
