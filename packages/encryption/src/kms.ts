/**
 * Master keys in AWS KMS, with envelope encryption as in TiKV: KMS generates the key that encrypts the key dictionary,
 * and the dictionary stores that key in the form that only KMS can decrypt. This module is loaded only if it is used.
 */
import { DecryptCommand, GenerateDataKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { describeError } from '@tessera/base';
import { EncryptionError } from './data-key.ts';

export interface KmsConfig {
  /** The ID, ARN or alias of a symmetric KMS key. */
  readonly keyId: string;
  /** Empty for the region of the key's ARN, or else the SDK's default. */
  readonly region: string;
  readonly endpoint: string;
}

const KEY_BYTES = 32;
const ATTEMPTS = 5;
const WRONG_KEY = ['IncorrectKeyException', 'InvalidCiphertextException'];

/** Credentials come from the SDK's default provider chain: the environment, a profile or a role. */
async function withKms<T>(config: KmsConfig, action: string, call: (client: KMSClient) => Promise<T>): Promise<T> {
  const { keyId, endpoint } = config;
  const region = config.region || /^arn:[^:]+:kms:([^:]+):/.exec(keyId)?.[1];
  let client: KMSClient | undefined;
  try {
    client = new KMSClient({
      ...(region !== undefined && { region }),
      ...(endpoint !== '' && { endpoint }),
      maxAttempts: ATTEMPTS,
      requestHandler: { connectionTimeout: 5000, socketTimeout: 10_000 },
    });
    return await call(client);
  } catch (error) {
    const { name } = error as Error;
    const reason = `${name === 'Error' ? '' : `${name}: `}${describeError(error)}`;
    const advice = `check that KMS is reachable, that the key is enabled, and that this server may call kms:${action}`;
    const what = `AWS KMS${endpoint === '' ? '' : ` at ${endpoint}`} failed for master key "${keyId}" (${reason})`;
    throw new EncryptionError('KV:Encryption:Kms', `${what}: ${advice}`, { details: { keyId } });
  } finally {
    client?.destroy();
  }
}

function checkKey(key: Uint8Array | undefined): Uint8Array {
  if (key?.length !== KEY_BYTES) throw new Error(`the response has no key of ${KEY_BYTES} bytes`);
  return key;
}

export function generateKmsKey(config: KmsConfig): Promise<{ key: Uint8Array; wrapped: Uint8Array }> {
  return withKms(config, 'GenerateDataKey', async (client) => {
    const command = new GenerateDataKeyCommand({ KeyId: config.keyId, KeySpec: 'AES_256' });
    const { Plaintext, CiphertextBlob: wrapped } = await client.send(command);
    if (wrapped === undefined || wrapped.length === 0) throw new Error('the response has no encrypted key');
    return { key: checkKey(Plaintext), wrapped };
  });
}

/** Returns undefined if another KMS key encrypted `wrapped`. */
export function decryptKmsKey(config: KmsConfig, wrapped: Uint8Array): Promise<Uint8Array | undefined> {
  return withKms(config, 'Decrypt', async (client) => {
    try {
      const { Plaintext } = await client.send(new DecryptCommand({ KeyId: config.keyId, CiphertextBlob: wrapped }));
      return checkKey(Plaintext);
    } catch (error) {
      if (WRONG_KEY.includes((error as Error).name)) return undefined;
      throw error;
    }
  });
}
