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

/** The abbreviations of the tz database, by their offset from UTC in hours. Some stand for several offsets. */
const ZONES: readonly (readonly [hours: number, names: string])[] = [
  [-11, 'SST'],
  [-10, 'HST'],
  [-9, 'AKST HDT'],
  [-8, 'AKDT PST'],
  [-7, 'MST PDT'],
  [-6, 'CST MDT'],
  [-5, 'CDT CST EST'],
  [-4, 'AST CDT EDT'],
  [-3.5, 'NST'],
  [-3, 'ADT'],
  [-2.5, 'NDT'],
  [0, 'GMT UTC WET'],
  [1, 'BST CET IST MET WAT WEST'],
  [2, 'CAT CEST EET IST MEST SAST'],
  [3, 'EAT EEST IDT MSK'],
  [5, 'PKT'],
  [5.5, 'IST'],
  [7, 'WIB'],
  [8, 'AWST CST HKT PST WITA'],
  [9, 'JST KST WIT'],
  [9.5, 'ACST'],
  [10, 'AEST ChST'],
  [10.5, 'ACDT'],
  [11, 'AEDT'],
  [12, 'NZST'],
  [13, 'NZDT'],
];
const HOUR_MS = 3600_000;

function offsetsOf(zone: string): number[] {
  const [, sign, hours, minutes = '0'] = /^([+-])(\d\d)(\d\d)?$/.exec(zone) ?? [];
  if (sign !== undefined) return [Number(`${sign}1`) * (Number(hours) + Number(minutes) / 60)];
  const known = ZONES.filter(([, names]) => names.split(' ').includes(zone)).map(([offset]) => offset);
  // Go treats an unknown abbreviation as UTC.
  return known.length > 0 ? known : [0];
}

/**
 * Returns the Unix milliseconds that the text can mean, latest first, or nothing if it is malformed. TiKV's PD writes the
 * local time of its host. Of the meanings of an ambiguous zone, those after `nowMs` are left out if there are others.
 */
export function parseUnixDate(text: string, nowMs: number): number[] {
  const [, name = '', day, hours, minutes, seconds, zone, year] =
    /^\w{3} (\w{3}) +(\d{1,2}) (\d\d):(\d\d):(\d\d) (\S+) (\d{4})$/.exec(text) ?? [];
  const month = MONTHS.indexOf(name);
  if (zone === undefined || month < 0) return [];
  // biome-ignore lint/style/noRestrictedGlobals: parses a given time and reads no clock
  const localMs = Date.UTC(Number(year), month, Number(day), Number(hours), Number(minutes), Number(seconds));
  const times = offsetsOf(zone).map((offset) => localMs - Math.round(offset * HOUR_MS));
  const past = times.filter((timeMs) => timeMs <= nowMs);
  return past.length > 0 ? past : times;
}
