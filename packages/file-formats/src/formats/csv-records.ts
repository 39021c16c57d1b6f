/**
 * Reads the records of a CSV file. The header is the first row that has the columns that the templates use. It
 * determines the separator and whether cells are padded with spaces. Titles above it and blank rows are skipped.
 * A file is rejected if reading it would drop data, or take a row for a record that probably is none.
 */

import { plural, UsageError } from '@tessera/base';
import { type CsvRow, CsvRowParser } from './csv-rows.ts';
import { type LineEnding, type Quoting, unescapeFormula } from './formats.ts';
import { type SourceRecord, shown, shownNames, type Warnings } from './records.ts';
import { mayHaveStrayQuotes } from './stray-quotes.ts';
import { isNumeric, SummaryRows } from './summary-rows.ts';
import { isSameName, tidy } from './template.ts';
import type { TextFile } from './text-file.ts';

/** The header must be among this many non-blank rows at the top of the file. */
const HEADER_ROWS_MAX = 20;
const QUOTING_ADVICE =
  'The text format of PostgreSQL or MySQL needs --quoting backslash, and the CSV format of MySQL --quoting both';
const SEPARATORS = [',', ';', '\t', '|'];

export interface CsvLayout {
  readonly separator: string;
  /** Whether the first row ends with CR or CRLF. */
  readonly hasCr: boolean;
  readonly hasQuotedHeader: boolean;
}

export interface CsvOptions {
  /** The columns that the header must have. */
  readonly columns: readonly string[];
  /** Whether a row with these names is the header, although it lacks some of `columns`. */
  readonly isPartialHeader?: (names: readonly string[]) => boolean;
  /** Whether a column that has data but no name is left out. Otherwise it is an error. */
  readonly skipsUnnamedColumns: boolean;
  /** Whether rows that are likely to have units or totals are records. Otherwise they are an error. */
  readonly allowsSummaryRows: boolean;
  readonly warnings: Warnings;
  readonly isSkipped: (line: number) => boolean;
  /**
   * Set if the records are the rows of a table. They then tell which fields are quoted, and formulas are unescaped by
   * default. With `hasEmptyKeys`, a row of empty fields is a record if one of them is quoted.
   */
  readonly table?: { readonly hasEmptyKeys: boolean; readonly nullableStrings: readonly string[] } | undefined;
  /** The names of the fields, if the file has no header. */
  readonly names?: readonly string[] | undefined;
  /** Default: `quotes`. With any other, a program has written the file, so spaces and apostrophes are data by default. */
  readonly quoting?: Quoting | undefined;
  /** It applies only without quotes. Default: that of the header. */
  readonly lineEnding?: LineEnding | undefined;
  /** Called before the first record. */
  readonly onLayout?: ((layout: CsvLayout) => void) | undefined;
  /** The remaining options are detected from the header if they are undefined. */
  readonly separator?: string | undefined;
  readonly trim?: boolean | undefined;
  readonly escapeFormulas?: boolean | undefined;
}

export async function* csvRecords(file: TextFile, given: CsvOptions): AsyncGenerator<readonly SourceRecord[]> {
  const { quoting = 'quotes', names, trim = false, escapeFormulas = false } = given;
  const options = quoting === 'quotes' ? given : { ...given, trim, escapeFormulas };
  const head = await file.head();
  if (head === '') return;
  // Excel's convention: a first line such as `sep=;` specifies the separator.
  const declared = /^sep=(.)[\r\n]/i.exec(head)?.[1];
  const separator = options.separator ?? declared ?? detectSeparator(file.name, head, options);
  let table: CsvTable | undefined;
  const above: CsvRow[] = [];
  const parser = new CsvRowParser(file.name, separator, options.trim !== false, quoting, options.lineEnding);
  for await (const rows of file.records(parser)) {
    const records: SourceRecord[] = [];
    for (const row of rows) {
      const isInBody = table !== undefined || names !== undefined;
      if (row.endsWithCr && isInBody && table?.hasCrlfHeader !== true && !options.isSkipped(row.line))
        checkCr(file, row.line, separator, names ?? table?.names ?? [], options);
      // A database writes no blank rows, and need not quote an empty string.
      const isDeliberate =
        row.isQuoted.includes(true) || (quoting !== 'quotes' && (names ?? table?.names)?.length === row.cells.length);
      const isEmptyRecord = isInBody && options.table?.hasEmptyKeys === true && isDeliberate;
      if ((isBlank(row) && !isEmptyRecord) || options.isSkipped(row.line) || (declared !== undefined && row.line === 1))
        continue;
      if (table !== undefined) table.add(row, records);
      else if (names !== undefined || isHeader(row, options)) {
        const header = names === undefined ? row : { ...row, cells: [...names], isQuoted: [], spacedCells: 0 };
        options.onLayout?.({ separator, hasCr: row.endsWithCr, hasQuotedHeader: header.isQuoted.includes(true) });
        table = new CsvTable(file, header, above, separator, options);
        if (names !== undefined) table.add(row, records);
      } else if (above.push(row) === HEADER_ROWS_MAX) throw noHeader(file.name, options, above);
    }
    yield records;
  }
  if (table === undefined && names === undefined) throw noHeader(file.name, options, above);
  table?.finish();
}

