/**
 * Decides how the nulls, numbers and dates of a CSV file are written. A file has one notation. Every value rules out the
 * notations in which it is invalid, and if those that remain read a value differently, the user must choose.
 * One refusal names all such choices.
 */
import { assert } from '@tessera/base';
import type { CsvLayout } from '../formats/csv-records.ts';
import { hasEscapes, type LineEnding, type Quoting } from '../formats/formats.ts';
import { shown } from '../formats/records.ts';
import { baseType, CLOCK_DURATION, invalidValue, NULL_TEXT } from '../formats/table-values.ts';
import type { TextFile } from '../formats/text-file.ts';
import {
  type Cell,
  DASH_MEANINGS,
  DATE_ORDERS,
  type Dash,
  type DateOrder,
  DECIMAL_SEPARATORS,
  type DecimalSeparator,
  type Report,
  TRAILING_MINUS_MEANINGS,
  type TrailingMinus,
  USUAL_DATE_ORDERS,
} from './choices.ts';
import { isExportCell, isExportLayout } from './export-form.ts';
import { plainDate, plainNumber, splitCurrency, trailingMinusMeanings } from './local-values.ts';
import type { Locale } from './locale.ts';
import { Lookalikes } from './lookalikes.ts';
import { MonthNames } from './month-names.ts';
import { NullMarker } from './null-marker.ts';
import { QuotingDoubt } from './quoting-doubt.ts';

export interface NotationOptions {
  readonly null?: string;
  readonly quoting?: Quoting;
  readonly lineEnding?: LineEnding;
  readonly columns?: readonly string[];
  readonly dash?: Dash;
  readonly decimalSeparator?: DecimalSeparator;
  readonly trailingMinus?: TrailingMinus;
  readonly dateOrder?: DateOrder;
  readonly centuryStart?: number;
  readonly locale?: Locale;
}

