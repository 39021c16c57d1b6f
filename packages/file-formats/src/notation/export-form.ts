/**
 * Recognizes a CSV file that `tessera export --table` could have written, byte for byte. Before `SINCE.unambiguousExports`,
 * an export did not quote the text `NULL`, which therefore had two readings.
 */

import type { CsvLayout } from '../formats/csv-records.ts';
import { quoted } from '../formats/export-encoder.ts';
import { baseType, NULL_TEXT } from '../formats/table-values.ts';

const INTEGER = /^-?\d+$/;
const FORMS: Readonly<Record<string, RegExp>> = {
  int: INTEGER,
  bigint: INTEGER,
  duration: INTEGER,
  decimal: /^-?\d+(\.\d+)?$/,
  real: /^-?\d+(\.\d*[1-9]|\.\d{3}0)?(e[+-]\d+)?$/,
  boolean: /^(true|false)$/,
  bytes: /^[\dA-F]*$/i,
  date: /^\d{4}-\d\d-\d\d$/,
  datetime: /^[\d-]{10}T[\d:.]{12}Z$/,
};

export function isExportLayout({ separator, hasCr }: CsvLayout): boolean {
  return hasCr && (separator === ',' || separator === '\t');
}

export function isExportCell(column: string, text: string, type: string, isQuoted: boolean): boolean {
  // An empty string has quotes, and so has a row that equals the header.
  if (text === '' || text === column) return true;
  if (isQuoted !== (quoted(text) !== text)) return false;
  if (baseType(type) === 'json') return text === 'null' || !NULL_TEXT.test(text);
  return FORMS[baseType(type)]?.test(text) ?? true;
}
