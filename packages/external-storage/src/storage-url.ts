/**
 * Parses and formats storage URLs, with the same syntax as BR:
 *
 *   /backups/monday   local:///backups/monday   file:///backups/monday
 *   s3://bucket/prefix?endpoint=https://minio:9000&access-key=K&secret-access-key=S&region=eu-west-1
 *
 * `S3_FIELDS` lists all S3 parameters.
 */
import { StorageBackend, type StorageBackendInit } from '@tessera/proto/backup';
import { StorageError } from './external-storage.ts';

/** Maps BR's S3 URL parameters to protobuf fields. */
const S3_FIELDS: Readonly<Record<string, string>> = {
  endpoint: 'endpoint',
  region: 'region',
  acl: 'acl',
  sse: 'sse',
  provider: 'provider',
  profile: 'profile',
  'access-key': 'accessKey',
  'secret-access-key': 'secretAccessKey',
  'session-token': 'sessionToken',
  'storage-class': 'storageClass',
  'sse-kms-key-id': 'sseKmsKeyId',
  'role-arn': 'roleArn',
  'external-id': 'externalId',
};

/** Parses a storage URL. `environment` supplies default credentials, which keeps them off the command line. */
export function storageOf(
  text: string,
  environment: Readonly<Record<string, string | undefined>> = {},
): StorageBackend {
  const scheme = /^([a-z0-9]+):\/\//i.exec(text)?.[1]?.toLowerCase();
  if (scheme === undefined || scheme === 'local' || scheme === 'file') {
    const path = scheme === undefined ? text : text.slice(scheme.length + 3);
    if (path === '') throw new StorageError('Invalid', `the storage URL "${text}" has no directory path`);
    return made({ kind: 'local', value: { path } });
  }
  if (scheme === 'noop') return made({ kind: 'noop', value: {} });
  if (scheme !== 's3')
    throw new StorageError('Invalid', `"${scheme}" storage is not supported: use a directory or s3://`);
  let url: URL;
  try {
    url = new URL(text);
  } catch {
    throw new StorageError('Invalid', 'the s3:// URL is invalid: percent-encode special characters in its credentials');
  }
  const fields: Record<string, string | boolean> = {
    bucket: url.hostname,
    prefix: decodeURIComponent(url.pathname).replace(/^\/+|\/+$/g, ''),
    accessKey: environment['AWS_ACCESS_KEY_ID'] ?? '',
    secretAccessKey: environment['AWS_SECRET_ACCESS_KEY'] ?? '',
    region: environment['AWS_REGION'] ?? '',
    forcePathStyle: true,
  };
  for (const [given, value] of url.searchParams) {
    const key = given.replaceAll('_', '-');
    const field = S3_FIELDS[key];
    if (field !== undefined) fields[field] = value;
    else if (key !== 'force-path-style')
      throw new StorageError('Invalid', `unknown parameter "${given}" in the s3:// URL`);
  }
  return made({ kind: 's3', value: fields });
}

function made(backend: NonNullable<StorageBackendInit['backend']>): StorageBackend {
  return StorageBackend.decode(StorageBackend.encode({ backend }));
}

/** Formats a backend for display, without credentials. */
export function storageText({ backend }: StorageBackend): string {
  if (backend?.kind === 'local') return backend.value.path;
  return backend?.kind === 's3'
    ? `s3://${backend.value.bucket}/${backend.value.prefix}`
    : `${backend?.kind ?? 'no'} storage`;
}
