/** The IDs and names of the column families, as used in files and in TiKV's protocol. */

/** Column family IDs. They are stored in files, so never renumber them. */
export const CF = { default: 0, lock: 1, write: 2, raft: 3 } as const;
export type ColumnFamily = 0 | 1 | 2 | 3;
/** TiKV's column family names, indexed by ID. */
export const CF_NAMES = ['default', 'lock', 'write', 'raft'] as const;
export type ColumnFamilyName = (typeof CF_NAMES)[number];
export const COLUMN_FAMILIES: readonly ColumnFamily[] = [0, 1, 2, 3];

/** Returns the ID of a column family, or `undefined` for an unknown name. An empty name means `default`. */
export function columnFamilyByName(name: string): ColumnFamily | undefined {
  if (name === '') return CF.default;
  const index = CF_NAMES.indexOf(name as ColumnFamilyName);
  return index === -1 ? undefined : (index as ColumnFamily);
}
