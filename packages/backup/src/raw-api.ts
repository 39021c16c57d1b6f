/** The stored format of raw values. In API V1 with `storage.enable-ttl`, each value ends with a hidden expiry time. */
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { RawApi } from '@tessera/codec';
import { BackupError } from './bulk-error.ts';

/** In the order of `kvrpcpb.APIVersion`. */
const RAW_APIS: readonly RawApi[] = ['V1', 'V1ttl', 'V2'];
const ANY_KEY = utf8('0');

export async function rawApiOf(client: Client, someKey: Uint8Array = ANY_KEY): Promise<RawApi> {
  if (client.world.apiVersion === 2) return 'V2';
  try {
    await client.raw.getTtl(someKey);
    return 'V1ttl';
  } catch (error) {
    if (error instanceof Error && /ttl is not enabled/i.test(error.message)) return 'V1';
    throw error;
  }
}

/** Rejects if the formats differ, because the restored values would be read with bytes added or missing. */
export async function checkRawApi(client: Client, apiVersion: number): Promise<void> {
  const [there, here] = [RAW_APIS[apiVersion], await rawApiOf(client)];
  if (there === here) return;
  const which =
    there === 'V1ttl'
      ? 'with storage.enable-ttl, and the cluster runs without it'
      : 'without storage.enable-ttl, and the cluster runs with it';
  throw new BackupError('Backup:Refused', `the backup was taken ${which}: use export and import to move these keys`);
}
