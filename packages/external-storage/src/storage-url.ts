/**
 * Parses and formats storage URLs, with the same syntax as BR:
 *
 *   /backups/monday   local:///backups/monday   file:///backups/monday
 *   s3://bucket/prefix?endpoint=https://minio:9000&access-key=K&secret-access-key=S&region=eu-west-1
 *   gcs://bucket/prefix?credentials-file=/keys/backup.json       (or gs://)
 *   azure://container/prefix?account-name=A&account-key=K        (or azblob://)
 *
 * Errors never quote the URL, because it may contain secrets.
 */
import { createHash } from 'node:crypto';
import type { StorageBackend } from '@tessera/proto/backup';
import { type CloudBackend, createBackend } from './credentials.ts';
import { StorageError } from './external-storage.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

export const SCHEMES = { s3: 's3', gcs: 'gcs', azureBlobStorage: 'azure' } as const;

const KINDS = new Map<string, CloudBackend['kind']>([
  ['s3', 's3'],
  ['gcs', 'gcs'],
  ['gs', 'gcs'],
  ['azure', 'azureBlobStorage'],
  ['azblob', 'azureBlobStorage'],
]);

const PARAMETERS = {
  s3: `endpoint region access-key secret-access-key session-token profile role-arn external-id force-path-style provider
    storage-class acl sse sse-kms-key-id sse-kms-encryption-context`.split(/\s+/),
  gcs: ['endpoint', 'credentials-file', 'storage-class', 'predefined-acl'],
  azureBlobStorage: 'endpoint account-name account-key sas-token access-tier encryption-scope encryption-key'.split(
    ' ',
  ),
};

/** These providers accept only virtual-hosted-style requests. */
const VIRTUAL_HOSTED = ['alibaba', 'netease', 'tencent'];

/** Parses a storage URL. `variables` supplies default credentials, which keeps them off the command line. */
export function storageOf(text: string, variables: Variables = {}): StorageBackend {
  return parseStorageUrl(text, variables).place;
}

/** Like {@link storageOf}. It also returns the path of the GCS key file, which the caller must read. */
export function parseStorageUrl(
  text: string,
  variables: Variables,
): { readonly place: StorageBackend; readonly credentialsFile?: string | undefined } {
  const scheme = /^([a-z0-9]+):\/\//i.exec(text)?.[1]?.toLowerCase();
  if (scheme === undefined && /^\s*(s3|gcs|gs|azure|azblob):\//i.test(text)) {
    throw new StorageError('Invalid', 'the storage URL must begin with its scheme and two slashes, as in s3://BUCKET');
  }
  if (scheme === undefined || scheme === 'local' || scheme === 'file') {
    // In `file:///C:/backups`, the slash before the drive letter is not part of the path.
    const path = scheme === undefined ? text : text.slice(scheme.length + 3).replace(/^\/(?=[a-z]:[/\\])/i, '');
    if (path === '') throw new StorageError('Invalid', `the storage URL "${text}" has no directory path`);
    return { place: createBackend({ kind: 'local', value: { path } }) };
  }
  if (scheme === 'noop') return { place: createBackend({ kind: 'noop', value: {} }) };
  const kind = KINDS.get(scheme);
  if (kind === undefined) {
    const advice = 'use a directory, s3://, gcs:// or azure://';
    throw new StorageError('Invalid', `"${scheme}" storage is not supported: ${advice}`);
  }
  const { given, ...location } = splitUrl(text, scheme, PARAMETERS[kind]);
  if (kind === 's3') return { place: createBackend({ kind, value: { ...location, ...s3Fields(given, variables) } }) };
  if (kind === 'azureBlobStorage') {
    return { place: createBackend({ kind, value: { ...location, ...azureFields(given, variables) } }) };
  }
  const value = {
    ...location,
    endpoint: given['endpoint'],
    storageClass: given['storage-class'],
    predefinedAcl: given['predefined-acl'],
  };
  return { place: createBackend({ kind, value }), credentialsFile: given['credentials-file'] };
}