/** Refuses a CR that was read as a line ending, if the file may be the export of a database, in which it is data. */
function checkCr(file: TextFile, line: number, separator: string, names: readonly string[], options: CsvOptions): void {
  const { table, quoting, lineEnding } = options;
  if (table === undefined || lineEnding !== undefined || quoting === 'quotes' || quoting === 'both') return;
  if (quoting === undefined && separator !== '\t' && separator !== '|' && names.length > 1) return;
  const [ending, data] =
    quoting === undefined
      ? ['--quoting quotes', `--quoting ${separator === '|' ? 'none' : 'backslash'} --line-ending lf`]
      : ['--line-ending crlf', '--line-ending lf'];
  throw file.error(
    line,
    `a carriage return could end the line (${ending}) or be data (${data}). Choose with that option`,
  );
}

/** Turns the rows below a header into records. */
class CsvTable {
  readonly names: readonly string[];
  readonly #file: TextFile;
  readonly #options: CsvOptions;
  readonly #header: CsvRow;
  /** The rows above the header that have all fields, until the first record is known. */
  readonly #above: CsvRow[];
  readonly #separator: string;
  readonly #trims: boolean;
  readonly #unescapes: boolean;
  readonly #summaryRows: SummaryRows | undefined;
  /** The kinds of warning that are reported only once per file. */
  readonly #warned = new Set<'spaces' | 'formula' | 'empty'>();

  constructor(file: TextFile, header: CsvRow, above: readonly CsvRow[], separator: string, options: CsvOptions) {
    // `tessera export` names its first column "key".
    this.#unescapes = options.escapeFormulas ?? (header.cells[0] === 'key' || options.table !== undefined);
    const names = header.cells.map((cell) => tidy(this.#unescapes ? unescapeFormula(cell) : cell));
    while (names.length > 1 && names.at(-1) === '') names.pop();
    this.#file = file;
    this.#options = options;
    this.#header = header;
    this.#separator = separator;
    this.names = names;
    this.#trims = options.trim ?? (header.spacedCells > 0 && header.spacedCells >= names.length - 1);
    const seen = new Set<string>();
    for (const name of names) {
      if (seen.has(name)) throw file.error(header.line, `two columns are named ${shown(name)}: rename one of them`);
      if (name !== '') seen.add(name);
    }
    const reportRow = (line: number, kind: string, isLikely: boolean): void => {
      const problem = `this looks like a row of ${kind}. Use --skip-lines ${line} if it is not a record`;
      // The typed columns of a table reject units, so in a table these are texts among numbers.
      if (!isLikely || (kind === 'units' && options.table !== undefined)) this.#warn(line, problem);
      else throw file.error(line, `${problem}, or --allow-summary-rows if it is one`);
    };
    // In a file of keys and values, any text is plausible in any row.
    this.#summaryRows =
      options.allowsSummaryRows || names.join() === 'key,value' || (options.quoting ?? 'quotes') !== 'quotes'
        ? undefined
        : new SummaryRows(reportRow);
    this.#above = above.filter(
      ({ cells }) => names.length > 1 && cells.filter((cell) => cell !== '').length === names.length,
    );
  }

  /** A row above the header is a heading if it has a text where the first record has a number. Otherwise it may be a record. */
  #checkAbove(first: readonly string[]): void {
    for (const { line, cells } of this.#above.splice(0)) {
      const problem = `this row is above the header (line ${this.#header.line})`;
      if (first.some((cell, i) => isNumeric(cell) && !isNumeric(cells[i] ?? '')))
        this.#warn(line, `${problem} and is not imported`);
      else throw this.#file.error(line, `${problem}, but could be a record. Move it, or use --skip-lines ${line}`);
    }
  }

  get hasCrlfHeader(): boolean {
    return this.#options.names === undefined && this.#header.endsWithCr;
  }

