/**
 * Parses JSON without rounding its numbers. A number that is kept as text is written back unchanged by
 * `JSON.stringify`.
 */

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

/** Returns a string as it is, null as undefined, and any other value as JSON. */
export function fieldText(value: unknown): string | undefined {
  if (value === null || value === undefined) return undefined;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
