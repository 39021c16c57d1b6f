/** The time format of TiKV PD's region labels: Go's `time.UnixDate`, such as `Tue Dec 22 15:04:05 UTC 2026`. */

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

export function unixDate(wallMs: number): string {
  // biome-ignore lint/style/noRestrictedGlobals: formats a given time and reads no clock
  const date = new Date(wallMs);
  const time = date.toISOString().slice(11, 19);
  const day = String(date.getUTCDate()).padStart(2, ' ');
  return `${DAYS[date.getUTCDay()]} ${MONTHS[date.getUTCMonth()]} ${day} ${time} UTC ${date.getUTCFullYear()}`;
}

/**
 * Returns Unix milliseconds, or undefined if the text is malformed. As in Go, any zone abbreviation is treated as UTC.
 */
export function parseUnixDate(text: string): number | undefined {
  const match = /^\w{3} (\w{3}) +(\d{1,2}) (\d\d):(\d\d):(\d\d) \S+ (\d{4})$/.exec(text);
  const month = MONTHS.indexOf(match?.[1] ?? '');
  if (match === null || month < 0) return undefined;
  const [day, hours, minutes, seconds, year] = match.slice(2).map(Number);
  // biome-ignore lint/style/noRestrictedGlobals: parses a given time and reads no clock
  return Date.UTC(year ?? 0, month, day, hours, minutes, seconds);
}