function splitUrl(
  text: string,
  scheme: string,
  known: readonly string[],
): { readonly bucket: string; readonly prefix: string; readonly given: Variables } {
  let url: URL;
  let path: string;
  try {
    // As in BR, a plus sign stands for itself and not for a space. Keys in base64 contain plus signs.
    url = new URL(text.replaceAll('+', '%2B'));
    path = decodeURIComponent(url.pathname);
  } catch {
    const advice = 'percent-encode special characters in its prefix and credentials';
    throw new StorageError('Invalid', `the ${scheme}:// URL is invalid: ${advice}`);
  }
  const given: Record<string, string> = {};
  for (const [name, value] of url.searchParams) {
    const key = name.toLowerCase().replaceAll('_', '-');
    if (!known.includes(key)) {
      // Text that does not look like a parameter may be the rest of a secret with an unescaped "&".
      const shown = value !== '' && /^[a-z_-]{1,30}$/.test(name) ? ` "${name}"` : '';
      const advice = `write "&" in a value as %26, and use only ${known.join(', ')}`;
      throw new StorageError('Invalid', `unknown parameter${shown} in the ${scheme}:// URL: ${advice}`);
    }
    given[key] = value;
  }
  return { bucket: url.hostname, prefix: path.replace(/^\/+|\/+$/g, ''), given };
}

function s3Fields(given: Variables, variables: Variables) {
  // A profile in the URL takes precedence over keys in the environment.
  const keys = given['profile'] ? {} : variables;
  const accessKey = given['access-key'] ?? keys['AWS_ACCESS_KEY_ID'];
  // A session token is valid only with the access key that it was issued with.
  const token = accessKey && accessKey === keys['AWS_ACCESS_KEY_ID'] ? keys['AWS_SESSION_TOKEN'] : undefined;
  const pathStyle = given['force-path-style'];
  if (pathStyle !== undefined && !/^(true|t|1|false|f|0|)$/i.test(pathStyle)) {
    throw new StorageError('Invalid', 'force-path-style in the s3:// URL must be true or false');
  }
  return {
    endpoint: given['endpoint'] ?? (variables['AWS_ENDPOINT_URL_S3'] || variables['AWS_ENDPOINT_URL']),
    region: given['region'] ?? variables['AWS_REGION'],
    accessKey,
    secretAccessKey: given['secret-access-key'] ?? keys['AWS_SECRET_ACCESS_KEY'],
    sessionToken: given['session-token'] ?? token,
    profile: given['profile'],
    roleArn: given['role-arn'],
    externalId: given['external-id'],
    forcePathStyle: pathStyle ? /^[t1]/i.test(pathStyle) : !VIRTUAL_HOSTED.includes(given['provider'] ?? ''),
    provider: given['provider'],
    storageClass: given['storage-class'],
    acl: given['acl'],
    sse: given['sse'],
    sseKmsKeyId: given['sse-kms-key-id'],
    sseKmsEncryptionContext: encodeEncryptionContext(given['sse-kms-encryption-context']),
  };
}

/** The URL has the context as JSON. The protocol and S3 take it in Base64. */
function encodeEncryptionContext(json: string | undefined): string | undefined {
  if (!json) return undefined;
  let context: unknown;
  try {
    context = JSON.parse(json);
  } catch {
    // The check below rejects it.
  }
  const isObject = typeof context === 'object' && context !== null && !Array.isArray(context);
  if (!isObject || Object.values(context as object).some((value) => typeof value !== 'string')) {
    throw new StorageError('Invalid', 'sse-kms-encryption-context in the s3:// URL must be a JSON object of strings');
  }
  return Buffer.from(json).toString('base64');
}

function azureFields(given: Variables, variables: Variables) {
  const key = given['encryption-key'] ?? variables['AZURE_ENCRYPTION_KEY'];
  return {
    endpoint: given['endpoint'],
    accountName: given['account-name'] ?? variables['AZURE_STORAGE_ACCOUNT'],
    sharedKey: given['sas-token'] ? undefined : (given['account-key'] ?? variables['AZURE_STORAGE_KEY']),
    accessSig: given['sas-token'],
    storageClass: given['access-tier'],
    encryptionScope: given['encryption-scope'],
    encryptionKey: key
      ? {
          encryptionKey: Buffer.from(key).toString('base64'),
          encryptionKeySha256: createHash('sha256').update(key).digest('base64'),
        }
      : undefined,
  };
}

/** Formats a backend for display, without credentials. */
export function storageText({ backend }: StorageBackend): string {
  switch (backend?.kind) {
    case 'local':
      return backend.value.path;
    case 's3':
    case 'gcs':
    case 'azureBlobStorage':
      return `${SCHEMES[backend.kind]}://${backend.value.bucket}/${backend.value.prefix}`;
    default:
      return `${backend?.kind ?? 'no'} storage`;
  }
}
