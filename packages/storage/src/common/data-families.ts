/** The column families that hold the data of regions, in the order in which snapshots and checksums have them. */
import { CF, type ColumnFamily } from '@tessera/engine';

export const DATA_FAMILIES: readonly ColumnFamily[] = [CF.default, CF.lock, CF.write];
