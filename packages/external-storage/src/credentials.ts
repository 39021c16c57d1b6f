/** The fields of a `StorageBackend` that are secret. */
import { StorageBackend, type StorageBackendInit } from '@tessera/proto/backup';

type Backend = NonNullable<StorageBackend['backend']>;
export type CloudBackend = Extract<Backend, { kind: 's3' | 'gcs' | 'azureBlobStorage' }>;

/** Returns a backend that shares nothing with `backend`, and has defaults for its missing fields. */
export function createBackend(backend: StorageBackendInit['backend']): StorageBackend {
  return StorageBackend.decode(StorageBackend.encode({ backend }));
}

/** The values that must not appear in a log, an error or a response. */
export function secretsOf(backend: Backend | undefined): string[] {
  const secrets: (string | undefined)[] = [];
  if (backend?.kind === 's3') secrets.push(backend.value.secretAccessKey, backend.value.sessionToken);
  if (backend?.kind === 'gcs') secrets.push(backend.value.credentialsBlob);
  if (backend?.kind === 'azureBlobStorage') {
    secrets.push(backend.value.sharedKey, backend.value.accessSig, backend.value.encryptionKey?.encryptionKey);
  }
  return secrets.filter((secret): secret is string => Boolean(secret));
}

/** Returns a copy with which a store uses its own credentials. It keeps the role, the profile and encryption keys. */
export function withoutCredentials(place: StorageBackend): StorageBackend {
  const copy = createBackend(place.backend);
  const { backend } = copy;
  if (backend?.kind === 's3') Object.assign(backend.value, { accessKey: '', secretAccessKey: '', sessionToken: '' });
  if (backend?.kind === 'gcs') backend.value.credentialsBlob = '';
  if (backend?.kind === 'azureBlobStorage') Object.assign(backend.value, { sharedKey: '', accessSig: '' });
  return copy;
}
