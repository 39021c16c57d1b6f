/** Reads a text file as a stream: plain or compressed, in the encoding that the file or the user specifies. */
import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { formatSize, UsageError } from '@tessera/base';
import { decompressed, peek } from './decompress.ts';

/** The amount of text that format and separator detection see. */
const HEAD_LENGTH = 1024 * 1024;
/** The largest default value (8 MiB) fits even if JSON escapes each byte as six characters. */
export const RECORD_LENGTH_MAX: number = 64 * 1024 * 1024;

/** Turns text into records. A record that is still incomplete is passed again, with more text. */
export interface Parser<T> {
  /** The line on which the next record starts. */
  readonly line: number;
  /** The probable cause of an oversized record. */
  readonly oversizeHint: string;
  /** Appends the complete records of `text` to `records`, and returns the number of characters consumed. */
  parse(text: string, isLast: boolean, records: T[]): number;
}

export interface TextFileOptions {
  /** A copy to read in place of the file. */
  readonly copy?: AsyncIterable<Uint8Array> | undefined;
  readonly encoding?: string | undefined;
  /** The maximum length of a record, in UTF-16 code units. */
  readonly recordLengthMax?: number | undefined;
}

export class TextFile {
  readonly name: string;
  /** The number of bytes read so far, before decompression. */
  readBytes = 0;
  readonly #chunks: AsyncGenerator<string>;
  readonly #recordLengthMax: number;
  #pending = '';
  #isAtEnd = false;

  /** The path `-` is standard input. */
  constructor(path: string, { copy, encoding, recordLengthMax = RECORD_LENGTH_MAX }: TextFileOptions = {}) {
    this.name = path === '-' ? 'standard input' : basename(path);
    this.#recordLengthMax = recordLengthMax;
    this.#chunks = decoded(decompressed(this.#read(path, copy), this.name), this.name, encoding);
  }

  async *#read(path: string, copy: TextFileOptions['copy']): AsyncGenerator<Uint8Array> {
    const stream = copy ?? (path === '-' ? process.stdin : createReadStream(path, { highWaterMark: 256 * 1024 }));
    try {
      for await (const chunk of stream as AsyncIterable<Uint8Array>) {
        this.readBytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      throw new UsageError(`cannot read ${path}: ${(error as Error).message}`);
    }
  }

  /** Returns the beginning of the text without consuming it. */
  async head(): Promise<string> {
    await this.#fill(HEAD_LENGTH);
    return this.#pending;
  }

  async #fill(length: number): Promise<void> {
    while (this.#pending.length < length && !this.#isAtEnd) {
      const next = await this.#chunks.next();
      if (next.done === true) this.#isAtEnd = true;
      else this.#pending += next.value;
    }
  }

  /** Yields records in batches, because a promise per record would cost as much as parsing it. */
  async *records<T>(parser: Parser<T>): AsyncGenerator<T[]> {
    const limit = this.#recordLengthMax;
    for (let wanted = 1; ;) {
      await this.#fill(wanted);
      // The parser never sees more than one record's worth of text, so an oversized record cannot complete.
      const text = this.#pending.slice(0, limit);
      const isLast = this.#isAtEnd && text.length === this.#pending.length;
      const records: T[] = [];
      const consumed = parser.parse(text, isLast, records);
      yield records;
      if (isLast) return;
      if (consumed === 0 && this.#pending.length > limit) {
        throw this.error(
          parser.line,
          `the record is longer than ${formatSize(limit)}. ${parser.oversizeHint}, or raise --max-record-size`,
        );
      }
      this.#pending = this.#pending.slice(consumed);
      // An incomplete record is parsed again only after its text has doubled, which keeps the total time linear.
      wanted = Math.min(2 * (text.length - consumed), limit) + 1;
    }
  }

  where(line: number): string {
    return `${this.name}, line ${line}`;
  }

  error(line: number, problem: string): UsageError {
    return new UsageError(`${this.where(line)}: ${problem}`);
  }
}

/** Counts the line breaks (LF, CRLF or CR) in `text`. */
export function lineBreaksIn(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++;
  for (let at = text.indexOf('\r'); at !== -1; at = text.indexOf('\r', at + 1)) if (text[at + 1] !== '\n') count++;
  return count;
}

async function* decoded(
  bytes: AsyncIterable<Uint8Array>,
  name: string,
  encoding: string | undefined,
): AsyncGenerator<string> {
  const [head, whole] = await peek(bytes, 4);
  if (['504b0304', 'd0cf11e0'].includes(head.toString('hex'))) {
    throw new UsageError(`${name} is a spreadsheet or a ZIP archive: save or extract it as CSV first`);
  }
  const stated = encoding ?? getBOMEncoding(head);
  if (stated === null && head.subarray(0, 2).includes(0)) {
    throw new UsageError(`${name} starts with a NUL byte: specify its encoding, such as --encoding utf-16le`);
  }
  const decoder = decoderOf(stated ?? 'utf-8');
  let line = 1;
  for await (const chunk of whole) {
    let text: string;
    try {
      text = decoder.decode(chunk, { stream: true });
    } catch {
      // The first three characters may be the rest of a character from the previous chunk.
      const lenient = new TextDecoder(decoder.encoding).decode(chunk);
      line += lineBreaksIn(lenient.slice(0, Math.max(0, lenient.indexOf('\ufffd', 3))));
      throw new UsageError(
        `${name} is not valid ${decoder.encoding} near line ${line}: specify its encoding, such as --encoding windows-1252`,
      );
    }
    line += lineBreaksIn(text);
    yield text;
  }
  try {
    yield decoder.decode();
  } catch {
    throw new UsageError(`${name} ends in the middle of a character: it is truncated or needs --encoding`);
  }
}

function decoderOf(encoding: string): InstanceType<typeof TextDecoder> {
  try {
    return new TextDecoder(encoding, { fatal: true });
  } catch {
    throw new UsageError(`unknown encoding "${encoding}": use a name such as utf-8, windows-1252 or utf-16le`);
  }
}
