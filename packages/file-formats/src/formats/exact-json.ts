/**
 * Parses JSON without rounding its numbers. A number that is kept as text is written back unchanged by
 * `JSON.stringify`.
 */

const [QUOTE, COLON, BACKSLASH] = [0x22, 0x3a, 0x5c];

interface RawNumber {
  readonly rawJSON: string;
}

/** The "JSON.parse source text access" functions, which TypeScript's library does not declare yet. */
const json = JSON as unknown as {
  rawJSON(text: string): RawNumber;
  isRawJSON(value: unknown): value is RawNumber;
};

/** Parses `text`, keeping every number for which `keeps` returns true as it was written. */
export function parseKeepingNumbers(text: string, keeps: (source: string) => boolean): unknown {
  return JSON.parse(text, (_, value, { source = '' }) =>
    typeof value === 'number' && keeps(source) ? json.rawJSON(source) : value,
  );
}

export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !json.isRawJSON(value);
}

export const REPEATED_NAME =
  'an object has two properties with the same name, and one would be lost. Rename or remove one';

/** Whether `JSON.parse` has dropped a property of `text`, because a later one has its name. */
export function hasRepeatedName(text: string, parsed: unknown): boolean {
  let names = 0;
  for (let at = 0, isInString = false; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === BACKSLASH) at++;
    else if (code === QUOTE) isInString = !isInString;
    else if (code === COLON && !isInString) names++;
  }
  const pending = [parsed];
  while (names > 0 && pending.length > 0) {
    const part = pending.pop();
    const members = isJsonObject(part) ? Object.values(part) : undefined;
    names -= members?.length ?? 0;
    for (const member of members ?? (Array.isArray(part) ? part : []))
      if (typeof member === 'object') pending.push(member);
  }
  return names > 0;
}

/** Returns a string as it is, null as undefined, and any other value as JSON. */
export function fieldText(value: unknown): string | undefined {
  if (value === null || value === undefined) return undefined;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
