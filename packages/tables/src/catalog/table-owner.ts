/**
 * Decides whether a table ID belongs to the namespace that claims it. The user of a namespace can store any ID in its
 * definitions and migration records, and a more privileged user must not follow that ID to another table.
 *
 * An ID in the namespace's own block needs no evidence. For any other ID, the owner record in the table's own key range
 * decides, which only a user with a grant for that table can write. A table that was stored without the record belongs to
 * a namespace if no other one has a definition with its ID.
 */
import { CATALOG_ID, FIRST_BLOCK_ID, namespaceOfTable, TABLE_BLOCK_IDS, tableBlockOf } from '@tessera/codec';
import { metadataKey } from '../definition/table-keys.ts';

/** A stored name, or its part up to the first slash, and the table ID that is stored under it. */
export interface Claim {
  readonly name: string;
  readonly id: number;
}

/** `disputed` means that the definitions of two namespaces have the ID, and that nothing proves either. */
export type Ownership = 'own' | 'foreign' | 'disputed';

/** The value of the record is {@link ownerOf} the table. */
export function ownerKey(tableId: number): Uint8Array {
  return metadataKey(tableId, 'owner');
}

/** Returns the namespace, or a slash for a table without one. */
export function ownerOf({ name }: Claim): string {
  return namespaceOfTable(name) ?? '/';
}

/** Whether a claim holds without evidence. A user who can define tables without a namespace can access all tables. */
export function isEvident({ name, id }: Claim): boolean {
  const namespace = namespaceOfTable(name);
  if (namespace === undefined) return true;
  const block = tableBlockOf(namespace);
  return Number.isInteger(id) && id > block && id < block + TABLE_BLOCK_IDS;
}

/** The first ID of a block holds the block's record, and no table. */
export function isTableId(id: number): boolean {
  if (id >= FIRST_BLOCK_ID && id % TABLE_BLOCK_IDS === 0) return false;
  return Number.isInteger(id) && id > CATALOG_ID && id < 2 * CATALOG_ID;
}

/** Judges a claim without an owner record, by the definitions of the whole database. */
export function ownershipAmong(claim: Claim, all: readonly Claim[]): Ownership {
  if (isEvident(claim)) return 'own';
  const rivals = all.filter((other) => other.id === claim.id && ownerOf(other) !== ownerOf(claim));
  if (!isTableId(claim.id) || rivals.some(isEvident)) return 'foreign';
  return rivals.length === 0 ? 'own' : 'disputed';
}
