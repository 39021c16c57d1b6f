/** The file formats of `tessera import` and `tessera export`, and how a file name selects one. */

export const FORMATS = ['csv', 'tsv', 'jsonl', 'json', 'pairs'] as const;
export type Format = (typeof FORMATS)[number];

/**
 * How a field of a CSV or TSV file protects separators and line breaks: with quotes as in RFC 4180, with backslashes as in
 * the text formats of PostgreSQL and MySQL, with both as in MySQL's CSV, or not at all as in SQLite's list mode.
 */
export const QUOTINGS = ['quotes', 'backslash', 'both', 'none'] as const;
export type Quoting = (typeof QUOTINGS)[number];

/** MySQL and SQLite write a CR as it is, so at the end of a row it looks like a part of CRLF. */
export const LINE_ENDINGS = ['lf', 'crlf'] as const;
export type LineEnding = (typeof LINE_ENDINGS)[number];

export function hasEscapes(quoting: Quoting | undefined): boolean {
  return quoting === 'backslash' || quoting === 'both';
}

const EXTENSIONS: ReadonlyMap<string, Format> = new Map([
  ...FORMATS.map((format) => [format, format] as const),
  ['tab', 'tsv'],
  ['ndjson', 'jsonl'],
]);

/** Returns undefined if the extension names no format. A trailing `.gz` or `.zst` is ignored. */
export function formatOfName(path: string): Format | undefined {
  return EXTENSIONS.get(/\.(\w+?)(?:\.gz|\.zst)?$/.exec(path.toLowerCase())?.[1] ?? '');
}

/**
 * A spreadsheet evaluates a cell that starts with one of these characters, unless an apostrophe precedes it. Cells that
 * already have such apostrophes get one more, which makes the escape reversible.
 */
const FORMULA = /^'*[=+\-@\t\r]/;

export function escapeFormula(cell: string): string {
  return FORMULA.test(cell) ? `'${cell}` : cell;
}

export function unescapeFormula(cell: string): string {
  return cell.startsWith("'") && FORMULA.test(cell) ? cell.slice(1) : cell;
}
