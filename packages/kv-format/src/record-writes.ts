/** Writes and deletes records in a transaction, and keeps the expiry index up to date. */
import type { Transaction } from '@tessera/client';
import type { Layout } from './layout.ts';
import { expiryOf } from './value-codec.ts';

/**
 * Writes a result of `encodeValue`. The caller must not modify `key` or `record` afterwards. `old` is the record that it
 * replaces, if that was read.
 */
export function putRecord(
  txn: Transaction,
  layout: Layout,
  key: Uint8Array,
  record: Uint8Array,
  expiresMs: number | undefined,
  old: Uint8Array | undefined,
): void {
  if (expiresMs === undefined) txn.putOwned(key, record, false);
  else txn.putAllOwned(layout.expiringPairs(key, record, expiresMs));
  if (expiryOf(old) !== expiresMs) unindex(txn, layout, key, old);
}

export function deleteRecord(txn: Transaction, layout: Layout, key: Uint8Array, old: Uint8Array | undefined): void {
  txn.deleteOwned(key);
  unindex(txn, layout, key, old);
}

function unindex(txn: Transaction, layout: Layout, key: Uint8Array, old: Uint8Array | undefined): void {
  const expiresMs = expiryOf(old);
  if (expiresMs !== undefined) txn.deleteOwned(layout.expiryKey(expiresMs, key));
}