  add(row: CsvRow, records: SourceRecord[]): void {
    const { cells, line } = row;
    if (this.#options.names === undefined && this.#repeatsHeader(row)) {
      this.#warn(line, 'this row repeats the header and is not imported');
      return;
    }
    this.#check(row);
    if (this.#above.length > 0) this.#checkAbove(cells);
    if (this.#options.quoting === undefined && mayHaveStrayQuotes(row, this.#header, this.#separator)) {
      throw this.#file.error(
        line,
        'a quote could enclose a field of several lines (--quoting quotes), or be data in rows that have no quoting (--quoting none). Choose with that option',
      );
    }
    const fields = new Map<string, string | undefined>();
    const quoted = this.#options.table && new Set<string>();
    for (let i = 0; i < cells.length; i++) {
      const name = this.names[i] ?? '';
      if (name !== '') {
        const cell = this.#cell(row, i);
        fields.set(name, cell);
        if (row.isQuoted[i] === true) quoted?.add(name);
        if (cell === '' && row.isQuoted[i] === true) this.#checkEmpty(name, line);
      } else if (!this.#options.skipsUnnamedColumns && cells[i]?.trim() !== '') {
        throw this.#file.error(
          line,
          `column ${i + 1} has no name in the header, but holds ${shown(cells[i] ?? '')}. Name it, or use --skip-unnamed-columns`,
        );
      }
    }
    this.#summaryRows?.add(line, cells, this.#isMarkedAsRecord(row));
    records.push({ fields, line, ...(quoted && { quoted }) });
  }

  finish(): void {
    this.#checkAbove([]);
    this.#summaryRows?.finish();
  }

  /** `tessera export` quotes all fields of a row that could be mistaken for something else. */
  #isMarkedAsRecord({ cells, isQuoted }: CsvRow): boolean {
    return cells.every((cell, i) => isQuoted[i] === true || cell === '') && this.#header.isQuoted.includes(false);
  }

  /** A program that quotes every field may write null in the same way as an empty string. */
  #checkEmpty(name: string, line: number): void {
    const isNullable = this.#options.table?.nullableStrings.some((column) => isSameName(column, name)) === true;
    if (!isNullable || this.#options.names !== undefined || this.#header.isQuoted.includes(false)) return;
    this.#warnOnce(
      'empty',
      line,
      `"" in column ${shown(name)} is read as an empty string. For null, remove the quotes`,
    );
  }

  /** Quoting is compared too, so that `tessera export` can write a record that equals the header. */
  #repeatsHeader({ cells, isQuoted }: CsvRow): boolean {
    const header = this.#header;
    if (cells.length !== header.cells.length || cells.length === 1) return false;
    // A concatenated file may repeat the byte order mark.
    return cells.every((cell, i) => cell.trim() === header.cells[i]?.trim() && isQuoted[i] === header.isQuoted[i]);
  }

  #check({ cells, line, isMalformed, hasSpacedQuote }: CsvRow): void {
    const fail = (problem: string): never => {
      const mayBeText = this.#options.table !== undefined && this.#options.quoting === undefined;
      throw this.#file.error(line, mayBeText ? `${problem}. ${QUOTING_ADVICE}` : problem);
    };
    if (isMalformed) fail('a quote is not closed, or a quote inside a quoted field is not doubled');
    if (hasSpacedQuote && !this.#trims) {
      fail('a space precedes a quote. Use --trim if the field is quoted, or --no-trim if the quote is data');
    }
    const width = this.#header.cells.length;
    if (cells.length < this.names.length || (cells.length > width && cells.slice(width).join('').trim() !== '')) {
      fail(
        `the row has ${plural(cells.length, 'field')}, but the header has ${width}. Correct it, or use --skip-lines ${line}`,
      );
    }
  }

  #cell({ cells, isQuoted, line }: CsvRow, i: number): string {
    let cell = cells[i] as string;
    if (isQuoted[i] !== true && this.#options.trim !== false) {
      const trimmed = cell.trim();
      if (this.#trims) cell = trimmed;
      else if (trimmed !== cell) {
        this.#warnOnce('spaces', line, `the spaces around ${shown(cell)} are kept. Use --trim or --no-trim to decide`);
      }
    }
    if (!this.#unescapes) return cell;
    const unescaped = unescapeFormula(cell);
    if (unescaped !== cell && this.#options.escapeFormulas === undefined) {
      const problem = `the apostrophe of ${shown(cell)} is read as the formula escape that tessera export writes`;
      const advice = 'Use --escape-formulas to confirm, or --no-escape-formulas to keep it';
      // Only a file with the line endings of an export can be one.
      if (!this.#header.endsWithCr) throw this.#file.error(line, `${problem}. ${advice}`);
      this.#warnOnce('formula', line, `${problem}. ${advice}`);
    }
    return unescaped;
  }

  #warn(line: number, problem: string): void {
    this.#options.warnings.add(`${this.#file.where(line)}: ${problem}`);
  }

  #warnOnce(kind: 'spaces' | 'formula' | 'empty', line: number, problem: string): void {
    if (this.#warned.has(kind)) return;
    this.#warned.add(kind);
    this.#warn(line, problem);
  }
}

