/**
 * Decodes all text files: configuration, keys, certificates, and command input from a file or standard input. Text must
 * be UTF-8. Byte-order marks and alternative line endings, which editors and shells add, are tolerated. Any other
 * encoding is rejected, because guessing could silently change a value.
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

/** The text of a file whose content is `bytes`; `file` is its name for messages. Throws {@link TextFileError}. */
export function decodeTextFile(bytes: Uint8Array, file: string): string {
  let text: string;
  try {
    // The decoder drops a byte-order mark.
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw notUtf8(new TextDecoder().decode(bytes), '\ufffd', file);
  }
  if (text.includes('\0')) throw notUtf8(text, '\0', file);
  // Convert the CR line endings of classic Mac OS, which the parsers do not accept.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Parses JSON that a user sent or saved, ignoring a leading byte order mark. Throws SyntaxError. */
export function parseJsonDocument(bytes: Uint8Array): unknown {
  return JSON.parse(fromUtf8(bytes).replace(/^\ufeff/, ''));
}

function notUtf8(text: string, character: string, file: string): TextFileError {
  const line = text.slice(0, text.indexOf(character)).split(/\r\n|\r|\n/).length;
  return new TextFileError(`${file}:${line}: the file is not UTF-8 text: save it as UTF-8`);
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
