// The application that runs under every tool. It never closes its database.
import assert from 'node:assert/strict';
import { open } from 'tessera-kv/kv';

process.on('warning', (warning) => warning.name === 'TesseraWarning' && console.log(`WARNING ${warning.message}`));

export const db = await open(process.env.DATA, { storeConfig: { 'rocksdb.defaultcf.write-buffer-size': '1MiB' } });

/** Counts a visit, and writes enough for a flush on a helper thread. */
export async function visit(handle = db) {
  const file = new Uint8Array(500_000).fill(7);
  for (let i = 0; i < 6; i++) await handle.set(['file', i], file);
  assert.equal(Buffer.compare(await handle.get(['file', 0]), file), 0);
  return `original visit ${await handle.increment('visits')}.`;
}
