/**
 * Lists that a long-lived object fills briefly and then hands over, such as the outgoing messages of a region.
 *
 * An empty array that waits for seconds moves to V8's old generation. If it is then filled and discarded, it keeps its
 * items, and all that they reference, alive until the next full collection. With a thousand regions, every request
 * would survive the young generation that way. These lists therefore allocate their array with the first item.
 */
const NO_ITEMS: never[] = [];

/** Returns the empty list. It is shared, so add items only with {@link withItem}. */
export function noItems<T>(): T[] {
  return NO_ITEMS;
}

/** HOT: appends an item and returns the list, which is a new array if `list` was empty. */
export function withItem<T>(list: T[], item: T): T[] {
  if (list.length === 0) return [item];
  list.push(item);
  return list;
}
