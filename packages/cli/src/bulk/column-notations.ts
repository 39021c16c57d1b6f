/**
 * Decides how each number and date column of a CSV file is written. Every value of a column rules out the notations
 * in which it is invalid. If those that remain read a value differently, the user must choose.
 */
import type { UsageError } from '../common/failure.ts';
import {
  currencyOf,
  DATE_ORDERS,
  type DateOrder,
  DECIMAL_SEPARATORS,
  type DecimalSeparator,
  plainDate,
  plainNumber,
} from './local-values.ts';
import { shown } from './records.ts';
import { baseType } from './table-values.ts';
import type { TextFile } from './text-file.ts';

export interface NotationOptions {
  readonly decimalSeparator?: DecimalSeparator;
  readonly dateOrder?: DateOrder;
  readonly centuryStart?: number;
}

type Notation = DecimalSeparator | DateOrder;

interface Cell {
  readonly line: number;
  readonly text: string;
}

/** These read the same in every notation. They are the bulk of most files. */
const PLAIN_NUMBER = /^-?\d*$/;
const PLAIN_DATE = /^(?:\d{4}-\d\d-\d\d(?:T\d\d:\d\d:\d\d\.\d{3}Z)?)?$/;
const INTEGER_TYPES = ['int', 'bigint', 'duration'];

function hasNotation(type: string): boolean {
  return [...INTEGER_TYPES, 'real', 'decimal', 'date', 'datetime'].includes(baseType(type));
}

/** The notations of the columns of one file. Call `observe` for all cells, then `decide`, and then `plain`. */
export class FileNotations {
  #separator = ',';
  readonly #file: TextFile;
  readonly #options: NotationOptions;
  readonly #columns = new Map<string, ColumnNotation>();

  constructor(file: TextFile, options: NotationOptions) {
    this.#file = file;
    this.#options = options;
  }

  /** Sets the field separator, before the first cell. */
  setSeparator(separator: string): void {
    this.#separator = separator;
  }

