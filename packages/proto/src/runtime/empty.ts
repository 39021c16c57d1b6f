/**
 * Shared empty values for absent repeated and map fields. Most requests omit most of these fields, and allocating an
 * array for each would dominate the cost of decoding. The list is frozen to prevent accidental modification.
 */
export const EMPTY_LIST: readonly never[] = Object.freeze([]);
export const EMPTY_MAP: ReadonlyMap<never, never> = new Map<never, never>();
