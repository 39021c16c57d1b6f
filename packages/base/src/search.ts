/** Searching sorted lists. */

/**
 * Returns the index of the first of the sorted `keys` that is not less than `key`, or `keys.length` if there is none.
 */
export function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as string) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
