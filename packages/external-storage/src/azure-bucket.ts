/**
 * Azure Blob Storage, through `@azure/storage-blob`. The SDK is an optional peer dependency, so this file declares the
 * part of its interface that it uses. `npm run suite -- cloud` runs it against the real package.
 */
import type { Clock } from '@tessera/env';
import { CloudAgents } from '@tessera/env/cloud-agents';
import { type CredentialSource, fetchCredentials } from '@tessera/env/cloud-credentials';
import { nodeVariables } from '@tessera/env/node';
import type { AzureBlobStorage } from '@tessera/proto/backup';
import { type Bucket, type Failure, md5, partsOf, requireSdk, type Send } from './bucket.ts';
import { StorageError, type StoredFile } from './external-storage.ts';

interface BlobClient {
  stageBlock(id: string, body: Buffer, length: number, options: object): Promise<unknown>;
  commitBlockList(ids: string[], options: object): Promise<unknown>;
  download(
    offset: number,
    count: number | undefined,
    options: object,
  ): Promise<{ readableStreamBody: { toArray(): Promise<Buffer[]> } }>;
  getProperties(options: object): Promise<unknown>;
  delete(options: object): Promise<unknown>;
}

interface BlobPage {
  readonly continuationToken?: string;
  readonly segment: {
    readonly blobItems: readonly {
      name: string;
      properties: { contentLength: number; lastModified?: { getTime(): number } };
    }[];
  };
}

interface ContainerClient {
  getBlockBlobClient(name: string): BlobClient;
  listBlobsFlat(options: object): { byPage(settings: object): AsyncIterator<BlobPage, BlobPage> };
}

interface BlobSdk {
  readonly ContainerClient: new (url: string, credential: unknown, options: object) => ContainerClient;
  readonly StorageSharedKeyCredential: new (account: string, key: string) => unknown;
}

interface AccessToken {
  readonly expiresOnTimestamp: number;
}

interface TokenCredential {
  getToken(scopes: unknown, options?: { readonly tenantId?: string }): Promise<AccessToken>;
}

interface TokenRequest {
  readonly url: string;
  readonly tlsSettings?: unknown;
  agent?: unknown;
}

interface IdentitySdk {
  readonly DefaultAzureCredential: new (options: object) => TokenCredential;
}

const SCOPE = 'https://storage.azure.com/.default';
/** The SDK asks for a new token two minutes before the old one expires. */
const RENEWAL_MS = 180_000;

export class AzureBucket implements Bucket {
  readonly agents: CloudAgents = new CloudAgents({ usesAnyProxy: true });
  readonly #identity: TokenCredential | undefined;
  readonly #container: ContainerClient;
  readonly #tier: string | undefined;
  /** The options for server-side encryption, which reads need as well as writes. */
  readonly #encryption: object;

