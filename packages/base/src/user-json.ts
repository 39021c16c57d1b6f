/**
 * Parses JSON whose keys a user has chosen. The `JSON.parse` of Node.js 24 compares a key, before it unescapes it, with keys
 * that it has seen in the same position. After an object whose key is a backslash, it reads the key "\n" as a backslash too.
 */

/** Only a value that is neither an object nor an array has a `source`. */
type Reviver = (key: string, value: unknown, context: { readonly source: string }) => unknown;

const parse = JSON.parse as (text: string, reviver?: Reviver) => unknown;
/** This matches the end of every key that has an escape sequence, and can also match inside a string value. */
const ESCAPED_KEY = /\\.[^"\\]*"\s*:/;
const STRING = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g;

/** Like `JSON.parse`. If a key may have an escape sequence, numbers stand in for all keys while the text is parsed. */
export function parseUserJson(text: string, reviver?: Reviver): unknown {
  if (!text.includes('\\') || !ESCAPED_KEY.test(text)) return parse(text, reviver);
  // An error refers to the original text.
  parse(text);
  const keys: string[] = [];
  const numbered = text.replace(STRING, (all, string: string, colon?: string) =>
    colon === undefined ? all : `"#${keys.push(parse(string) as string) - 1}":`,
  );
  const keyOf = (name: string): string => (name.startsWith('#') ? (keys[Number(name.slice(1))] as string) : name);
  return parse(numbered, (name, parsed, context) => {
    const isObject = typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed);
    const value = isObject
      ? Object.fromEntries(Object.entries(parsed).map(([key, item]) => [keyOf(key), item]))
      : parsed;
    return reviver === undefined ? value : reviver(keyOf(name), value, context);
  });
}
