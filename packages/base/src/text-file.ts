/**
 * Decodes all text files: configuration, keys, certificates, and command input from a file or standard input. Text must
 * be UTF-8. Byte-order marks and alternative line endings, which editors and shells add, are tolerated. Any other
 * encoding is rejected by name, because guessing could silently change a value.
 */
import { fromUtf8 } from './bytes.ts';
import { TesseraError } from './errors.ts';

/** The file is not valid text in the expected format. The message starts with the file name and, if known, the line. */
export class TextFileError extends TesseraError {
  override name = 'TextFileError';

  constructor(message: string) {
    super('Text:Encoding', message);
  }
}

/** The number of bytes that are inspected to detect UTF-16 without a byte-order mark. */
const SAMPLE_BYTES = 4096;

/** The text of a file whose content is `bytes`; `file` is its name for messages. Throws {@link TextFileError}. */
export function decodeTextFile(bytes: Uint8Array, file: string): string {
  const wide = wideEncoding(bytes);
  if (wide !== undefined) {
    throw new TextFileError(`${file}: the file is ${wide}, not UTF-8: save it as UTF-8`);
  }
  // Drops a byte-order mark.
  const text = new TextDecoder().decode(bytes);
  const marked = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  checkUtf8(marked ? bytes.subarray(3) : bytes, text, file);
  const nul = text.indexOf('\0');
  if (nul !== -1) throw new TextFileError(`${file}:${lineAt(text, nul)}: found a NUL byte: this is not a text file`);
  // Convert the CR line endings of classic Mac OS, which the parsers do not accept.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Parses JSON that a user sent or saved, ignoring a leading byte order mark. Throws SyntaxError. */
export function parseJsonDocument(bytes: Uint8Array): unknown {
  return JSON.parse(fromUtf8(bytes).replace(/^\ufeff/, ''));
}

function wideEncoding(bytes: Uint8Array): string | undefined {
  const [a, b, c, d] = bytes;
  if (a === 0xff && b === 0xfe) return c === 0 && d === 0 ? 'UTF-32' : 'UTF-16';
  if (a === 0xfe && b === 0xff) return 'UTF-16';
  if (a === 0 && b === 0 && c === 0xfe && d === 0xff) return 'UTF-32';
  // Without a byte-order mark, ASCII text in UTF-16 has zeros at either the even or the odd offsets only.
  const zeros = [0, 0];
  const length = Math.min(bytes.length, SAMPLE_BYTES) & ~1;
  for (let i = 0; i < length; i++) if (bytes[i] === 0) zeros[i & 1] = (zeros[i & 1] as number) + 1;
  const [even = 0, odd = 0] = zeros;
  const most = Math.max(even, odd);
  return most > 0 && most > length / 4 && Math.min(even, odd) * 8 < most ? 'UTF-16' : undefined;
}

function checkUtf8(bytes: Uint8Array, text: string, file: string): void {
  const again = new TextEncoder().encode(text);
  // A malformed sequence was decoded as U+FFFD, so it re-encodes to different bytes.
  let at = 0;
  while (at < bytes.length && bytes[at] === again[at]) at++;
  if (at === bytes.length) return;
  const byte = bytes[at] as number;
  const shown = new TextDecoder('windows-1252').decode(new Uint8Array([byte]));
  const before = new TextDecoder().decode(bytes.subarray(0, at));
  throw new TextFileError(
    `${file}:${lineAt(before, before.length)}: byte ${byte.toString(16).toUpperCase()} is not UTF-8; in Windows-1252, which the file may be in, it is "${shown}": save the file as UTF-8`,
  );
}

function lineAt(text: string, position: number): number {
  return text.slice(0, position).split(/\r\n|\r|\n/).length;
}

const PEM_BLOCK = /^-----BEGIN ([A-Z0-9 ]+)-----$/gm;

/**
 * Normalizes a PEM file for OpenSSL by trimming the whitespace around its lines. The file must contain a block of the
 * given `kind`. Throws {@link TextFileError}.
 */
export function decodePemFile(bytes: Uint8Array, file: string, kind: 'CERTIFICATE' | 'PRIVATE KEY'): Uint8Array {
  // A DER sequence of more than 255 bytes: what .der, .cer, .p12 and .pfx files begin with.
  if (bytes[0] === 0x30 && bytes[1] === 0x82) {
    throw new TextFileError(`${file}: the file is binary (DER or PKCS #12), not PEM: convert it with openssl`);
  }
  const text = decodeTextFile(bytes, file)
    .split(/\r?\n/)
    .map((line) => line.trim())
    .join('\n');
  const kinds = [...text.matchAll(PEM_BLOCK)].map(([, name = '']) => name);
  if (!kinds.some((name) => name.endsWith(kind))) {
    const found = kinds.length === 0 ? 'no PEM block' : kinds.join(', ');
    throw new TextFileError(`${file}: expected a ${kind} block, but found ${found}`);
  }
  return new TextEncoder().encode(text);
}
