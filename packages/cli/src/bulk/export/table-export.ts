/**
 * `tessera export --table` writes the rows of one snapshot in primary key order. `tessera import` restores every value.
 */

import { formatSize, plural } from '@tessera/base';
import type { Columns } from '@tessera/client';
import {
  type EncoderOptions,
  escapeFormula,
  type Format,
  formatOfName,
  isTotalLabel,
  quoted,
  shown,
  shownNames,
} from '@tessera/file-formats';
import { baseType, formatField, jsonRow, NULL_TEXT } from '@tessera/file-formats/table-values';
import { existingTable } from '../../common/existing-table.ts';
import { UsageError } from '../../common/failure.ts';
import { terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase } from '../database.ts';
import { progressBar } from '../progress.ts';
import { OutputFile } from './output-file.ts';

interface TableExportOptions extends DatabaseOptions, EncoderOptions {
  readonly format?: Format;
}

interface RowEncoder {
  readonly header: string;
  encode(row: Readonly<Record<string, unknown>>): string;
  readonly footer: string;
}

export async function exportTable(name: string, path: string, options: TableExportOptions): Promise<void> {
  const format = options.format ?? formatOfName(path) ?? 'jsonl';
  if (format === 'pairs')
    throw new UsageError('a table cannot be exported as pairs: use --format csv, tsv, jsonl or json');
  if (format.startsWith('json') && (options.bom === true || !options.escapeFormulas)) {
    throw new UsageError(`--bom and --no-escape-formulas apply only to CSV and TSV, but the format is ${format}`);
  }
  await withDatabase(
    { ...options, detectFor: 'transactional' },
    async (client, signal) => {
      const table = await existingTable(client, name);
      const { definition } = await table.describe();
      const columns = pickColumns(definition.columns, options.columns);
      const encoder =
        format === 'csv' || format === 'tsv' ? csvEncoder(columns, format, options) : jsonEncoder(columns, format);
      let query = table.select(...Object.keys(columns));
      for (const column of [definition.primaryKey].flat()) query = query.orderBy(column);
      const file = new OutputFile(path);
      const bar = progressBar('export');
      let [rows, bytes] = [0, 0];
      const write = async (text: string): Promise<void> => {
        bytes += Buffer.byteLength(text);
        await file.write(text);
        bar.update({ done: rows, total: rows, bytes });
      };
      try {
        await write(encoder.header);
        for await (const page of query.pages()) {
          signal.throwIfAborted();
          rows += page.length;
          await write(page.map(encoder.encode).join(''));
        }
        await write(encoder.footer);
        await file.finish();
      } finally {
        bar.stop();
        file.discard();
      }
      terminal.err(`${plural(rows, 'row')}, ${formatSize(bytes)}\n`);
      if (rows === 0) terminal.err(`warning: the table ${shown(name)} has no rows, so nothing was exported\n`);
    },
    'nothing was exported',
  );
}

function pickColumns(all: Columns, names: readonly string[] = Object.keys(all)): Columns {
  const unknown = names.find((name) => !Object.hasOwn(all, name));
  if (unknown === undefined) return Object.fromEntries(names.map((name) => [name, all[name]])) as Columns;
  throw new UsageError(
    `--columns: there is no column ${shown(unknown)}. The table has ${shownNames(Object.keys(all))}`,
  );
}

function jsonEncoder(columns: Columns, format: 'json' | 'jsonl'): RowEncoder {
  if (format === 'jsonl')
    return { header: '', encode: (row) => `${JSON.stringify(jsonRow(row, columns))}\n`, footer: '' };
  let count = 0;
  return {
    header: '[',
    encode: (row) => `${count++ === 0 ? '' : ','}\n${JSON.stringify(jsonRow(row, columns))}`,
    footer: '\n]\n',
  };
}

/** As in PostgreSQL, null is an empty field, and a text that looks like a null marker has quotes. */
function csvEncoder(columns: Columns, format: 'csv' | 'tsv', { escapeFormulas, bom }: EncoderOptions): RowEncoder {
  const lineOf = (cells: readonly string[]): string => `${cells.join(format === 'csv' ? ',' : '\t')}\r\n`;
  const types = Object.entries(columns);
  const names = types.map(([name]) => quoted(escapeFormulas ? escapeFormula(name) : name));
  const header = lineOf(names);
  let hasCertainPoint = false;
  /** `1.234` could be a thousand. One number that has no other reading decides the notation of the whole file. */
  const numberOf = (text: string): string => {
    if (hasCertainPoint || !text.includes('.')) return text;
    hasCertainPoint = true;
    return /^-?[1-9]\d{0,2}\.\d{3}$/.test(text) ? `${text}0` : text;
  };
  const encode: RowEncoder['encode'] = (row) => {
    const cells = types.map(([name, type]) => {
      const text = formatField(row[name], type);
      if (text === undefined) return '';
      if (type.startsWith('real') || type.startsWith('decimal')) return numberOf(text);
      if (baseType(type) !== 'json' && NULL_TEXT.test(text)) return `"${text}"`;
      return quoted(escapeFormulas && baseType(type) === 'text' ? escapeFormula(text) : text);
    });
    // Quotes distinguish a row from a repeated header, from totals, and from rows between stray quotes.
    const isAmbiguous =
      lineOf(cells) === header ||
      cells.some((cell) => cell.includes('\r') || isTotalLabel(cell.startsWith('"') ? cell.slice(1, -1) : cell));
    return lineOf(
      isAmbiguous ? cells.map((cell) => (cell === '' || cell.startsWith('"') ? cell : `"${cell}"`)) : cells,
    );
  };
  return { header: `${bom === true ? '\ufeff' : ''}${header}`, encode, footer: '' };
}
