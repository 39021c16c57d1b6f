/**
 * Reads JSON records: a sequence of objects (JSON Lines, with any line endings) or one array of objects. Objects are
 * delimited by counting brackets and parsed one at a time, so an array of any size needs the memory of one record.
 */
import { fieldText, hasRepeatedName, parseKeepingNumbers, REPEATED_NAME } from './exact-json.ts';
import { type SourceRecord, shown } from './records.ts';
import { tidy } from './template.ts';
import { lineBreaksIn, type Parser, type TextFile } from './text-file.ts';

/** `JSON.stringify` and revivers are recursive. This depth is far from overflowing the stack. */
const DEPTH_MAX = 1000;
/** A number that a double may not hold exactly: 16 or more digits, or an extreme exponent. */
const INEXACT_NUMBER = /\d[\d.]{15}|\d[eE][+-]?\d{3}/;

const [LF, CR, QUOTE, BACKSLASH] = [0x0a, 0x0d, 0x22, 0x5c];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];

type State = 'start' | 'lines' | 'arrayStart' | 'afterItem' | 'afterComma' | 'end';

/** For each state, the state that each permitted character leads to. `{` stands for a whole object. */
const TRANSITIONS: Readonly<Record<State, Readonly<Record<string, State>>>> = {
  start: { '{': 'lines', '[': 'arrayStart' },
  lines: { '{': 'lines' },
  arrayStart: { '{': 'afterItem', ']': 'end' },
  afterItem: { ',': 'afterComma', ']': 'end' },
  afterComma: { '{': 'afterItem' },
  end: {},
};

export class JsonParser implements Parser<SourceRecord> {
  line = 1;
  readonly oversizeHint = 'Check that line for a missing quote or brace';
  readonly #file: TextFile;
  readonly #isSkipped: (line: number) => boolean;
  #state: State = 'start';

  constructor(file: TextFile, isSkipped: (line: number) => boolean) {
    this.#file = file;
    this.#isSkipped = isSkipped;
  }

  parse(text: string, isLast: boolean, records: SourceRecord[]): number {
    let at = 0;
    while (at < text.length) {
      const end = this.#token(text, at, isLast, records);
      if (end === undefined) break;
      at = end;
    }
    if (isLast && !['start', 'lines', 'end'].includes(this.#state)) {
      throw this.#file.error(this.line, 'the JSON array is not closed. The file may be truncated');
    }
    return at;
  }

  /** Consumes a whitespace character, a punctuation mark or an object. Returns undefined if more text is needed. */
  #token(text: string, at: number, isLast: boolean, records: SourceRecord[]): number | undefined {
    const character = text[at] as string;
    if (character === '\r' && at + 1 === text.length && !isLast) return undefined;
    if (character === '\n' || (character === '\r' && text[at + 1] !== '\n')) this.line++;
    if (character === '\n' || character.trim() === '' || this.#isSkipped(this.line)) return at + 1;
    const next = TRANSITIONS[this.#state][character];
    if (next === undefined) {
      const expected = Object.keys(TRANSITIONS[this.#state]).map((one) => (one === '{' ? 'a JSON object' : `"${one}"`));
      const found = shown(text.slice(at, at + 20).split(/[\r\n]/)[0] ?? '');
      throw this.#file.error(this.line, `expected ${expected.join(' or ') || 'the end of the file'}, found ${found}`);
    }
    const end = character === '{' ? this.#objectEnd(text, at) : at + 1;
    if (end === undefined && isLast) throw this.#file.error(this.line, 'invalid JSON: the object is not closed');
    if (end === undefined) return undefined;
    if (character === '{') records.push(this.#record(text.slice(at, end), next === 'lines'));
    this.#state = next;
    return end;
  }

  #objectEnd(text: string, start: number): number | undefined {
    let depth = 0;
    for (let at = start; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) at = this.#closingQuote(text, at);
      else if (code === OPEN_OBJECT || code === OPEN_ARRAY) depth++;
      else if ((code === CLOSE_OBJECT || code === CLOSE_ARRAY) && --depth === 0) return at + 1;
      if (depth > DEPTH_MAX) throw this.#file.error(this.line, `the JSON is nested more than ${DEPTH_MAX} levels deep`);
    }
    return undefined;
  }

  #closingQuote(text: string, open: number): number {
    for (let at = open + 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) return at;
      if (code === BACKSLASH) at++;
      else if (code === LF || code === CR) throw this.#file.error(this.line, 'invalid JSON: a string is not closed');
    }
    return text.length;
  }

  /** A JSON line is stored as it was written. An array item or a multi-line object loses its indentation. */
  #record(source: string, isLine: boolean): SourceRecord {
    const { line } = this;
    let item: object;
    try {
      // A reviver is several times slower than plain parsing, so it is used only where it can matter.
      item = INEXACT_NUMBER.test(source)
        ? (parseKeepingNumbers(source, (number) => INEXACT_NUMBER.test(number)) as object)
        : (JSON.parse(source) as object);
    } catch (error) {
      throw this.#file.error(line, `invalid JSON: ${(error as Error).message.replace(/\p{C}/gu, ' ')}`);
    }
    if (hasRepeatedName(source, item)) throw this.#file.error(line, REPEATED_NAME);
    const lineBreaks = lineBreaksIn(source);
    this.line += lineBreaks;
    const fields = new Map<string, string | undefined>();
    for (const [name, value] of Object.entries(item)) {
      let field = tidy(name);
      // Names that differ only in their spaces remain two fields.
      while (fields.has(field)) field += ' ';
      fields.set(field, fieldText(value));
    }
    return { fields, json: isLine && lineBreaks === 0 ? source : JSON.stringify(item), line };
  }
}
