/** Human-readable numbers, sizes and times, independent of the browser's locale. */

/** A non-breaking space, which keeps a number and its unit on one line. */
const NEXT = '\u00a0';
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function bytes(amount: number): string {
  let value = amount;
  let unit = 0;
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${short(value)}${NEXT}${UNITS[unit]}`;
}

/** Rounds to about three digits, but never rounds a nonzero value to zero. */
function short(value: number): string {
  if (value === 0) return '0';
  if (value < 0.1) return '<0.1';
  return value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value));
}

export function count(value: number): string {
  if (value < 10_000) return String(Math.round(value));
  if (value < 1_000_000) return `${short(value / 1000)} thousand`;
  return `${short(value / 1_000_000)} million`;
}

export function rate(perSecond: number, isBytes = true): string {
  return `${isBytes ? bytes(perSecond) : count(perSecond)}/s`;
}

/** Formats a rate in few characters, for axes and table cells. */
export function perSecond(value: number): string {
  if (value < 1000) return `${short(value)}/s`;
  return value < 1e6 ? `${Number((value / 1e3).toPrecision(3))}k/s` : `${Number((value / 1e6).toPrecision(3))}M/s`;
}

export function latency(ms: number): string {
  if (ms === 0) return '0';
  return ms < 1 ? `${Math.round(ms * 1000)}${NEXT}µs` : span(ms);
}

export function percent(fraction: number): string {
  return `${short(Number((fraction * 100).toPrecision(4)))}${NEXT}%`;
}

const two = (value: number): string => String(value).padStart(2, '0');

/** Formats a time as HH:MM, for chart axes. */
export function hour(ms: number): string {
  const at = new Date(ms);
  return `${two(at.getHours())}:${two(at.getMinutes())}`;
}

/** Formats a time in the browser's time zone. The date is included unless it is today. */
export function time(ms: number, withSeconds = true): string {
  const at = new Date(ms);
  const clock = `${two(at.getHours())}:${two(at.getMinutes())}${withSeconds ? `:${two(at.getSeconds())}` : ''}`;
  const isToday = at.toDateString() === new Date().toDateString();
  return isToday ? clock : `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${clock}`;
}

export function expiryText(expiresMs: number): string {
  return `${expiresMs > Date.now() ? 'expires' : 'expired'} at ${time(expiresMs)}`;
}

/** Formats a time for a `datetime-local` input. */
export function localTime(ms: number): string {
  const at = new Date(ms);
  const day = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
  return `${day}T${two(at.getHours())}:${two(at.getMinutes())}`;
}

export function span(ms: number): string {
  if (ms < 1000) return `${short(ms)}${NEXT}ms`;
  const seconds = ms / 1000;
  if (seconds < 120) return `${short(seconds)}${NEXT}s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 120) return `${minutes}${NEXT}min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours}${NEXT}h` : `${Math.round(hours / 24)} days`;
}
