/** Amazon S3 and compatible services, through the AWS SDK. This module is loaded on the first request. */
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  type ObjectCannedACL,
  PutObjectCommand,
  S3Client,
  type ServerSideEncryption,
  type StorageClass,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { fromTemporaryCredentials } from '@aws-sdk/credential-providers';
import { fromUtf8 } from '@tessera/base';
import type { Disk } from '@tessera/env';
import { type AwsCredentials, awsCredentials } from '@tessera/env/aws-credentials';
import { CloudAgents } from '@tessera/env/cloud-agents';
import { fetchCredentials } from '@tessera/env/cloud-credentials';
import { nodeVariables } from '@tessera/env/node';
import type { S3 } from '@tessera/proto/backup';
import { readAwsProfile } from './aws-profile.ts';
import { type Bucket, type Failure, md5, PART_BYTES, partsOf, type Send } from './bucket.ts';
import type { StoredFile } from './external-storage.ts';

const UPLOADS_MAX = 3;

/** The credentials before any `role-arn` is assumed: the given keys, or else the SDK's default provider chain. */
export function baseCredentials({ accessKey, secretAccessKey, sessionToken, profile }: S3): AwsCredentials {
  if (accessKey === '') return awsCredentials(profile);
  return async () => ({ accessKeyId: accessKey, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) });
}

/** Returns the bucket's region, if the service has rejected a request because it was made for another one. */
function regionNamedBy(error: unknown): string | undefined {
  const { $response, Region } = error as {
    $response?: { statusCode: number; headers: Record<string, string> };
    Region?: string;
  };
  const named = $response?.headers['x-amz-bucket-region'] ?? Region;
  return [301, 307, 400].includes($response?.statusCode ?? 0) && /^[\w-]+$/.test(named ?? '') ? named : undefined;
}

export class S3Bucket implements Bucket {
  readonly agents: CloudAgents;
  readonly #s3: S3;
  readonly #client: S3Client;
  /** The region for which requests are signed. It changes if the service names another one. */
  #region: string;

  /** Trusts the certificate authorities that this process's `AWS_CA_BUNDLE` or profile names, and defaults to their region. */
  static async open(disk: Disk, s3: S3): Promise<S3Bucket> {
    const { caBundle, region } = await readAwsProfile(s3.profile, nodeVariables);
    return new S3Bucket(
      s3,
      s3.region || region || 'us-east-1',
      caBundle === '' ? undefined : fromUtf8(await disk.readFile(caBundle)),
    );
  }

