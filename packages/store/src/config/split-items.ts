/** Configuration keys for load-based splitting and buckets. See `items.ts`. */
import { BUCKET_ITEMS } from './bucket-items.ts';
import { float, integer, MIB, ONLINE, size } from './item-kinds.ts';

export const SPLIT_ITEMS = {
  'split.qps-threshold': integer(
    3000,
    'Split a region that serves this many reads per second (load-based splitting).',
    {
      min: 1,
      ...ONLINE,
    },
  ),
  'split.byte-threshold': size(
    30 * MIB,
    'Split a region that serves this many bytes of reads per second (load-based splitting).',
    { min: 1, ...ONLINE },
  ),
  'split.detect-times': integer(
    10,
    'Number of consecutive seconds for which a region must exceed a load threshold before it is split.',
    {
      min: 1,
      max: 3600,
      ...ONLINE,
    },
  ),
  'split.sample-num': integer(20, 'Number of reads per second that are sampled to choose a split key.', {
    min: 1,
    max: 10_000,
    ...ONLINE,
  }),
  'split.sample-threshold': integer(100, 'Minimum number of sampled reads that is required to choose a split key.', {
    min: 1,
    ...ONLINE,
  }),
  'split.split-balance-score': float(
    0.8,
    'Maximum imbalance of reads between the two sides of a split key. 0 requires equal load on both sides.',
    {
      min: 0,
      max: 1,
      ...ONLINE,
    },
  ),
  'split.split-contained-score': float(
    0.5,
    'Maximum fraction of sampled reads that may span both sides of a split key.',
    {
      min: 0,
      max: 1,
      ...ONLINE,
    },
  ),

  ...BUCKET_ITEMS,
} as const;
