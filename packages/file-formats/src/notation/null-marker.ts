/**
 * Decides which text means null in a CSV file. A file has one null marker. A column that holds no text shows which,
 * because no marker is one of its values. A text column could hold any of them, so it follows the other columns.
 */
import { shown } from '../formats/records.ts';
import { baseType, NULL_TEXT } from '../formats/table-values.ts';
import type { Cell, Report } from './choices.ts';

/** MySQL and PostgreSQL write this marker in their text formats, in which no value can look like it. */
export const ESCAPED_NULL = '\\N';
const USUAL_MARKERS = ['', ESCAPED_NULL, 'NULL'];

export class NullMarker {
  readonly #given: string | undefined;
  readonly #hasEscapes: boolean;
  readonly #report: Report;
  /** The markers that are certain, each with whether the file quotes it. */
  readonly #found = new Map<string, { readonly cell: Cell; readonly isQuoted: boolean }>();
  /** For each possible marker, the first cell of a text column that it would make null. */
  readonly #doubtful = new Map<string, Cell>();
  #marker = '';
  #mayBeQuoted = false;

  constructor(given: string | undefined, hasEscapes: boolean, report: Report) {
    this.#given = given;
    this.#hasEscapes = hasEscapes;
    this.#report = report;
  }

  /** Whether the file may be that of a database which writes `\N`. */
  get hasEscapedNull(): boolean {
    return this.#given === ESCAPED_NULL || this.#found.has(ESCAPED_NULL) || this.#doubtful.has(ESCAPED_NULL);
  }

  /** The first empty field of a text column, if nothing shows that it is null. */
  get unprovenEmpty(): Cell | undefined {
    return this.#given === undefined && this.#found.size === 0 ? this.#doubtful.get('') : undefined;
  }

  /** Returns true if the cell needs no further checks, because it is null or text. */
  observe(cell: Cell, type: string, isQuoted: boolean): boolean {
    const base = baseType(type);
    const text = base === 'text' ? cell.text : cell.text.trim();
    if (text !== this.#given && !NULL_TEXT.test(text)) return base === 'text';
    const isNullable = type.endsWith('?');
    const isString = base === 'text' || (base === 'bytes' && text === '');
    if (isString && !(this.#hasEscapes && text === ESCAPED_NULL && !isQuoted)) {
      const mayBeNull = !isQuoted && (isNullable || text === ESCAPED_NULL);
      if (mayBeNull && !this.#doubtful.has(text)) this.#doubtful.set(text, cell);
    } else if (!(base === 'json' && text === 'null')) {
      // A generated column is empty in any file, whatever its null marker is.
      if ((isNullable || text !== '') && !this.#found.has(text)) this.#found.set(text, { cell, isQuoted });
    }
    return true;
  }

  /** Reports a file in which two markers are possible, if they read a cell differently. */
  decide(): void {
    const [given, found] = [this.#given, this.#found];
    const usual = USUAL_MARKERS.slice(this.#hasEscapes ? 1 : 0);
    const possible = given !== undefined ? [given] : found.size > 0 ? [...found.keys()] : usual;
    this.#marker = possible[0] as string;
    this.#mayBeQuoted = this.#marker !== '' && found.get(this.#marker)?.isQuoted === true;
    for (const [marker, { cell }] of given === undefined ? [] : found) {
      if (marker !== given && marker !== '')
        this.#report('--null', cell, `but the null marker is ${shown(given ?? '')}`);
    }
    // Without any evidence, an empty field is null.
    const disputed = possible.find((marker) => this.#doubtful.has(marker) && (marker !== '' || found.size > 0));
    if (possible.length === 1 || disputed === undefined) return;
    const other = possible.find((marker) => marker !== disputed);
    const readings = `null (--null '${disputed}') or text (--null '${other}')`;
    this.#report('--null', this.#doubtful.get(disputed) as Cell, `which could be ${readings}. Choose with that option`);
  }

  /** Returns the text of a field, or undefined if it is null. */
  read(text: string, type: string, isQuoted: boolean): string | undefined {
    if (isQuoted && !this.#mayBeQuoted) return text;
    const isString = type.startsWith('text') || type.startsWith('bytes');
    return (isString ? text === this.#marker : text === '' || text.trim() === this.#marker) ? undefined : text;
  }
}