/** Returns the first of the notation's flags that was given. */
export function notationFlagIn(options: NotationOptions): string | undefined {
  const names = [
    'null',
    'quoting',
    'lineEnding',
    'columns',
    'dash',
    'decimalSeparator',
    'trailingMinus',
    'dateOrder',
    'centuryStart',
    'locale',
  ] as const;
  const name = names.find((one) => options[one] !== undefined);
  return name && `--${name.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** These read the same in every notation. They are the bulk of most files. */
const PLAIN_NUMBER = /^-?\d+$/;
const PLAIN_DATE = /^(?:\d{4}-(?:0\d|1[0-2])-\d\d(?:T\d\d:\d\d:\d\d\.\d{3}Z)?)?$/;
/** LibreOffice and Excel write the placeholders of their accounting format as spaces or question marks. */
const DASH = /^[-–—]\?*$/;
const INTEGER_TYPES = ['int', 'bigint', 'duration'];
const KINDS = new Map<string, 'number' | 'date'>([
  ...[...INTEGER_TYPES, 'real', 'decimal'].map((type) => [type, 'number'] as const),
  ...['date', 'datetime'].map((type) => [type, 'date'] as const),
]);

/** One question about the notation, such as the decimal separator, and the values of its option that are still possible. */
class Choice<T extends string> {
  readonly #option: string;
  readonly #all: readonly T[];
  readonly #report: Report;
  #possible: readonly T[];
  /** What has last ruled out a value: a cell or an option. */
  #evidence: string;
  /** For each pair of values, the first cell that they read differently. */
  readonly #disputed = new Map<string, { readonly cell: Cell; readonly read: (value: T) => string | undefined }>();

  /** The values that are possible at first are the `given` one, or else those of the locale, or else the usual ones. */
  constructor(
    option: string,
    values: { all: readonly T[]; usual?: readonly T[]; ofLocale?: readonly T[] | undefined; given: T | undefined },
    report: Report,
  ) {
    const { all, usual = all, ofLocale = [], given } = values;
    this.#option = option;
    this.#all = all;
    this.#report = report;
    if (given !== undefined) [this.#possible, this.#evidence] = [[given], `${option} ${given}`];
    else if (ofLocale.length > 0) [this.#possible, this.#evidence] = [ofLocale, '--locale'];
    else [this.#possible, this.#evidence] = [usual, 'the usual ones'];
  }

  get value(): T {
    return this.#possible[0] as T;
  }

  /** Returns false if no value can read the cell. Reports it if only those can that are ruled out. */
  observe(cell: Cell, read: (value: T) => string | undefined): boolean {
    const readings = this.#possible.map(read);
    const possible = this.#possible.filter((_, i) => readings[i] !== undefined);
    if (possible.length === 0) {
      const needed = this.#all.find((value) => read(value) !== undefined);
      if (needed === undefined) return false;
      const advice = `Correct the file, or use ${this.#option} ${needed} if all its values are like this one`;
      this.#report(this.#option, cell, `whose notation does not agree with ${this.#evidence}. ${advice}`);
      return true;
    }
    for (const [i, reading] of readings.entries()) {
      for (let j = 0; j < i; j++) {
        const pair = `${this.#possible[j]} ${this.#possible[i]}`;
        if (reading !== readings[j] && !this.#disputed.has(pair)) this.#disputed.set(pair, { cell, read });
      }
    }
    if (possible.length < this.#possible.length) this.#evidence = `${shown(cell.text)} in line ${cell.line}`;
    this.#possible = possible;
    return true;
  }

  /** Reports a cell that two possible values read differently. */
  decide(): void {
    for (const [i, first] of this.#possible.entries()) {
      for (const second of this.#possible.slice(i + 1)) {
        const { cell, read } = this.#disputed.get(`${first} ${second}`) ?? {};
        if (cell === undefined || read === undefined) continue;
        const readings = [first, second].map((value) => `${read(value)} (${this.#option} ${value})`);
        this.#report(this.#option, cell, `which could be ${readings.join(' or ')}. Choose with that option`);
      }
    }
  }
}

/** Call `observe` for all cells of a file, then `decide`, and then `plain`. */
export class FileNotation {
  #layout: CsvLayout = { separator: ',', hasCr: false, hasQuotedHeader: false };
  #isDecided = false;
  /** Whether `tessera export` could have written all that was observed. */
  #mayBeExport = false;
  readonly #options: NotationOptions;
  readonly #report: Report;
  /** The first problem of each topic. */
  readonly #problems = new Map<string, string>();
  readonly #nullMarker: NullMarker;
  #quotingDoubt: QuotingDoubt | undefined;
  readonly #dash: Choice<Dash>;
  /** Whether a date that looks like ISO 8601 is one. Some locales write the day before the month. */
  readonly #readsIso: boolean;
  readonly #decimalSeparator: Choice<DecimalSeparator>;
  readonly #trailingMinus: Choice<TrailingMinus>;
  readonly #dateOrder: Choice<DateOrder>;
  readonly #months: MonthNames;
  /** It is undefined with `--locale`. */
  readonly #lookalikes: Lookalikes<Cell> | undefined;
  /** For each column, the first cell with a currency. */
  readonly #currencies = new Map<string, Cell & { readonly currency: string }>();
  /** For each word in a date, the first cell that has it. */
  readonly #words = new Map<string, Cell>();
  /** The kind of each column type that has occurred. */
  readonly #kinds = new Map<string, 'number' | 'date' | undefined>();

  constructor(file: TextFile, options: NotationOptions) {
    const { decimalSeparator, trailingMinus, dateOrder, locale } = options;
    const report: Report = (topic, { column, line, text }, problem) => {
      if (this.#problems.has(topic)) return;
      this.#problems.set(topic, `${file.where(line)}: column ${shown(column)} has ${shown(text)}, ${problem}`);
    };
    this.#options = options;
    this.#report = report;
    this.#nullMarker = new NullMarker(options.null, hasEscapes(options.quoting), report);
    this.#dash = new Choice('--dash', { all: DASH_MEANINGS, given: options.dash }, report);
    const separators = { all: DECIMAL_SEPARATORS, ofLocale: locale?.decimalSeparators, given: decimalSeparator };
    const orders = { all: DATE_ORDERS, usual: USUAL_DATE_ORDERS, ofLocale: locale?.dateOrders, given: dateOrder };
    this.#decimalSeparator = new Choice('--decimal-separator', separators, report);
    this.#trailingMinus = new Choice(
      '--trailing-minus',
      { all: TRAILING_MINUS_MEANINGS, given: trailingMinus },
      report,
    );
    this.#dateOrder = new Choice('--date-order', orders, report);
    this.#readsIso = !(dateOrder === undefined ? locale?.dateOrders : [dateOrder])?.includes('ydm');
    this.#months = new MonthNames(locale);
    this.#lookalikes = locale === undefined ? new Lookalikes(dateOrder !== undefined) : undefined;
  }

  /** Call it before the first cell. */
  setLayout(layout: CsvLayout): void {
    this.#layout = layout;
    const { null: marker, quoting, columns } = this.#options;
    this.#mayBeExport = isExportLayout(layout) && (marker ?? quoting ?? columns) === undefined;
    const isCertain = this.#options.quoting !== undefined || layout.hasCr;
    this.#quotingDoubt = isCertain ? undefined : new QuotingDoubt();
  }

  observe(given: Cell, type: string, isQuoted: boolean): void {
    assert(!this.#isDecided, 'all cells are observed before the notation is decided');
    this.#mayBeExport &&= isExportCell(given.column, given.text, type, isQuoted);
    this.#quotingDoubt?.observe(given, isQuoted, this.#layout.separator);
    if (this.#nullMarker.observe(given, type, isQuoted)) return;
    const text = given.text.trim();
    const kind = this.#kindOf(type, text);
    if (kind === undefined) return;
    const cell = { ...given, text };
    if (kind === 'date' ? this.#observeDate(cell) : this.#observeNumber(cell, type, text !== given.text)) return;
    const { locale } = this.#options;
    const calendar = kind === 'date' && locale !== undefined && (locale.yearOffset === undefined || locale.usesHijri);
    let advice = calendar
      ? 'and note that --locale supports only the Gregorian and the Buddhist calendar'
      : `or specify ${locale === undefined ? "the file's" : 'another'} --locale`;
    if (!/\p{N}/u.test(text)) advice = 'or pass it to --null if it means that the value is missing';
    else if (type.startsWith('duration')) advice = 'and note that months and years have no fixed length';
    else if (kind === 'date' && /^\d{4}-(\d\d-)?00\b/.test(text)) advice = 'or export zero dates as NULL';
    this.#report(`invalid ${cell.column}`, cell, `${invalidValue(type, text)}, ${advice}`);
  }

  /** Returns undefined unless the meaning of the text depends on the notation. */
  #kindOf(type: string, text: string): 'number' | 'date' | undefined {
    if (!this.#kinds.has(type)) this.#kinds.set(type, KINDS.get(baseType(type)));
    const kind = this.#kinds.get(type);
    if (kind === undefined) return undefined;
    const isPlain = kind === 'date' ? this.#readsIso && PLAIN_DATE.test(text) : PLAIN_NUMBER.test(text);
    const isClock = type.startsWith('duration') && CLOCK_DURATION.test(text);
    return isPlain || isClock || NULL_TEXT.test(text) ? undefined : kind;
  }

  #observeNumber(cell: Cell, type: string, isPadded: boolean): boolean {
    const { amount, currency } = splitCurrency(cell.text, this.#options.locale);
    if (DASH.test(amount)) {
      const isAccounting = this.#options.dash === undefined && (isPadded || cell.text.length > 1);
      return this.#dash.observe(cell, (meaning) => (meaning === 'zero' ? '0' : isAccounting ? undefined : 'null'));
    }
    const read = (separator: DecimalSeparator): string | undefined => this.#number(amount, type, separator, 'negative');
    if (!this.#decimalSeparator.observe(cell, read)) return false;
    const meanings = trailingMinusMeanings(amount);
    if (meanings !== undefined) {
      this.#trailingMinus.observe(cell, (meaning) =>
        meanings.includes(meaning) ? this.#number(amount, type, this.#decimalSeparator.value, meaning) : undefined,
      );
    }
    if (currency === undefined) return true;
    const first = this.#currencies.get(cell.column) ?? { ...cell, currency };
    this.#currencies.set(cell.column, first);
    if (first.currency !== currency) {
      this.#report('currency', cell, `which is in another currency than ${shown(first.text)} in line ${first.line}`);
    }
    return true;
  }

  #number(amount: string, type: string, separator: DecimalSeparator, minus: TrailingMinus): string | undefined {
    const number = plainNumber(amount, separator, minus);
    if (number === undefined) return undefined;
    if (!INTEGER_TYPES.includes(baseType(type))) return number;
    if (!/\.\d*[1-9]/.test(number)) return number.replace(/\.0*$/, '');
    // With the decimal separator that is usual among these field separators, 1.234 may be a wrong value.
    return (separator === 'comma') === (this.#layout.separator === ';') ? number : undefined;
  }

  #observeDate(cell: Cell): boolean {
    for (const word of cell.text.toLowerCase().match(/\p{L}+/gu) ?? []) {
      if (!this.#words.has(word)) this.#words.set(word, cell);
    }
    this.#lookalikes?.observe(cell);
    if (!this.#dateOrder.observe(cell, (order) => this.#date(cell.text, order)?.text)) return false;
    if (this.#options.centuryStart !== undefined || this.#date(cell.text, this.#dateOrder.value)?.hasCentury)
      return true;
    const advice = 'Specify the earliest possible year, as in --century-start 1950';
    this.#report('--century-start', cell, `whose year has no century. ${advice}`);
    return true;
  }

  #date(text: string, order: DateOrder): ReturnType<typeof plainDate> {
    const { locale } = this.#options;
    // Without the option, any century serves to recognize a date, which is then refused.
    const { centuryStart = 2000 + (locale?.yearOffset ?? 0) } = this.#options;
    return plainDate(text, { order, centuryStart, locale, months: this.#months });
  }

  /** Returns the reasons to refuse the file, such as values with two readings. The text `NULL` in an export only causes a warning. */
  decide(warn?: (text: string) => void): string[] {
    this.#nullMarker.decide();
    this.#quotingDoubt?.decide(this.#layout, this.#nullMarker.hasEscapedNull, this.#report);
    const { name, locales = [] } = this.#months.undecided() ?? {};
    if (name !== undefined) {
      const readings = Array.from(locales, ([month, tag]) => `month ${month} (--locale ${tag})`);
      this.#report(
        '--locale',
        this.#words.get(name) as Cell,
        `which could be in ${readings.join(' or ')}. Choose with that option`,
      );
    }
    const doubt = this.#lookalikes?.undecided();
    if (doubt !== undefined)
      this.#report('lookalike', doubt.cell, `which could ${doubt.readings}. Choose with that option`);
    for (const choice of [this.#decimalSeparator, this.#trailingMinus, this.#dash, this.#dateOrder]) choice.decide();
    // The first possible marker is that of an export.
    const nullProblem = this.#problems.get('--null');
    if (this.#mayBeExport && this.#problems.delete('--null')) {
      warn?.(`${nullProblem}. It is read as text, as in a file of tessera export`);
    }
    this.#isDecided = this.#problems.size === 0;
    return [...this.#problems.values()];
  }

  /** The first empty text that is read as null, although the file may be a database's, in which it is the empty string. */
  get doubtfulEmpty(): Cell | undefined {
    return this.#quotingDoubt !== undefined && this.#layout.separator === '\t'
      ? this.#nullMarker.unprovenEmpty
      : undefined;
  }

  /** Returns the text in the plain notation, as it is if it is invalid, or undefined if it is null. */
  plain(type: string, given: string, isQuoted: boolean): string | undefined {
    assert(this.#isDecided, 'a value is converted only when the notation is decided');
    if (this.#nullMarker.read(given, type, isQuoted) === undefined) return undefined;
    const text = given.trim();
    const kind = this.#kindOf(type, text);
    if (kind === undefined) return given;
    if (kind === 'date') return this.#date(text, this.#dateOrder.value)?.text ?? given;
    const { amount } = splitCurrency(text, this.#options.locale);
    if (DASH.test(amount)) return this.#dash.value === 'zero' ? '0' : undefined;
    const number = this.#number(amount, type, this.#decimalSeparator.value, this.#trailingMinus.value) ?? given;
    const scale = /^decimal\(\d+, ?(\d+)\)/.exec(type)?.[1];
    return scale === undefined ? number : withoutZerosAfter(number, Number(scale));
  }
}

/** Removes the zeros for which a decimal column has no places. */
function withoutZerosAfter(number: string, scale: number): string {
  const end = number.indexOf('.') + 1 + scale;
  return end > scale && /^0+$/.test(number.slice(end)) ? number.slice(0, end) : number;
}
