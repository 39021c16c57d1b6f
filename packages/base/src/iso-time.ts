/** Formats a Unix time in milliseconds as RFC 3339. */
export function isoTime(ms: number): string {
  // biome-ignore lint/style/noRestrictedGlobals: formats a time that is given, reads no clock
  return new Date(ms).toISOString();
}
