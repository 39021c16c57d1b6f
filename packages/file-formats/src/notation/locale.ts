/** How one locale writes numbers and dates, according to the CLDR data in `Intl`. It implements `--locale`. */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock
import { UsageError } from '@tessera/base';
import type { DateOrder, DateParts, DecimalSeparator } from './choices.ts';

const STYLES: readonly Intl.DateTimeFormatOptions[] = [
  {},
  { dateStyle: 'short' },
  { dateStyle: 'medium' },
  { dateStyle: 'long' },
  { day: 'numeric', month: 'short', year: 'numeric' },
];
/** The number that each supported calendar adds to a Gregorian year. */
const YEAR_OFFSETS: Readonly<Record<string, number>> = { gregory: 0, iso8601: 0, buddhist: 543 };

function escaped(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replace(/\s+/g, '\\s*');
}

function partOf(format: Intl.NumberFormat, part: Intl.NumberFormatPartTypes): string {
  return format.formatToParts(1_234_567.5).find(({ type }) => type === part)?.value ?? '';
}

function calendarsOf(tag: string): readonly string[] {
  return new Intl.Locale(tag).getCalendars();
}

/** Returns the names of the months in lower case and without dots, each with its number. */
export function monthNames(tag: string): Map<string, number> {
  const names = new Map<string, number>();
  for (const month of ['long', 'short'] as const) {
    for (const options of [{ month }, { month, day: 'numeric' }] as const) {
      const format = new Intl.DateTimeFormat(tag, { ...options, calendar: 'gregory', timeZone: 'UTC' });
      for (let number = 1; number <= 12; number++) {
        const name = format.formatToParts(Date.UTC(2001, number - 1)).find(({ type }) => type === 'month')?.value;
        names.set((name ?? '').toLowerCase().replaceAll('.', ''), number);
      }
    }
  }
  return names;
}

export class Locale {
  readonly tag: string;
  /** There are two if amounts of money have another separator than other numbers. */
  readonly decimalSeparators: readonly DecimalSeparator[];
  readonly dateOrders: readonly DateOrder[];
  /** Matches the symbol or code of any currency. */
  readonly currency: RegExp;
  /** It is undefined if the calendar has other months than the Gregorian one. */
  readonly yearOffset: number | undefined;
  /** Whether an Islamic or the Persian calendar is in common use, if only beside the Gregorian one. */
  readonly usesHijri: boolean;
  /** The ASCII forms of the locale's digits and separators. */
  readonly #ascii = new Map<string, string>();
  /** Each date format with each month. The patterns have the groups `day` and `year`. Only numeric formats have an order. */
  readonly #dates: { readonly pattern: RegExp; readonly month: number; readonly order: DateOrder | undefined }[] = [];

  /** Throws UsageError if `Intl` has no data for `tag`. */
  constructor(tag: string) {
    try {
      this.tag = Intl.DateTimeFormat.supportedLocalesOf(tag)[0] ?? '';
    } catch {
      this.tag = '';
    }
    if (this.tag === '') throw new UsageError(`--locale expects a known locale such as de-CH or hr, got "${tag}"`);
    const plain = new Intl.NumberFormat(tag);
    for (let digit = 0; digit <= 9; digit++) this.#ascii.set(plain.format(digit), String(digit));
    const money = ['USD', 'EUR'].map((currency) => new Intl.NumberFormat(tag, { style: 'currency', currency }));
    const points = [plain, ...money].map((format) => partOf(format, 'decimal'));
    // Other scripts have their own separators, which correspond to those of English.
    if (!/[.,]/.test(partOf(plain, 'decimal'))) this.#ascii.set(partOf(plain, 'decimal'), '.');
    if (!/[.,'’\s]/.test(partOf(plain, 'group'))) this.#ascii.set(partOf(plain, 'group'), ',');
    this.decimalSeparators = [...new Set(points.map((point) => (point === ',' ? 'comma' : 'point')))];
    this.currency = this.#currencies();
    this.yearOffset = YEAR_OFFSETS[new Intl.DateTimeFormat(tag).resolvedOptions().calendar];
    this.usesHijri = calendarsOf(tag).some((name) => /^(islamic|persian)/.test(name));
    for (const style of STYLES) this.#addDateFormat(style);
    this.dateOrders = [...new Set(this.#dates.flatMap(({ order }) => order ?? []))];
  }

  /** Converts digits to ASCII, and removes the marks that control the direction of the text. */
  normalize(text: string): string {
    return text
      .replace(/[\u200e\u200f\u061c]/g, '')
      .replace(/[^ -~]/gu, (character) => this.#ascii.get(character) ?? character)
      .trim();
  }

  /** Returns the parts of a normalized date, if it is in one of the locale's formats and they agree on it. */
  dateParts(text: string, wanted: DateOrder): DateParts | undefined {
    const readings = this.#dates.flatMap(({ pattern, month, order = wanted }): DateParts[] => {
      if (order !== wanted) return [];
      const { year, day } = pattern.exec(text)?.groups ?? {};
      return year === undefined ? [] : [[year, month, Number(day)]];
    });
    return new Set(readings.map(String)).size === 1 ? readings[0] : undefined;
  }

  #currencies(): RegExp {
    const symbols = new Set<string>();
    for (const currency of Intl.supportedValuesOf('currency')) {
      symbols.add(currency);
      for (const currencyDisplay of ['symbol', 'narrowSymbol'] as const) {
        const format = new Intl.NumberFormat(this.tag, { style: 'currency', currency, currencyDisplay });
        symbols.add(this.normalize(partOf(format, 'currency')));
      }
    }
    const longestFirst = [...symbols].filter(Boolean).sort((a, b) => b.length - a.length);
    return new RegExp(`${longestFirst.map(escaped).join('|')}|\\p{Sc}`, 'u');
  }

  #addDateFormat(style: Intl.DateTimeFormatOptions): void {
    const format = new Intl.DateTimeFormat(this.tag, { ...style, timeZone: 'UTC' });
    const fields = format.formatToParts(0).filter(({ type }) => ['day', 'month', 'year'].includes(type));
    const isNumeric = fields.every(({ value }) => /^\d+$/.test(this.normalize(value)));
    const order = isNumeric ? (fields.map(({ type }) => type[0]).join('') as DateOrder) : undefined;
    for (let month = 1; month <= 12; month++) {
      const pieces = format.formatToParts(Date.UTC(2001, month - 1, 20)).map(({ type, value }) => {
        if (type === 'day') return '(?<day>\\d\\d?)';
        if (type === 'year') return '(?<year>\\d{4}|\\d\\d)';
        // The spaces at the ends of a literal are optional, like all others.
        const text = escaped(` ${this.normalize(value)} `);
        return type === 'month' ? text.replace(/0?(\d+)/, '0?$1') : text;
      });
      this.#dates.push({ pattern: new RegExp(`^${pieces.join('')}$`, 'iu'), month, order });
    }
  }
}
