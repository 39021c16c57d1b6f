/** Configuration keys for reserved disk space. `reserveOf` in `@tessera/env` interprets them. */
import { MIB, size } from './item-kinds.ts';

export const DISK_ITEMS = {
  'storage.reserve-space': size(
    5 * 1024 * MIB,
    'Free disk space to reserve. Writes are rejected before it is used. The default is capped at 5% of the disk, and an explicit value is raised to at least 5%. 0 disables the reserve.',
    { min: 0 },
  ),
  'storage.reserve-raft-space': size(
    1024 * MIB,
    'Free disk space to reserve for the raft log, if it is on a separate disk. See also storage.reserve-space.',
    {
      min: 0,
    },
  ),
} as const;
