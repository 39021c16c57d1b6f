/** `tessera export --app` writes the entries of one snapshot, with their types and expiry times. */
import type { Client } from '@tessera/client';
import { sharedServicesOf } from '@tessera/client/extension';
import { formatEntry } from '@tessera/file-formats/entry-lines';
import { decodeValue, expiryOf, isLive, type KeyPart, Layout } from '@tessera/kv-format';

/** Yields a line for each entry that `list({ prefix })` would return. */
export async function* entryLines(
  client: Client,
  namespace: string,
  prefix: readonly KeyPart[],
): AsyncGenerator<string> {
  const { data } = new Layout(namespace);
  const { clock } = sharedServicesOf(client);
  const snapshot = await client.snapshot(undefined, { notFillCache: true, priority: 'low' });
  const nowMs = clock.steadyMs(snapshot.ts);
  for await (const { key, value } of snapshot.scan(data.range(prefix))) {
    if (!isLive(value, nowMs)) continue;
    const expiresMs = expiryOf(value);
    const expiresAtMs = expiresMs === undefined ? undefined : clock.toCalendarMs(expiresMs);
    yield formatEntry({ key: data.parts(key), value: decodeValue(key, value), expiresAtMs });
  }
}
