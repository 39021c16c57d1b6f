/** The result of checking a region. */
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { OperatorSpec } from '../operator.ts';
import type { View } from '../view.ts';

/**
 * An operator that fixes the region, a function that explains why the fix is blocked, or undefined if the region needs
 * nothing.
 */
export type Verdict = OperatorSpec | (() => string) | undefined;

export type Checker = (view: View, region: RegionInfo) => Verdict;

export function blocked(why: string): Verdict {
  return () => why;
}
