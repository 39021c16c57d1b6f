/**
 * Notices a quoted field that may be whole rows between two quotes that are data, such as inch marks. A program that only
 * joins fields writes such a file, and RFC 4180 reads it without an error.
 */
import type { CsvRow } from './csv-rows.ts';

const DIGITS = /^\s*\d+\s*$/;

/** Whether every line of a row would be a record of its own, and nothing shows that the writer quotes fields. */
export function mayHaveStrayQuotes({ cells, isQuoted }: CsvRow, header: CsvRow, separator: string): boolean {
  const at = isQuoted.indexOf(true);
  const cell = cells[at];
  if (cell === undefined || !/[\r\n]/.test(cell) || !cell.includes(separator)) return false;
  if (isQuoted.lastIndexOf(true) !== at || header.isQuoted.includes(true) || cell.includes('"')) return false;
  // A spreadsheet ends rows with CRLF, and the lines of a cell with LF.
  if (header.endsWithCr !== cell.includes('\r')) return false;
  const isProse = /[,;]/.test(separator) && cell.split(separator).every((part, i) => i === 0 || part.startsWith(' '));
  if (isProse && header.spacedCells === 0) return false;
  const lines = cells.join(separator).split(/[\r\n]+/);
  const isNumbered = at > 0 && DIGITS.test(cells[0] ?? '');
  return lines.every((line) => {
    const fields = line.split(separator, cells.length + 1);
    return fields.length === cells.length && (!isNumbered || DIGITS.test(fields[0] ?? ''));
  });
}
