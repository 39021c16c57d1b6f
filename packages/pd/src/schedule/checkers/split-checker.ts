/**
 * Splits regions at the boundaries of keyspaces, labelled ranges and placement rules, because a policy can only apply
 * to whole regions. API V2 clients also assume that a region's range is within their own keyspace.
 */
import { fromLatin1, plural } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { epochOf, type RegionInfo } from '../../cluster/region-info.ts';
import { keyspaceBoundariesIn } from '../key-boundaries.ts';
import { Priority } from '../operator.ts';
import type { View } from '../view.ts';
import { blocked, type Verdict } from './verdict.ts';

/** Maximum number of split keys per operator. The remaining keys are handled when the new regions are checked. */
const KEYS_MAX = 100;

/**
 * HOT: almost always returns undefined. Returns the boundaries of the first kind that occurs inside the region. TiKV PD
 * also splits at one kind at a time.
 */
function boundariesIn(
  view: View,
  region: RegionInfo,
): { desc: string; of: string; keys: readonly string[] } | undefined {
  const keyspaces = keyspaceBoundariesIn(region, (id) => view.nextKeyspace(id));
  if (keyspaces.length > 0) return { desc: 'keyspace-split-region', of: 'keyspaces', keys: keyspaces };
  const labels = view.regionLabels.borders(region);
  if (labels.length > 0) return { desc: 'labeler-split-region', of: 'region labels', keys: labels };
  const rules = view.rules?.borders(region) ?? [];
  return rules.length > 0 ? { desc: 'rule-split-region', of: 'placement rules', keys: rules } : undefined;
}

export function checkSplit(view: View, region: RegionInfo): Verdict {
  const borders = boundariesIn(view, region);
  if (borders === undefined) return undefined;
  const { desc, of } = borders;
  if (!view.config['schedule.enable-tikv-split-region']) {
    return blocked(`the region spans boundaries of ${of}, but enable-tikv-split-region is false`);
  }
  const keys = borders.keys.slice(0, KEYS_MAX).map(fromLatin1);
  return {
    desc,
    brief: `split: region ${region.meta.id} at ${plural(keys.length, 'key')}`,
    kind: 'split',
    priority: Priority.medium,
    steps: [{ kind: 'split-region', policy: pdpb.CheckPolicy.USEKEY, keys, version: epochOf(region.meta).version }],
    reason: `the region spans boundaries of ${of}`,
  };
}
