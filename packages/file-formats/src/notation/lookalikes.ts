/**
 * Dates that look like those of a common notation, but mean another day in one of `Intl`'s locales. A file is refused if all
 * its dates fit such a locale. The exact forms of ISO 8601 and of the major European languages are not listed, so they always
 * have their usual meaning. `locale.test.ts` checks that the list is complete.
 */

interface Lookalike {
  /** Matches the start of every date of the locale that the common notation can read too. */
  readonly pattern: RegExp;
  /** Matches those of them that have the same meaning in both. */
  readonly harmless?: RegExp;
  /** Whether `--date-order` decides, as `--locale` always does. */
  readonly isNumeric?: true;
  /** The two readings, each with its option. */
  readonly readings: string;
}

const LOOKALIKES: readonly Lookalike[] = [
  {
    // Uyghur, and Kazakh in China.
    pattern: /^\d{4}-[1-9]\d?-(?:[1-9]|1[0-2])(?!\d)/,
    harmless: /^\d{4}-(?:(\d)-\1(?!\d)|\d\d-\d\d)/,
    isNumeric: true,
    readings: 'have the month first (--date-order ymd) or the day first (--date-order ydm)',
  },
  { pattern: /^\d{4} Jan \d/, readings: 'be in month 1 (--locale en) or month 6 (--locale st)' },
  { pattern: /^\d{4} Mar \d/, readings: 'be in month 3 (--locale en) or month 5 (--locale teo)' },
  { pattern: /^\d\d? may, \d{4}/, readings: 'be in month 5 (--locale en) or month 11 (--locale bas)' },
];

export class Lookalikes<Cell extends { readonly text: string }> {
  /** The lookalikes that all dates so far fit, each with the first cell that has two readings. */
  readonly #fitting = new Map<Lookalike, Cell | undefined>();

  constructor(hasDateOrder: boolean) {
    for (const one of LOOKALIKES) if (!(one.isNumeric && hasDateOrder)) this.#fitting.set(one, undefined);
  }

  observe(cell: Cell): void {
    for (const [one, first] of this.#fitting) {
      if (!one.pattern.test(cell.text)) this.#fitting.delete(one);
      else if (first === undefined && one.harmless?.test(cell.text) !== true) this.#fitting.set(one, cell);
    }
  }

  undecided(): { readonly cell: Cell; readonly readings: string } | undefined {
    for (const [{ readings }, cell] of this.#fitting) if (cell !== undefined) return { cell, readings };
    return undefined;
  }
}
