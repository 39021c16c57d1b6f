/**
 * Backup storage in S3, Azure Blob Storage or Google Cloud Storage. This class has what the three share: file names,
 * retries, metrics and error messages without secrets. The vendor's SDK is loaded on the first request.
 */

import { BoundedMap, describeError, isBytes } from '@tessera/base';
import { BUCKET_FAILED, OBJECT_ARCHIVED } from '@tessera/codec/error-texts';
import { backoffMs, sleep, type Timer } from '@tessera/env';
import { CredentialError, OUTAGE_MS, OUTAGE_PAUSE, retryOutage, UNREACHABLE_MS } from '@tessera/env/cloud-credentials';
import type { Bucket, Failure, Send } from './bucket.ts';
import { type CloudBackend, secretsOf } from './credentials.ts';
import {
  checkName,
  type ExternalStorage,
  ifDenied,
  StorageArchivedError,
  StorageDeniedError,
  type StorageEnv,
  StorageError,
  type StoredFile,
} from './external-storage.ts';
import { SCHEMES } from './storage-url.ts';

/** The time limit of a request for credentials, within which the SDKs make several attempts. */
const AUTHORIZATION_MS = 60_000;
/** While a request is in flight, an endpoint that has responded before is probed at this interval. */
const PROBE_MS = 30_000;
/** The agents detect a stalled connection long before this limit, which only guards against an SDK that never returns. */
const ATTEMPT_MS_MAX = 4 * 3_600_000;
/** The object whose metadata is requested to distinguish a slow transfer from a silent endpoint. It need not exist. */
const PROBE_NAME = 'backupmeta';
/** A store opens the storage for every request of a restore. Cached clients keep their connections and credentials. */
const CLIENTS_MAX = 16;

const UNREACHABLE = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH)$/;
const INTERRUPTED = /^(ECONN|EPIPE|ETIMEDOUT|ERR_STREAM|REQUEST_SEND_ERROR|PARSE_ERROR|TimeoutError|AbortError)/;
/** These include a checksum mismatch, which means that the upload was corrupted in transit. */
const TRANSIENT = /^(RequestTimeout|SlowDown|InternalError|Throttl|BadDigest|Md5Mismatch|XAmzContentSHA256Mismatch)/;
/** The code of an attempt that has exceeded its time. */
const HANGS = 'AttemptTimeout';
const TIMED_OUT = /^(AttemptTimeout|TimeoutError|ETIMEDOUT)$/;
/** Conflicts with a concurrent request. Others, such as that with an immutability policy, are permanent. */
const CONFLICT = /^$|OperationAborted|conflict/i;
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/;
const NO_BUCKET = /NoSuchBucket|ContainerNotFound/;
const ARCHIVED = /^(InvalidObjectState|BlobArchived|BlobBeingRehydrated)$/;

/** Advice for each error, matched by its code or else by its HTTP status, which is all that some responses contain. */
const ADVICE: readonly (readonly [response: RegExp, advice: string])[] = [
  [/InvalidAccessKeyId/, 'the access key is unknown: check AWS_ACCESS_KEY_ID, or access-key in the storage URL'],
  [/SignatureDoesNotMatch/, 'check AWS_SECRET_ACCESS_KEY, or secret-access-key in the storage URL'],
  [/ExpiredToken/, 'the temporary credentials have expired: renew them and run the command again'],
  [/RequestTimeTooSkewed/, 'the clock of this machine is wrong'],
  [/NoSuchBucket|ContainerNotFound|^404$/, 'the bucket does not exist: create it, or check its name and the endpoint'],
  [/^407/, 'check the login of the proxy in HTTP_PROXY'],
  [/^40[13]/, 'check the credentials, the bucket name, the permissions to list, read and write, and any proxy'],
  [/^30|^400$|Redirect|AuthorizationHeaderMalformed/, 'check the region and the endpoint'],
];

type Request<T> = (signal: AbortSignal) => Promise<T>;

const clients = new BoundedMap<string, Bucket>(CLIENTS_MAX);
/** The clients whose endpoint has responded. If it becomes unreachable, that is an outage. */
const reached = new WeakSet<Bucket>();

