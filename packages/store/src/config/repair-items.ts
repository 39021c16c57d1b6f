/** Configuration keys for the detection and repair of corrupt files. TiKV has none of them. */
import { duration, HOUR, list, MIB, size } from './item-kinds.ts';

export const REPAIR_ITEMS = {
  'storage.scrub-interval': duration(
    7 * 24 * HOUR,
    'The scrubber reads and verifies every SST and blob file once in this interval. 0s disables background scrubbing.',
    { min: 0, max: 365 * 24 * HOUR, online: true },
  ),
  'storage.scrub-bytes-per-sec': size(
    64 * MIB,
    'Maximum read rate of the scrubber, in the background and for tessera ctl store scrub.',
    { min: MIB, online: true },
  ),
  'storage.accept-loss-of-files': list(
    [],
    'Names of corrupt files, such as 000012.sst, whose key ranges become readable again if no replica has an intact copy. Keys there may be missing or outdated. This replaces tessera ctl store accept-loss for an embedded database.',
  ),
} as const;
