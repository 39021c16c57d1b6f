/**
 * Recognizes CSV rows that a person added for readers: units below the header, and totals. These are heuristics, so a
 * row is reported as likely only with more evidence than its label, which a record could have too.
 */

const TOTAL =
  /^\s*(?:(?:grand |sub-?)?totals?|sum|average|(?:gesamt|zwischen)?summe|gesamt|totale|totaal|somme|итого|合[計计]|总计)\s*(?:[:(]|$)/i;
/** A number, date, time or amount in any common notation. */
const NUMERIC = /^[\s(+\-\u2212\p{Sc}]*\d[\d\s.,'/:eE+\-)%\p{Sc}]*$/u;
/** A common unit, or anything in brackets. Other texts among numbers are more often missing values, such as `n/a`. */
const UNIT =
  /^\s*(?:[([].+[)\]]|(?:in )?(?:[%\p{Sc}]|°[CF]|[kmcµn]?(?:[gmlsVAW]|Wh|Hz|Pa)[²³23]?(?:\/[a-z]+[²³23]?)?|[kMGT]i?B|min|h|days|lbs?|ft|pcs|units|EUR|USD|GBP|CHF))\s*$/u;
/** The number of rows that the first row is compared with. */
const SAMPLE_ROWS = 20;
/** A longer cell is neither a label nor a number. */
const CELL_LENGTH_MAX = 64;
/** The memory of the rows that are kept for adding them up. A file that is larger was not finished by hand. */
const KEPT_BYTES_MAX = 16 * 1024 * 1024;
const CELL_BYTES = 32;
/** Each check reads all rows so far. */
const CHECKS_MAX = 100;

interface Row {
  readonly line: number;
  readonly cells: readonly string[];
}

type Report = (line: number, kind: 'units' | 'totals', isLikely: boolean) => void;

export class SummaryRows {
  readonly #report: Report;
  readonly #sample: Row[] = [];
  /** The rows before the latest that have no label, or none if they are too many. */
  #kept: Row[] = [];
  #keptBytes = 0;
  /** The position in `#kept` after the latest label, where a subtotal begins. */
  #groupStart = 0;
  #checks = 0;
  #last: (Row & { readonly hasLabel: boolean; readonly isRecord: boolean }) | undefined;

  constructor(report: Report) {
    this.#report = report;
  }

  /** `isRecord` means that the way in which the row is written marks it as data. */
  add(line: number, cells: readonly string[], isRecord: boolean): void {
    this.#retireLast();
    const hasLabel = isTotalLabel(cells.find(isFilled) ?? '');
    this.#last = { line, cells, hasLabel, isRecord };
    if (hasLabel || this.#sample.length === SAMPLE_ROWS) return;
    if (this.#sample.push({ line, cells: cells.map(shortened) }) === SAMPLE_ROWS) this.#checkUnits();
  }

  #retireLast(): void {
    const last = this.#last;
    if (last?.hasLabel === true) {
      this.#report(last.line, 'totals', !last.isRecord && this.#summedColumns(last, 2) > 0);
      this.#groupStart = this.#kept.length;
    } else if (last !== undefined && this.#keptBytes <= KEPT_BYTES_MAX) {
      for (const cell of last.cells) this.#keptBytes += CELL_BYTES + cell.length;
      if (this.#keptBytes <= KEPT_BYTES_MAX) this.#kept.push(last);
      else this.#kept = [];
    }
  }

  finish(): void {
    if (this.#sample.length < SAMPLE_ROWS) this.#checkUnits();
    const last = this.#last;
    if (last === undefined || this.#keptBytes === 0) return;
    const { line, cells, hasLabel, isRecord } = last;
    const numbers = cells.filter(isNumeric).length;
    // A label in any language, in a first column that otherwise holds numbers.
    const hasOddKey = isTextAmongNumbers(
      last,
      this.#sample.slice(1).filter((row) => row.line !== line),
      0,
    );
    const isMarked = hasOddKey || cells.some(isTotalLabel) || !isFilled(cells[0] ?? '');
    const isLikely =
      (hasLabel && cells.filter(isFilled).length === numbers + 1) ||
      (isMarked ? this.#summedColumns(last, 2) > 0 : numbers > 0 && this.#summedColumns(last, 3, 10) === numbers);
    if (isLikely || hasLabel || hasOddKey) this.#report(line, 'totals', isLikely && !isRecord);
  }

  /** Counts the cells of at least `amountMin` that are the sum of `rowsMin` or more numbers above them. */
  #summedColumns({ cells }: Row, rowsMin: number, amountMin = Number.MIN_VALUE): number {
    if (++this.#checks > CHECKS_MAX) return 0;
    const groups = this.#groupStart === 0 ? [this.#kept] : [this.#kept, this.#kept.slice(this.#groupStart)];
    const isSum = (rows: readonly Row[], column: number, point: string): boolean => {
      const total = amountOf(cells[column], point);
      const amounts = rows.map((row) => amountOf(row.cells[column], point)).filter((amount) => amount !== 0);
      const sum = amounts.reduce((a, b) => a + b, 0);
      // Each amount may have been rounded to cents.
      const tolerance = amounts.every(Number.isInteger) ? 0 : Math.min(0.005 * amounts.length, Math.abs(sum) / 1000);
      return amounts.length >= rowsMin && Math.abs(total) >= amountMin && Math.abs(total - sum) <= tolerance;
    };
    return cells.filter(
      (cell, column) => isNumeric(cell) && groups.some((rows) => isSum(rows, column, '.') || isSum(rows, column, ',')),
    ).length;
  }

  /** A row of units has no numbers, and has text in a column that otherwise holds numbers. */
  #checkUnits(): void {
    const [first, ...others] = this.#sample;
    if (first === undefined || first.cells.some(isNumeric)) return;
    const texts = first.cells.filter((_, column) => isTextAmongNumbers(first, others, column));
    if (texts.length > 0)
      this.#report(
        first.line,
        'units',
        texts.some((text) => UNIT.test(text)),
      );
  }
}

function isTextAmongNumbers({ cells }: Row, others: readonly Row[], column: number): boolean {
  const cell = cells[column] ?? '';
  const rest = others.map((row) => row.cells[column] ?? '').filter(isFilled);
  return isFilled(cell) && !isNumeric(cell) && rest.length > 0 && rest.every(isNumeric);
}

/** Reads a number in any common notation whose decimal separator is `point`. Returns 0 for any other cell. */
function amountOf(cell: string | undefined, point: string): number {
  if (cell === undefined || !isNumeric(cell) || /\d[-/:eE]\d/.test(cell)) return 0;
  const digits = cell.replace(/\D/g, (character) => (character === point ? '.' : ''));
  return (/[-(\u2212]/.test(cell) ? -Number(digits) : Number(digits)) || 0;
}

/** Whether a cell is a word such as "Total". */
export function isTotalLabel(cell: string): boolean {
  return TOTAL.test(shortened(cell));
}

function shortened(cell: string): string {
  return cell.length > CELL_LENGTH_MAX ? '...' : cell;
}

function isFilled(cell: string): boolean {
  return cell.trim() !== '';
}

export function isNumeric(cell: string): boolean {
  return NUMERIC.test(shortened(cell));
}