/** Quoted whitespace is data. Ctrl-Z marks the end of some DOS files. */
function isBlank({ cells, isQuoted }: CsvRow): boolean {
  return cells.every((cell, i) => cell === '' || (isQuoted[i] !== true && (cell.trim() === '' || cell === '\x1a')));
}

function isHeader(row: CsvRow, { columns, isPartialHeader }: CsvOptions): boolean {
  if (row.isMalformed) return false;
  return missingIn(row, columns).length === 0 || isPartialHeader?.(row.cells.map(tidy)) === true;
}

function missingIn({ cells }: CsvRow, columns: readonly string[]): string[] {
  const names = cells.map(tidy);
  return columns.filter((column) => !names.some((name) => isSameName(name, column)));
}

function noHeader(file: string, { columns, table }: CsvOptions, rows: readonly CsvRow[]): UsageError {
  const [first] = rows;
  const [best] = rows.toSorted((a, b) => missingIn(a, columns).length - missingIn(b, columns).length);
  const missing = best === undefined ? columns : missingIn(best, columns);
  const remedy =
    table === undefined ? 'Use its column names in --key and --value' : 'Map its names to columns with --rename';
  if (best !== undefined && missing.length > 0 && missing.length < columns.length) {
    const problem =
      missing.length === 1 ? `the column ${shownNames(missing)} is` : `the columns ${shownNames(missing)} are`;
    return new UsageError(
      `${file}, line ${best.line}: ${problem} missing. The header has ${shownNames(best.cells)}. ${remedy}`,
    );
  }
  const found = first === undefined ? '' : ` (line ${first.line} has ${shownNames(first.cells)})`;
  const problem = `${file} has no header with ${shownNames(columns)}${found}`;
  const withoutHeader = table === undefined ? '' : ', or list the columns with --columns if it has no header';
  if (rows.some(({ cells }) => cells.length > 1))
    return new UsageError(
      `${problem}: ${columns.length === 1 ? 'that column is' : 'these columns are'} missing. ${remedy}${withoutHeader}`,
    );
  return new UsageError(
    `${problem}. ${remedy}${withoutHeader}, or set --separator${table === undefined ? '' : `. ${QUOTING_ADVICE}`}`,
  );
}

/** Returns the separator that yields the earliest header. A file with a single column has none, so any will do. */
function detectSeparator(file: string, head: string, options: CsvOptions): string {
  const { columns, names, quoting } = options;
  const linesWith = (fits: (row: CsvRow) => boolean): number[] =>
    SEPARATORS.map((separator) => headerLine(new CsvRowParser(file, separator, true, quoting), head, fits));
  const lines = linesWith((row) =>
    names === undefined ? isHeader(row, options) : row.cells.length === names.length && !row.isMalformed,
  );
  const earliest = Math.min(...lines);
  if (earliest === Number.POSITIVE_INFINITY) {
    // With the separator of an incomplete header, the error can name the columns that are missing.
    const near = names === undefined ? linesWith((row) => missingIn(row, columns).length < columns.length) : [];
    return SEPARATORS[near.findIndex(Number.isFinite)] ?? (quoting === 'backslash' ? '\t' : ',');
  }
  const fitting = SEPARATORS.filter((_, i) => lines[i] === earliest);
  if (quoting === 'backslash' && fitting.includes('\t')) return '\t';
  if (fitting.length === 1) return fitting[0] as string;
  const choices = fitting.map((separator) => JSON.stringify(separator)).join(' or ');
  throw new UsageError(`${file}, line ${earliest}: the separator could be ${choices}. Specify it with --separator`);
}

/** Returns Infinity if `parser` finds no header with at least two columns. */
function headerLine(parser: CsvRowParser, head: string, fits: (row: CsvRow) => boolean): number {
  const text = `${head}\n`;
  let at: number | undefined = 0;
  for (let seen = 0; at !== undefined && at < text.length && seen <= HEADER_ROWS_MAX;) {
    const rows: CsvRow[] = [];
    at = parser.parseRow(text, at, false, rows);
    const [row] = rows;
    if (row === undefined || isBlank(row)) continue;
    if (row.cells.length > 1 && fits(row)) return row.line;
    seen++;
  }
  return Number.POSITIVE_INFINITY;
}