  constructor(clock: Clock, azure: AzureBlobStorage) {
    const sdk = requireSdk<BlobSdk>('@azure/storage-blob', 'Azure Blob Storage');
    const account = azure.accountName || nodeVariables['AZURE_STORAGE_ACCOUNT'] || '';
    if (!/^[a-z0-9]+$/i.test(account)) {
      const advice = 'set account-name in the storage URL, or AZURE_STORAGE_ACCOUNT';
      throw new StorageError('Invalid', `"${account}" is not the name of an Azure storage account: ${advice}`);
    }
    const service = azure.endpoint.replace(/\/+$/, '') || `https://${account}.blob.core.windows.net`;
    const signature = azure.accessSig.replace(/^\??(?=.)/, '?');
    const sharedKey = signature === '' ? azure.sharedKey || nodeVariables['AZURE_STORAGE_KEY'] : undefined;
    this.#identity = signature === '' && !sharedKey ? identityOf(clock, this.agents) : undefined;
    const credential = sharedKey ? new sdk.StorageSharedKeyCredential(account, sharedKey) : this.#identity;
    const url = `${service}/${encodeURIComponent(azure.bucket)}${signature}`;
    const agent = /^http:/i.test(url) ? this.agents.httpAgent : this.agents.httpsAgent;
    this.#container = new sdk.ContainerClient(url, credential, { agent, retryOptions: { maxTries: 1 } });
    this.#tier = azure.storageClass || undefined;
    const key = azure.encryptionKey;
    this.#encryption = {
      encryptionScope: azure.encryptionScope || undefined,
      customerProvidedKey: key?.encryptionKey
        ? { encryptionKey: key.encryptionKey, encryptionKeySha256: key.encryptionKeySha256 }
        : undefined,
    };
  }

  async authorize(): Promise<unknown> {
    return await this.#identity?.getToken(SCOPE);
  }

  async put(send: Send, key: string, bytes: Buffer): Promise<void> {
    const blob = this.#container.getBlockBlobClient(key);
    const ids: string[] = [];
    for (const part of partsOf(bytes)) {
      // A block is named after its content, so that concurrent writers of one blob cannot mix their blocks.
      const digest = md5(part);
      const id = Buffer.from(`${String(ids.length).padStart(5, '0')}-${digest.toString('hex')}`).toString('base64');
      const options = { ...this.#encryption, transactionalContentMD5: digest };
      await send('put_block', (abortSignal) => blob.stageBlock(id, part, part.length, { ...options, abortSignal }));
      ids.push(id);
    }
    const options = { ...this.#encryption, tier: this.#tier };
    await send('put_block_list', (abortSignal) => blob.commitBlockList(ids, { ...options, abortSignal }));
  }

  async get(send: Send, key: string, offset: number, length: number | undefined): Promise<Uint8Array> {
    const blob = this.#container.getBlockBlobClient(key);
    return await send('get_object', async (abortSignal) => {
      const { readableStreamBody } = await blob.download(offset, length, { ...this.#encryption, abortSignal });
      return Buffer.concat(await readableStreamBody.toArray());
    });
  }

  async head(send: Send, key: string): Promise<void> {
    const blob = this.#container.getBlockBlobClient(key);
    await send('head_object', (abortSignal) => blob.getProperties({ ...this.#encryption, abortSignal }));
  }

  async list(send: Send, prefix: string): Promise<StoredFile[]> {
    const found: StoredFile[] = [];
    let continuationToken: string | undefined;
    do {
      const { value: page } = await send('list_objects', (abortSignal) =>
        this.#container.listBlobsFlat({ prefix, abortSignal }).byPage({ continuationToken, maxPageSize: 1000 }).next(),
      );
      for (const { name, properties } of page.segment.blobItems) {
        found.push({ name, sizeBytes: properties.contentLength, modifiedMs: properties.lastModified?.getTime() });
      }
      continuationToken = page.continuationToken;
    } while (continuationToken);
    return found;
  }

  async remove(send: Send, key: string): Promise<void> {
    await send('delete_object', (abortSignal) => this.#container.getBlockBlobClient(key).delete({ abortSignal }));
  }

  failureOf(error: unknown): Failure {
    const { statusCode, code, details, name } = error as {
      name: string;
      statusCode?: number;
      code?: string;
      details?: { errorCode?: string };
    };
    // The error of a download that breaks off has only a name.
    return { status: statusCode ?? 0, code: code ?? details?.errorCode ?? (name === 'AbortError' ? name : '') };
  }
}

/** Without an account key, the process authenticates with its Microsoft Entra identity. */
function identityOf(clock: Clock, agents: CloudAgents): TokenCredential {
  const purpose = 'Azure Blob Storage with neither account-key nor sas-token';
  const sdk = requireSdk<IdentitySdk>('@azure/identity', purpose);
  // The option `agent` would also apply to the metadata service, which uses plain HTTP.
  const sendRequest = (request: TokenRequest, next: (request: TokenRequest) => unknown): unknown => {
    if (/^https:/i.test(request.url) && request.tlsSettings === undefined) request.agent = agents.httpsAgent;
    return next(request);
  };
  const identity = new sdk.DefaultAzureCredential({
    additionalPolicies: [{ position: 'perRetry', policy: { name: 'tesseraAgent', sendRequest } }],
  });
  const source: CredentialSource = {
    name: 'azure',
    isConfigured: ['IDENTITY_ENDPOINT', 'MSI_ENDPOINT', 'AZURE_POD_IDENTITY_AUTHORITY_HOST', 'AZURE_CLIENT_ID'].some(
      (name) => nodeVariables[name],
    ),
    advice: 'set account-key or sas-token, or give this process a managed identity',
  };
  // Some of the SDK's credentials start a program for every token.
  let token: AccessToken | undefined;
  return {
    async getToken(scopes, options) {
      // A challenge of the service names another tenant.
      if (options?.tenantId !== undefined) return await identity.getToken(scopes, options);
      if (token === undefined || token.expiresOnTimestamp - RENEWAL_MS < clock.wallMs()) {
        token = await fetchCredentials(source, () => identity.getToken(scopes, options));
      }
      return token;
    },
  };
}
