/** Counted nouns in the messages of the console, which runs in a browser and imports no other package. */

/** Returns `number` with the matching form, which may include a verb: "1 file is", "2 files are". */
export function plural(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}
