/**
 * Converts keys and values between hex, which PD's API uses, and the displayed forms: text where the bytes are
 * printable, and escapes otherwise.
 */
import { applicationKey, type TableNames, tableKey } from './key-formats.ts';
import { bytesOf, hexOf } from './literal.ts';

export type Encoding = 'text' | 'escaped' | 'hex';
export const ENCODINGS: readonly Encoding[] = ['text', 'escaped', 'hex'];

/** Keeps a byte order mark, because it is part of the value and an edit must not drop it. */
const PLAIN = new TextDecoder('utf-8', { ignoreBOM: true });
const STRICT = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

// Control characters, and characters that change the direction or position of the following text.
const HIDDEN = /[\p{Cc}\p{Cf}\p{Co}\p{Zl}\p{Zp}\\]/u;

/** Formats bytes as `tessera ctl` does: text unchanged, and other bytes as `\xFF`. */
export function show(hex: string): string {
  const bytes = bytesOf(hex);
  try {
    const text = STRICT.decode(bytes);
    if (!HIDDEN.test(text)) return text;
  } catch {
    // The bytes are not valid UTF-8.
  }
  return escaped(bytes);
}

/** Formats a key. Keys of the application API and of tables are decoded. */
export function showKey(hex: string, names?: TableNames): string {
  const table = tableKey(hex, names);
  if (table !== undefined) return `${table.text} ${show(table.rest)}`.trimEnd();
  return applicationKey(hex)?.text ?? show(hex);
}

function escaped(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => {
    if (byte === 0x5c) return '\\\\';
    return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${hexOf([byte])}`;
  }).join('');
}

export function format(hex: string, encoding: Encoding): string {
  if (encoding === 'hex') return hex;
  return encoding === 'escaped' ? escaped(bytesOf(hex)) : PLAIN.decode(bytesOf(hex));
}

/** Returns whether the bytes can be edited as text without loss. */
export function isText(hex: string): boolean {
  try {
    return !/[^\P{Cc}\n\t]/u.test(STRICT.decode(bytesOf(hex)));
  } catch {
    return false;
  }
}

const SHORT: Readonly<Record<string, number>> = { n: 10, r: 13, t: 9, '\\': 92, '"': 34, "'": 39 };

/** Converts text to hex. Throws if the text is not valid in the encoding. */
export function parse(text: string, encoding: Encoding): string {
  if (encoding === 'text') return hexOf(new TextEncoder().encode(text));
  if (encoding === 'hex') {
    const digits = text.replace(/\s/g, '');
    if (!/^([0-9a-f]{2})*$/i.test(digits)) throw new Error('invalid hex: use two digits (0-9, A-F) per byte');
    return digits.toUpperCase();
  }
  const parts = text.match(/\\x[0-9a-fA-F]{2}|\\[0-7]{3}|\\[nrt\\"']|[^\\]+|\\/g) ?? [];
  return parts
    .map((part) => {
      if (!part.startsWith('\\')) return hexOf(new TextEncoder().encode(part));
      if (part === '\\') throw new Error('invalid escape: write a backslash as \\\\ and other bytes as \\x00 or \\000');
      const [, kind = ''] = part;
      if (kind === 'x') return part.slice(2).toUpperCase();
      return hexOf([SHORT[kind] ?? Number.parseInt(part.slice(1), 8) & 0xff]);
    })
    .join('');
}

const GROUP = 8;
const FULL = 0xff;

/**
 * Encodes a transactional key in the memcomparable format of region boundaries: groups of eight bytes, each followed by
 * a marker that gives the amount of padding.
 */
export function toBoundary(hex: string): string {
  const bytes = bytesOf(hex);
  const encoded: number[] = [];
  for (let at = 0; at <= bytes.length; at += GROUP) {
    const group = [...bytes.subarray(at, at + GROUP)];
    const padding = GROUP - group.length;
    encoded.push(...group, ...Array.from({ length: padding }, () => 0), FULL - padding);
  }
  return hexOf(encoded);
}

/** Decodes a memcomparable region boundary. Returns undefined if it is not in that format. */
function fromBoundary(hex: string): string | undefined {
  const bytes = bytesOf(hex);
  if (bytes.length === 0 || bytes.length % (GROUP + 1) !== 0) return undefined;
  const key: number[] = [];
  for (let at = 0; at < bytes.length; at += GROUP + 1) {
    const padding = FULL - (bytes[at + GROUP] ?? 0);
    const isLast = at + GROUP + 1 === bytes.length;
    if (isLast ? padding === 0 || padding > GROUP : padding !== 0) return undefined;
    key.push(...bytes.subarray(at, at + GROUP - padding));
  }
  return hexOf(key);
}

/** Separates the keyspace from a key in a format that the console decodes. `hex` is a key or a region boundary. */
export function splitKeyspace(hex: string): { readonly keyspace: string | undefined; readonly key: string } {
  const whole = fromBoundary(hex) ?? hex;
  // Under API V2, a transactional key begins with `x` and three bytes of keyspace ID, of which the first is rarely
  // used.
  const [, keyspace, key = whole] = /^7800(\w{4})((?:F56B76|7480)\w*)$/i.exec(whole) ?? [];
  return { keyspace: keyspace && String(Number.parseInt(keyspace, 16)), key };
}

/** Formats a region boundary, or another key with its keyspace, as a user key. */
export function showBoundary(hex: string, names?: TableNames): string {
  const { keyspace, key } = splitKeyspace(hex);
  const table = tableKey(key, names?.keyspace === keyspace ? names : undefined);
  // The names of a table and of its index must remain whole.
  const text =
    table === undefined ? shorten(showKey(key)) : shorten(`${table.text} ${show(table.rest)}`.trimEnd(), 100);
  return keyspace === undefined ? text : `keyspace ${keyspace}: ${text}`;
}

/** Formats the key range between two region boundaries. An empty boundary means unbounded. */
export function showRange(start: string, end: string, names?: TableNames): string {
  if (start === '' && end === '') return 'all keys';
  if (start === '') return `before ${showBoundary(end, names)}`;
  return `${showBoundary(start, names)} ${end === '' ? 'and after' : `… ${showBoundary(end, names)}`}`;
}

export function shorten(text: string, most = 40): string {
  return text.length <= most ? text : `${text.slice(0, most * 0.7)}…${text.slice(-most * 0.3)}`;
}