async function connect({ disk, clock }: StorageEnv, backend: CloudBackend): Promise<Bucket> {
  switch (backend.kind) {
    case 's3':
      return await (await import('./s3-bucket.ts')).S3Bucket.open(disk, backend.value);
    case 'gcs':
      return new (await import('./gcs-bucket.ts')).GcsBucket(backend.value);
    case 'azureBlobStorage':
      return new (await import('./azure-bucket.ts')).AzureBucket(clock, backend.value);
  }
}

/** How long a request that fails in this way is retried. */
function retryMsOf({ status, code }: Failure, wasReached: boolean): number {
  if (code === HANGS || UNREACHABLE.test(code)) return wasReached ? OUTAGE_MS : UNREACHABLE_MS;
  if (status === 409 && CONFLICT.test(code)) return OUTAGE_MS;
  const isBusy = status === 408 || status === 429 || (status >= 500 && status !== 501);
  return isBusy || INTERRUPTED.test(code) || TRANSIENT.test(code) ? OUTAGE_MS : 0;
}

/** The SDKs use real sockets and timers, and find endpoints and credentials themselves. A simulation must not. */
export function checkRealTime({ clock }: StorageEnv): void {
  if (clock.isRealTime !== true) throw new StorageError('Invalid', 'cloud storage is not supported on virtual time');
}

export class CloudStorage implements ExternalStorage {
  readonly kind: 's3' | 'gcs' | 'azure';
  readonly url: string;
  readonly #env: StorageEnv;
  readonly #backend: CloudBackend;
  readonly #prefix: string;

