/** Maps the values that TiKV or its PD accepts, but that are outside the bounds of an item, to values within them. */
import type { ConfigItem } from './item.ts';

/** The values that TiKV accepts for a key. Without `min` or `max`, the item's own bound is also TiKV's. */
export interface TikvDomain {
  readonly min?: number;
  readonly max?: number;
  /** In TiKV, 0 selects the default, or means that a periodic task never runs. The item's maximum is closest to that. */
  readonly zero?: 'default' | 'never';
  /** Choices that Tessera does not have. The default replaces them. */
  readonly choices?: readonly string[];
}

/** Returns the closest supported value, or undefined if TiKV rejects `value` too. `value` must be out of bounds. */
export function closestSupported(item: ConfigItem<unknown>, domain: TikvDomain, value: unknown): unknown {
  if (typeof value !== 'number') return domain.choices?.includes(String(value)) === true ? item.default : undefined;
  if (value === 0 && domain.zero !== undefined) return domain.zero === 'default' ? item.default : item.max;
  const { min = 0, max = Number.POSITIVE_INFINITY } = item;
  const isValid = value >= (domain.min ?? min) && value <= (domain.max ?? max);
  return isValid ? Math.min(max, Math.max(min, value)) : undefined;
}
