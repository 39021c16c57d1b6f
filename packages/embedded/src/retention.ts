/**
 * The directory records the `keepVersionsMs` that an application has passed last. It stays a minimum when that
 * application is closed, so a program that opens the directory with the default does not collect its history.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { PD_KEYS } from '@tessera/codec';
import { MetaStorage } from '@tessera/proto/meta_storagepb';

const KEY = utf8(PD_KEYS.retention);

/** Returns the recorded retention, or 0. */
export async function recordedRetentionMs({ pd }: Client): Promise<number> {
  const [record] = (await pd.call(MetaStorage.Get, { key: KEY })).kvs;
  return record === undefined ? 0 : Number(fromUtf8(record.value));
}

export async function recordRetention(client: Client, keepMs: number): Promise<void> {
  if ((await recordedRetentionMs(client)) !== keepMs)
    await client.pd.call(MetaStorage.Put, { key: KEY, value: utf8(String(keepMs)) });
}
