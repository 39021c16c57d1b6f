/**
 * Records of data files. CSV: any separator, quoting and line ends; what stands above the header is skipped, and the header is the first row that
 * has the columns that are asked for. JSON: one object a line, or an array of them. Pairs: key and value in hex, as `tessera export` writes them.
 */
import Papa from 'papaparse';
import { UsageError } from '../failure.ts';
import { type Fields, isSameName, tidy } from './template.ts';
import type { TextFile } from './text-lines.ts';

export const FORMATS = ['csv', 'jsonl', 'pairs'] as const;
export type Format = (typeof FORMATS)[number];

export interface Record {
  readonly fields: Fields;
  /** Undefined: a CSV row, whose text is its fields. */
  readonly text: string | undefined;
  /** For messages: file and line. */
  readonly where: string;
}

/** Rows above the header: titles, notes, empty ones. */
const HEADER_ROWS_MAX = 20;
const SEPARATORS = [',', ';', '\t', '|'];
/** A longer row is one whose last quote is missing: the rest of the file would be its field. */
const ROW_LENGTH_MAX = 64 * 1024 * 1024;

export interface CsvOptions {
  readonly separator: string | undefined;
  /** That the header must have. */
  readonly columns: readonly string[];
}

/** Records come as many as a piece of the file has: a promise for each would cost as much as reading it. */
export async function* csvRecords(file: TextFile, options: CsvOptions): AsyncGenerator<readonly Record[]> {
  const chunks = file.chunks[Symbol.asyncIterator]();
  const first = await chunks.next();
  if (first.done === true) return;
  let head = first.value;
  // Spreadsheets say the separator in a line of its own.
  const said = /^sep=(.)\r?\n/i.exec(head);
  if (said !== null) head = head.slice(said[0].length);
  const separator = options.separator ?? said?.[1] ?? separatorOf(file.name, head, options.columns);
  // "a, b, c": the blank behind each separator belongs to no field.
  const delimiter = isSpaced(head, separator) ? `${separator} ` : separator;
  const newline = /\r\n|\n|\r/.exec(head)?.[0] === '\r' ? '\r' : '\n';
  const returns = returnsOutsideOfQuotes(delimiter);
  const parser = new Papa.Parser({ delimiter, newline });
  const rows = new CsvRows(file.name, options.columns, said === null ? 1 : 2);
  for (let text = head, isLast = false; !isLast; ) {
    const next = await chunks.next();
    isLast = next.done === true;
    if (newline === '\n' && text.includes('\r')) text = text.replace(returns, '$1');
    const { data, errors, meta }: Papa.ParseResult<string[]> = parser.parse(text, 0, !isLast);
    yield rows.recordsOf(data, errors);
    const rest = text.slice(meta.cursor);
    if (rest.length > ROW_LENGTH_MAX) rows.fail('a quote is opened there and not closed');
    text = isLast ? rest : rest + next.value;
  }
  if (!rows.hasHeader) throw noHeader(file.name, options.columns);
}

/** Finds the CR of each CR LF that ends a row, and quoted fields as group 1, which stay. The parser knows one line end, and files that were added to have two. */
function returnsOutsideOfQuotes(delimiter: string): RegExp {
  const escaped = delimiter.replace(/\W/g, '\\$&');
  return new RegExp(`(?<=^|\\n|${escaped})((?:"[^"]*"?)+)|\\r(?=\\n)`, 'g');
}

/** Rows of a CSV file, once its header was found. */
class CsvRows {
  readonly #file: string;
  readonly #columns: readonly string[];
  /** On which the next row begins. */
  #line: number;
  #header: readonly string[] | undefined;
  #rowsAbove = 0;

  constructor(file: string, columns: readonly string[], firstLine: number) {
    this.#file = file;
    this.#columns = columns;
    this.#line = firstLine;
  }

  get hasHeader(): boolean {
    return this.#header !== undefined;
  }

  recordsOf(rows: readonly string[][], errors: readonly Papa.ParseError[]): readonly Record[] {
    const records: Record[] = [];
    // What is said of the row behind the last one may be wrong: its end has not been read.
    const [fault] = errors.filter(({ code, row }) => code === 'MissingQuotes' || (row ?? 0) < rows.length);
    for (const [i, cells] of rows.entries()) {
      if (fault?.row === i) this.fail('a quote is not closed, or stands alone within a quoted field');
      const record = this.#recordOf(cells);
      if (record !== undefined) records.push(record);
      this.#line++;
      for (const cell of cells) {
        for (let at = cell.indexOf('\n'); at !== -1; at = cell.indexOf('\n', at + 1)) this.#line++;
      }
    }
    return records;
  }

  fail(what: string): never {
    throw new UsageError(`${this.#file}, line ${this.#line}: ${what}`);
  }

  #recordOf(cells: readonly string[]): Record | undefined {
    if (cells.every((cell) => cell.trim() === '')) return undefined;
    const where = `${this.#file}, line ${this.#line}`;
    const header = this.#header;
    if (header === undefined) {
      const names = cells.map(tidy);
      const lacks = this.#columns.filter((column) => !names.some((name) => isSameName(name, column)));
      if (lacks.length === 0) this.#header = checkedHeader(names, where);
      else if (++this.#rowsAbove === HEADER_ROWS_MAX) throw noHeader(this.#file, this.#columns);
      return undefined;
    }
    const isShort = cells.length < header.length;
    if (isShort || (cells.length > header.length && cells.slice(header.length).some((cell) => cell !== ''))) {
      throw new UsageError(`${where}: ${cells.length} fields, the header has ${header.length}`);
    }
    const fields = new Map<string, string>();
    for (let i = 0; i < header.length; i++) {
      const name = header[i] as string;
      if (name !== '') fields.set(name, cells[i] as string);
    }
    return { fields, text: undefined, where };
  }
}

