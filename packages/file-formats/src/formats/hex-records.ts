/** Reads `.pairs` files, in which each line has a key and a value in hexadecimal, separated by a space. */
import type { SourceRecord } from './records.ts';
import type { Parser, TextFile } from './text-file.ts';

/** Whether `head` is the beginning of a file that `tessera export` wrote in this format. */
export function looksLikeHexPairs(head: string): boolean {
  return head === '' || /^[0-9a-f]+ [0-9a-f]*(?:[\r\n]|$)/i.test(head);
}

export class HexParser implements Parser<SourceRecord> {
  line = 1;
  readonly oversizeHint = 'Check that the file has one key-value pair per line';
  readonly #file: TextFile;
  readonly #isSkipped: (line: number) => boolean;

  constructor(file: TextFile, isSkipped: (line: number) => boolean) {
    this.#file = file;
    this.#isSkipped = isSkipped;
  }

  parse(text: string, isLast: boolean, records: SourceRecord[]): number {
    let start = 0;
    for (const { index, 0: lineBreak } of text.matchAll(/\r\n|\n|\r/g)) {
      if (lineBreak === '\r' && index + 1 === text.length && !isLast) break;
      const line = this.line++;
      const [key = '', value = '', extra] = text.slice(start, index).trim().split(/\s+/, 3);
      start = index + lineBreak.length;
      if (key === '' || this.#isSkipped(line)) continue;
      if (extra !== undefined) throw this.#file.error(line, 'expected a key and a value in hexadecimal');
      records.push({ fields: new Map(Object.entries({ key, value })), line });
    }
    // A truncated value would still be valid hexadecimal, so only the missing line break reveals it.
    if (isLast && text.slice(start).trim() !== '') {
      throw this.#file.error(this.line, 'the file is truncated in the middle of this line');
    }
    return start;
  }
}
