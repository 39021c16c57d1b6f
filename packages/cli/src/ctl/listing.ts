/** Streams lists of any length to the output, in columns or as JSON. */
import { visible } from '@tessera/base';
import stringWidth from 'string-width';
import { json, print, terminal } from '../common/terminal.ts';

/** The number of rows that are buffered to determine the column widths. */
const MEASURED_ROWS = 1000;
/** A longer cell shifts the rest of its own row instead of widening the column. */
const PADDED_WIDTH_MAX = 80;

function widthOf(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : stringWidth(text);
}

class TablePrinter {
  readonly #widths: number[];

  constructor(headings: readonly string[]) {
    this.#widths = headings.map(widthOf);
  }

  format(rows: readonly (readonly string[])[]): string {
    const cells = rows.map((row) => row.map(visible));
    for (const row of cells) {
      for (const [i, cell] of row.entries()) {
        this.#widths[i] = Math.max(this.#widths[i] ?? 0, Math.min(widthOf(cell), PADDED_WIDTH_MAX));
      }
    }
    return cells.map((row) => this.#line(row)).join('\n');
  }

  #line(row: readonly string[]): string {
    const padded = row.map((cell, i) => cell + ' '.repeat(Math.max(0, (this.#widths[i] ?? 0) - widthOf(cell))));
    return padded.join('  ').trimEnd();
  }
}

/** Formats rows under headings. Each column is as wide as its widest cell. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  return new TablePrinter(headings).format([headings, ...rows]);
}

/** Prints a table row by row; resolves with the number of rows. */
export async function printTable(headings: readonly string[], rows: AsyncIterable<readonly string[]>): Promise<number> {
  const printer = new TablePrinter(headings);
  let waiting: (readonly string[])[] = [headings];
  let count = 0;
  for await (const row of rows) {
    waiting.push(row);
    count++;
    if (waiting.length < MEASURED_ROWS) continue;
    print(printer.format(waiting));
    waiting = [];
  }
  if (waiting.length > 0) print(printer.format(waiting));
  return count;
}

/** Prints a JSON array item by item. The output is identical to that of {@link json} for the whole array. */
export class JsonArrayPrinter {
  #count = 0;

  add(item: unknown): void {
    terminal.out(`${this.#count++ === 0 ? '[' : ','}\n${json(item).replace(/^/gm, '  ')}`);
  }

  end(): void {
    terminal.out(this.#count === 0 ? '[]\n' : '\n]\n');
  }
}

export async function printJsonArray(items: AsyncIterable<unknown>): Promise<void> {
  const printer = new JsonArrayPrinter();
  for await (const item of items) printer.add(item);
  printer.end();
}

export async function* mapped<T, U>(items: AsyncIterable<T>, map: (item: T) => U): AsyncGenerator<U> {
  for await (const item of items) yield map(item);
}