function noHeader(name: string, columns: readonly string[]): UsageError {
  return new UsageError(
    `${name} has no header with ${columns.join(', ')}: name columns as the file does, or its --separator`,
  );
}

function checkedHeader(names: string[], where: string): string[] {
  const twice = names.find((name, i) => name !== '' && names.indexOf(name) !== i);
  if (twice !== undefined) throw new UsageError(`${where}: two columns are called "${twice}"`);
  return names;
}

/** The one with which a line has the wanted columns. */
function separatorOf(name: string, head: string, columns: readonly string[]): string {
  const lines = head.split(/\r\n|\r|\n/, HEADER_ROWS_MAX);
  const fitting = SEPARATORS.filter((separator) =>
    lines.some((line) => {
      const cells = line.split(separator).map((cell) => tidy(cell.trim().replace(/^"(.*)"$/, '$1')));
      return cells.length > 1 && columns.every((column) => cells.some((cell) => isSameName(cell, column)));
    }),
  );
  // A file of one column has none.
  if (fitting.length === 0) return ',';
  if (fitting.length === 1) return fitting[0] as string;
  throw new UsageError(
    `${name} may be separated by ${fitting.map((one) => JSON.stringify(one)).join(' or ')}: say which by --separator`,
  );
}

/** "a, b, c": every separator of the header has a blank behind it, which belongs to no field. */
function isSpaced(head: string, separator: string): boolean {
  const [first = '', ...cells] = (head.split(/\r\n|\r|\n/, 1)[0] ?? '').split(separator);
  return first !== '' && cells.length > 0 && cells.every((cell) => /^ \S/.test(cell));
}

interface Line {
  readonly text: string;
  readonly line: number;
}

/** Those that are not empty. `endsWithLine`: programs that write such files end each line, so that one without its end is cut off. */
async function* linesOf(file: TextFile, endsWithLine = false): AsyncGenerator<readonly Line[]> {
  let rest = '';
  let line = 0;
  const linesIn = (parts: readonly string[]): Line[] => {
    const lines: Line[] = [];
    for (const part of parts) {
      line++;
      const text = part.trim();
      if (text !== '') lines.push({ text, line });
    }
    return lines;
  };
  for await (const chunk of file.chunks) {
    const parts = (rest + chunk).split('\n');
    rest = parts.pop() ?? '';
    yield linesIn(parts);
  }
  const last = linesIn([rest]);
  const [cut] = last;
  if (endsWithLine && cut !== undefined) {
    throw new UsageError(`${file.name}, line ${cut.line}: the file is cut off there, in the middle of a line`);
  }
  yield last;
}

export async function* jsonRecords(file: TextFile): AsyncGenerator<readonly Record[]> {
  let isArray: boolean | undefined;
  const all: string[] = [];
  for await (const lines of linesOf(file)) {
    isArray ??= lines[0]?.text.startsWith('[');
    // An array may be broken into lines anywhere: it is read as a whole.
    if (isArray === true) for (const { text } of lines) all.push(text);
    else yield lines.map(({ text, line }) => jsonRecord(text, `${file.name}, line ${line}`));
  }
  if (isArray !== true) return;
  const items = parsed(all.join('\n'), file.name) as unknown[];
  yield items.map((item, i) => recordOf(item, JSON.stringify(item), `${file.name}, record ${i + 1}`));
}

function jsonRecord(text: string, where: string): Record {
  return recordOf(parsed(text, where), text, where);
}

/** So many digits may be a number that is not exact. */
const LONG_NUMBER = /\d{16}/;

/** Long numbers stay as they are written: ids would lose their last digits. Looking at every field takes longer than reading them. */
function parsed(text: string, where: string): unknown {
  const keep = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
    typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source ?? '')
      ? context?.source
      : value;
  try {
    return LONG_NUMBER.test(text) ? JSON.parse(text, keep as Parameters<typeof JSON.parse>[1]) : JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${where} is no JSON: ${(error as Error).message}`);
  }
}

function recordOf(item: unknown, text: string, where: string): Record {
  if (typeof item !== 'object' || item === null || Array.isArray(item))
    throw new UsageError(`${where} is no JSON object`);
  const fields = new Map<string, string>();
  for (const [name, value] of Object.entries(item)) {
    if (value !== null) fields.set(tidy(name), typeof value === 'object' ? JSON.stringify(value) : String(value));
  }
  return { fields, text, where };
}

export async function* pairRecords(file: TextFile): AsyncGenerator<readonly Record[]> {
  for await (const lines of linesOf(file, true)) {
    yield lines.map(({ text, line }) => {
      const where = `${file.name}, line ${line}`;
      const [key = '', value = '', ...more] = text.split(/\s+/);
      if (more.length > 0) throw new UsageError(`${where}: a line has a key and a value, both in hex`);
      const fields = new Map([
        ['key', key],
        ['value', value],
      ]);
      return { fields, text, where };
    });
  }
}
