/** The limits of a stored value that every API of the client shares (docs/reference/limits.md). */

/** The maximum size of a value of the key-value API and of a row. A transaction accepts no larger entry. */
export const VALUE_BYTES_MAX = 6 * 1024 * 1024;

/** Whether `value` has an enumerable property whose key is a symbol, which no encoding keeps. */
export function hasSymbolKey(value: object): boolean {
  const symbols = Object.getOwnPropertySymbols(value);
  return symbols.length > 0 && symbols.some((key) => Object.prototype.propertyIsEnumerable.call(value, key));
}
