/**
 * Two kinds of PD's keys contain secrets: the user list has token hashes, and a log backup task has storage credentials
 * and an encryption key. The APIs that expose PD's keys remove these secrets, whatever role the caller has.
 */

import { EMPTY_BYTES, latin1, prefixEnd, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { type StorageBackend, type StorageBackendInit, StreamBackupTaskInfo } from '@tessera/proto/backup';

const TASKS_END = latin1(prefixEnd(utf8(PD_KEYS.logBackupTasks)));

/** Whether the range `[from, to)` can contain a secret. An undefined `to` means no upper bound. */
export function mayContainSecrets({ from, to }: { readonly from: string; readonly to: string | undefined }): boolean {
  const overlaps = (start: string, end: string): boolean => from < end && (to === undefined || to > start);
  return overlaps(PD_KEYS.users, `${PD_KEYS.users}\0`) || overlaps(PD_KEYS.logBackupTasks, TASKS_END);
}

/** The value of `key` without its secrets. */
export function redacted(key: string, value: Uint8Array): Uint8Array {
  if (key === PD_KEYS.users) return EMPTY_BYTES;
  if (!key.startsWith(PD_KEYS.logBackupTasks)) return value;
  try {
    const { storage, startTs, endTs, name, tableFilter, compressionType, securityConfig } =
      StreamBackupTaskInfo.decode(value);
    // The empty message only shows that the log is encrypted.
    const shown = {
      startTs,
      endTs,
      name,
      tableFilter,
      compressionType,
      ...(securityConfig?.encryption && { securityConfig: {} }),
    };
    return StreamBackupTaskInfo.encode({ ...shown, storage: storage && { backend: locationOf(storage) } });
  } catch {
    // The secrets in a value that cannot be decoded cannot be separated from the rest.
    return EMPTY_BYTES;
  }
}

/** Copies only the fields that locate the backup, so that a credential that is added to the protocol stays hidden. */
function locationOf({ backend }: StorageBackend): StorageBackendInit['backend'] {
  switch (backend?.kind) {
    case 'noop':
    case 'local':
      return backend;
    case 's3': {
      const { endpoint, region, bucket, prefix, storageClass, forcePathStyle, provider } = backend.value;
      const value = {
        endpoint: withoutCredentials(endpoint),
        region,
        bucket,
        prefix,
        storageClass,
        forcePathStyle,
        provider,
      };
      return { kind: 's3', value };
    }
    case 'gcs':
    case 'azureBlobStorage': {
      const { endpoint, bucket, prefix } = backend.value;
      return { kind: backend.kind, value: { endpoint: withoutCredentials(endpoint), bucket, prefix } };
    }
    default:
      return undefined;
  }
}

/** A URL can carry credentials before its host and in its query. */
function withoutCredentials(url: string): string {
  return url.replace(/\?.*/s, '').replace(/^(\w+:\/\/)?[^/]*@/, '$1');
}