  private constructor(s3: S3, region: string, ca: string | undefined) {
    this.#region = region;
    const base = baseCredentials(s3);
    const role = { RoleArn: s3.roleArn, RoleSessionName: 'tessera', ExternalId: s3.externalId || undefined };
    const { httpAgent, httpsAgent } = (this.agents = new CloudAgents({ ca }));
    // The SDK's own limit on inactivity would abort an upload that the kernel is still sending.
    const clientConfig = { region, requestHandler: { httpAgent, httpsAgent, socketTimeout: 0 } };
    this.#s3 = s3;
    this.#client = new S3Client({
      ...clientConfig,
      region: async () => this.#region,
      ...(s3.endpoint !== '' && { endpoint: s3.endpoint }),
      credentials:
        s3.roleArn === '' ? base : fromTemporaryCredentials({ masterCredentials: base, params: role, clientConfig }),
      forcePathStyle: s3.forcePathStyle,
      // `CloudStorage` retries, because the SDK does not repeat a download that fails in the middle of its body.
      maxAttempts: 1,
      // Uploads carry Content-MD5. Many compatible services reject the SDK's newer default, a CRC-32 header.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    });
    // The SDK's own `followRegionRedirects` misses the response to a wrong signature, and forgets what it has learned.
    this.#client.middlewareStack.add(
      (next) => async (args) => {
        const used = this.#region;
        return await next(args).catch((error: unknown) => {
          const named = regionNamedBy(error);
          if (named === undefined || named === used) throw error;
          this.#region = named;
          return next(args);
        });
      },
      { step: 'initialize', priority: 'high' },
    );
  }

  authorize(): Promise<unknown> {
    const { roleArn } = this.#s3;
    const advice = 'check role-arn and external-id, and that this process may assume the role';
    // The SDK keeps the credentials until they expire.
    return fetchCredentials({ name: roleArn, isConfigured: true, advice }, () => this.#client.config.credentials());
  }

  async put(send: Send, key: string, bytes: Buffer): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#upload(send, key, bytes);
      } catch (error) {
        // The response to its completion was lost, or the service has forgotten the upload. A new one covers both.
        if (this.failureOf(error).code !== 'NoSuchUpload' || attempt === UPLOADS_MAX) throw error;
      }
    }
  }

  async #upload(send: Send, key: string, bytes: Buffer): Promise<void> {
    const { bucket, storageClass, sse, sseKmsKeyId, sseKmsEncryptionContext, acl } = this.#s3;
    const target = { Bucket: bucket, Key: key };
    const object = {
      ...target,
      StorageClass: (storageClass || undefined) as StorageClass | undefined,
      ServerSideEncryption: (sse || undefined) as ServerSideEncryption | undefined,
      SSEKMSKeyId: sseKmsKeyId || undefined,
      SSEKMSEncryptionContext: sseKmsEncryptionContext || undefined,
      ACL: (acl || undefined) as ObjectCannedACL | undefined,
    };
    if (bytes.length <= PART_BYTES) {
      const input = { ...object, Body: bytes, ContentMD5: md5(bytes).toString('base64') };
      await send('put_object', (abortSignal) => this.#client.send(new PutObjectCommand(input), { abortSignal }));
      return;
    }
    const { UploadId } = await send('create_multipart_upload', (abortSignal) =>
      this.#client.send(new CreateMultipartUploadCommand(object), { abortSignal }),
    );
    const upload = { ...target, UploadId };
    try {
      const parts: CompletedPart[] = [];
      for (const part of partsOf(bytes)) {
        const input = { ...upload, PartNumber: parts.length + 1, Body: part, ContentMD5: md5(part).toString('base64') };
        const { ETag } = await send('upload_part', (abortSignal) =>
          this.#client.send(new UploadPartCommand(input), { abortSignal }),
        );
        parts.push({ PartNumber: input.PartNumber, ETag });
      }
      const input = { ...upload, MultipartUpload: { Parts: parts } };
      await send('complete_multipart_upload', (abortSignal) =>
        this.#client.send(new CompleteMultipartUploadCommand(input), { abortSignal }),
      );
    } catch (error) {
      // The parts of an unfinished upload are billed until it is aborted.
      await this.#client.send(new AbortMultipartUploadCommand(upload)).catch(() => {});
      throw error;
    }
  }

  async get(send: Send, key: string, offset: number, length: number | undefined): Promise<Uint8Array> {
    const last = length === undefined ? '' : offset + length - 1;
    const range = offset === 0 && length === undefined ? undefined : `bytes=${offset}-${last}`;
    const input = { Bucket: this.#s3.bucket, Key: key, Range: range };
    return await send('get_object', async (abortSignal) => {
      const { Body, ContentLength } = await this.#client.send(new GetObjectCommand(input), { abortSignal });
      const bytes = (await Body?.transformToByteArray()) ?? new Uint8Array(0);
      if (ContentLength !== undefined) return bytes;
      // A proxy has removed the length, so a download that broke off looks complete.
      const head = new HeadObjectCommand({ Bucket: input.Bucket, Key: key });
      const { ContentLength: sizeBytes = 0 } = await this.#client.send(head, { abortSignal });
      if (bytes.length >= Math.min(sizeBytes - offset, length ?? sizeBytes)) return bytes;
      throw Object.assign(new Error('the download broke off'), { code: 'ECONNRESET' });
    });
  }

  async head(send: Send, key: string): Promise<void> {
    const input = { Bucket: this.#s3.bucket, Key: key };
    await send('head_object', (abortSignal) => this.#client.send(new HeadObjectCommand(input), { abortSignal }));
  }

  async list(send: Send, prefix: string): Promise<StoredFile[]> {
    const found: StoredFile[] = [];
    let token: string | undefined;
    do {
      const input = { Bucket: this.#s3.bucket, Prefix: prefix, ContinuationToken: token };
      const page = await send('list_objects', (abortSignal) =>
        this.#client.send(new ListObjectsV2Command(input), { abortSignal }),
      );
      for (const { Key = '', Size = 0, LastModified } of page.Contents ?? [])
        found.push({ name: Key, sizeBytes: Size, modifiedMs: LastModified?.getTime() });
      token = page.NextContinuationToken;
      if (page.IsTruncated === true && !token) throw new Error('the listing is truncated and cannot be continued');
    } while (token);
    return found;
  }

  async remove(send: Send, key: string): Promise<void> {
    const input = { Bucket: this.#s3.bucket, Key: key };
    await send('delete_object', (abortSignal) => this.#client.send(new DeleteObjectCommand(input), { abortSignal }));
  }

  failureOf(error: unknown): Failure {
    const { $metadata, name, code } = error as { $metadata?: { httpStatusCode?: number }; name: string; code?: string };
    return { status: $metadata?.httpStatusCode ?? 0, code: code ?? (/^(Unknown|Error$|\d)/.test(name) ? '' : name) };
  }
}