  constructor(env: StorageEnv, backend: CloudBackend) {
    const { bucket, endpoint } = backend.value;
    const prefix = backend.value.prefix.replace(/^\/+|\/+$/g, '');
    this.kind = SCHEMES[backend.kind];
    this.url = `${this.kind}://${bucket}/${prefix}`;
    this.#env = env;
    this.#backend = backend;
    this.#prefix = prefix === '' ? '' : `${prefix}/`;
    if (bucket === '') throw new StorageError('Invalid', `the bucket name is empty: use ${this.kind}://BUCKET/PREFIX`);
    if (endpoint !== '' && !(/^https?:\/\/[^@?#]+$/i.test(endpoint) && URL.canParse(endpoint))) {
      const form = 'https://HOST[:PORT][/PATH], without credentials or a query';
      throw new StorageError('Invalid', `${this.url}: the endpoint must have the form ${form}`);
    }
    if (backend.kind === 's3' && (backend.value.accessKey === '') !== (backend.value.secretAccessKey === '')) {
      const advice = 'specify access-key and secret-access-key, or neither to use a role or profile';
      throw new StorageError('Invalid', `${this.url}: the credentials are incomplete: ${advice}`);
    }
  }

  async #bucket(): Promise<Bucket> {
    checkRealTime(this.#env);
    const id = JSON.stringify(this.#backend);
    const bucket = clients.get(id) ?? (await connect(this.#env, this.#backend));
    clients.set(id, bucket);
    return bucket;
  }

  /** `recover` may turn an expected failure into a result. Every other failure becomes a {@link StorageError}. */
  async #run<T>(
    what: string,
    operation: (bucket: Bucket, send: Send) => Promise<T>,
    recover?: (failure: Failure) => T | undefined,
  ): Promise<T> {
    let bucket: Bucket | undefined;
    try {
      const opened = (bucket = await this.#bucket());
      return await operation(opened, (name, request) => this.#send(opened, name, request));
    } catch (error) {
      if (error instanceof StorageError) throw error;
      if (error instanceof CredentialError) throw new StorageError('Io', this.#redacted(`${what}: ${error.message}`));
      const failure = bucket?.failureOf(error) ?? { status: 0, code: '' };
      const result = NO_BUCKET.test(failure.code) ? undefined : recover?.(failure);
      if (result === undefined) throw this.#explain(what, failure, error);
      return result;
    }
  }

  async #send<T>(bucket: Bucket, name: string, request: Request<T>): Promise<T> {
    const { clock } = this.#env;
    for (let attempt = 0, pausedMs = 0, waitedMs = 0; ; attempt++) {
      // This comes first, so that a slow credential service is not taken for a silent endpoint.
      await retryOutage(clock, () => this.#authorize(bucket));
      const startMs = clock.monotonicMs();
      try {
        const result = await this.#attempt(bucket, name, request);
        reached.add(bucket);
        return result;
      } catch (error) {
        const failure = bucket.failureOf(error);
        if (failure.status > 0) reached.add(bucket);
        if (TIMED_OUT.test(failure.code)) waitedMs += clock.monotonicMs() - startMs;
        // A first attempt that has taken all the time may just have had a bad connection.
        const spentMs = pausedMs === 0 && reached.has(bucket) ? 0 : pausedMs + waitedMs;
        // The credentials may have expired since they were checked.
        const retryMs = error instanceof CredentialError ? OUTAGE_MS : retryMsOf(failure, reached.has(bucket));
        if (spentMs >= retryMs || (failure.code === HANGS && !reached.has(bucket))) throw error;
        const pauseMs = backoffMs(OUTAGE_PAUSE, attempt);
        await sleep(clock, pauseMs);
        pausedMs += pauseMs;
      }
    }
  }

  async #authorize(bucket: Bucket): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const timer = this.#env.clock.setTimer(AUTHORIZATION_MS, () =>
      reject(new CredentialError('the credential service does not respond: check that service, and try again', true)),
    );
    bucket.authorize().then(resolve, reject);
    await promise.finally(() => timer.cancel());
  }

  /**
   * A long silence is normal during an upload. So while a request is in flight, a small second request is made
   * periodically, and the attempt fails if that has no response either.
   */
  async #attempt<T>(bucket: Bucket, name: string, request: Request<T>): Promise<T> {
    const { clock, asked } = this.#env;
    const startMs = clock.monotonicMs();
    const abort = new AbortController();
    const abortProbe = new AbortController();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const timeOut = (afterMs: number): void => {
      reject(Object.assign(new Error(`no response within ${Math.round(afterMs / 1000)} s`), { code: HANGS }));
      abort.abort();
      bucket.agents.cancelConnecting();
    };
    const awaitProbe = (waitMs: number, expire: () => void): Timer => {
      const beforeMs = bucket.agents.lookupMs();
      return clock.setTimer(waitMs, () => {
        const lookupMs = Math.floor(bucket.agents.lookupMs() - beforeMs);
        if (lookupMs === 0) expire();
        else probing = awaitProbe(lookupMs, expire);
      });
    };
    const probeLater = (): Timer => {
      const waitMs = reached.has(bucket) ? PROBE_MS : UNREACHABLE_MS / 2;
      return clock.setTimer(waitMs, () => {
        probing = awaitProbe(waitMs, () => timeOut(2 * waitMs));
        const responded = (): void => {
          reached.add(bucket);
          probing.cancel();
          if (!abortProbe.signal.aborted) probing = probeLater();
        };
        bucket
          .head((_, head) => head(abortProbe.signal), this.#keyOf(PROBE_NAME))
          .then(responded, (error: unknown) => bucket.failureOf(error).status > 0 && responded());
      });
    };
    const timer = clock.setTimer(ATTEMPT_MS_MAX, () => timeOut(ATTEMPT_MS_MAX));
    let probing = probeLater();
    try {
      request(abort.signal).then(resolve, reject);
      return await promise;
    } finally {
      timer.cancel();
      probing.cancel();
      abortProbe.abort();
      asked?.(this.kind, name, clock.monotonicMs() - startMs);
    }
  }

  /** The SDK's error is not kept as the cause, because it can contain the request and its credentials. */
  #explain(what: string, { status, code }: Failure, error: unknown): StorageError {
    const { bucket, endpoint } = this.#backend.value;
    const response = `${status} ${code}`.trim();
    const isArchived = ARCHIVED.test(code);
    const advice = isArchived
      ? `${OBJECT_ARCHIVED.text}: restore it to a storage class or access tier that can be read, and try again`
      : ADVICE.find(([pattern]) => pattern.test(response))?.[1];
    // Without a code, the response is not the service's, and the SDK only says that it cannot parse it.
    const text = status >= 500 && code === '' ? 'the service or a proxy is unavailable' : describeError(error);
    let detail = status === 0 ? `: ${text}` : ` returned ${response}: ${advice ?? text}`;
    if (code === 'ECONNRESET') detail += ': every attempt was interrupted';
    if (code === HANGS || code === 'ECONNRESET') detail += ': check the endpoint, and any firewall or proxy in between';
    if (UNTRUSTED.test(code)) {
      detail +=
        ': name the file of your CA in NODE_EXTRA_CA_CERTS, or for S3 in AWS_CA_BUNDLE, for this command and for every store';
    }
    const message = `${what}${BUCKET_FAILED.text}${bucket}"${endpoint === '' ? '' : ` at ${endpoint}`}${this.#redacted(detail)}`;
    if (isArchived) return new StorageArchivedError(message);
    return status === 403 ? new StorageDeniedError(message) : new StorageError('Io', message);
  }

  #redacted(message: string): string {
    let text = message;
    for (const secret of secretsOf(this.#backend)) {
      text = text.replaceAll(secret, '***').replaceAll(encodeURIComponent(secret.toWellFormed()), '***');
    }
    return text.replace(/\bsig=[^&\s]+/g, 'sig=***');
  }

  /**
   * S3 denies access to a missing object unless the role may list the whole bucket. A role that may list only its own
   * prefix can still find out whether the object exists. Rethrows `error` if it cannot.
   */
  async #isListed(name: string, error: unknown): Promise<boolean> {
    const listed = error instanceof StorageDeniedError ? await this.list(name).catch(ifDenied) : undefined;
    if (listed === undefined) throw error;
    return listed.some((file) => file.name === name);
  }

  #keyOf(name: string): string {
    checkName(name);
    return `${this.#prefix}${name}`;
  }

  async write(name: string, pieces: Uint8Array | readonly Uint8Array[]): Promise<void> {
    const key = this.#keyOf(name);
    const bytes = isBytes(pieces)
      ? Buffer.from(pieces.buffer, pieces.byteOffset, pieces.length)
      : Buffer.concat(pieces);
    await this.#run(`${this.url}: ${name}`, (bucket, send) => bucket.put(send, key, bytes));
  }

  async read(name: string, offset = 0, length = Number.POSITIVE_INFINITY): Promise<Uint8Array> {
    const key = this.#keyOf(name);
    if (length === 0) return new Uint8Array(0);
    const what = `${this.url}: ${name}`;
    const bytes = await this.#run(
      what,
      (bucket, send) => bucket.get(send, key, offset, Number.isFinite(length) ? length : undefined),
      ({ status }) => {
        if (status === 404) throw new StorageError('NotFound', `${what}: not there`);
        // The range begins after the end of the file. A caller that expected data reports the file as corrupt.
        return status === 416 ? new Uint8Array(0) : undefined;
      },
    ).catch(async (error: unknown) => {
      throw (await this.#isListed(name, error)) ? error : new StorageError('NotFound', `${what}: not there`);
    });
    // Callers expect `slice` to copy, which it does not for a Buffer.
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  async exists(name: string): Promise<boolean> {
    const key = this.#keyOf(name);
    return await this.#run(
      `${this.url}: ${name}`,
      (bucket, send) => bucket.head(send, key).then(() => true),
      ({ status }) => (status === 404 ? false : undefined),
    ).catch((error: unknown) => this.#isListed(name, error));
  }

  async list(prefix: string): Promise<StoredFile[]> {
    const found = await this.#run(this.url, (bucket, send) => bucket.list(send, this.#prefix + prefix));
    // Consoles and file system gateways create an empty object for each folder.
    return found
      .filter(({ name }) => !name.endsWith('/'))
      .map((file) => ({ ...file, name: file.name.slice(this.#prefix.length) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async remove(name: string): Promise<void> {
    const key = this.#keyOf(name);
    await this.#run(
      `${this.url}: ${name}`,
      (bucket, send) => bucket.remove(send, key).then(() => true),
      ({ status }) => (status === 404 ? false : undefined),
    );
  }
}
