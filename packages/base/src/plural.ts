/** Formats a count with its noun for a message, as in "1 key" and "2 keys". The forms may include a verb. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}
