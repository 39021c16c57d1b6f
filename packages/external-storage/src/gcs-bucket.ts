/**
 * Google Cloud Storage, through `@google-cloud/storage`. The SDK is an optional peer dependency, so this file declares
 * the part of its interface that it uses. `npm run suite -- cloud` runs it against the real package.
 */
import { CloudAgents } from '@tessera/env/cloud-agents';
import { type CredentialSource, fetchCredentials } from '@tessera/env/cloud-credentials';
import { nodeVariables, setDefaultVariable } from '@tessera/env/node';
import type { GCS } from '@tessera/proto/backup';
import { type Bucket, type Failure, md5, PART_BYTES, requireSdk, type Send } from './bucket.ts';
import { StorageError, type StoredFile } from './external-storage.ts';

interface GcsFile {
  readonly name: string;
  readonly metadata: { readonly size?: string | number; readonly updated?: string };
  save(bytes: Buffer, options: object): Promise<void>;
  download(options: object): Promise<[Buffer]>;
  getMetadata(): Promise<unknown>;
  delete(): Promise<unknown>;
}

interface BucketClient {
  file(name: string): GcsFile;
  getFiles(query: object): Promise<[GcsFile[], { pageToken?: string } | null | undefined]>;
}

/** A part of the SDK that requests tokens. Some kinds of credentials delegate to further ones. */
interface TokenClient {
  readonly transporter?: { readonly defaults?: { agent?: unknown } };
  readonly stsCredential?: TokenClient;
  readonly sourceClient?: TokenClient;
}

interface AuthClient {
  getClient(): Promise<TokenClient>;
  getAccessToken(): Promise<unknown>;
  request(options: { readonly signal?: AbortSignal; readonly agent?: unknown }): Promise<unknown>;
}

interface StorageSdk {
  readonly Storage: new (
    options: object,
  ) => {
    readonly storageTransport?: { readonly authClient: AuthClient };
    bucket(name: string): BucketClient;
  };
}

/**
 * Parses the JSON key of a service account or user. Other kinds of credentials name files, URLs or programs on the
 * machine that uses them, so they are not accepted from a request.
 */
export function parseGoogleKey(json: string): object | undefined {
  try {
    const key = JSON.parse(json) as { readonly type?: string };
    return key.type === 'service_account' || key.type === 'authorized_user' ? key : undefined;
  } catch {
    // The message of the parser would quote the key.
    return undefined;
  }
}

function timeOf(text: string | undefined): number | undefined {
  // biome-ignore lint/style/noRestrictedGlobals: this parses a given time and does not read the clock
  return text === undefined ? undefined : Date.parse(text);
}

/** The SDK's option for an agent does not reach the nested clients. Requests to the metadata server use none of them. */
function useAgent(client: TokenClient | undefined, agent: unknown): void {
  if (client === undefined) return;
  if (client.transporter?.defaults !== undefined) client.transporter.defaults.agent ??= agent;
  for (const nested of [client.stsCredential, client.sourceClient]) useAgent(nested, agent);
}

