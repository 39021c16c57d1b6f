/** Applies the store's encryption settings to the whole directory: to PD, and to the files that exist already. */
import { join } from 'node:path';
import { describeError } from '@tessera/base';
import { type Env, endsWithin } from '@tessera/env';
import { warnProgram } from '@tessera/env/node';
import { checkMasterKey, type Store, type StoreConfig } from '@tessera/store/embedded';

/** Opening waits this long for existing files to be encrypted. Other processes wait meanwhile to attach. */
const OPEN_WAIT_MS = 2000;
/** Closing waits this long. The next open continues with the remaining files. */
const CLOSE_WAIT_MS = 30_000;

/** Returns the encryption settings for PD, whose region metadata contains user keys. */
export async function pdEncryptionOf(
  env: Env,
  directory: string,
  store: StoreConfig,
): Promise<Record<string, unknown>> {
  // PD starts first. It must not adopt a master key that the store then rejects, or no key would open both.
  if ((await env.disk.stat(join(directory, 'pd', 'key.dict'))) === undefined) await checkMasterKey(env, store);
  return Object.fromEntries(Object.entries(store).filter(([key]) => key.startsWith('security.encryption.')));
}

/** Encrypts the store's plaintext files in the background. Dispose of the result before closing the store. */
export async function encryptExisting(
  { clock }: Env,
  directory: string,
  store: Store,
): Promise<AsyncDisposable | undefined> {
  if ((await store.reencryption.status()).plaintextBytes === 0) return undefined;
  const done = store.reencryption.run().catch((error: unknown) => {
    warnProgram(`${directory} still has unencrypted files, which the next open encrypts: ${describeError(error)}`);
  });
  await endsWithin(clock, OPEN_WAIT_MS, done);
  return { [Symbol.asyncDispose]: async () => void (await endsWithin(clock, CLOSE_WAIT_MS, done)) };
}
