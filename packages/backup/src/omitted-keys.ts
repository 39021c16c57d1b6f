/** A backup contains either raw or transactional keys. This finds out whether the database also has the other kind. */
import type { Client } from '@tessera/client';
import { CodecError, decodeBytes, encodedBytesLength, TIMESTAMP_BYTES } from '@tessera/codec';
import { rawApiOf } from './raw-api.ts';

export type KeyKind = 'raw' | 'transactional';

const PAGE_KEYS = 4096;

/** Returns the kind of keys that exist and that a backup with the option `raw` leaves out. */
export async function findOmittedKeys(
  client: Client,
  raw: boolean,
  signal: AbortSignal | undefined,
): Promise<KeyKind | undefined> {
  if (raw) return (await hasTransactionalKeys(client)) ? 'transactional' : undefined;
  const isV2 = client.world.apiVersion === 2;
  for await (const page of client.raw.scanPages({ keyOnly: true, pageSize: isV2 ? 1 : PAGE_KEYS })) {
    signal?.throwIfAborted();
    // In API V1 a raw scan also returns the long values of transactions, which share the default column family.
    if (page.some(({ key }) => isV2 || !isVersionedKey(key))) return 'raw';
  }
  return undefined;
}

async function hasTransactionalKeys(client: Client): Promise<boolean> {
  // Stores with TTL in API V1 reject transactions.
  if ((await rawApiOf(client)) === 'V1ttl') return false;
  for await (const _ of (await client.snapshot()).scan({ limit: 1, keyOnly: true })) return true;
  return false;
}

function isVersionedKey(key: Uint8Array): boolean {
  try {
    return encodedBytesLength(decodeBytes(key).length) + TIMESTAMP_BYTES === key.length;
  } catch (error) {
    if (error instanceof CodecError) return false;
    throw error;
  }
}
