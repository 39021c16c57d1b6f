/**
 * Notices a file that parses as CSV, but may be in the text format of a database, where a backslash is an escape and a
 * quote is data. Spreadsheets and `tessera export` end their lines with CRLF, so their files are never in doubt.
 */
import type { CsvLayout } from '../formats/csv-records.ts';
import type { Cell, Report } from './choices.ts';
import { ESCAPED_NULL } from './null-marker.ts';

const ESCAPE = /\\[\\0bfnrtvZ",\n]|\\$/g;
/** In its CSV format, MySQL escapes only these. A backslash at the end has escaped what was read as a closing quote. */
const MYSQL_ESCAPE = /\\[\\0\n"]|\\$/g;

export class QuotingDoubt {
  #escaped: Cell | undefined;
  #needlesslyQuoted: Cell | undefined;
  /** Whether a backslash is followed by something that no database escapes. */
  #hasPlainBackslash = false;
  /** Whether MySQL could have written all cells, which never doubles a quote. */
  #fitsMysql = true;

  observe(cell: Cell, isQuoted: boolean, separator: string): void {
    const { text } = cell;
    if (isQuoted && !/["\r\n]/.test(text) && !text.includes(separator) && text !== ESCAPED_NULL) {
      this.#needlesslyQuoted ??= cell;
    }
    if (isQuoted && text.replaceAll('\\"', '').includes('"')) this.#fitsMysql = false;
    if (!text.includes('\\') || text === ESCAPED_NULL) return;
    if (!(isQuoted || text.includes('"')) || text.replace(MYSQL_ESCAPE, '').includes('\\')) this.#fitsMysql = false;
    if (text.replace(ESCAPE, '').includes('\\')) this.#hasPlainBackslash = true;
    else this.#escaped ??= cell;
  }

  decide({ separator, hasQuotedHeader }: CsvLayout, hasEscapedNull: boolean, report: Report): void {
    const isText = separator === '\t' || separator === '|';
    const escaped =
      this.#hasPlainBackslash || !(separator === '\t' || hasEscapedNull || this.#fitsMysql) ? undefined : this.#escaped;
    if (escaped !== undefined) {
      const readings = `an escape (--quoting ${isText ? 'backslash' : 'both'}) or data (--quoting quotes)`;
      report('--quoting', escaped, `whose backslash could be ${readings}. Choose with that option`);
    } else if (isText && !hasQuotedHeader && this.#needlesslyQuoted !== undefined) {
      const readings = `enclose it (--quoting quotes) or be data (--quoting ${separator === '\t' ? 'backslash' : 'none'})`;
      report('--quoting', this.#needlesslyQuoted, `in quotes that could ${readings}. Choose with that option`);
    }
  }
}
