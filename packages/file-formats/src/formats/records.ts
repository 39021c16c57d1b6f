/** What the parsers of all import formats produce, and how they report doubtful input. */

import { plural, UsageError, visible } from '@tessera/base';

/** One CSV row, JSON object or line of a `.pairs` file. */
export interface SourceRecord {
  /** A JSON `null` is a field whose value is undefined. */
  readonly fields: ReadonlyMap<string, string | undefined>;
  /** The CSV fields of a table's row that have quotes or escapes, so they are values even if they look like null. */
  readonly quoted?: ReadonlySet<string>;
  /** The record as JSON, if it was JSON. */
  readonly json?: string;
  /** The line on which the record starts. */
  readonly line: number;
}

/** The number of warnings that are printed. The rest are only counted. */
const WARNINGS_SHOWN = 20;
const VALUE_LENGTH_SHOWN = 60;

/** Reports input that is valid but probably not what the user meant. */
export class Warnings {
  count = 0;
  readonly #isStrict: boolean;
  readonly #print: (warning: string) => void;

  /** With `isStrict`, the first warning is thrown as an error. */
  constructor(isStrict: boolean, print: (warning: string) => void) {
    this.#print = print;
    this.#isStrict = isStrict;
  }

  add(message: string): void {
    if (this.#isStrict) throw new UsageError(message);
    if (++this.count <= WARNINGS_SHOWN) this.#print(message);
  }

  /** Reports how many warnings were not printed. */
  finish(): void {
    if (this.count > WARNINGS_SHOWN) this.#print(`${plural(this.count - WARNINGS_SHOWN, 'more warning')} not shown`);
  }
}

/** Quotes input for a message: shortened, and without control characters. */
export function shown(text: string): string {
  return `"${visible(text.slice(0, VALUE_LENGTH_SHOWN))}${text.length > VALUE_LENGTH_SHOWN ? '...' : ''}"`;
}

/** Lists the first few of `names` for a message. */
export function shownNames(names: Iterable<string>): string {
  const all = [...names];
  return `${all.slice(0, 20).map(shown).join(', ')}${all.length > 20 ? ', ...' : ''}`;
}
