/** Durations in the console's sentences. */
import { plural } from '@tessera/base';

/** Formats a duration in its largest unit. */
export function span(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 2) return plural(Math.round(ms / 1000), 'second');
  if (minutes < 120) return plural(minutes, 'minute');
  const hours = Math.round(minutes / 60);
  return hours < 48 ? plural(hours, 'hour') : plural(Math.round(hours / 24), 'day');
}
