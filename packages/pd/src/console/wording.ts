/** Numbers and durations in the console's sentences. */

export function count(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}

/** Formats a duration in its largest unit. */
export function span(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 2) return count(Math.round(ms / 1000), 'second');
  if (minutes < 120) return count(minutes, 'minute');
  const hours = Math.round(minutes / 60);
  return hours < 48 ? count(hours, 'hour') : count(Math.round(hours / 24), 'day');
}
