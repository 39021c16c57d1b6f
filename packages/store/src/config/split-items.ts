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
  'split.region-cpu-overload-threshold-ratio': float(
    0.25,
    'Split a region whose reads and writes take this share of a core, unless the cluster has a single store. 0 disables all splits by CPU time, including those that PD makes to balance the stores.',
    { min: 0, ...ONLINE },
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
  'split.sample-num': integer(20, 'Number of keys per second that are sampled to choose a split key.', {
    min: 1,
    max: 10_000,
    ...ONLINE,
  }),
  'split.sample-threshold': integer(100, 'Minimum number of samples that is required to choose a split key.', {
    min: 1,
    ...ONLINE,
  }),
  'split.split-balance-score': float(
    0.8,
    'Maximum imbalance of load between the two sides of a split key. 0 requires equal load on both sides.',
    {
      min: 0,
      max: 1,
      ...ONLINE,
    },
  ),
  'split.split-contained-score': float(
    0.5,
    'Maximum fraction of the sampled load that both new regions would have, because its requests span the split key.',
    {
      min: 0,
      max: 1,
      ...ONLINE,
    },
  ),

  ...BUCKET_ITEMS,
} as const;
