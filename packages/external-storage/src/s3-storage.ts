/** Backup storage in Amazon S3 or an S3-compatible service. The S3 client is loaded on the first request. */
import { concatBytes, describeError } from '@tessera/base';
import { sleep } from '@tessera/env';
import type { S3 } from '@tessera/proto/backup';
import type { S3mini } from 's3mini';
import { checkName, type ExternalStorage, type StorageEnv, StorageError, type StoredFile } from './external-storage.ts';

const ATTEMPTS = 5;
const FIRST_PAUSE_MS = 400;
const LIST_PAGE = 1000;

/** Whether the error may be transient: a network failure, throttling or a server error. */
function isTransient(error: unknown): boolean {
  const status = (error as { status?: number } | undefined)?.status;
  return status === undefined || status === 0 || status === 429 || status >= 500;
}

/**
 * Advice for each S3 error, matched by its code or else by its HTTP status, which is all that some responses contain.
 */
const CHECKS: readonly (readonly [answer: RegExp, check: string])[] = [
  [/InvalidAccessKeyId/, 'the access key is unknown: check AWS_ACCESS_KEY_ID, or access-key in the storage URL'],
  [/SignatureDoesNotMatch/, 'check AWS_SECRET_ACCESS_KEY, or secret-access-key in the storage URL'],
  [/RequestTimeTooSkewed/, 'the clock of this machine is wrong'],
  [/NoSuchBucket|^404/, 'the bucket does not exist: create it, or check its name and the endpoint'],
  [/^40[13]/, 'check the credentials, the bucket name, and the permissions to list, read and write'],
  [/^30|^400|Redirect|AuthorizationHeaderMalformed/, 'check the region and the endpoint'],
];

export class S3Storage implements ExternalStorage {
  readonly kind = 's3';
  readonly url: string;
  readonly #env: StorageEnv;
  readonly #s3: S3;
  readonly #prefix: string;
  #client: Promise<S3mini> | undefined;

  constructor(env: StorageEnv, s3: S3) {
    if (s3.bucket === '') throw new StorageError('Invalid', 'the S3 bucket name is empty: use s3://BUCKET/PREFIX');
    if (s3.accessKey === '' || s3.secretAccessKey === '') {
      throw new StorageError(
        'Invalid',
        `s3://${s3.bucket}: credentials are missing: specify access-key and secret-access-key`,
      );
    }
    for (const [key, value] of Object.entries({
      'session-token': s3.sessionToken,
      'role-arn': s3.roleArn,
      profile: s3.profile,
    })) {
      if (value !== '')
        throw new StorageError(
          'Invalid',
          `s3://${s3.bucket}: ${key} is not supported: use a long-term access-key and secret-access-key`,
        );
    }
    this.#env = env;
    this.#s3 = s3;
    const prefix = s3.prefix.replace(/^\/+|\/+$/g, '');
    this.#prefix = prefix === '' ? '' : `${prefix}/`;
    this.url = `s3://${s3.bucket}/${prefix}`;
  }

