/**
 * Splits CSV text into rows of cells (RFC 4180). Each row may end with LF, CRLF or CR, because files that several
 * programs have appended to mix them. A quote inside an unquoted cell is an ordinary character, as in `5" disk`.
 *
 * Unlike a general CSV library, this parser reports which cells were quoted. Only that distinguishes padding from data.
 * It also reads the text formats of databases, which protect special characters in other ways (`Quoting`).
 */
import { UsageError } from '@tessera/base';
import { hasEscapes, type LineEnding, type Quoting } from './formats.ts';
import { lineBreaksIn, type Parser } from './text-file.ts';

/** Four times the columns of a spreadsheet. It bounds the memory of a row that consists of separators. */
const CELLS_MAX = 65_536;

const [TAB, LF, CR, SPACE, QUOTE, BACKSLASH] = [0x09, 0x0a, 0x0d, 0x20, 0x22, 0x5c];
/** The escapes that PostgreSQL's COPY and MySQL's INTO OUTFILE write. Any other character stands for itself. */
const ESCAPES: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  Z: '\x1a',
};

export interface CsvRow {
  readonly line: number;
  readonly cells: string[];
  /** Whether each cell has quotes or escapes. */
  readonly isQuoted: boolean[];
  endsWithCr: boolean;
  /** The number of cells after the first that start with a space outside quotes. */
  spacedCells: number;
  /** Whether an opening quote follows a space. RFC 4180 would read that quote as data. */
  hasSpacedQuote: boolean;
  /** Whether text follows a closing quote. */
  isMalformed: boolean;
}

export class CsvRowParser implements Parser<CsvRow> {
  line = 1;
  readonly oversizeHint = 'Check that line for a quote that is not closed';
  readonly #file: string;
  readonly #separator: string;
  readonly #allowsSpacedQuotes: boolean;
  readonly #quoting: Quoting;
  /** Without quotes a CR is data, unless the caller says otherwise, or all of the first lines end with CRLF. */
  #hasCrlf: boolean | undefined;

  /** Without `allowsSpacedQuotes`, a quote after a space is an ordinary character. */
  constructor(
    file: string,
    separator: string,
    allowsSpacedQuotes: boolean,
    quoting: Quoting = 'quotes',
    lineEnding?: LineEnding,
  ) {
    this.#hasCrlf = lineEnding && lineEnding === 'crlf';
    this.#quoting = quoting;
    this.#file = file;
    this.#separator = separator;
    this.#allowsSpacedQuotes = allowsSpacedQuotes;
  }

  parse(text: string, isLast: boolean, rows: CsvRow[]): number {
    let consumed = 0;
    while (consumed < text.length) {
      const end = this.parseRow(text, consumed, isLast, rows);
      if (end === undefined) break;
      consumed = end;
    }
    return consumed;
  }