/** Replaces one method of `auth`. Its other methods run on `auth` itself, because they use its private fields. */
function withRequest(auth: AuthClient, request: AuthClient['request']): AuthClient {
  return new Proxy(auth, {
    get(target, name) {
      if (name === 'request') return request;
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

export class GcsBucket implements Bucket {
  readonly agents: CloudAgents = new CloudAgents({ usesAnyProxy: true });
  readonly authorize: Bucket['authorize'];
  readonly #gcs: GCS;
  /** Returns a client whose requests end when the signal aborts. */
  readonly #bucket: (signal: AbortSignal) => BucketClient;

  constructor(gcs: GCS) {
    const credentials = parseGoogleKey(gcs.credentialsBlob);
    if (credentials === undefined && gcs.credentialsBlob !== '') {
      const advice = 'for other kinds, set GOOGLE_APPLICATION_CREDENTIALS for this command and for every store';
      throw new StorageError('Invalid', `the GCS credentials are not the JSON key of a service account: ${advice}`);
    }
    const { Storage } = requireSdk<StorageSdk>('@google-cloud/storage', 'Google Cloud Storage');
    this.#gcs = gcs;
    const options = {
      // An access token is never sent without TLS. Such an endpoint is an emulator, and a placeholder for an API key
      // keeps the SDK from looking for credentials.
      ...(/^http:/i.test(gcs.endpoint) ? { apiKey: 'unused' } : { credentials }),
      useAuthWithCustomEndpoint: true,
      // BR's endpoints end with the path of the JSON API, which this SDK appends itself.
      apiEndpoint: gcs.endpoint.replace(/(\/storage\/v1)?\/*$/, '') || undefined,
      // Requests for objects need no project. Without a value, the SDK would try to discover one.
      projectId: 'unused',
      // If the SDK considers the failure of a resumable upload retryable, it replaces the error with one without a status.
      retryOptions: { autoRetry: false, maxRetries: 0, retryableErrorFn: () => false },
    };
    // The SDK probes for the metadata server once, and after one failure would never use it in this process.
    if (nodeVariables['GCE_METADATA_HOST'] || nodeVariables['GCE_METADATA_IP'])
      setDefaultVariable('METADATA_SERVER_DETECTION', 'assume-present');
    const shared = new Storage(options);
    const auth = shared.storageTransport?.authClient;
    // Without credentials the SDK fails before it sends anything, so a service that does not respond is a configured one.
    const source: CredentialSource = {
      name: 'gcs',
      isConfigured: true,
      advice: 'set credentials-file or GOOGLE_APPLICATION_CREDENTIALS, or give this process a service account',
    };
    const agent = ({ protocol }: URL): unknown =>
      protocol === 'http:' ? this.agents.httpAgent : this.agents.httpsAgent;
    const fetchToken = async (): Promise<unknown> => {
      useAgent(await auth?.getClient(), agent);
      return await auth?.getAccessToken();
    };
    this.authorize = async () => 'apiKey' in options || fetchCredentials(source, fetchToken);
    // The SDK accepts no signal, and a request without a response would keep its socket and the process alive. All
    // requests pass through the client for authentication, which is shared because it caches the access token.
    this.#bucket = (signal) => {
      if (auth === undefined) return shared.bucket(gcs.bucket);
      const request: AuthClient['request'] = (given) =>
        auth.request({ ...given, agent, signal: given.signal ? AbortSignal.any([given.signal, signal]) : signal });
      return new Storage({ ...options, authClient: withRequest(auth, request) }).bucket(gcs.bucket);
    };
  }

  async put(send: Send, key: string, bytes: Buffer): Promise<void> {
    const { storageClass, predefinedAcl } = this.#gcs;
    const md5Hash = md5(bytes).toString('base64');
    await send('put_object', (signal) =>
      this.#bucket(signal)
        .file(key)
        .save(bytes, {
          resumable: bytes.length > PART_BYTES,
          predefinedAcl: predefinedAcl || undefined,
          // The service rejects an upload that does not match `md5Hash`, so the SDK need not hash it again.
          validation: false,
          metadata: { md5Hash, contentType: 'application/octet-stream', storageClass: storageClass || undefined },
        }),
    );
  }

  async get(send: Send, key: string, offset: number, length: number | undefined): Promise<Uint8Array> {
    const range = length === undefined ? offset > 0 && { start: offset } : { start: offset, end: offset + length - 1 };
    const [bytes] = await send('get_object', (signal) =>
      this.#bucket(signal)
        .file(key)
        .download({ ...range, validation: false }),
    );
    return bytes;
  }

  async head(send: Send, key: string): Promise<void> {
    await send('head_object', (signal) => this.#bucket(signal).file(key).getMetadata());
  }

  async list(send: Send, prefix: string): Promise<StoredFile[]> {
    const found: StoredFile[] = [];
    let pageToken: string | undefined;
    do {
      const query = { prefix, autoPaginate: false, maxResults: 1000, ...(pageToken !== undefined && { pageToken }) };
      const [files, next] = await send('list_objects', (signal) => this.#bucket(signal).getFiles(query));
      for (const { name, metadata } of files)
        found.push({ name, sizeBytes: Number(metadata.size ?? 0), modifiedMs: timeOf(metadata.updated) });
      pageToken = next?.pageToken;
    } while (pageToken);
    return found;
  }

  async remove(send: Send, key: string): Promise<void> {
    await send('delete_object', (signal) => this.#bucket(signal).file(key).delete());
  }

  failureOf(error: unknown): Failure {
    const { code, status, message } = error as { code?: number | string; status?: number; message: string };
    const known = { status: typeof code === 'number' ? code : (status ?? 0) };
    // The JSON API has no specific codes for these two failures.
    if (/bucket does not exist/i.test(message)) return { ...known, code: 'NoSuchBucket' };
    if (/MD5 hash/i.test(message)) return { ...known, code: 'BadDigest' };
    return { ...known, code: typeof code === 'string' ? code : '' };
  }
}
