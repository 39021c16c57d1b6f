/**
 * Master keys in AWS KMS, with envelope encryption as in TiKV: KMS generates the key that encrypts the key dictionary,
 * and the dictionary stores that key in the form that only KMS can decrypt. This module is loaded only if it is used.
 */
import { DecryptCommand, GenerateDataKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { describeError } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { awsCredentials } from '@tessera/env/aws-credentials';
import { CloudAgents } from '@tessera/env/cloud-agents';
import { CredentialError, OUTAGE_MS, retryOutage, UNREACHABLE_MS } from '@tessera/env/cloud-credentials';
import { EncryptionError } from './data-key.ts';

export interface KmsConfig {
  /** The ID, ARN or alias of a symmetric KMS key. */
  readonly keyId: string;
  /** Empty for the region of the key's ARN, or else the SDK's default. */
  readonly region: string;
  readonly endpoint: string;
}

const KEY_BYTES = 32;
const ATTEMPT_MS = 10_000;
const ALIAS = /^(arn:.*:)?alias\//;
const WRONG_KEY = ['IncorrectKeyException', 'InvalidCiphertextException'];

/** How long a failure is retried. An endpoint that does not even accept a connection is usually a mistake. */
function retryMsOf(error: unknown): number {
  if (error instanceof CredentialError) return error.isOutage ? OUTAGE_MS : 0;
  const { $metadata, name, code } = error as { $metadata?: { httpStatusCode?: number }; name: string; code?: string };
  const status = $metadata?.httpStatusCode ?? 0;
  if (status >= 500 || status === 429 || /^(Throttl|ECONNRESET|EPIPE)/.test(code ?? name)) return OUTAGE_MS;
  return status === 0 && (code !== undefined || name === 'TimeoutError') ? UNREACHABLE_MS : 0;
}

/** Credentials come from the SDK's default provider chain: the environment, a profile or a role. */
async function withKms<T>(
  clock: Clock,
  config: KmsConfig,
  action: string,
  call: (client: KMSClient) => Promise<T>,
): Promise<T> {
  const { keyId, endpoint } = config;
  const region = config.region || /^arn:[^:]+:kms:([^:]+):/.exec(keyId)?.[1];
  const { httpAgent, httpsAgent } = new CloudAgents({ connectMs: ATTEMPT_MS, stallMs: ATTEMPT_MS });
  let client: KMSClient | undefined;
  try {
    const opened = new KMSClient({
      ...(region !== undefined && { region }),
      ...(endpoint !== '' && { endpoint }),
      credentials: awsCredentials(),
      maxAttempts: 1,
      requestHandler: { httpAgent, httpsAgent },
    });
    client = opened;
    return await retryOutage(clock, () => call(opened), retryMsOf);
  } catch (error) {
    const { name } = error as Error;
    const reason = `${name === 'Error' ? '' : `${name}: `}${describeError(error)}`;
    const advice = `check that KMS is reachable, that the key is enabled, and that this server may call kms:${action}`;
    const what = `AWS KMS${endpoint === '' ? '' : ` at ${endpoint}`} failed for master key "${keyId}"`;
    const message = error instanceof CredentialError ? `${what}: ${error.message}` : `${what} (${reason}): ${advice}`;
    throw new EncryptionError('KV:Encryption:Kms', message, { details: { keyId } });
  } finally {
    client?.destroy();
  }
}

function checkKey(key: Uint8Array | undefined): Uint8Array {
  if (key?.length !== KEY_BYTES) throw new Error(`the response has no key of ${KEY_BYTES} bytes`);
  return key;
}

export function generateKmsKey(clock: Clock, config: KmsConfig): Promise<{ key: Uint8Array; wrapped: Uint8Array }> {
  return withKms(clock, config, 'GenerateDataKey', async (client) => {
    const command = new GenerateDataKeyCommand({ KeyId: config.keyId, KeySpec: 'AES_256' });
    const { Plaintext, CiphertextBlob: wrapped } = await client.send(command);
    if (wrapped === undefined || wrapped.length === 0) throw new Error('the response has no encrypted key');
    return { key: checkKey(Plaintext), wrapped };
  });
}

/**
 * Returns undefined if another KMS key encrypted `wrapped`. An alias may have been moved to a new key since then. KMS then
 * finds the former key from the ciphertext, and `isSuperseded` is set.
 */
export function decryptKmsKey(
  clock: Clock,
  config: KmsConfig,
  wrapped: Uint8Array,
): Promise<{ key: Uint8Array; isSuperseded: boolean } | undefined> {
  return withKms(clock, config, 'Decrypt', async (client) => {
    const isAlias = ALIAS.test(config.keyId);
    for (const KeyId of isAlias ? [config.keyId, undefined] : [config.keyId]) {
      try {
        const { Plaintext } = await client.send(new DecryptCommand({ KeyId, CiphertextBlob: wrapped }));
        return { key: checkKey(Plaintext), isSuperseded: KeyId === undefined };
      } catch (error) {
        const { name } = error as Error;
        // Some implementations of KMS deny access when the key does not match. A real denial recurs without the alias.
        const mayHaveMoved = isAlias && KeyId !== undefined && name === 'AccessDeniedException';
        if (!WRONG_KEY.includes(name) && !mayHaveMoved) throw error;
      }
    }
    return undefined;
  });
}
