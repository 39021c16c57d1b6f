/**
 * Encodes key-value pairs in the formats of `tessera export`. Without `--columns`, `tessera import` restores every
 * byte.
 */
import { TesseraError, toHex, UsageError } from '@tessera/base';
import { fieldText, isJsonObject, parseKeepingNumbers } from './exact-json.ts';
import { escapeFormula, type Format } from './formats.ts';
import { shown, shownNames } from './records.ts';

/** The number of field names that are remembered for the message about an unknown column. */
const FIELD_NAMES_MAX = 21;
const NUMBER = /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

export interface EncoderOptions {
  readonly columns?: readonly string[] | undefined;
  readonly escapeFormulas: boolean;
  readonly bom?: boolean | undefined;
}

export interface Encoder {
  readonly header: string;
  encode(key: Uint8Array, value: Uint8Array): string;
  /** Returns the end of the file. Throws if the export as a whole is wrong. */
  finish(): string;
}

export function createEncoder(format: Format, options: EncoderOptions): Encoder {
  if (format === 'csv' || format === 'tsv') return new CsvEncoder(format === 'csv' ? ',' : '\t', options);
  if (options.columns !== undefined || options.bom === true || !options.escapeFormulas) {
    throw new UsageError(
      `--columns, --bom and --no-escape-formulas apply only to CSV and TSV, but the format is ${format}: use --format csv`,
    );
  }
  if (format === 'pairs') {
    return { header: '', encode: (key, value) => `${toHex(key)} ${toHex(value)}\n`, finish: () => '' };
  }
  const object = (key: Uint8Array, value: Uint8Array): string =>
    JSON.stringify({ key: decodeExportedText(key, key), value: decodeExportedText(value, key) });
  if (format === 'jsonl') return { header: '', encode: (key, value) => `${object(key, value)}\n`, finish: () => '' };
  let count = 0;
  return {
    header: '[',
    encode: (key, value) => `${count++ === 0 ? '' : ','}\n${object(key, value)}`,
    finish: () => '\n]\n',
  };
}

class CsvEncoder implements Encoder {
  readonly header: string;
  readonly #separator: string;
  readonly #options: EncoderOptions;
  /** The header without a byte order mark. */
  readonly #names: string;
  /** The requested columns that no value has had so far. */
  readonly #unseen: Set<string>;
  readonly #fieldNames = new Set<string>();
  #objects = 0;

  constructor(separator: string, options: EncoderOptions) {
    this.#separator = separator;
    this.#options = options;
    this.#unseen = new Set(options.columns);
    this.#names = this.#row(['key', ...(options.columns ?? ['value'])].map((name) => this.#text(name)));
    this.header = `${options.bom === true ? '\ufeff' : ''}${this.#names}`;
  }

  encode(keyBytes: Uint8Array, valueBytes: Uint8Array): string {
    const [key, value] = [decodeExportedText(keyBytes, keyBytes), decodeExportedText(valueBytes, keyBytes)];
    const { columns } = this.#options;
    // A negative number is not a formula.
    const cells = columns ? this.#fields(key, value, columns) : [NUMBER.test(value) ? value : this.#text(value)];
    const row = this.#row([this.#text(key), ...cells]);
    // Quotes distinguish this record from a repeated header.
    return row === this.#names ? `"key"${row.slice('key'.length)}` : row;
  }

  #fields(key: string, value: string, columns: readonly string[]): string[] {
    try {
      const item = parseKeepingNumbers(value, () => true);
      if (isJsonObject(item)) return this.#cellsOf(item, columns);
    } catch (error) {
      if (error instanceof RangeError) {
        throw new TesseraError('CLI:NotText', `the value of key ${shown(key)} is nested too deeply for --columns`);
      }
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw new UsageError(
      `the value of key ${shown(key)} is not a JSON object: omit --columns, or select the objects with --prefix`,
    );
  }

  #cellsOf(item: Readonly<Record<string, unknown>>, columns: readonly string[]): string[] {
    this.#objects++;
    if (this.#unseen.size > 0) {
      for (const name of Object.keys(item)) {
        this.#unseen.delete(name);
        if (this.#fieldNames.size < FIELD_NAMES_MAX) this.#fieldNames.add(name);
      }
    }
    return columns.map((column) => {
      const field = Object.hasOwn(item, column) ? item[column] : undefined;
      return typeof field === 'string' ? this.#text(field) : (fieldText(field) ?? '');
    });
  }

  #text(cell: string): string {
    return this.#options.escapeFormulas ? escapeFormula(cell) : cell;
  }

  #row(cells: readonly string[]): string {
    // A second quoted field shows that the lines of the first are not rows between stray quotes.
    const hasLines = cells.some((cell) => cell.includes('\r'));
    return `${cells.map(hasLines ? enclosed : quoted).join(this.#separator)}\r\n`;
  }

  finish(): string {
    if (this.#objects > 0 && this.#unseen.size > 0) {
      throw new UsageError(
        `no exported value has the field ${shownNames(this.#unseen)}: check --columns. The values have ${shownNames(this.#fieldNames)}`,
      );
    }
    return '';
  }
}

/** Quotes a cell that has any common separator, because a spreadsheet may split at that separator too. */
export function quoted(cell: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: an unquoted Ctrl-Z marks the end of a DOS file.
  return /[",\r\n;\t\x1a]|^\s|\s$/.test(cell) ? enclosed(cell) : cell;
}

function enclosed(cell: string): string {
  return `"${cell.replaceAll('"', '""')}"`;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decodeExportedText(bytes: Uint8Array, key: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    const what = bytes === key ? 'the key' : 'the value of key';
    throw new TesseraError('CLI:NotText', `${what} ${toHex(key)} is not UTF-8 text: export it with --format pairs`);
  }
}
