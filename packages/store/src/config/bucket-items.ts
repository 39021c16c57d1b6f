/** Configuration keys for buckets, the subranges of a region whose load is reported separately. See `items.ts`. */
import { duration, flag, float, HOUR, MIB, ONLINE, SECOND, size } from './item-kinds.ts';

export const BUCKET_ITEMS = {
  'coprocessor.enable-region-bucket': flag(
    false,
    'Divide regions into buckets. PD receives the load of each bucket and uses it to split hot regions.',
    ONLINE,
  ),
  'coprocessor.region-bucket-size': size(
    50 * MIB,
    'Target size of a bucket. A bucket is split when it reaches twice this size.',
    {
      min: 1024,
      ...ONLINE,
    },
  ),
  'coprocessor.region-bucket-merge-size-ratio': float(
    0.33,
    'Merge a bucket into its neighbor when it is smaller than this fraction of region-bucket-size.',
    {
      min: 0.01,
      max: 0.49,
      ...ONLINE,
    },
  ),
  'raftstore.report-region-buckets-tick-interval': duration(
    10 * SECOND,
    'Interval at which the load of buckets is reported to PD.',
    {
      orZero: true,
      min: 100,
      max: HOUR,
      ...ONLINE,
    },
  ),
} as const;