  /** Throws UsageError if the cell contradicts an earlier one, or an option. */
  observe(column: string, type: string, line: number, text: string): void {
    let notation = this.#columns.get(column);
    if (notation === undefined) {
      if (!hasNotation(type)) return;
      const fail = (at: number, problem: string): UsageError =>
        this.#file.error(at, `column ${shown(column)} ${problem}`);
      notation = new ColumnNotation(type, this.#separator, this.#options, fail);
      this.#columns.set(column, notation);
    }
    notation.observe({ line, text: text.trim() });
  }

  /** Throws UsageError if a column has two readings. */
  decide(): void {
    const columns = [...this.#columns.values()];
    // Spreadsheets separate fields by semicolons where the decimal separator is a comma.
    const mayHaveCommas = this.#separator === ';' || columns.some(({ hasDecimalCommas }) => hasDecimalCommas);
    for (const column of columns) column.decide(mayHaveCommas);
  }

  /** Returns the text in the plain notation, or as it is if it is invalid. */
  plain(column: string, text: string, warn: (problem: string) => void): string {
    return (
      this.#columns.get(column)?.plain(text.trim(), (problem) => warn(`column ${shown(column)}: ${problem}`)) ?? text
    );
  }
}

class ColumnNotation {
  readonly #type: string;
  readonly #isDate: boolean;
  readonly #isInteger: boolean;
  readonly #separator: string;
  readonly #options: NotationOptions;
  readonly #fail: (line: number, problem: string) => UsageError;
  readonly #all: readonly Notation[];
  #possible: readonly Notation[];
  /** The cell that has last ruled out a notation. */
  #evidence: Cell | undefined;
  /** The first cell that two notations read differently, by their names. */
  readonly #disputed = new Map<string, Cell>();
  /** Whether all cells are as `tessera export` writes numbers, or as countries with the order day-month-year do dates. */
  #isConventional = true;
  /** For each order, the first date whose two-digit year has no conventional century. */
  readonly #withoutCentury = new Map<Notation, Cell>();
  #currency: (Cell & { readonly symbol: string }) | undefined;

  constructor(
    type: string,
    separator: string,
    options: NotationOptions,
    fail: (line: number, problem: string) => UsageError,
  ) {
    this.#type = type;
    this.#isDate = type.startsWith('date');
    this.#isInteger = INTEGER_TYPES.includes(baseType(type));
    this.#separator = separator;
    this.#options = options;
    this.#fail = fail;
    this.#all = this.#isDate ? DATE_ORDERS : DECIMAL_SEPARATORS;
    const chosen = this.#isDate ? options.dateOrder : options.decimalSeparator;
    this.#possible = chosen === undefined ? this.#all : [chosen];
  }

  get hasDecimalCommas(): boolean {
    return this.#possible.join() === 'comma';
  }

  get #option(): string {
    return this.#isDate ? '--date-order' : '--decimal-separator';
  }

  #read(text: string, notation: Notation): string | undefined {
    if (this.#isDate) return plainDate(text, notation as DateOrder, this.#options.centuryStart)?.text;
    const number = plainNumber(text, notation as DecimalSeparator);
    if (!this.#isInteger || number === undefined) return number;
    // Among commas as field separators, 1.234 is more likely a wrong value than a thousand, so it decides nothing.
    if (/\.\d*[1-9]/.test(number)) return notation === 'point' && this.#separator !== ';' ? number : undefined;
    return number.replace(/\.0*$/, '');
  }

  observe(cell: Cell): void {
    const { line, text } = cell;
    if ((this.#isDate ? PLAIN_DATE : PLAIN_NUMBER).test(text)) return;
    const readings = this.#possible.map((notation) => this.#read(text, notation));
    const possible = this.#possible.filter((_, i) => readings[i] !== undefined);
    if (possible.length === 0) {
      // A value that no notation can read is reported when its row is converted.
      if (this.#all.every((notation) => this.#read(text, notation) === undefined)) return;
      const other = this.#evidence
        ? `${shown(this.#evidence.text)} in line ${this.#evidence.line}`
        : `${this.#option} ${this.#possible[0]}`;
      throw this.#fail(line, `has ${shown(text)}, whose notation does not agree with ${other}. Correct one of them`);
    }
    for (const [i, reading] of readings.entries()) {
      for (let j = 0; j < i; j++) {
        const pair = `${this.#possible[j]} ${this.#possible[i]}`;
        if (reading !== readings[j] && !this.#disputed.has(pair)) this.#disputed.set(pair, cell);
      }
    }
    if (possible.length < this.#possible.length) this.#evidence = cell;
    this.#possible = possible;
    if (new Set(readings).size > 1) this.#isConventional &&= this.#followsConvention(text);
    if (this.#isDate) this.#noteCentury(cell);
    else this.#checkCurrency(cell);
  }

  #followsConvention(text: string): boolean {
    if (this.#isDate) return /^\d\d?\. ?\d|^\d\d?[^\d:]*\p{L}{3}|^\p{L}/u.test(text);
    if (this.#isInteger) return this.#separator === ',' && !text.includes('.');
    const scale = Number(/,(\d+)\)/.exec(this.#type)?.[1] ?? Number.POSITIVE_INFINITY);
    return /^[+-]?\d+\.\d{3}(e[+-]?\d+)?$/i.test(text) && scale >= 3;
  }

  #noteCentury(cell: Cell): void {
    for (const order of this.#possible) {
      const date = plainDate(cell.text, order as DateOrder, this.#options.centuryStart);
      if (date?.century === 'unknown' && !this.#withoutCentury.has(order)) this.#withoutCentury.set(order, cell);
    }
  }

  #checkCurrency(cell: Cell): void {
    const symbol = currencyOf(cell.text);
    if (symbol === undefined) return;
    const first = (this.#currency ??= { ...cell, symbol });
    if (first.symbol === symbol) return;
    const other = `${shown(first.text)} in line ${first.line}`;
    throw this.#fail(cell.line, `has ${shown(cell.text)}, which is in another currency than ${other}`);
  }

  decide(mayHaveCommas: boolean): void {
    const possible = this.#possible;
    const pairs = possible.flatMap((a, i) => possible.slice(i + 1).map((b) => [a, b] as const));
    const pair = pairs.find((one) => this.#disputed.has(one.join(' ')));
    const isImplied = this.#isConventional && (this.#isDate ? possible[0] === 'dmy' : !mayHaveCommas);
    if (pair === undefined || isImplied) {
      const cell = this.#withoutCentury.get(possible[0] as Notation);
      if (cell === undefined) return;
      const advice = 'Specify the earliest possible year, as in --century-start 1950';
      throw this.#fail(cell.line, `has ${shown(cell.text)}, whose year could be in two centuries. ${advice}`);
    }
    const { line, text } = this.#disputed.get(pair.join(' ')) as Cell;
    const readings = pair.map((notation) => `${this.#read(text, notation)} (${this.#option} ${notation})`);
    throw this.#fail(line, `has ${shown(text)}, which could be ${readings.join(' or ')}. Choose with that option`);
  }

  plain(text: string, warn: (problem: string) => void): string | undefined {
    if ((this.#isDate ? PLAIN_DATE : PLAIN_NUMBER).test(text)) return text;
    const notation = this.#possible[0] as Notation;
    if (!this.#isDate) return this.#read(text, notation);
    const date = plainDate(text, notation as DateOrder, this.#options.centuryStart);
    if (date?.century === 'assumed') warn('two-digit years are read as 1969 to 2029. Use --century-start to decide');
    return date?.text;
  }
}