  /** Appends the row that starts at `start` and returns the offset after it, or undefined if it is incomplete. */
  parseRow(text: string, start: number, isLast: boolean, rows: CsvRow[]): number | undefined {
    const { line } = this;
    this.#hasCrlf ??= text.includes('\r\n') && !/(?<![\r\\])\n/.test(text);
    const row: CsvRow = {
      line,
      cells: [],
      isQuoted: [],
      endsWithCr: false,
      spacedCells: 0,
      hasSpacedQuote: false,
      isMalformed: false,
    };
    let at = start;
    for (; ; at += this.#separator.length) {
      if (row.cells.length === CELLS_MAX) throw this.#error(`the row has more than ${CELLS_MAX} fields`);
      const end = this.#quoting === 'quotes' ? this.#cell(text, at, isLast, row) : this.#databaseCell(text, at, row);
      if (end === undefined && isLast)
        throw this.#error(
          'a quote is not closed. If it is data, use --quoting none, or --quoting backslash for the export of a database',
        );
      if (end === undefined) return undefined;
      at = end;
      if (!text.startsWith(this.#separator, at)) break;
    }
    const isCr = text.charCodeAt(at) === CR;
    if (!isLast && at + Number(isCr) >= text.length) return undefined;
    this.line++;
    if (this.#quoting !== 'quotes') this.line += text.slice(start, at).split('\n').length - 1;
    else for (const [i, cell] of row.cells.entries()) if (row.isQuoted[i]) this.line += lineBreaksIn(cell);
    row.endsWithCr = isCr;
    rows.push(row);
    return at + (isCr && text.charCodeAt(at + 1) === LF ? 2 : 1);
  }

  /** Appends the cell that starts at `start` and returns its end, or undefined if its closing quote is missing. */
  #cell(text: string, start: number, isLast: boolean, row: CsvRow): number | undefined {
    const open = this.#allowsSpacedQuotes ? this.#skipSpaces(text, start) : start;
    if (open > start && row.cells.length > 0) row.spacedCells++;
    const isQuoted = text.charCodeAt(open) === QUOTE;
    row.isQuoted.push(isQuoted);
    if (!isQuoted) {
      const end = this.#cellEnd(text, open);
      row.cells.push(text.slice(start, end));
      return end;
    }
    let close = text.indexOf('"', open + 1);
    while (close !== -1 && text.charCodeAt(close + 1) === QUOTE) close = text.indexOf('"', close + 2);
    // A quote at the end of the text may be the first of a doubled pair.
    if (close === -1 || (close + 1 === text.length && !isLast)) return undefined;
    // For a cell with millions of quotes, this is several times faster than `replaceAll`.
    row.cells.push(
      text
        .slice(open + 1, close)
        .split('""')
        .join('"'),
    );
    const after = this.#skipSpaces(text, close + 1);
    const end = this.#cellEnd(text, after);
    row.hasSpacedQuote ||= open > start;
    row.isMalformed ||= end > after;
    return end;
  }

  /** Like `#cell`, for the other kinds of quoting. The null marker `\N` is kept as it is written. */
  #databaseCell(text: string, start: number, row: CsvRow): number | undefined {
    const mayEscape = hasEscapes(this.#quoting);
    const isEnclosed = this.#quoting === 'both' && text.charCodeAt(start) === QUOTE;
    let at = isEnclosed ? start + 1 : start;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === BACKSLASH && mayEscape && at + 1 < text.length) at++;
      else if (isEnclosed ? code === QUOTE : this.#endsCell(text, at)) break;
    }
    if (isEnclosed && at === text.length) return undefined;
    const raw = text.slice(isEnclosed ? start + 1 : start, at);
    const isEscaped = mayEscape && raw.includes('\\') && (isEnclosed || raw !== '\\N');
    row.isQuoted.push(isEnclosed || isEscaped);
    row.cells.push(isEscaped ? raw.replace(/\\(.)/gs, (_, letter: string) => ESCAPES[letter] ?? letter) : raw);
    if (!isEnclosed) return at;
    const end = this.#cellEnd(text, at + 1);
    row.isMalformed ||= end > at + 1;
    return end;
  }

  #endsCell(text: string, at: number): boolean {
    const code = text.charCodeAt(at);
    if (code === CR) return this.#hasCrlf === true && text.charCodeAt(at + 1) === LF;
    return code === LF || text.startsWith(this.#separator, at);
  }

  #skipSpaces(text: string, start: number): number {
    for (let at = start; ; at++) {
      const code = text.charCodeAt(at);
      if ((code !== SPACE && code !== TAB) || text.startsWith(this.#separator, at)) return at;
    }
  }

  #cellEnd(text: string, start: number): number {
    const first = this.#separator.charCodeAt(0);
    for (let at = start; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === LF || code === CR || (code === first && text.startsWith(this.#separator, at))) return at;
    }
    return text.length;
  }

  #error(problem: string): UsageError {
    return new UsageError(`${this.#file}, line ${this.line}: ${problem}`);
  }
}
