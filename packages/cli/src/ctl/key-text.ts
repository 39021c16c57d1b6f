/**
 * Text forms of keys and values. Both can contain arbitrary bytes, and both forms are lossless:
 *
 * - Escaped, for people. Printable text is unchanged, and other bytes use the escapes of `tikv-ctl`: `\n`, `\t`, `\r`,
 *   `\\`, or three octal digits (`\001`).
 * - Hex, for scripts.
 *
 * On the command line, a key is plain text unless `--escaped` or `--hex` is given. `-` means standard input.
 */
import { decodeTextFile, escapeCharacter, fromHex, toHex, utf8, visible } from '@tessera/base';
import type { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { terminal } from '../common/terminal.ts';

export interface KeyForm {
  readonly hex?: boolean;
  readonly escaped?: boolean;
}

/** Adds the {@link KeyForm} options. `things` names what they apply to, such as "keys and values". */
export function withKeyForm<C extends Command>(command: C, things: string): C {
  return command
    .option('--hex', `use hex encoding for ${things}`)
    .option('--escaped', `use escape sequences in ${things}: \\n, \\\\, \\001 for the byte 1`);
}

/** Leading and trailing spaces are escaped, because they would be invisible in padded columns. */
const NOT_PLAIN = /\\|^ | $/g;
const NOT_ASCII = /[^ -~]/gu;

/** Decodes `bytes` as UTF-8. Returns undefined if they are not valid UTF-8. */
export function tryDecodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns the escaped form. {@link unescapeBytes} is the inverse. */
export function escapeBytes(bytes: Uint8Array): string {
  const text = tryDecodeUtf8(bytes);
  if (text === undefined) {
    // Escape byte by byte, because parts of a binary key could be valid UTF-8 by accident.
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      .toString('latin1')
      .replace(/[^ -~]|\\|^ | $/g, (byte) => escapeCharacter(byte, 'latin1'));
  }
  const plain = visible(text.replace(NOT_PLAIN, (each) => escapeCharacter(each)));
  return terminal.asciiOnly ? plain.replace(NOT_ASCII, (each) => escapeCharacter(each)) : plain;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\', '"': '"', "'": "'" };

/** Parses the output of {@link escapeBytes} and `tikv-ctl`, and also `\xFF` escapes. Throws {@link UsageError}. */
export function unescapeBytes(text: string): Uint8Array {
  const bytes: number[] = [];
  // Each match is one escape or a run of characters without a backslash.
  for (const [part, short, hexadecimal, digits] of text.matchAll(
    /\\(?:([nrt\\"'])|x([0-9a-fA-F]{2})|([0-3][0-7]{2}))|[^\\]+|\\.?.?.?/gsu,
  )) {
    if (short !== undefined) bytes.push((ESCAPES[short] as string).charCodeAt(0));
    else if (hexadecimal !== undefined) bytes.push(Number.parseInt(hexadecimal, 16));
    else if (digits !== undefined) bytes.push(Number.parseInt(digits, 8));
    else if (part.startsWith('\\')) {
      throw new UsageError(
        `"${part}" is not a valid escape: write \\\\ for a backslash, \\001 or \\x01 for the byte 1`,
      );
    } else for (const byte of utf8(part)) bytes.push(byte);
  }
  return new Uint8Array(bytes);
}

/** Returns `text` unchanged if it is valid hex, and throws {@link UsageError} otherwise. */
export function checkHex(text: string): string {
  if (fromHex(text) === undefined) throw new UsageError(`"${visible(text)}" is not hex`);
  return text;
}

function parse(text: string, { hex, escaped }: KeyForm): Uint8Array {
  if (hex === true && escaped === true) throw new UsageError('--hex cannot be combined with --escaped');
  if (escaped === true) return unescapeBytes(text);
  if (hex === true) return fromHex(checkHex(text)) as Uint8Array;
  // Node replaces invalid UTF-8 in command-line arguments with U+FFFD, so the original bytes are lost.
  if (text.includes('\ufffd')) {
    throw new UsageError(`"${visible(text)}" contains bytes that are not UTF-8: write it with --escaped or --hex`);
  }
  return utf8(text);
}

/** Reads a key argument. A key from standard input excludes its trailing line ending. */
export async function readKey(text: string, form: KeyForm): Promise<Uint8Array> {
  if (text !== '-') return parse(text, form);
  const bytes = await terminal.read();
  if (form.hex === true || form.escaped === true) return parse(lineOf(bytes), form);
  let end = bytes.length;
  if (bytes[end - 1] === 0x0a) end -= bytes[end - 2] === 0x0d ? 2 : 1;
  return bytes.subarray(0, end);
}

/** Reads a value argument. A value from standard input keeps every byte, unless it is in hex or escaped form. */
export async function readValue(text: string, form: KeyForm): Promise<Uint8Array> {
  if (text !== '-') return parse(text, form);
  const bytes = await terminal.read();
  return form.hex === true || form.escaped === true ? parse(lineOf(bytes), form) : bytes;
}

function lineOf(bytes: Uint8Array): string {
  return decodeTextFile(bytes, 'standard input').replace(/\r?\n$/, '');
}

/** Formats a key for tabular output and listings. */
export function shownKey(bytes: Uint8Array, { hex }: KeyForm): string {
  return hex === true ? toHex(bytes) : escapeBytes(bytes);
}

/**
 * Formats a key for JSON output: `{ [name]: text }` for valid UTF-8 and `{ [name + "Hex"]: "FF" }` otherwise. With
 * `--hex` or `--escaped`, every key uses that form under `name`.
 */
export function jsonKey(name: string, bytes: Uint8Array, { hex, escaped }: KeyForm): Record<string, string> {
  if (hex === true) return { [name]: toHex(bytes) };
  if (escaped === true) return { [name]: escapeBytes(bytes) };
  const text = tryDecodeUtf8(bytes);
  return text === undefined ? { [`${name}Hex`]: toHex(bytes) } : { [name]: text };
}