  get #region(): string {
    return this.#s3.region === '' ? 'us-east-1' : this.#s3.region;
  }

  get #host(): string {
    const { endpoint } = this.#s3;
    return endpoint === '' ? `https://s3.${this.#region}.amazonaws.com` : endpoint.replace(/\/+$/, '');
  }

  #open(): Promise<S3mini> {
    const { bucket, accessKey, secretAccessKey } = this.#s3;
    const place = { endpoint: `${this.#host}/${bucket}`, region: this.#region };
    this.#client ??= import('s3mini').then(
      ({ S3mini: Client }) => new Client({ accessKeyId: accessKey, secretAccessKey, ...place }),
    );
    return this.#client;
  }

  async #run<T>(request: string, what: string, operation: (client: S3mini) => Promise<T>): Promise<T> {
    const client = await this.#open();
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#timed(request, operation(client));
      } catch (error) {
        if (error instanceof StorageError) throw error;
        const { status, code } = error as { status?: number; code?: string };
        if (status === 404 && request === 'get_object' && code !== 'NoSuchBucket') {
          throw new StorageError('NotFound', `${what}: not there`, error);
        }
        if (attempt === ATTEMPTS || !isTransient(error)) throw this.#explained(what, error);
        await sleep(this.#env.clock, FIRST_PAUSE_MS * 2 ** (attempt - 1));
      }
    }
  }

  #explained(what: string, error: unknown): StorageError {
    const { status = 0, code = '' } = error as { status?: number; code?: string };
    const bucket = `bucket "${this.#s3.bucket}" at ${this.#host}`;
    const answer = `${status} ${code}`.replace(/ (Unknown)?$/, '');
    const check = CHECKS.find(([pattern]) => pattern.test(answer))?.[1];
    if (check !== undefined) return new StorageError('Io', `${what}: ${bucket} returned ${answer}: ${check}`);
    return new StorageError('Io', `${what}: ${bucket}: ${describeError(error)}`, error);
  }

  async #timed<T>(request: string, answer: Promise<T>): Promise<T> {
    const { clock, asked } = this.#env;
    const beganMs = clock.monotonicMs();
    try {
      return await answer;
    } finally {
      asked?.(this.kind, request, clock.monotonicMs() - beganMs);
    }
  }

  #keyOf(name: string): string {
    checkName(name);
    return `${this.#prefix}${name}`;
  }

  async write(name: string, pieces: Uint8Array | readonly Uint8Array[]): Promise<void> {
    const bytes = pieces instanceof Uint8Array ? pieces : concatBytes(...pieces);
    const key = this.#keyOf(name);
    const { storageClass, sse, acl, sseKmsKeyId } = this.#s3;
    const wanted = {
      'x-amz-storage-class': storageClass,
      'x-amz-server-side-encryption': sse,
      'x-amz-acl': acl,
      'x-amz-server-side-encryption-aws-kms-key-id': sseKmsKeyId,
    };
    const headers = Object.fromEntries(Object.entries(wanted).filter(([, value]) => value !== ''));
    await this.#run('put_object', `${this.url}: ${name}`, async (client) => {
      const answer = await client.putObject(key, bytes, 'application/octet-stream', undefined, headers, bytes.length);
      await answer.arrayBuffer();
    });
  }

  async read(name: string, offset = 0, length = Number.POSITIVE_INFINITY): Promise<Uint8Array> {
    const key = this.#keyOf(name);
    const isWhole = offset === 0 && length === Number.POSITIVE_INFINITY;
    if (length === 0) return new Uint8Array(0);
    const end = Number.isFinite(length) ? offset + length : undefined;
    return await this.#run('get_object', `${this.url}: ${name}`, async (client) => {
      try {
        const answer = await client.getObjectRaw(key, isWhole, offset, end);
        return new Uint8Array(await answer.arrayBuffer());
      } catch (error) {
        // The range begins after the end of the file. A caller that expected data reports the file as corrupt.
        if ((error as { status?: number }).status === 416) return new Uint8Array(0);
        throw error;
      }
    });
  }

  async exists(name: string): Promise<boolean> {
    const key = this.#keyOf(name);
    return await this.#run(
      'head_object',
      `${this.url}: ${name}`,
      async (client) => (await client.objectExists(key)) === true,
    );
  }

  async list(prefix: string): Promise<StoredFile[]> {
    const found: StoredFile[] = [];
    await this.#run('list_objects', this.url, async (client) => {
      found.length = 0;
      for (let token: string | undefined; ; ) {
        const page = await client.listObjectsPaged('/', this.#prefix + prefix, LIST_PAGE, token);
        if (page?.objects == null) throw this.#explained(this.url, { status: 404 });
        for (const { Key, Size } of page.objects) {
          found.push({ name: Key.slice(this.#prefix.length), sizeBytes: Number(Size) });
        }
        token = page.nextContinuationToken;
        if (token === undefined) return;
      }
    });
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async remove(name: string): Promise<void> {
    const key = this.#keyOf(name);
    await this.#run('delete_object', `${this.url}: ${name}`, async (client) => {
      await client.deleteObject(key);
    });
  }
}
