/**
 * Recognizes CSV rows that a person added for readers: units below the header, and totals. These are heuristics, so
 * such a row is reported but still imported.
 */

const TOTAL =
  /^\s*(?:(?:grand |sub-?)?totals?|sum|average|(?:gesamt|zwischen)?summe|gesamt|totale|totaal|somme|итого|合[計计]|总计)\s*(?:[:(]|$)/i;
/** A number, date, time or amount in any common notation. */
const NUMERIC = /^[\s(+\-\u2212\p{Sc}]*\d[\d\s.,'/:eE+\-)%\p{Sc}]*$/u;
/** The number of rows that the first row is compared with. */
const SAMPLE_ROWS = 20;
/** A longer cell is neither a label nor a number. */
const CELL_LENGTH_MAX = 64;

interface Row {
  readonly line: number;
  readonly cells: readonly string[];
}

export class SummaryRows {
  readonly #report: (line: number, kind: 'units' | 'totals') => void;
  readonly #sample: Row[] = [];
  /** The latest row, unless it has been reported. */
  #last: Row | undefined;

  constructor(report: (line: number, kind: 'units' | 'totals') => void) {
    this.#report = report;
  }

  add(line: number, cells: readonly string[]): void {
    const row = { line, cells: this.#sample.length < SAMPLE_ROWS ? cells.map(shortened) : cells };
    if (TOTAL.test(shortened(cells.find(isFilled) ?? ''))) {
      this.#last = undefined;
      this.#report(line, 'totals');
      return;
    }
    this.#last = row;
    if (this.#sample.length < SAMPLE_ROWS && this.#sample.push(row) === SAMPLE_ROWS) this.#checkUnits();
  }

  finish(): void {
    if (this.#sample.length < SAMPLE_ROWS) this.#checkUnits();
    const last = this.#last;
    const earlier = this.#sample.slice(1).filter((row) => row !== last);
    // A label in any language, in a first column that otherwise holds numbers.
    if (last !== undefined && isTextAmongNumbers(last, earlier, 0)) this.#report(last.line, 'totals');
  }

  /** A row of units has no numbers, and has text in a column that otherwise holds numbers. */
  #checkUnits(): void {
    const [first, ...others] = this.#sample;
    if (first === undefined || first.cells.some(isNumeric)) return;
    if (first.cells.some((_, column) => isTextAmongNumbers(first, others, column))) this.#report(first.line, 'units');
  }
}

function isTextAmongNumbers({ cells }: Row, others: readonly Row[], column: number): boolean {
  const cell = cells[column] ?? '';
  const rest = others.map((row) => row.cells[column] ?? '').filter(isFilled);
  return isFilled(cell) && !isNumeric(cell) && rest.length > 0 && rest.every(isNumeric);
}

function shortened(cell: string): string {
  return cell.length > CELL_LENGTH_MAX ? '...' : cell;
}

function isFilled(cell: string): boolean {
  return cell.trim() !== '';
}

function isNumeric(cell: string): boolean {
  return NUMERIC.test(shortened(cell));
}
